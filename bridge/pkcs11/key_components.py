"""Build the engine's DER keys from the components that C_CreateObject gets."""

from __future__ import annotations

from collections.abc import Mapping

from cryptography.hazmat.primitives.asymmetric import ec, rsa

from bridge.der import OCTET_STRING
from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import Value
from bridge.engine.keys.curves import curve_of
from bridge.engine.keys.material import PrivateKey, PublicKey, encode
from bridge.engine.keys.private_keys import rsa_key
from bridge.pkcs11.attributes import RSA_SECRETS, engine_template, parse_long
from bridge.pkcs11.constants import Cka

A = Attribute
_PARTS = {A.MODULUS, A.PUBLIC_EXPONENT, A.EC_POINT, A.VALUE, *RSA_SECRETS}

_MAX_NUMBER_BYTES = 1024  # twice the largest key's; the work grows steeply with the size


def import_template(template: Mapping[int, object]) -> dict[Attribute, Value]:
    """Convert the template of a new key for the engine's import.

    Raises:
        HsmError: ``TEMPLATE_INCOMPLETE`` for a missing component, ``ATTRIBUTE_VALUE_INVALID`` if the components do not
            form a key, and like :func:`engine_template`.
    """
    class_number = _key_class(template)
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
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID, "The key's components do not belong together.", finding=NO_FINDING
        ) from None


def _key_class(template: Mapping[int, object]) -> int:
    # CloudHSM's library reports the template of a data object, whose class is 0, as incomplete.
    code = ReturnCode.TEMPLATE_INCOMPLETE
    value = template.get(A.CLASS)
    if isinstance(value, bytes):
        number = parse_long(value)
        if number in set(ObjectClass):
            return number
        if number:
            code = ReturnCode.ATTRIBUTE_VALUE_INVALID
    raise HsmError(
        code, "An object to create needs CLASS: a public, a private or a secret key.", finding="refused-attribute"
    )


def _get_bytes(template: Mapping[int, object], number: int) -> bytes:
    value = template.get(number)
    if not isinstance(value, bytes):
        name = f"0x{number:x}"
        if number in Attribute.__members__.values():
            name = Attribute(number).name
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
        e = _get_number(template, A.PUBLIC_EXPONENT)
        n = _get_number(template, A.MODULUS)
        return rsa.RSAPublicNumbers(e, n).public_key()
    return parse_point(_get_bytes(template, A.EC_PARAMS), _get_bytes(template, A.EC_POINT))


def _private_key(template: Mapping[int, object]) -> PrivateKey:
    if not _is_rsa(template):
        scalar = _get_number(template, A.VALUE)
        curve = curve_of(_get_bytes(template, A.EC_PARAMS)).curve
        return ec.derive_private_key(scalar, curve)

    template = {Cka.PRIME_1: b"", Cka.PRIME_2: b"", **template}  # the primes are optional
    n = _get_number(template, A.MODULUS)
    e = _get_number(template, A.PUBLIC_EXPONENT)
    d = _get_number(template, Cka.PRIVATE_EXPONENT)
    p = _get_number(template, Cka.PRIME_1)
    q = _get_number(template, Cka.PRIME_2)
    return rsa_key(n, e, d, (p, q))


def parse_point(params: bytes, point: bytes) -> ec.EllipticCurvePublicKey:
    """Parse an EC point, plain or in a DER OCTET STRING.

    Raises:
        ValueError: if it is not a point of the curve.
        HsmError: like :func:`curve_of`.
    """
    curve = curve_of(params).curve
    uncompressed_length = 1 + 2 * ((curve.key_size + 7) // 8)

    # An uncompressed point begins with the same byte, and what follows may look like a length.
    if point[:1] == bytes([OCTET_STRING]) and len(point) != uncompressed_length:
        has_long_length = point[1:2] == b"\x81"
        header = 3 if has_long_length else 2
        if len(point) >= header and len(point) == header + point[header - 1]:
            point = point[header:]
    return ec.EllipticCurvePublicKey.from_encoded_point(curve, point)
