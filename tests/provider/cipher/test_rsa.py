"""RSA ciphers: buffering, OAEP parameters and refusals. tests/wycheproof has the vectors."""

from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from hypothesis import given
from hypothesis import strategies as st

from provider.cipher.ciphers import (
    BAD_PADDING,
    BLOCK_SIZE,
    CUTS,
    DECRYPT,
    ENCRYPT,
    HASHES,
    OAEP,
    RSA,
    SHORT_BUFFER,
    UNWRAP,
    WRAP,
    cipher,
    cut,
    decrypt,
    encrypt,
    iv,
    noise,
    oaep,
    quick,
    run,
)
from provider.jca import INVALID_KEY, INVALID_PARAMETER, java, refused, software_pair
from support.engine.samples import software_rsa

ALL = pytest.mark.parametrize("transformation", [*RSA[:2], OAEP[4]])


@pytest.fixture(scope="module")
def software(jvm: object) -> tuple[Any, Any]:
    """A public and a private software key."""
    return pair(software_rsa())


def pair(key: rsa.RSAPrivateKey) -> tuple[Any, Any]:
    made = software_pair(key)
    return made.getPublic(), made.getPrivate()


def hash_of(name: str) -> hashes.HashAlgorithm:
    made: hashes.HashAlgorithm = getattr(hashes, name.replace("-", ""))()
    return made


def name_of(transformation: str) -> str:
    return next((name for name in HASHES if f"{name}AND" in transformation), "SHA-1")


def max_data(transformation: str) -> int:
    """Return the longest data that fits a key of 2048 bits."""
    if "OAEP" in transformation:
        return 256 - 2 * hash_of(name_of(transformation)).digest_size - 2
    return 256 - (11 if "PKCS1" in transformation else 0)


@ALL
@given(length=st.integers(1, 190), cuts=CUTS)
@quick
def test_output_comes_only_at_the_end(pairs, transformation, length, cuts):
    data = noise(min(length, max_data(transformation)))
    keys = pairs["RSA"]
    results = run(cipher(transformation, ENCRYPT, keys.getPublic()), cut(data, cuts))
    assert not any(results[:-1])
    results = run(cipher(transformation, DECRYPT, keys.getPrivate()), cut(results[-1], cuts))
    assert not any(results[:-1])
    assert results[-1].lstrip(b"\0") == data.lstrip(b"\0")


def test_get_parameters_returns_those_in_effect(software):
    kind = java("javax.crypto.spec.OAEPParameterSpec").class_
    one = cipher("RSA/ECB/OAEPPadding", ENCRYPT, software[0], oaep("SHA256", "SHA-512", b"label"))
    actual = one.getParameters().getParameterSpec(kind)
    assert actual.getDigestAlgorithm() == "SHA-256"
    assert actual.getMGFParameters().getDigestAlgorithm() == "SHA-512"
    assert bytes(actual.getPSource().getValue()) == b"label"
    actual = cipher(OAEP[3], ENCRYPT, software[0]).getParameters().getParameterSpec(kind)
    assert actual.getDigestAlgorithm() == "SHA-384"
    assert actual.getMGFParameters().getDigestAlgorithm() == "SHA-384"
    for transformation in ("RSA/ECB/PKCS1Padding", "RSA/ECB/NoPadding"):
        assert cipher(transformation, ENCRYPT, software[0]).getParameters() is None


