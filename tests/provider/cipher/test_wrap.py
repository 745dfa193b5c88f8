"""Wrapping and unwrapping: key types, attributes and refusals. The storm compares each mechanism with the JDK."""

from typing import Any

import jpype
import pytest
from cryptography.hazmat.primitives import keywrap
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, mldsa, rsa
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.serialization import load_der_private_key

from bridge.engine import Attribute
from provider.cipher.ciphers import (
    AES_WRAP,
    BLOCK_SIZE,
    GCM,
    KEK,
    OAEP,
    PRIVATE_KEY,
    PUBLIC_KEY,
    RSA_AES_WRAP,
    SECRET_KEY,
    UNWRAP,
    WRAP,
    cipher,
    encrypt,
    export_by_wrap,
    gcm,
    import_by_unwrap,
    iv,
    noise,
    secret,
)
from provider.jca import INVALID_KEY, INVALID_PARAMETER, NO_ALGORITHM, java, public_key, refused
from provider.maps import attributes
from support.engine.samples import private_info, public_info, software_rsa

pytestmark = pytest.mark.usefixtures("jvm")
USAGE = "com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException"


@pytest.fixture(scope="module")
def wrapping_pair(jvm: object) -> tuple[rsa.RSAPrivateKey, Any, Any]:
    """An RSA key that both sides know, its public half in software and its private half in the HSM."""
    key = software_rsa()
    info = private_info(key)
    return key, public_key("RSA", public_info(key.public_key())), import_by_unwrap(info, "RSA", PRIVATE_KEY)


@pytest.mark.parametrize(
    ("algorithm", "length"), [("AES", 16), ("DESede", 24), ("GenericSecret", 800), ("HmacSHA1", 20), ("HmacSHA512", 64)]
)
def test_secret_key_is_unwrapped_under_each_algorithm_name(algorithm, length):
    key = import_by_unwrap(noise(length), algorithm)
    assert key.getAlgorithm() == algorithm
    assert export_by_wrap(key) == noise(length)


def test_private_key_is_unwrapped_under_each_algorithm_name():
    edwards = ed25519.Ed25519PrivateKey.generate()
    lattice = mldsa.MLDSA87PrivateKey.generate()
    keys = {"RSA": software_rsa(), "EC": ec.generate_private_key(ec.SECP256K1()), "Ed25519": edwards, "EdDSA": edwards}
    for algorithm, key in (keys | {"ML-DSA": lattice, "ML-DSA-87": lattice}).items():
        exported = export_by_wrap(import_by_unwrap(private_info(key), algorithm, PRIVATE_KEY))
        assert private_info(load_der_private_key(exported, None)) == private_info(key)


def test_unwrapped_key_is_a_session_key_unless_attributes_are_given(account):
    import_by_unwrap(noise(16), provider=account.provider)
    assert account.token_keys() == []
    given = attributes(LABEL="kept", TOKEN=True, EXTRACTABLE=False, SIGN=False)
    key = import_by_unwrap(noise(16), provider=account.provider, spec=given)
    (handle,) = account.token_keys()
    found = {name.name: value for name, value in account.session.attributes(handle).items()}
    assert found["LABEL"] == "kept"
    assert found["EXTRACTABLE"] is False
    assert found["SIGN"] is False
    assert found["ENCRYPT"] is True
    assert found["LOCAL"] is False
    with refused(INVALID_KEY, "kept", "EXTRACTABLE") as caught:
        export_by_wrap(key, account.provider)
    assert caught.value.getCause().getClass().getName() == USAGE


def test_unwrap_spec_combines_attributes_and_iv(account):
    both = java("com.amazonaws.cloudhsm.jce.provider.spec.UnwrapParameterSpec")
    given = attributes(LABEL="from GCM", TOKEN=True)
    nonce = noise(12)
    start = noise(16)
    wrapped = AESGCM(KEK).encrypt(nonce, noise(32), None)
    cipher(GCM, UNWRAP, secret(KEK), both(gcm(nonce), given), account.provider).unwrap(wrapped, "AES", SECRET_KEY)
    given = attributes(LABEL="from CBC", TOKEN=True)
    wrapped = encrypt("AES/CBC/NoPadding", secret(KEK), noise(32), iv(start), "SunJCE")
    one = cipher("AES/CBC/NoPadding", UNWRAP, secret(KEK), both(iv(start), given), account.provider)
    one.unwrap(wrapped, "AES", SECRET_KEY)
    labels = {str(account.session.attributes(handle)[Attribute.LABEL]) for handle in account.token_keys()}
    assert labels == {"from GCM", "from CBC"}
    with refused(INVALID_KEY, "Parameters missing"):
        cipher(GCM, UNWRAP, secret(KEK))
    with refused(INVALID_PARAMETER, "Parameters missing"):
        cipher(GCM, UNWRAP, secret(KEK), given)
    with refused(INVALID_PARAMETER, "UNWRAP_MODE only"):
        cipher(GCM, WRAP, secret(KEK), both(gcm(b""), given))


