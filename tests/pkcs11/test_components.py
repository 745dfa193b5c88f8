"""Parts of keys, as C programs bring them."""

from __future__ import annotations

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine.curves import curve_named
from bridge.pkcs11.key_components import parse_point


def test_a_point_may_look_like_an_octet_string() -> None:
    """The first byte of one in 256 is what the length of a DER OCTET STRING would be."""
    keys = (ec.derive_private_key(number, ec.SECP256R1()).public_key() for number in range(1, 5000))
    points = ((key, key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)) for key in keys)
    key, point = next((key, point) for key, point in points if point[1] == len(point) - 2)
    params = curve_named("secp256r1").params
    assert parse_point(params, point) == parse_point(params, b"\4\x41" + point) == key
