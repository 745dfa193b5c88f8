"""GCM in the provider: the HSM's IV, additional data, the tag."""

from typing import Any

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from provider.cipher.ciphers import BAD_TAG, BLOCK_SIZE, DECRYPT, ENCRYPT, GCM, cipher, decrypt, gcm, iv, noise, secret
from provider.jca import ILLEGAL_STATE, INVALID_KEY, INVALID_PARAMETER, java, refused

pytestmark = pytest.mark.usefixtures("jvm")
LIMIT = 16_000
KEY = noise(32, 9)


def seal(key: Any, data: bytes, aad: bytes = b"", spec: Any = None) -> tuple[bytes, bytes]:
    """Encrypt, and return the IV and the result."""
    one = cipher(GCM, ENCRYPT, key, spec)
    one.updateAAD(aad)
    result = bytes(one.doFinal(data))
    return bytes(one.getIV()), result


@pytest.mark.parametrize("spec", [None, b"", noise(12)])
def test_iv_is_zeros_until_the_encryption_ends(spec):
    one = cipher(GCM, ENCRYPT, secret(KEY), None if spec is None else gcm(spec))
    assert bytes(one.getIV()) == bytes(12)
    assert bytes(one.getParameters().getParameterSpec(gcm(b"").getClass()).getIV()) == bytes(12)
    encrypted = bytes(one.doFinal(b"data"))
    assert bytes(one.getIV()) not in (b"", bytes(12), spec)
    parameters = one.getParameters()
    assert parameters.getAlgorithm() == "GCM"
    specification = parameters.getParameterSpec(java("javax.crypto.spec.GCMParameterSpec").class_)
    assert specification.getTLen() == 128
    assert bytes(specification.getIV()) == bytes(one.getIV())
    assert decrypt(GCM, secret(KEY), encrypted, parameters) == b"data"
    one.init(ENCRYPT, secret(KEY))
    assert bytes(one.getIV()) == bytes(12)


def test_cipher_decrypts_repeatedly_without_init():
    nonce, encrypted = seal(secret(KEY), b"data")
    one = cipher(GCM, DECRYPT, secret(KEY), gcm(nonce))
    assert bytes(one.getIV()) == nonce
    for _ in range(3):
        assert bytes(one.doFinal(encrypted)) == b"data"
        with refused(BAD_TAG, "tag"):
            one.doFinal(bytes([encrypted[0] ^ 1]) + encrypted[1:])
        assert bytes(one.doFinal(encrypted)) == b"data"


@pytest.mark.parametrize("length", [0, 1, 15])
def test_data_shorter_than_a_tag_is_a_bad_tag(length):
    one = cipher(GCM, DECRYPT, secret(KEY), gcm(bytes(12)))
    with refused(BAD_TAG, "16 bytes"):
        one.doFinal(bytes(length))


@pytest.mark.in_process("the engine's limit is raised above the client's")
def test_overflowing_data_is_never_encrypted_in_part(monkeypatch):
    monkeypatch.setattr("bridge.engine.mechanisms.parameters.Gcm.max_length", 1 << 24)
    one = cipher(GCM, ENCRYPT, secret(KEY))
    assert len(bytes(one.doFinal(bytes(1 << 19)))) == (1 << 19) + 16
    with refused(BLOCK_SIZE, "cut it into parts"):
        one.doFinal(bytes((1 << 19) + 1))
    one.update(bytes(1 << 19))
    one.update(b"!")
    with refused(BLOCK_SIZE, "cut it into parts"):
        one.doFinal()


def test_additional_data_must_come_first():
    one = cipher(GCM, ENCRYPT, secret(KEY))
    one.updateAAD(b"?aa!", 1, 2)
    one.updateAAD(java("java.nio.ByteBuffer").wrap(b"d"))
    one.update(b"data")
    with refused(ILLEGAL_STATE, "before the data"):
        one.updateAAD(b"late")
    encrypted = bytes(one.doFinal())
    assert AESGCM(KEY).decrypt(bytes(one.getIV()), encrypted, b"aad") == b"data"
    one.updateAAD(b"in time")


def test_init_and_errors_discard_additional_data():
    one = cipher(GCM, ENCRYPT, secret(KEY))
    one.updateAAD(b"aad")
    one.init(ENCRYPT, secret(KEY))
    encrypted = bytes(one.doFinal(b"data"))
    assert AESGCM(KEY).decrypt(bytes(one.getIV()), encrypted, b"") == b"data"
    one.updateAAD(b"aad")
    with refused(BLOCK_SIZE):
        one.doFinal(bytes(LIMIT + 1))
    encrypted = bytes(one.doFinal(b"data"))
    assert AESGCM(KEY).decrypt(bytes(one.getIV()), encrypted, b"") == b"data"


@pytest.mark.parametrize("bits", [96, 120])
@pytest.mark.parametrize("mode", [ENCRYPT, DECRYPT])
def test_tags_have_128_bits(bits, mode):
    with refused(INVALID_PARAMETER, "128", str(bits)):
        cipher(GCM, mode, secret(KEY), gcm(bytes(12), bits))


def test_decryption_needs_an_iv():
    with refused(INVALID_KEY, "Parameters missing"):
        cipher(GCM, DECRYPT, secret(KEY))
    with refused(INVALID_PARAMETER, "empty"):
        cipher(GCM, DECRYPT, secret(KEY), gcm(b""))
    for mode in (ENCRYPT, DECRYPT):
        with refused(INVALID_PARAMETER, "GCMParameterSpec"):
            cipher(GCM, mode, secret(KEY), iv(bytes(12)))


def test_key_may_have_an_object_identifier_as_its_algorithm():
    nonce = bytes(12)
    number = "2.16.840.1.101.3.4.1.46"
    encrypted = AESGCM(KEY).encrypt(nonce, b"data", b"")
    key = java("javax.crypto.spec.SecretKeySpec")(KEY, number)
    assert decrypt(number, key, encrypted, gcm(nonce)) == b"data"
