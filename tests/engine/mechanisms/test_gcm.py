"""AES-GCM: IVs, tags and limits; tests/wycheproof has the vectors."""

import pytest
from Cryptodome.Cipher import AES

from bridge.engine import MechanismType, ReturnCode
from bridge.engine.mechanisms.parameters import Gcm
from support.engine.samples import AES_KEY, flipped, import_secret, refused

OPEN = MechanismType.AES_GCM
SEAL = MechanismType.CLOUDHSM_AES_GCM
LIMIT = 16_000


def seal(key: bytes, iv: bytes, aad: bytes, data: bytes) -> bytes:
    """Ciphertext and tag by pycryptodomex."""
    cipher = AES.new(key, AES.MODE_GCM, nonce=iv)
    cipher.update(aad)
    return b"".join(cipher.encrypt_and_digest(data))


def test_every_encryption_gets_a_new_iv_from_the_hsm(session):
    handle = import_secret(session, bytes(16))
    ivs = {session.encrypt(handle, SEAL, b"", Gcm(bytes(12), b""))[:12] for _ in range(200)}
    assert len(ivs) == 200
    assert bytes(12) not in ivs


def test_every_change_is_refused_with_the_same_message(session):
    handle = import_secret(session, bytes(16))
    other = import_secret(session, bytes(15) + b"1")
    result = session.encrypt(handle, SEAL, bytes(40), Gcm(b"", b"aad"))
    assert result[12:] == seal(bytes(16), result[:12], b"aad", bytes(40))
    assert session.decrypt(handle, SEAL, result, Gcm(b"", b"aad")) == bytes(40)
    changed = [(handle, b"aad", flipped(result, at)) for at in range(len(result))]
    messages = set()
    for key, aad, data in (*changed, (other, b"aad", result), (handle, b"", result), (handle, b"aad", result[:-1])):
        with refused(ReturnCode.AEAD_DECRYPT_FAILED) as refusal:
            session.decrypt(key, SEAL, data, Gcm(b"", aad))
        messages.add(refusal.message)
    assert len(messages) == 1


def test_decryption_has_the_same_limit_as_encryption(session):
    """The conformance check GcmOfTooMuch proves the limit of encryption."""
    handle = import_secret(session, bytes(16))
    too_long = seal(bytes(16), bytes(12), b"", bytes(LIMIT + 1))
    with refused(ReturnCode.DATA_LEN_RANGE, "16000", "16001"):
        session.decrypt(handle, OPEN, too_long, Gcm(bytes(12), b""))
    with refused(ReturnCode.DATA_LEN_RANGE, "16000", "16001"):
        session.decrypt(handle, SEAL, bytes(12) + too_long, Gcm(b"", b""))
    with refused(ReturnCode.WRAPPED_KEY_LEN_RANGE):
        session.unwrap(handle, OPEN, too_long, AES_KEY, Gcm(bytes(12), b""))


def test_data_shorter_than_iv_and_tag_is_refused(session):
    handle = import_secret(session, bytes(16))
    for length in (0, 1, 15):
        with refused(ReturnCode.ENCRYPTED_DATA_LEN_RANGE, "tag of 16 bytes", str(length)):
            session.decrypt(handle, OPEN, bytes(length), Gcm(bytes(12), b""))
    for length in (0, 11, 12, 27):
        with refused(ReturnCode.ENCRYPTED_DATA_LEN_RANGE):
            session.decrypt(handle, SEAL, bytes(length), Gcm(b"", b""))


@pytest.mark.parametrize("bits", [0, 32, 64, 96, 104, 120, 127, 129, 2**32 - 1])
def test_tags_have_128_bits(session, bits):
    handle = import_secret(session, bytes(16))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "128", str(bits)):
        session.encrypt(handle, SEAL, b"data", Gcm(b"", b"", bits))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "128", str(bits)):
        session.decrypt(handle, OPEN, bytes(40), Gcm(bytes(12), b"", bits))


def test_decryption_needs_an_iv_and_encryption_refuses_a_foreign_one(session):
    handle = import_secret(session, bytes(16))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "IV"):
        session.decrypt(handle, OPEN, bytes(40), Gcm(b"", b""))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "CLOUDHSM_AES_GCM"):
        session.encrypt(handle, OPEN, bytes(40), Gcm(bytes(12), b""))


def test_iv_made_in_advance_encrypts_once(session):
    handle = import_secret(session, bytes(16))
    parameter = Gcm(session.make_iv(), b"aad")
    with refused(ReturnCode.DATA_LEN_RANGE):
        session.encrypt(handle, OPEN, bytes(20_000), parameter)
    assert session.encrypt(handle, OPEN, b"data", parameter) == seal(bytes(16), parameter.iv, b"aad", b"data")
    with refused(ReturnCode.MECHANISM_PARAM_INVALID):
        session.encrypt(handle, OPEN, b"data", parameter)
