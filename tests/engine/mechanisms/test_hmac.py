"""Generic secrets and HMAC; tests/wycheproof has the vectors."""

import pytest

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode
from support.engine.samples import flipped, import_secret, refused

GENERATE = MechanismType.GENERIC_SECRET_KEY_GEN


@pytest.mark.parametrize("length", [1, 24, 64, 799, 800])
def test_generated_secret_has_1_to_800_bytes(session, length):
    attributes = session.attributes(session.generate_key(GENERATE, {Attribute.VALUE_LEN: length}))
    assert attributes[Attribute.KEY_TYPE] == KeyType.GENERIC_SECRET
    assert attributes[Attribute.VALUE_LEN] == length
    assert attributes[Attribute.LOCAL] is True


@pytest.mark.parametrize("length", [0, 801, 2**40])
def test_generation_refuses_other_lengths(session, length):
    with refused(ReturnCode.KEY_SIZE_RANGE, "800", str(length)):
        session.generate_key(GENERATE, {Attribute.VALUE_LEN: length})
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "VALUE_LEN"):
        session.generate_key(GENERATE, {})


@pytest.mark.parametrize(
    ("name", "limit"),
    [("SHA_1", 16_288), ("SHA224", 16_256), ("SHA256", 16_288), ("SHA384", 16_224), ("SHA512", 16_224)],
)
def test_data_beyond_the_limit_is_refused(session, name, limit):
    handle = import_secret(session, bytes(20), KeyType.GENERIC_SECRET)
    mechanism = MechanismType[f"{name}_HMAC"]
    session.verify(handle, mechanism, bytes(limit), session.sign(handle, mechanism, bytes(limit)))
    with refused(ReturnCode.DATA_LEN_RANGE, str(limit), str(limit + 1), name.replace("_", "")):
        session.sign(handle, mechanism, bytes(limit + 1))
    with refused(ReturnCode.DATA_LEN_RANGE, str(limit)):
        session.verify(handle, mechanism, bytes(limit + 1), bytes(20))


def test_key_of_801_bytes_is_imported_but_cannot_sign(session):
    handle = import_secret(session, bytes(801), KeyType.GENERIC_SECRET)
    with refused(ReturnCode.KEY_SIZE_RANGE, "800", "801"):
        session.sign(handle, MechanismType.SHA256_HMAC, b"data")


@pytest.mark.parametrize("mechanism", [MechanismType.SHA256_HMAC, MechanismType.AES_CMAC], ids=["HMAC", "CMAC"])
def test_wrong_mac_is_refused(session, mechanism):
    handle = import_secret(session, bytes(16))
    mac = session.sign(handle, mechanism, b"data")
    for wrong in (b"", mac[:-1], mac + b"\x00", flipped(mac, 0), flipped(mac)):
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(handle, mechanism, b"data", wrong)