@pytest.mark.parametrize("mode", [ENCRYPT, WRAP, DECRYPT, UNWRAP])
def test_parameters_of_another_kind_are_refused(software, mode):
    key = software[0 if mode in (ENCRYPT, WRAP) else 1]
    with refused(INVALID_PARAMETER, "SHA-256", "SHA-1"):
        cipher(OAEP[2], mode, key, oaep("SHA-1"))
    with refused(INVALID_PARAMETER, "no hash SHA-512/256"):
        cipher("RSA/ECB/OAEPPadding", mode, key, oaep("SHA-512/256"))
    with refused(INVALID_PARAMETER, "no hash MD5"):
        cipher(OAEP[2], mode, key, oaep("SHA-256", "MD5"))
    with refused(INVALID_PARAMETER, "OAEPParameterSpec"):
        cipher(OAEP[2], mode, key, iv(bytes(16)))
    specified = java("javax.crypto.spec.PSource$PSpecified").DEFAULT
    other = java("javax.crypto.spec.OAEPParameterSpec")("SHA-256", "MGF2", oaep("SHA-1").getMGFParameters(), specified)
    with refused(INVALID_PARAMETER, "MGF1"):
        cipher(OAEP[2], mode, key, other)
    with refused(INVALID_PARAMETER, "no parameters"):
        cipher("RSA/ECB/PKCS1Padding", mode, key, oaep("SHA-1"))


@ALL
def test_too_much_data_is_refused_with_the_limit(pairs, transformation):
    limit = max_data(transformation)
    one = cipher(transformation, ENCRYPT, pairs["RSA"].getPublic())
    with refused(BLOCK_SIZE, str(limit)):
        one.doFinal(bytes(limit + 1))
    one.update(bytes(limit))
    with refused(BLOCK_SIZE, str(limit)):
        one.doFinal(b"!")
    for _ in range(3):
        one.update(bytes(1 << 20))
    with refused(BLOCK_SIZE, str(limit)):
        one.doFinal()
    encrypted = bytes(one.doFinal(b"data"))
    assert decrypt(transformation, pairs["RSA"].getPrivate(), encrypted).endswith(b"data")


def test_number_above_the_modulus_is_refused(pairs):
    for mode, key in ((ENCRYPT, pairs["RSA"].getPublic()), (DECRYPT, pairs["RSA"].getPrivate())):
        with refused(BAD_PADDING, "modulus"):
            cipher("RSA/ECB/NoPadding", mode, key).doFinal(b"\xff" * 256)


def test_bad_ciphertext_is_refused_and_the_cipher_stays_usable(pairs):
    one = cipher(OAEP[2], DECRYPT, pairs["RSA"].getPrivate())
    good = encrypt(OAEP[2], pairs["RSA"].getPublic(), b"data")
    with refused(BAD_PADDING):
        one.doFinal(bytes(256))
    for length, exception in ((0, BAD_PADDING), (255, BAD_PADDING), (257, BLOCK_SIZE)):
        with refused(exception, "256 bytes"):
            one.doFinal(bytes(length))
    assert bytes(one.doFinal(good)) == b"data"


@ALL
def test_short_buffer_loses_nothing(pairs, transformation):
    buffers = java("java.nio.ByteBuffer")
    one = cipher(transformation, ENCRYPT, pairs["RSA"].getPublic())
    assert one.getOutputSize(5) == 256
    assert one.getBlockSize() == 0
    assert one.getIV() is None
    one.update(b"da")
    with refused(SHORT_BUFFER, "256 are needed"):
        one.doFinal(buffers.wrap(b"ta"), buffers.allocate(255))
    target = buffers.allocateDirect(256)
    assert one.doFinal(buffers.wrap(b"ta"), target) == 256
    target.flip()
    one.init(DECRYPT, pairs["RSA"].getPrivate())
    result = buffers.allocate(256)
    size = one.doFinal(target, result)
    assert bytes(result.array())[:size].endswith(b"data")


@ALL
def test_wrong_key_of_the_pair_is_refused(software, transformation):
    public, private = software
    with refused(INVALID_KEY, "needs a public RSA key to encrypt, not a private RSA key."):
        cipher(transformation, ENCRYPT, private)
    with refused(INVALID_KEY, "needs a private RSA key to decrypt, not a public RSA key."):
        cipher(transformation, DECRYPT, public)


def test_key_too_short_for_the_hash_is_refused_at_init(jvm):
    _, short = pair(software_rsa(1024))
    assert cipher(OAEP[3], DECRYPT, short)
    with refused(INVALID_KEY, "needs one of 1040 bits"):
        cipher(OAEP[4], DECRYPT, short)
