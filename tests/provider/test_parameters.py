"""``AlgorithmParameters`` of the provider, which BouncyCastle and ``SealedObject`` ask for."""

from typing import Any

import pytest

from provider.cipher.ciphers import ENCRYPT
from provider.jca import DATA, HSM, IO_ERROR, instance, java, refused

SPECS = "javax.crypto.spec"
JDKS = {
    "AES": "SunJCE",
    "DESede": "SunJCE",
    "GCM": "SunJCE",
    "OAEP": "SunJCE",
    "RSASSA-PSS": "SunRsaSign",
    "EC": "SunEC",
}


def spec(algorithm: str) -> Any:
    """Return parameters that differ from what an algorithm does by itself."""
    sha256 = java("java.security.spec.MGF1ParameterSpec").SHA256
    if algorithm == "GCM":
        return java(f"{SPECS}.GCMParameterSpec")(128, bytes(range(12)))
    if algorithm == "OAEP":
        source = java(f"{SPECS}.PSource$PSpecified")(b"label")
        return java(f"{SPECS}.OAEPParameterSpec")("SHA-384", "MGF1", sha256, source)
    if algorithm == "RSASSA-PSS":
        return java("java.security.spec.PSSParameterSpec")("SHA-384", "MGF1", sha256, 20, 1)
    if algorithm == "EC":
        return java("java.security.spec.ECGenParameterSpec")("secp384r1")
    return java(f"{SPECS}.IvParameterSpec")(bytes(range(16 if algorithm == "AES" else 8)))


def parameters(algorithm: str, provider: Any) -> Any:
    return instance("AlgorithmParameters", algorithm, provider)


@pytest.mark.parametrize(("algorithm", "jdks"), JDKS.items())
def test_encoding_matches_the_jdk(first_provider, algorithm, jdks):
    jdk = parameters(algorithm, jdks)
    jdk.init(spec(algorithm))
    unnamed = java("java.security.AlgorithmParameters").getInstance(algorithm)
    assert unnamed.getProvider().equals(first_provider)
    for own in (unnamed, parameters(algorithm, HSM)):
        own.init(spec(algorithm))
        assert bytes(own.getEncoded()) == bytes(own.getEncoded("ASN.1")) == bytes(jdk.getEncoded())
        assert own.toString().equals(jdk.toString())
    read = parameters(algorithm, HSM)
    read.init(jdk.getEncoded())
    kind = java("java.security.spec.ECParameterSpec") if algorithm == "EC" else type(spec(algorithm))
    assert read.getParameterSpec(kind) is not None


def test_invalid_encoding_or_spec_is_refused(jvm):
    with pytest.raises(java(IO_ERROR)):
        parameters("GCM", HSM).init(b"\x04\x00")
    with refused("java.security.spec.InvalidParameterSpecException"):
        parameters("GCM", HSM).init(spec("AES"))


@pytest.mark.parametrize(
    "transformation", ["AES", "AES/CBC/PKCS5Padding", "AES/GCM/NoPadding", "DESede/CBC/PKCS5Padding"]
)
def test_sealed_object_opens_again(jvm, transformation):
    key = java("javax.crypto.KeyGenerator").getInstance(transformation.partition("/")[0], HSM).generateKey()
    cipher = java("javax.crypto.Cipher").getInstance(transformation)
    cipher.init(ENCRYPT, key)
    sealed = java("javax.crypto.SealedObject")(java("java.lang.String")("the content"), cipher)
    assert sealed.getObject(key) == sealed.getObject(key, HSM) == "the content"


def test_object_sealed_for_an_rsa_key_opens_again(pairs):
    cipher = instance("Cipher", "RSA/ECB/OAEPPadding")
    cipher.init(ENCRYPT, pairs["RSA"].getPublic(), spec("OAEP"))
    sealed = java("javax.crypto.SealedObject")(java("java.lang.String")(DATA.decode()), cipher)
    assert sealed.getObject(pairs["RSA"].getPrivate(), HSM) == DATA.decode()
