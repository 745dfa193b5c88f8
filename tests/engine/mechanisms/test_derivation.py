"""Key derivation: ECDH with and without a KDF, and the AES-CMAC counter KDF; tests/wycheproof has HKDF."""

import hashlib
import random

import pytest
from Cryptodome.Cipher import AES
from Cryptodome.Hash import CMAC
from cryptography.hazmat.primitives.asymmetric import ec

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode, Session
from bridge.engine.keys.curves import CURVES
from bridge.engine.mechanisms.parameters import CounterKdf, Ecdh, Hkdf, Parameter
from support.engine.calls import parameter_of
from support.engine.samples import (
    Template,
    flipped,
    import_secret,
    private_info,
    public_info,
    refused,
    software_rsa,
    value_of,
)

ECDH = MechanismType.ECDH1_DERIVE
COUNTER_KDF = MechanismType.SP800_108_COUNTER_KDF
LABELLED_KDF = MechanismType.CLOUDHSM_SP800_108_COUNTER_KDF
NO_KDF = 1
KDFS = {2: "sha1", 5: "sha224", 6: "sha256", 7: "sha384", 8: "sha512"}
P256 = ec.generate_private_key(ec.SECP256R1())


def template(length: int | None) -> Template:
    """A generic secret of so many bytes."""
    given: Template = {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET}
    return given if length is None else {**given, Attribute.VALUE_LEN: length}


def derive(session: Session, base: int, number: int, parameter: Parameter, length: int | None) -> bytes:
    return value_of(session, session.derive(base, number, template(length), parameter))


def import_base(session: Session, key: ec.EllipticCurvePrivateKey) -> int:
    return session.import_key({Attribute.PRIVATE_KEY_INFO: private_info(key), Attribute.DERIVE: True})


def x963(name: str, shared: bytes, info: bytes, length: int) -> bytes:
    """ANSI X9.63, as SEC 1, section 3.6.1, has it."""
    blocks = (hashlib.new(name, shared + counter.to_bytes(4, "big") + info).digest() for counter in range(1, 100))
    return b"".join(blocks)[:length]


@pytest.mark.parametrize("curve", CURVES, ids=lambda curve: curve.name)
def test_ecdh_returns_the_end_of_the_secret_or_its_x963_derivation(session, curve):
    mine, theirs = (ec.generate_private_key(curve.curve) for _ in range(2))
    shared = theirs.exchange(ec.ECDH(), mine.public_key())
    base = import_base(session, mine)
    peer = public_info(theirs.public_key())
    assert derive(session, base, ECDH, Ecdh(NO_KDF, b"", peer), None) == shared
    for length in (1, 16, len(shared)):
        assert derive(session, base, ECDH, Ecdh(NO_KDF, b"", peer), length) == shared[-length:]
    with refused(ReturnCode.KEY_SIZE_RANGE, str(len(shared)), "KDF"):
        session.derive(base, ECDH, template(len(shared) + 1), Ecdh(NO_KDF, b"", peer))
    for number, name in KDFS.items():
        for length, info in ((1, b""), (32, b"shared info"), (800, bytes(100))):
            assert derive(session, base, ECDH, Ecdh(number, info, peer), length) == x963(name, shared, info, length)


def test_ecdh_requires_a_public_key_on_its_own_curve(session):
    base = import_base(session, P256)
    others = ec.generate_private_key(ec.SECP384R1()), ec.generate_private_key(ec.SECP256K1()), software_rsa()
    off_curve = flipped(public_info(P256.public_key()))
    for peer in (b"", b"text", bytes(32), off_curve, *(public_info(key.public_key()) for key in others)):
        for number in (NO_KDF, *KDFS):
            with refused(ReturnCode.PUBLIC_KEY_INVALID, "public key"):
                session.derive(base, ECDH, template(16), Ecdh(number, b"", peer))


def test_ecdh_refuses_other_parameters(session):
    base = import_base(session, P256)
    peer = public_info(P256.public_key())
    for number in (0, 3, 4, 9, 2**32 - 1):
        with refused(ReturnCode.MECHANISM_PARAM_INVALID, f"no KDF {number}"):
            session.derive(base, ECDH, template(16), Ecdh(number, b"", peer))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "shared info"):
        session.derive(base, ECDH, template(16), Ecdh(NO_KDF, b"info", peer))


