"""AES key wrap: CloudHSM's PKCS#5 padding, and refusals; tests/wycheproof has the vectors of the two RFCs."""

import pytest
from Cryptodome.Cipher import AES
from Cryptodome.Util.Padding import pad

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.mechanisms import mechanism
from support.engine.samples import (
    GENERIC_KEY,
    NO_PAD,
    ZERO_PAD,
    Template,
    flipped,
    import_both,
    import_secret,
    refused,
    software_rsa,
    value_of,
)

PKCS5_PAD = MechanismType.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD
ALL = (NO_PAD, PKCS5_PAD, ZERO_PAD)
PRIVATE: Template = {Attribute.CLASS: ObjectClass.PRIVATE_KEY, Attribute.KEY_TYPE: KeyType.RSA}


def test_pkcs5_padding_agrees_with_pycryptodomex(session):
    handle = import_secret(session, bytes(16))
    for size in (1, 7, 8, 9, 15, 16, 17, 24, 33):
        value = bytes(range(size))
        wrapped = AES.new(bytes(16), AES.MODE_KW).seal(pad(value, 8 if size >= 8 else 16))
        assert session.wrap(handle, PKCS5_PAD, import_secret(session, value, KeyType.GENERIC_SECRET)) == wrapped
        assert value_of(session, session.unwrap(handle, PKCS5_PAD, wrapped, GENERIC_KEY)) == value


@pytest.mark.parametrize(
    ("length", "wrapped"),
    [
        (1, "d2587296562067f4eb22e4a7a68fa203da8e5bef0ccabd2f"),
        (8, "9f89afa118dad9af4cfd9e63334108201ff491e96c6b7202"),
        (15, "0338cae8b259d012dfd58cf755b66612bdf040fc5b29199a"),
        (16, "7af5f2c34b900d5da6c9ca5a4f7f38ad8201c8ba57fe1a2df98315a941a04b32f9eb95cfcf51745d"),
        (20, "7f30779688cb66897db49d6951b80c8f77293f0762f6e51030b56433daae7bc881b39df1fe7179be"),
        (24, "c867bdcdeac8aa291eb9612db671802b494832a90c4f7d2e84a75e48f72e8f72c7ac4d42ad76635c"),
    ],
)
def test_keys_that_the_jdk_padded_to_16_bytes_are_unwrapped(session, length, wrapped):
    """AES/KW/PKCS5Padding of SunJCE (JDK 17) with a zero key; the values are 00, 01, 02 and so on."""
    handle = session.unwrap(import_secret(session, bytes(16)), PKCS5_PAD, bytes.fromhex(wrapped), GENERIC_KEY)
    assert value_of(session, handle) == bytes(range(length))


@pytest.mark.parametrize("number", ALL)
def test_empty_payload_is_refused(number):
    wrap = mechanism(number).wrap
    with refused(ReturnCode.KEY_SIZE_RANGE):
        wrap(bytes(16), None, b"")


@pytest.mark.parametrize("number", ALL)
def test_every_change_is_refused_with_the_same_message(session, number):
    handle = import_secret(session, bytes(16))
    other = import_secret(session, bytes(15) + b"1")
    wrapped = session.wrap(handle, number, import_secret(session, bytes(24), KeyType.GENERIC_SECRET))
    messages = set()
    for position in range(len(wrapped)):
        with refused(ReturnCode.WRAPPED_KEY_INVALID) as refusal:
            session.unwrap(handle, number, flipped(wrapped, position), GENERIC_KEY)
        messages.add(refusal.message)
    with refused(ReturnCode.WRAPPED_KEY_INVALID):
        session.unwrap(other, number, wrapped, GENERIC_KEY)
    with refused(ReturnCode.WRAPPED_KEY_INVALID):
        session.unwrap(handle, number, wrapped + bytes(8), GENERIC_KEY)
    for length in (0, 1, 8, 15, 23, 25, len(wrapped) - 1):
        with refused(ReturnCode.WRAPPED_KEY_LEN_RANGE, str(length)):
            session.unwrap(handle, number, wrapped[:length].ljust(length, b"\x00"), GENERIC_KEY)
    assert len(messages) == 1


def test_each_padding_has_its_own_integrity_check(session):
    handle = import_secret(session, bytes(16))
    target = import_secret(session, bytes(24), KeyType.GENERIC_SECRET)
    for made, read in ((NO_PAD, ZERO_PAD), (ZERO_PAD, NO_PAD), (NO_PAD, PKCS5_PAD), (PKCS5_PAD, ZERO_PAD)):
        with refused(ReturnCode.WRAPPED_KEY_INVALID):
            session.unwrap(handle, read, session.wrap(handle, made, target), GENERIC_KEY)


def test_unwrapped_value_must_match_the_template(session):
    handle = import_secret(session, bytes(16))
    _, private = import_both(session, software_rsa())
    wrapped = session.wrap(handle, ZERO_PAD, private)
    with refused(ReturnCode.WRAPPED_KEY_INVALID, "PKCS#8"):
        session.unwrap(handle, ZERO_PAD, wrapped, {**PRIVATE, Attribute.KEY_TYPE: KeyType.EC})
    with refused(ReturnCode.KEY_SIZE_RANGE, "AES"):
        session.unwrap(handle, ZERO_PAD, wrapped, {**GENERIC_KEY, Attribute.KEY_TYPE: KeyType.AES})
    with refused(ReturnCode.TEMPLATE_INCONSISTENT, "CLASS"):
        session.unwrap(handle, ZERO_PAD, wrapped, {Attribute.CLASS: ObjectClass.PUBLIC_KEY})
    secret = session.wrap(handle, ZERO_PAD, import_secret(session, bytes(24)))
    with refused(ReturnCode.WRAPPED_KEY_INVALID, "PKCS#8"):
        session.unwrap(handle, ZERO_PAD, secret, PRIVATE)
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
        session.unwrap(handle, ZERO_PAD, secret, {**GENERIC_KEY, Attribute.KEY_TYPE: KeyType.RSA})
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "CLASS"):
        session.unwrap(handle, ZERO_PAD, secret, {})
    triple = session.unwrap(handle, ZERO_PAD, secret, {**GENERIC_KEY, Attribute.KEY_TYPE: KeyType.DES3})
    assert session.attributes(triple)[Attribute.KEY_TYPE] == KeyType.DES3
