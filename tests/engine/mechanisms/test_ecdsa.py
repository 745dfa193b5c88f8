"""EC key pairs and ECDSA."""

import random

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature, encode_dss_signature
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.keys.curves import CURVES
from engine.mechanisms import ecdsa_by_hand
from engine.mechanisms.ecdsa_by_hand import ORDERS
from support.engine.samples import flipped, import_both, new_pair, refused

ECDSA = MechanismType.ECDSA
CURVE = pytest.mark.parametrize("curve", CURVES, ids=lambda curve: curve.name)
LENGTHS = (0, 1, 20, 27, 28, 29, 31, 32, 33, 47, 48, 49, 63, 64)
"""The sizes of the hashes, and sizes around the orders of the curves."""


@CURVE
def test_generated_halves_belong_together(session, curve):
    public, private = (session.attributes(handle) for handle in new_pair(session, curve.params))
    for name in (Attribute.PUBLIC_KEY_INFO, Attribute.EC_POINT, Attribute.EC_PARAMS, Attribute.CHECK_VALUE):
        assert public[name] == private[name]
    point = public[Attribute.EC_POINT]
    header = 3 if curve.name == "secp521r1" else 2
    assert point[0] == 4
    key = ec.EllipticCurvePublicKey.from_encoded_point(curve.curve, point[header:])
    assert key == load_der_public_key(public[Attribute.PUBLIC_KEY_INFO])


@CURVE
def test_digests_of_every_length_satisfy_the_ecdsa_equation(session, curve):
    rng = random.Random(curve.name)
    order = ORDERS[curve.name]
    secret = rng.randrange(1, order)
    public, private = import_both(session, ec.derive_private_key(secret, curve.curve))
    for digest in map(rng.randbytes, LENGTHS):
        r, s = decode_dss_signature(session.sign(private, ECDSA, digest))
        assert ecdsa_by_hand.is_valid(curve.name, secret, digest, r, s), f"{len(digest)} bytes"
        other = flipped(digest, 0) if digest else b"\xff"
        assert not ecdsa_by_hand.is_valid(curve.name, secret, other, r, s)
        signature = encode_dss_signature(*ecdsa_by_hand.sign(curve.name, secret, digest, rng.randrange(1, order)))
        session.verify(public, ECDSA, digest, signature)
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, ECDSA, other, signature)


def test_digest_of_65_bytes_is_refused(session):
    public, private = new_pair(session)
    with refused(ReturnCode.DATA_LEN_RANGE, "64", "65"):
        session.sign(private, ECDSA, bytes(65))
    with refused(ReturnCode.DATA_LEN_RANGE, "64", "65"):
        session.verify(public, ECDSA, bytes(65), bytes(70))


@pytest.mark.parametrize(
    "signature", [b"", b"\x30", bytes(64), b"\x30\x06\x02\x01\x01\x02\x01", b"\x30\x07\x02\x01\x01\x02\x01\x01\x00"]
)
def test_malformed_and_wrong_signatures_have_different_codes(session, signature):
    public, _ = new_pair(session)
    with refused(ReturnCode.SIGNATURE_LEN_RANGE, "DER"):
        session.verify(public, ECDSA, bytes(32), signature)
    with refused(ReturnCode.SIGNATURE_INVALID):
        session.verify(public, ECDSA, bytes(32), encode_dss_signature(1, 1))


def test_nonce_is_never_reused(session):
    _, private = new_pair(session)
    nonces = {decode_dss_signature(session.sign(private, ECDSA, bytes(32)))[0] for _ in range(50)}
    assert len(nonces) == 50


@pytest.mark.parametrize("params", [b"", b"\x06\x00", CURVES[1].params + b"\x00", CURVES[1].params[:-1], b"\x05\x00"])
def test_unknown_curve_is_refused(session, params):
    with refused(ReturnCode.CURVE_NOT_SUPPORTED, "secp256r1"):
        new_pair(session, params)


def test_generation_requires_a_curve(session):
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "EC_PARAMS"):
        session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {}, {})
