"""Keys that C programs bring in parts, as PKCS#11 has them, and the engine as one DER structure."""

from __future__ import annotations

from collections.abc import Mapping

from cryptography.hazmat.primitives.asymmetric import ec, rsa

from bridge.der import OCTET_STRING
from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode
from bridge.engine.attributes import Value
from bridge.engine.curves import curve_of
from bridge.engine.key_material import PrivateKey, PublicKey, encode
from bridge.engine.private_key_parsing import rsa_key
from bridge.pkcs11.values import RSA_SECRETS, attributes_of, long_of

A = Attribute
_PRIVATE_EXPONENT, _PRIME_1, _PRIME_2, *_ = RSA_SECRETS
_PARTS = {A.MODULUS, A.PUBLIC_EXPONENT, A.EC_POINT, A.VALUE, *RSA_SECRETS}

_LONGEST = 1024
"""Bytes of a number; those of the largest keys have half as many, and the time to work with them grows quickly."""


def imported(template: Mapping[int, object]) -> dict[Attribute, Value]:
    """Return the template of an object to create as the engine imports it.

    Raises ``TEMPLATE_INCOMPLETE`` if a part is missing, ``ATTRIBUTE_VALUE_INVALID`` if the parts make no key, and as
    :func:`attributes_of`.
    """
    object_class = template.get(A.CLASS)
    known = long_of(object_class) if isinstance(object_class, bytes) else None
    if known not in set(ObjectClass):
        # CloudHSM's library says of data objects that their templates are incomplete.
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID if known else ReturnCode.TEMPLATE_INCOMPLETE,
            "An object to create needs CLASS: a public, a private or a secret key.",
        )
    _bytes(template, A.KEY_TYPE)
    if known == ObjectClass.SECRET_KEY:
        _bytes(template, A.VALUE)
        return attributes_of(template)
    others = attributes_of({number: value for number, value in template.items() if number not in _PARTS})
    try:
        if known == ObjectClass.PUBLIC_KEY:
            return {**others, A.PUBLIC_KEY_INFO: encode(_public(template))}
        return {**others, A.PRIVATE_KEY_INFO: encode(_private(template))}
    except ValueError:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID, "The parts of the key in the template do not belong together."
        ) from None


def _bytes(template: Mapping[int, object], number: int) -> bytes:
    value = template.get(number)
    if not isinstance(value, bytes):
        name = Attribute(number).name if number in Attribute.__members__.values() else f"0x{number:x}"
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, f"The key to create needs the attribute {name}.")
    return value


def _number(template: Mapping[int, object], number: int) -> int:
    value = _bytes(template, number)
    if len(value) > _LONGEST:
        raise ValueError(number)
    return int.from_bytes(value, "big")


def _is_rsa(template: Mapping[int, object]) -> bool:
    return A.MODULUS in template or A.EC_PARAMS not in template


def _public(template: Mapping[int, object]) -> PublicKey:
    if _is_rsa(template):
        return rsa.RSAPublicNumbers(_number(template, A.PUBLIC_EXPONENT), _number(template, A.MODULUS)).public_key()
    return point_on(_bytes(template, A.EC_PARAMS), _bytes(template, A.EC_POINT))


def _private(template: Mapping[int, object]) -> PrivateKey:
    if not _is_rsa(template):
        return ec.derive_private_key(_number(template, A.VALUE), curve_of(_bytes(template, A.EC_PARAMS)).curve)
    n, e, d = (_number(template, part) for part in (A.MODULUS, A.PUBLIC_EXPONENT, _PRIVATE_EXPONENT))
    p, q = (_number(template, part) if part in template else 0 for part in (_PRIME_1, _PRIME_2))
    return rsa_key(n, e, d, (p, q))


def point_on(params: bytes, point: bytes) -> ec.EllipticCurvePublicKey:
    """Return the public key that a point is, plain or in a DER OCTET STRING; raises ValueError if it is none."""
    curve = curve_of(params).curve
    # An uncompressed point begins with the same byte, and what follows may look like a length.
    if point[:1] == bytes([OCTET_STRING]) and len(point) != 1 + 2 * ((curve.key_size + 7) // 8):
        header = 3 if point[1:2] == b"\x81" else 2
        if len(point) == header + point[header - 1]:
            point = point[header:]
    return ec.EllipticCurvePublicKey.from_encoded_point(curve, point)
