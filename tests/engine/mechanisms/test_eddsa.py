"""Ed25519 and Ed25519ph."""

import hashlib

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode, Session
from bridge.engine.keys.curves import CURVES, ED25519_PARAMS
from bridge.engine.mechanisms.parameters import Eddsa
from support.engine.samples import flipped, import_both, refused

GENERATE = MechanismType.EC_EDWARDS_KEY_PAIR_GEN
EDDSA = MechanismType.EDDSA
PURE = Eddsa(0)
PREHASHED = Eddsa(1)


def import_seed(session: Session, seed: bytes) -> tuple[int, int]:
    return import_both(session, Ed25519PrivateKey.from_private_bytes(seed))


def test_ed25519ph_matches_rfc_8032_section_7_3(session):
    seed = bytes.fromhex("833fe62409237b9d62ec77587520911e9a759cec1d19755b7da901b96dca3d42")
    public, private = import_seed(session, seed)
    signature = bytes.fromhex(
        "98a70222f0b8121aa9d30f813d683f809e462b469c7ff87639499bb94e6dae41"
        "31f85042463c2a355a2003d062adf5aaa10b8c61e636062aaad11c2a26083406"
    )
    digest = hashlib.sha512(b"abc").digest()
    assert session.sign(private, EDDSA, digest, PREHASHED) == signature
    session.verify(public, EDDSA, digest, signature, PREHASHED)


@pytest.mark.parametrize("template", [{}, {Attribute.EC_PARAMS: ED25519_PARAMS}], ids=["default", "named"])
def test_generated_pair_signs(session, template):
    public, private = session.generate_key_pair(GENERATE, dict(template), {})
    attributes = session.attributes(public)
    assert attributes[Attribute.KEY_TYPE] == session.attributes(private)[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
    key = load_der_public_key(attributes[Attribute.PUBLIC_KEY_INFO])
    key.verify(session.sign(private, EDDSA, b"data", PURE), b"data")


def test_other_curves_are_refused(session):
    for params in (b"", CURVES[1].params, bytes.fromhex("06032b6571")):
        with refused(ReturnCode.CURVE_NOT_SUPPORTED, "Ed25519"):
            session.generate_key_pair(GENERATE, {Attribute.EC_PARAMS: params}, {})


@pytest.mark.parametrize("parameter", [PURE, PREHASHED], ids=["pure", "prehashed"])
def test_wrong_signatures_are_refused(session, parameter):
    public, private = import_seed(session, bytes(32))
    signature = session.sign(private, EDDSA, bytes(64), parameter)
    for position in (0, 15, 31, 32, 47, 63):
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, EDDSA, bytes(64), flipped(signature, position), parameter)
    with refused(ReturnCode.SIGNATURE_INVALID):
        session.verify(public, EDDSA, bytes(64), signature[:32] + b"\xff" * 32, parameter)  # S beyond the order
    other = PREHASHED if parameter is PURE else PURE
    for data, given in ((b"1" + bytes(63), parameter), (bytes(64), other)):
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, EDDSA, data, signature, given)
    for length in (0, 63, 65):
        with refused(ReturnCode.SIGNATURE_LEN_RANGE, "64", str(length)):
            session.verify(public, EDDSA, bytes(64), bytes(length), parameter)


def test_ed25519ph_requires_a_64_byte_digest(session):
    public, private = import_seed(session, bytes(32))
    for length in (0, 32, 63, 65):
        with refused(ReturnCode.DATA_LEN_RANGE, "64", str(length)):
            session.sign(private, EDDSA, bytes(length), PREHASHED)
        with refused(ReturnCode.DATA_LEN_RANGE, "64", str(length)):
            session.verify(public, EDDSA, bytes(length), bytes(64), PREHASHED)
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "2"):
        session.sign(private, EDDSA, bytes(64), Eddsa(2))


def test_a_message_has_at_most_16000_bytes(session):
    public, private = session.generate_key_pair(GENERATE, {}, {})
    signature = session.sign(private, EDDSA, bytes(16_000), PURE)
    session.verify(public, EDDSA, bytes(16_000), signature, PURE)
    with refused(ReturnCode.DATA_LEN_RANGE, "16,000", "Ed25519ph"):
        session.sign(private, EDDSA, bytes(16_001), PURE)
    with refused(ReturnCode.DATA_LEN_RANGE, "16,000"):
        session.verify(public, EDDSA, bytes(16_001), signature, PURE)


def test_a_private_key_may_carry_its_public_half(session):
    """RFC 8410, section 10.3, prints such a key; BouncyCastle writes all keys so."""
    printed = (
        "3072020101300506032b657004220420d4ee72dbf913584ad5b6d8f1f769f8ad3afe7c28cbf1d4fbe097a88f44755842"
        "a01f301d060a2a864886f70d01090914310f0c0d437572646c6520436861697273"
        "81210019bf44096984cdfe8541bac167dc3b96c85086aa30b6b6cb0c5c38ad703166e1"
    )
    private = session.import_key({Attribute.PRIVATE_KEY_INFO: bytes.fromhex(printed)})
    point = session.attributes(private)[Attribute.EC_POINT]
    assert point == bytes.fromhex("042019bf44096984cdfe8541bac167dc3b96c85086aa30b6b6cb0c5c38ad703166e1")
    for wrong, why in (
        (printed[:-2] + "e0", "belongs to another one"),
        (printed[:-2], "PKCS#8"),
        (printed.replace("2b6570", "2b656e"), "belongs to another one"),
    ):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, why):
            session.import_key({Attribute.PRIVATE_KEY_INFO: bytes.fromhex(wrong)})
