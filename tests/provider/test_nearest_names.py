"""A refused algorithm comes with the nearest name that AWS has."""

import pytest
from cryptography.hazmat.primitives.keywrap import aes_key_wrap, aes_key_wrap_with_padding

from provider.cipher.ciphers import import_by_unwrap, noise
from provider.jca import instance, java, refused

NO_ALGORITHM = "java.security.NoSuchAlgorithmException"


def refusal_of(kind: str, name: str, provider: object) -> str:
    with refused(NO_ALGORITHM) as caught:
        instance(kind, name, provider)
    return str(caught.value.getMessage())


@pytest.mark.parametrize(
    ("kind", "name", "nearest"),
    [
        ("Cipher", "AES/KW/NoPadding", "AESWrap/ECB/NoPadding"),
        ("Cipher", "aes_256/kw/pkcs5padding", "AESWrap/ECB/PKCS5Padding"),
        ("Cipher", "AES/KWP/NoPadding", "AESWrap/ECB/ZeroPadding"),
        ("Cipher", "AESWrapPad", "AESWrap/ECB/ZeroPadding"),
        ("Cipher", "AESWrap_256", "AESWrap/ECB/NoPadding"),
        ("Cipher", "AES_256/GCM/NoPadding", "AES/GCM/NoPadding"),
        ("Cipher", "AES/CFB8/NoPadding", "AES/CTR/NoPadding"),
        ("Cipher", "ChaCha20-Poly1305", "AES/GCM/NoPadding"),
        ("Cipher", "RSA/None/OAEPWithSHA256AndMGF1Padding", "RSA/ECB/OAEPWithSHA-256ANDMGF1Padding"),
        ("Signature", "SHA3-384withECDSA", "SHA384withECDSA"),
        ("Signature", "SHA256withRSASSA-PSS", "SHA256withRSA/PSS"),
        ("Signature", "MD5withRSA", "SHA256withRSA"),
        ("Signature", "SHA256withDSA", "SHA256withECDSA"),
        ("Signature", "Ed448", "Ed25519"),
        ("Mac", "HMAC-SHA256", "HmacSHA256"),
        ("Mac", "HmacSHA512/256", "HmacSHA256"),
        ("MessageDigest", "SHA3-512", "SHA-512"),
        ("KeyAgreement", "X25519", "ECDH"),
        ("KeyPairGenerator", "X25519", "EC"),
        ("KeyPairGenerator", "ECDSA", "EC"),
        ("Signature", "RSA", "SHA256withRSA"),
        ("Signature", "PS384", "SHA384withRSA/PSS"),
        ("Cipher", "RSA/OAEP/NoPadding", "RSA/ECB/OAEPPadding"),
        ("Cipher", "AES/SIV/NoPadding", "AES/GCM/NoPadding"),
    ],
)
def test_the_jdks_own_words_are_followed_by_the_nearest_name(jvm, kind, name, nearest):
    first_words = refusal_of(kind, name, "SunSASL").replace("SunSASL", "CloudHSM")

    for provider in ("CloudHSM", jvm.registered):
        assert refusal_of(kind, name, provider) == f"{first_words}. The nearest name that AWS has is {nearest}."


@pytest.mark.parametrize(
    ("name", "wrap"), [("AES/KW/NoPadding", aes_key_wrap), ("AES/KWP/NoPadding", aes_key_wrap_with_padding)]
)
def test_the_nearest_key_wrap_gives_the_same_bytes(jvm, name, wrap):
    wrapping = noise(32)
    payload = noise(24)
    cipher = instance("Cipher", refusal_of("Cipher", name, "CloudHSM").split()[-1].removesuffix("."))

    cipher.init(cipher.WRAP_MODE, import_by_unwrap(wrapping))

    assert bytes(cipher.wrap(import_by_unwrap(payload))) == wrap(wrapping, payload)


@pytest.mark.parametrize(
    ("kind", "name"), [("Cipher", "Blowfish"), ("SecretKeyFactory", "PBKDF2WithHmacSHA256"), ("Mac", "Poly1305")]
)
def test_a_name_without_a_relative_gets_the_whole_list(jvm, kind, name):
    _, _, listed = refusal_of(kind, name, "CloudHSM").partition("AWS has no name near it, only ")

    assert all(jvm.registered.getService(kind, each) for each in listed.removesuffix(".").split(", "))


def test_a_wrong_padding_keeps_its_exception(jvm):
    with refused("javax.crypto.NoSuchPaddingException", "The nearest name that AWS has is AES/CBC/PKCS5Padding."):
        instance("Cipher", "AES/CBC/PKCS7Padding")


def test_other_ways_to_ask_get_no_exception(jvm):
    assert jvm.registered.getService("Cipher", "AES/KW/NoPadding") is None
    assert java("javax.crypto.Cipher").getInstance("AES/KW/NoPadding").getProvider().getName() == "SunJCE"