def counter_kdf(key: bytes, bits: int, prefix: bytes, suffix: bytes, length: int) -> bytes:
    """Derive as in NIST SP 800-108, section 4.1, with pycryptodomex's CMAC."""
    inputs = (prefix + counter.to_bytes(bits // 8) + suffix for counter in range(1, (length + 15) // 16 + 1))
    return b"".join(CMAC.new(key, data, ciphermod=AES).digest() for data in inputs)[:length]


@pytest.mark.parametrize(("key_length", "bits"), [(16, 8), (24, 16), (32, 24), (16, 32)])
def test_counter_kdf_agrees_with_pycryptodomex(session, key_length, bits):
    rng = random.Random(bits)
    key = rng.randbytes(key_length)
    base = import_secret(session, key)
    for prefix, suffix in ((b"", b""), (b"prefix", b""), (b"", b"suffix"), (rng.randbytes(50), rng.randbytes(70))):
        for length in (1, 16, 24, 32, 33, 800):
            expected = counter_kdf(key, bits, prefix, suffix, length)
            assert derive(session, base, COUNTER_KDF, CounterKdf(bits, prefix, suffix), length) == expected


def test_counter_kdf_matches_the_nist_vector(session):
    """CAVS 14.4, KDF SP 800-108, CMAC_AES128, counter of 8 bits before the fixed input, count 10."""
    base = import_secret(session, bytes.fromhex("682e814d872397eba71170a693514904"))
    fixed = (
        "e323cdfa7873a0d72cd86ffb4468744f097db60498f7d0e3a43bafd2"
        "d1af675e4a88338723b1236199705357c47bf1d89b2f4617a340980e6331625c"
    )
    output = derive(session, base, COUNTER_KDF, CounterKdf(8, b"", bytes.fromhex(fixed)), 32)
    assert output.hex() == "dac9b6ca405749cfb065a0f1e42c7c4224d3d5db32fdafe9dee6ca193316f2c7"


@pytest.mark.parametrize(("key_type", "length"), [(KeyType.AES, 32), (KeyType.DES3, 24), (KeyType.GENERIC_SECRET, 5)])
def test_every_type_of_secret_key_can_be_derived(session, key_type, length):
    base = import_secret(session, bytes(16))
    given: Template = {Attribute.KEY_TYPE: key_type, Attribute.VALUE_LEN: length}
    handle = session.derive(base, COUNTER_KDF, given, CounterKdf(8, b"a", b"b"))
    assert session.attributes(handle)[Attribute.KEY_TYPE] == key_type
    assert value_of(session, handle) == counter_kdf(bytes(16), 8, b"a", b"b", length)


@pytest.mark.parametrize("bits", [0, 1, 7, 12, 40, 64])
def test_counter_kdf_refuses_other_counters(session, bits):
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "8, 16, 24 or 32", str(bits)):
        session.derive(import_secret(session, bytes(16)), COUNTER_KDF, template(16), CounterKdf(bits, b"", b""))


@pytest.mark.parametrize(
    ("number", "parameter"),
    [
        (ECDH, Ecdh(6, b"", public_info(P256.public_key()))),
        (COUNTER_KDF, CounterKdf(8, b"", b"")),
        (MechanismType.HKDF_DERIVE, Hkdf(MechanismType.SHA256, b"", b"")),
        (LABELLED_KDF, parameter_of(LABELLED_KDF)),
    ],
    ids=["ECDH", "counter KDF", "HKDF", "labelled KDF"],
)
def test_kdfs_make_1_to_800_bytes(session, number, parameter):
    base = import_base(session, P256) if number == ECDH else import_secret(session, bytes(16))
    for length in (0, 801, 2**40):
        with refused(ReturnCode.KEY_SIZE_RANGE, "800", str(length)):
            session.derive(base, number, template(length), parameter)
    with refused(ReturnCode.KEY_SIZE_RANGE, "128, 192 or 256"):
        session.derive(base, number, {**template(17), Attribute.KEY_TYPE: KeyType.AES}, parameter)
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "VALUE_LEN"):
        session.derive(base, number, template(None), parameter)


def test_hkdf_refuses_unknown_hashes(session):
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "SHA-512"):
        session.derive(
            import_secret(session, bytes(16)), MechanismType.HKDF_DERIVE, template(16), Hkdf(0x2B0, b"", b"")
        )
