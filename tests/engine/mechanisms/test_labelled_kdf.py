"""CloudHSM's counter KDF with a label and a context, against OpenSSL and a version written by hand."""

import hmac
import random

import pytest
from Cryptodome.Cipher import AES
from Cryptodome.Hash import CMAC

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode, Session
from bridge.engine.mechanisms.parameters import LabelledKdf
from support.engine.samples import Template, import_secret, new_aes, openssl, refused, value_of

KDF = MechanismType.CLOUDHSM_SP800_108_COUNTER_KDF
CMAC_PRF = MechanismType.AES_CMAC
HMAC = MechanismType.SHA256_HMAC
HASHES = {MechanismType[f"SHA{name}_HMAC"]: f"sha{name.strip('_')}" for name in ("_1", "224", "256", "384", "512")}


def parameter(prf: int = HMAC, label=b"l", context=b"c", *, counter=32, method=1, length=32) -> LabelledKdf:
    return LabelledKdf(prf, counter, method, length, label, context)


def new_base(session: Session, prf: MechanismType, key: bytes) -> int:
    return import_secret(session, key, KeyType.AES if prf is CMAC_PRF else KeyType.GENERIC_SECRET)


def secret(length: int) -> Template:
    return {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET, Attribute.VALUE_LEN: length}


def derive(session: Session, base: int, given: LabelledKdf, length: int) -> bytes:
    return value_of(session, session.derive(base, KDF, secret(length), given))


def by_hand(key: bytes, given: LabelledKdf, length: int) -> bytes:
    """Derive as in NIST SP 800-108, section 4.1."""
    fixed = given.label + b"\x00" + given.context + (8 * length).to_bytes(given.length_bits // 8)
    inputs = (counter.to_bytes(given.counter_bits // 8) + fixed for counter in range(1, length // 16 + 2))
    if given.prf == CMAC_PRF:
        return b"".join(CMAC.new(key, data, ciphermod=AES).digest() for data in inputs)[:length]
    return b"".join(hmac.digest(key, data, HASHES[given.prf]) for data in inputs)[:length]


def by_openssl(prf: MechanismType, key: bytes, label: bytes, context: bytes, length: int) -> bytes:
    """Derive with ``openssl kdf``, whose counter and length have 32 bits."""
    mac = ["mac:CMAC", f"cipher:AES-{8 * len(key)}-CBC"] if prf is CMAC_PRF else ["mac:HMAC", f"digest:{HASHES[prf]}"]
    options = [*mac, f"hexkey:{key.hex()}", f"hexsalt:{label.hex()}", f"hexinfo:{context.hex()}"]
    return openssl(f"kdf -keylen {length} -binary -kdfopt {' -kdfopt '.join(options)} KBKDF")


@pytest.mark.parametrize("prf", [*HASHES, CMAC_PRF], ids=lambda prf: prf.name)
def test_kdf_agrees_with_openssl(session, prf):
    rng = random.Random(prf)
    for key_length, length, label, context in ((16, 1, b"a", b"b"), (32, 800, rng.randbytes(7), rng.randbytes(90))):
        key = rng.randbytes(key_length)
        base = new_base(session, prf, key)
        expected = by_openssl(prf, key, label, context, length)
        assert derive(session, base, parameter(prf, label, context), length) == expected
        assert by_hand(key, parameter(prf, label, context), length) == expected


@pytest.mark.parametrize("length_bits", [8, 16, 32, 64])
@pytest.mark.parametrize("counter_bits", [16, 32])
@pytest.mark.parametrize("prf", [HMAC, CMAC_PRF], ids=lambda prf: prf.name)
def test_every_counter_and_length_width_follows_the_standard(session, prf, counter_bits, length_bits):
    rng = random.Random(f"{prf} {counter_bits} {length_bits}")
    key = rng.randbytes(24)
    base = new_base(session, prf, key)
    for label, context in ((b"", b""), (b"\x00", b"\x00"), (rng.randbytes(300), rng.randbytes(300))):
        given = parameter(prf, label, context, counter=counter_bits, length=length_bits)
        for length in (1, 16, 31) if length_bits == 8 else (1, 16, 31, 32, 65, 800):
            assert derive(session, base, given, length) == by_hand(key, given, length)


@pytest.mark.parametrize("prf", HASHES, ids=lambda prf: prf.name)
def test_base_key_has_1_to_800_bytes(session, prf):
    for key in (random.Random(length).randbytes(length) for length in (1, 63, 64, 65, 128, 200, 800)):
        assert derive(session, new_base(session, prf, key), parameter(prf), 40) == by_hand(key, parameter(prf), 40)
    with refused(ReturnCode.KEY_SIZE_RANGE, "800", "801"):
        derive(session, new_base(session, prf, bytes(801)), parameter(prf), 16)


@pytest.mark.parametrize(
    ("wrong", "texts"),
    [
        (parameter(MechanismType.SHA256), ["no PRF 0x250", "AES-CMAC", "SHA-512"]),
        (parameter(0), ["no PRF 0x0"]),
        (parameter(counter=8), ["16 or 32", "8"]),
        (parameter(counter=24), ["16 or 32", "24"]),
        (parameter(counter=64), ["16 or 32", "64"]),
        (parameter(length=0), ["8, 16, 32 or 64", "0"]),
        (parameter(length=24), ["8, 16, 32 or 64", "24"]),
        (parameter(length=8), ["256", "8 bits", "wider"]),
        (parameter(method=2), ["method 1", "method 2"]),
        (parameter(method=0), ["method 1", "method 0"]),
    ],
)
def test_other_parameters_are_refused(session, wrong, texts):
    base = import_secret(session, bytes(32), KeyType.GENERIC_SECRET)
    before = session.find({})
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, *texts):
        session.derive(base, KDF, secret(32), wrong)
    assert session.find({}) == before


@pytest.mark.parametrize("prf", HASHES, ids=lambda prf: prf.name)
def test_hmac_also_derives_from_an_aes_key(session, prf):
    """AWS's sample hmac_kdf does this."""
    key = bytes(range(32))
    given = parameter(prf, b"label", b"context")
    assert derive(session, import_secret(session, key, KeyType.AES), given, 32) == by_hand(key, given, 32)


def test_cmac_derives_from_aes_keys_alone(session):
    generic = import_secret(session, bytes(32), KeyType.GENERIC_SECRET)
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "is generic secret"):
        session.derive(generic, KDF, secret(16), parameter(CMAC_PRF))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "no PRF"):
        session.derive(new_aes(session, DERIVE=True), KDF, secret(16), parameter(MechanismType.SHA256))
