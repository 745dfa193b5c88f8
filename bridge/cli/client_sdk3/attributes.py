"""Key attributes as client SDK 3 names, numbers and prints them (user guide, "key-attribute-table")."""

from __future__ import annotations

import textwrap

from bridge.cli.client_sdk3.syntax import CommandError
from bridge.engine import Attribute, KeyInfo, KeyType
from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import Value, number
from bridge.quoting import printable

ALL = 512  # selects all attributes
_OWN_NUMBERS = {Attribute.CHECK_VALUE: 371}  # the only number that differs from PKCS#11

_DUMPED = (
    Attribute.CLASS,
    Attribute.KEY_TYPE,
    Attribute.TOKEN,
    Attribute.PRIVATE,
    Attribute.ENCRYPT,
    Attribute.DECRYPT,
    Attribute.WRAP,
    Attribute.UNWRAP,
    Attribute.SIGN,
    Attribute.VERIFY,
    Attribute.LOCAL,
    Attribute.SENSITIVE,
    Attribute.EXTRACTABLE,
    Attribute.LABEL,
    Attribute.ID,
    Attribute.VALUE_LEN,
    Attribute.CHECK_VALUE,
    Attribute.MODULUS,
    Attribute.MODULUS_BITS,
    Attribute.PUBLIC_EXPONENT,
)
"""The attributes that ``getAttribute`` writes for ``ALL``, in its order."""

_OTHERS = (
    Attribute.TRUSTED,
    Attribute.DERIVE,
    Attribute.NEVER_EXTRACTABLE,
    Attribute.ALWAYS_SENSITIVE,
    Attribute.DESTROYABLE,
    Attribute.WRAP_WITH_TRUSTED,
    Attribute.WRAP_TEMPLATE,
    Attribute.UNWRAP_TEMPLATE,
)
"""Attributes that it writes only on request."""

_LONG = (Attribute.VALUE_LEN, Attribute.MODULUS_BITS)


_BY_NUMBER = {_OWN_NUMBERS.get(attribute, int(attribute)): attribute for attribute in (*_DUMPED, *_OTHERS)}


def _name(attribute: Attribute) -> str:
    if attribute is Attribute.CHECK_VALUE:
        return "OBJ_ATTR_KCV"
    return f"OBJ_ATTR_{attribute.name}"


def attribute_table() -> str:
    """Return the table of ``listAttributes``."""
    rows = [(_name(attribute), each) for each, attribute in sorted(_BY_NUMBER.items())]
    text = "".join(f"\n      {name:<32}= {each}" for name, each in [*rows, ("OBJ_ATTR_ALL", ALL)])
    return f"\nFollowing are the possible attribute values for getAttributes:\n{text}\n"


def attribute_by_number(each: int) -> Attribute:
    """Return the attribute with this number.

    Raises:
        CommandError: if client SDK 3 has none.
    """
    if each not in _BY_NUMBER:
        raise CommandError(f"There is no attribute {each}; `listAttributes` shows them.")
    return _BY_NUMBER[each]


def parse(attribute: Attribute, text: str) -> Value:
    """Parse an attribute's value.

    Raises:
        CommandError: if the attribute is not text, bytes or a flag, or a flag is not 0 or 1.
    """
    kind = RULES[attribute].kind
    if kind is str:
        return text
    if kind is bytes:
        return text.encode()
    if kind is not bool or text not in ("0", "1"):
        raise CommandError(f"{_name(attribute)} does not accept {text!r}.")
    return text == "1"


def format_attributes(key: KeyInfo, each: int) -> str:
    """Return the attribute with the number ``each``, or :data:`ALL`, with their names.

    Raises:
        CommandError: if the number is unknown, or the key lacks the attribute.
    """
    if each == ALL:
        known = [(attribute, _value(key, attribute)) for attribute in _DUMPED]
        return "".join(_format_attribute(attribute, value, digits=2) for attribute, value in known if value is not None)

    attribute = attribute_by_number(each)
    value = _value(key, attribute)
    if value is None:
        raise CommandError(f"This key has no {_name(attribute)}.")
    return _format_attribute(attribute, value, digits=8)


def _value(key: KeyInfo, attribute: Attribute) -> Value | None:
    if attribute is Attribute.VALUE_LEN:
        return key.value_length

    if attribute is Attribute.MODULUS and number(key.attributes, Attribute.KEY_TYPE) == KeyType.EC:
        point = key.attributes[Attribute.EC_POINT]
        if not isinstance(point, bytes):
            return None

        # Drop the header of the octet string that PKCS#11 wraps it in. A length above 127 takes a second byte.
        header_length = 3 if point[1] > 0x80 else 2
        return point[header_length:]

    if RULES[attribute].kind is bool:
        default = attribute is Attribute.EXTRACTABLE
        return key.attributes.get(attribute, default)
    return key.attributes.get(attribute)


def _format_attribute(attribute: Attribute, value: Value, digits: int) -> str:
    if attribute is Attribute.MODULUS and isinstance(value, bytes):
        text = textwrap.fill(value.hex(), 80)
    elif attribute is Attribute.ID and isinstance(value, bytes):
        text = printable(value.decode(errors="backslashreplace"))
    elif isinstance(value, bytes):
        text = f"0x{value.hex()}"
    elif attribute in _LONG and isinstance(value, int):
        text = f"0x{value:08x}"
    elif isinstance(value, int):
        text = f"0x{value:0{digits}x}"
    elif isinstance(value, tuple):
        text = ", ".join(f"{_name(each)}={inner!r}" for each, inner in value)
    else:
        text = printable(value)
    return f"{_name(attribute)}\n{text}\n"
