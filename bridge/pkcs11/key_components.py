"""Build the engine's DER keys from the components that C_CreateObject gets."""

from __future__ import annotations

from collections.abc import Mapping

from cryptography.hazmat.primitives.asymmetric import ec, rsa

from bridge.der import OCTET_STRING
from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode
from bridge.engine.keys.attributes import Value
from bridge.engine.keys.curves import curve_of
from bridge.engine.keys.material import PrivateKey, PublicKey, encode
from bridge.engine.keys.private_keys import rsa_key
from bridge.pkcs11.attributes import RSA_SECRETS, engine_template, parse_long

A = Attribute
_PRIVATE_EXPONENT, _PRIME_1, _PRIME_2, *_ = RSA_SECRETS
_PARTS = {A.MODULUS, A.PUBLIC_EXPONENT, A.EC_POINT, A.VALUE, *RSA_SECRETS}

_MAX_NUMBER_BYTES = 1024  # twice the largest key's; the work grows steeply with the size


def import_template(template: Mapping[int, object]) -> dict[Attribute, Value]:
    """Convert the template of a new key for the engine's import.

    Raises ``TEMPLATE_INCOMPLETE`` for a missing component, ``ATTRIBUTE_VALUE_INVALID`` if they do not form a key.
    """
    object_class = template.get(A.CLASS)
    class_number = parse_long(object_class) if isinstance(object_class, bytes) else None
    if class_number not in set(ObjectClass):
        # CloudHSM's library reports the template of a data object as incomplete.
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID if class_number else ReturnCode.TEMPLATE_INCOMPLETE,
            "An object to create needs CLASS: a public, a private or a secret key.",
        )
    _get_bytes(template, A.KEY_TYPE)
    if class_number == ObjectClass.SECRET_KEY:
        _get_bytes(template, A.VALUE)
        return engine_template(template)
    others = engine_template({number: value for number, value in template.items() if number not in _PARTS})
    try:
        if class_number == ObjectClass.PUBLIC_KEY:
            return {**others, A.PUBLIC_KEY_INFO: encode(_public_key(template))}
        return {**others, A.PRIVATE_KEY_INFO: encode(_private_key(template))}
    except ValueError:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, "The key's components do not belong together.") from None


def _get_bytes(template: Mapping[int, object], number: int) -> bytes:
    value = template.get(number)
    if not isinstance(value, bytes):
        name = Attribute(number).name if number in Attribute.__members__.values() else f"0x{number:x}"
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, f"The key to create needs the attribute {name}.")
    return value


def _get_number(template: Mapping[int, object], number: int) -> int:
    value = _get_bytes(template, number)
    if len(value) > _MAX_NUMBER_BYTES:
        raise ValueError(number)
    return int.from_bytes(value, "big")


def _is_rsa(template: Mapping[int, object]) -> bool:
    return A.MODULUS in template or A.EC_PARAMS not in template


def _public_key(template: Mapping[int, object]) -> PublicKey:
    if _is_rsa(template):
        e, n = (_get_number(template, part) for part in (A.PUBLIC_EXPONENT, A.MODULUS))
        return rsa.RSAPublicNumbers(e, n).public_key()
    return parse_point(_get_bytes(template, A.EC_PARAMS), _get_bytes(template, A.EC_POINT))


def _private_key(template: Mapping[int, object]) -> PrivateKey:
    if not _is_rsa(template):
        return ec.derive_private_key(_get_number(template, A.VALUE), curve_of(_get_bytes(template, A.EC_PARAMS)).curve)
    n, e, d = (_get_number(template, part) for part in (A.MODULUS, A.PUBLIC_EXPONENT, _PRIVATE_EXPONENT))
    p, q = (_get_number(template, part) if part in template else 0 for part in (_PRIME_1, _PRIME_2))
    return rsa_key(n, e, d, (p, q))


def parse_point(params: bytes, point: bytes) -> ec.EllipticCurvePublicKey:
    """Parse an EC point, plain or in a DER OCTET STRING; raises ValueError."""
    curve = curve_of(params).curve
    # An uncompressed point begins with the same byte, and what follows may look like a length.
    if point[:1] == bytes([OCTET_STRING]) and len(point) != 1 + 2 * ((curve.key_size + 7) // 8):
        header = 3 if point[1:2] == b"\x81" else 2
        if len(point) == header + point[header - 1]:
            point = point[header:]
    return ec.EllipticCurvePublicKey.from_encoded_point(curve, point)