def test_aes_wrap_takes_only_the_default_iv():
    one = cipher(AES_WRAP[0], UNWRAP, secret(KEK), iv(b"\xa6" * 8))
    assert export_by_wrap(one.unwrap(keywrap.aes_key_wrap(KEK, noise(16)), "AES", SECRET_KEY)) == noise(16)
    cipher(AES_WRAP[1], WRAP, secret(KEK), iv(b"\xa6" * 8))
    with refused(INVALID_PARAMETER, "only the default IV"):
        cipher(AES_WRAP[0], UNWRAP, secret(KEK), iv(bytes(8)))
    with refused(INVALID_PARAMETER, "has no parameters"):
        cipher(AES_WRAP[2], UNWRAP, secret(KEK), iv(b"\xa6" * 8))


def test_attributes_that_contradict_the_call_are_refused():
    types = java("com.amazonaws.cloudhsm.jce.provider.attributes.KeyType")
    one = cipher("AESWrap/ECB/ZeroPadding", UNWRAP, secret(KEK), attributes(KEY_TYPE=types.AES))
    wrapped = keywrap.aes_key_wrap_with_padding(KEK, noise(16))
    assert export_by_wrap(one.unwrap(wrapped, "AES", SECRET_KEY)) == noise(16)
    with refused(INVALID_KEY, "KEY_TYPE"):
        one.unwrap(wrapped, "GenericSecret", SECRET_KEY)


@pytest.mark.parametrize("transformation", [GCM, "RSAAESWrap/ECB/OAEPPadding"])
def test_only_keys_of_the_hsm_are_wrapped(transformation, wrapping_pair, pairs):
    one = cipher(transformation, WRAP, wrapping_pair[1] if transformation.startswith("RSA") else secret(KEK))
    text = "Non CloudHsm key is not supported for this cipher operation."
    for key in (secret(noise(16)), wrapping_pair[1], java("java.security.Key") @ None):
        with refused(INVALID_KEY, text):
            one.wrap(key)
    with refused(INVALID_KEY, "public key"):
        one.wrap(pairs["RSA"].getPublic())


@pytest.mark.parametrize("transformation", [AES_WRAP[1], GCM, "AES/CBC/NoPadding", OAEP[2], RSA_AES_WRAP[2]])
def test_garbage_is_refused_as_an_invalid_key(wrapping_pair, transformation):
    rsa_key = transformation.startswith("RSA")
    spec = gcm(bytes(12)) if transformation == GCM else iv(bytes(16)) if "CBC" in transformation else None
    one = cipher(transformation, UNWRAP, wrapping_pair[2] if rsa_key else secret(KEK), spec)
    for length in (0, 1, 8, 16, 24, 32, 40, 255, 256, 257, 288, 3000):
        with refused(INVALID_KEY):
            one.unwrap(noise(length), "RSA", PRIVATE_KEY)
        if "CBC" not in transformation:
            with refused(INVALID_KEY):
                one.unwrap(noise(length), "AES", SECRET_KEY)


def test_algorithms_that_the_hsm_lacks_are_refused():
    one = cipher("AESWrap/ECB/ZeroPadding", UNWRAP, secret(KEK))
    wrapped = keywrap.aes_key_wrap_with_padding(KEK, noise(16))
    for algorithm, kind in (("Blowfish", SECRET_KEY), ("RSA", SECRET_KEY), ("AES", PRIVATE_KEY), ("DSA", PRIVATE_KEY)):
        with refused(NO_ALGORITHM, algorithm):
            one.unwrap(wrapped, algorithm, kind)
    with refused(NO_ALGORITHM):
        one.unwrap(wrapped, None, SECRET_KEY)
    with refused(INVALID_KEY, "null"):
        one.unwrap(jpype.JByte[:] @ None, "AES", SECRET_KEY)
    with refused(INVALID_KEY, "public key"):
        one.unwrap(wrapped, "RSA", PUBLIC_KEY)
    for spelling in ("aes", "AES"):
        assert one.unwrap(wrapped, spelling, SECRET_KEY).getAlgorithm() == "AES"
    assert one.unwrap(wrapped, "hmacsha256", SECRET_KEY).getAlgorithm() == "HmacSHA256"


@pytest.mark.parametrize("transformation", [*AES_WRAP, GCM, "RSA/ECB/PKCS1Padding", OAEP[2], RSA_AES_WRAP[2]])
def test_output_size_covers_the_wrapped_key(pairs, transformation):
    one = cipher(transformation, WRAP, pairs["RSA"].getPublic() if transformation.startswith("RSA") else secret(KEK))
    for length in (1, 9, 16, 32) if transformation != AES_WRAP[0] else (16, 32):
        assert one.getOutputSize(length) >= len(one.wrap(import_by_unwrap(noise(length), "GenericSecret")))


def test_key_of_a_length_that_the_mechanism_cannot_wrap_is_refused(pairs):
    payload = import_by_unwrap(noise(799), "GenericSecret")
    with refused(BLOCK_SIZE, "multiple of 8 bytes", "799"):
        cipher(AES_WRAP[0], WRAP, secret(KEK)).wrap(payload)
    with refused(BLOCK_SIZE, "at most"):
        cipher(OAEP[2], WRAP, pairs["RSA"].getPublic()).wrap(payload)
