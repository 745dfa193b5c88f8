"""Convert attributes between the engine's values and PKCS#11's: a number, and bytes in native byte order."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from contextlib import suppress

from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import Attributes, Value
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.pkcs11.constants import CK_FALSE, CK_TRUE, VENDOR_DEFINED, Cka

A = Attribute

LONG_BYTES = 8  # of CK_ULONG on all supported systems
# The secret parts of an RSA key; other private and secret keys have VALUE.
RSA_SECRETS = (Cka.PRIVATE_EXPONENT, Cka.PRIME_1, Cka.PRIME_2, Cka.EXPONENT_1, Cka.EXPONENT_2, Cka.COEFFICIENT)
# Each always equals the other.
RECOVER: Mapping[int, Attribute] = {Cka.SIGN_RECOVER: A.SIGN, Cka.VERIFY_RECOVER: A.VERIFY}
_NAMES = {
    int(attribute): attribute.name
    for attribute in (*Attribute, Cka.SIGN_RECOVER, Cka.VERIFY_RECOVER, Cka.CLOUDHSM_PARAMETER_SET)
}
_USES = (A.ENCRYPT, A.DECRYPT, A.WRAP, A.UNWRAP, A.DERIVE, A.SIGN, A.VERIFY)


def long_bytes(number: int) -> bytes:
    """Encode a ``CK_ULONG``."""
    return number.to_bytes(LONG_BYTES, sys.byteorder)


def parse_long(value: bytes) -> int:
    """Decode a ``CK_ULONG``."""
    return int.from_bytes(value, sys.byteorder)


def attribute_name(number: int) -> str:
    """Name an attribute in a message or in the report."""
    if number in _NAMES:
        return f"CKA_{_NAMES[number]}"
    return f"attribute 0x{number:x}"


def parse_template(template: tuple[object, ...]) -> dict[int, object]:
    """Return a template by the numbers of its attributes.

    Raises:
        HsmError: ``TEMPLATE_INCONSISTENT`` if an attribute occurs twice.
    """
    found: dict[int, object] = dict(template)  # type: ignore[arg-type] # pairs, as the module writes them
    if len(found) < len(template):
        raise HsmError(ReturnCode.TEMPLATE_INCONSISTENT, "An attribute occurs twice in the template: give it once.")
    return found


def asks_for_token(template: tuple[object, ...]) -> bool:
    """Return whether a template, not yet parsed, has a true ``CKA_TOKEN``. Every ``CK_BBOOL`` but 0 is true."""
    for pair in template:
        match pair:
            case (A.TOKEN, bytes(value)) if len(value) == 1 and value != CK_FALSE:
                return True
    return False


def engine_template(template: Mapping[int, object]) -> dict[Attribute, Value]:
    """Convert a template for the engine.

    Raises:
        HsmError: ``ATTRIBUTE_TYPE_INVALID`` for an unknown attribute, ``ATTRIBUTE_VALUE_INVALID`` for a malformed
            value, ``TEMPLATE_INCONSISTENT`` for a contradiction.
    """
    attributes = {}
    for number, value in template.items():
        if number not in RECOVER:
            attribute = _engine_attribute(number)
            attributes[attribute] = _parse_value(attribute, value)

    for number, same in RECOVER.items():
        if number in template and _parse_value(same, template[number]) != attributes.get(same, False):
            raise HsmError(ReturnCode.TEMPLATE_INCONSISTENT, f"{same.name}_RECOVER must equal {same.name}: omit it.")

    if attributes.get(A.EC_PARAMS) == ED25519_PARAMS and attributes.get(A.KEY_TYPE) == KeyType.EC:
        attributes[A.KEY_TYPE] = KeyType.EC_EDWARDS  # CloudHSM's library calls Ed25519 keys EC keys
    return attributes


def with_defaults(given: Attributes, object_class: ObjectClass) -> dict[Attribute, Value]:
    """Add the defaults of PKCS#11: a key does only what its template says, a secret key also signs and verifies."""
    uses = {}
    for use in _USES:
        if use is A.DERIVE and object_class is ObjectClass.PUBLIC_KEY:
            continue
        if object_class in RULES[use].classes:
            uses[use] = object_class is ObjectClass.SECRET_KEY and use in (A.SIGN, A.VERIFY)

    template = {**uses, **given}
    if object_class is ObjectClass.PUBLIC_KEY:
        template.pop(A.EXTRACTABLE, None)  # the tables have named it, so the engine need not
    return template


def _engine_attribute(number: int) -> Attribute:
    if number == Cka.CLOUDHSM_PARAMETER_SET:
        return A.PARAMETER_SET
    # The engine's own vendor numbers mean something else in PKCS#11.
    if number >= VENDOR_DEFINED or number not in Attribute:
        raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, f"Keys have no attribute 0x{number:x}: leave it out.")
    return Attribute(number)


def _parse_value(attribute: Attribute, value: object) -> Value:
    kind = RULES[attribute].kind
    if kind is tuple and isinstance(value, tuple):
        return tuple(sorted(engine_template(parse_template(value)).items()))

    if isinstance(value, bytes):
        if kind is bytes:
            return value
        if kind is bool and len(value) == 1:
            return value != CK_FALSE
        if kind is int and len(value) == LONG_BYTES:
            return parse_long(value)
        if kind is str:
            with suppress(UnicodeDecodeError):
                return value.decode()
    raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"The value of {attribute.name} has the wrong form or length.")


def read_attribute(number: int, attributes: Attributes, standard: bool) -> object:
    """Return a key's attribute as bytes, as a list for a template, or as a ``CKR_`` number if it is unavailable.

    Args:
        standard: show an Ed25519 key as PKCS#11 specifies, and not as the EC key that CloudHSM's library shows.
    """
    if attributes[A.KEY_TYPE] == KeyType.RSA:
        is_secret = number in RSA_SECRETS
    else:
        is_secret = number == A.VALUE
    if is_secret and attributes[A.CLASS] != ObjectClass.PUBLIC_KEY:
        return int(ReturnCode.ATTRIBUTE_SENSITIVE)

    try:
        name = RECOVER.get(number) or _engine_attribute(number)
        value = attributes[name]
    except HsmError, KeyError:
        return int(ReturnCode.ATTRIBUTE_TYPE_INVALID)

    if attributes[A.KEY_TYPE] == KeyType.EC_EDWARDS and not standard:
        if name is A.KEY_TYPE:
            value = int(KeyType.EC)
        elif name is A.EC_POINT:
            value = attributes[A.PUBLIC_KEY_INFO]
    return _encode_value(value)


def _encode_value(value: Value) -> object:
    if isinstance(value, tuple):
        return [[int(name), _encode_value(inner)] for name, inner in value]
    if isinstance(value, bool):
        return CK_TRUE if value else CK_FALSE
    if isinstance(value, int):
        return long_bytes(value)
    if isinstance(value, str):
        return value.encode()
    return value
