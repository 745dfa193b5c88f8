"""The forms in which C programs pass EC points and signatures."""

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed, decode_dss_signature
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.pkcs11.key_components import parse_point
from support.engine.samples import P256, refused


def test_numbers_of_an_ecdsa_signature_may_be_shorter(program):
    """SunPKCS11 leaves out zero bytes that both numbers begin with: in one signature of four with P-521."""
    pair = ec.generate_private_key(ec.SECP521R1())
    point = pair.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    public = {Attribute.CLASS: ObjectClass.PUBLIC_KEY, Attribute.KEY_TYPE: KeyType.EC, Attribute.VERIFY: True}
    p521 = {Attribute.EC_PARAMS: bytes.fromhex("06052b81040023"), Attribute.EC_POINT: b"\x04\x81\x85" + point}
    key = program.create(public | p521)
    digest = bytes(64)
    size = 65
    signatures = (pair.sign(digest, ec.ECDSA(Prehashed(hashes.SHA512()))) for _ in range(1000))
    short = next(each for each in map(decode_dss_signature, signatures) if max(each) < 1 << 8 * size)
    signature = b"".join(number.to_bytes(size, "big") for number in short)
    program.verify(key, MechanismType.ECDSA, digest, signature)
    for wrong in (signature[:-1], bytes(2) + signature + bytes(2)):
        with refused(ReturnCode.SIGNATURE_LEN_RANGE):
            program.verify(key, MechanismType.ECDSA, digest, wrong)


def test_a_point_may_look_like_an_octet_string():
    """In one point of 256, the second byte equals the length that an OCTET STRING would have."""
    keys = (ec.derive_private_key(number, ec.SECP256R1()).public_key() for number in range(1, 5000))
    points = ((key, key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)) for key in keys)
    key, point = next((key, point) for key, point in points if point[1] == len(point) - 2)
    assert parse_point(P256, point) == parse_point(P256, b"\4\x41" + point) == key


@pytest.mark.parametrize("point", [b"\4", b"\4\x81"])
def test_a_point_that_ends_within_its_header_is_refused(program, point):
    public = {Attribute.CLASS: ObjectClass.PUBLIC_KEY, Attribute.KEY_TYPE: KeyType.EC, Attribute.EC_PARAMS: P256}
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        program.create(public | {Attribute.EC_POINT: point})
