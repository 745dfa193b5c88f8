"""The names and notations of attributes in cloudhsm-cli (user guide, "cloudhsm_cli-key-attributes-table")."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import KEY_TYPES, Attribute, KeyType, ObjectClass, Template, Value, number
from bridge.engine.keys.curves import ED25519, ED25519_PARAMS, curve_name, curve_named, curve_of
from bridge.engine.keys.parameter_sets import BY_NUMBER, PARAMETER_SETS
from bridge.engine.operations.search import KeyInfo
from bridge.text import hex_bytes

_ED25519_PUBLIC_BYTES = 32


@dataclass(frozen=True)
class Field:
    """The notation of one attribute: ``show`` converts to JSON, ``parse`` from text or raises ValueError.

    A template has no ``parse``.
    """

    attribute: Attribute
    show: Callable[[Any], object]
    parse: Callable[[str], Value] | None


def _hex(value: bytes) -> str:
    return f"0x{value.hex()}"


def _name(member: IntEnum) -> str:
    return member.name.lower().replace("_", "-")


def _one_of(values: Mapping[str, Value]) -> Callable[[str], Value]:
    """Return a parser for these names, in any letter case."""

    def parse(text: str) -> Value:
        for name, value in values.items():
            if name.lower() == text.lower():
                return value
        raise ValueError(f"one of {', '.join(values)}")

    return parse


def _members(kind: Iterable[IntEnum]) -> dict[str, Value]:
    return {_name(member): member for member in kind}


def _curve_params(text: str) -> bytes:
    name = text.lower()
    if name == ED25519:
        return ED25519_PARAMS
    if name == "prime256v1":  # OpenSSL's name, which cloudhsm-cli accepts too
        name = "secp256r1"
    return curve_named(name).params


def _show_template(template: Template) -> dict[str, object]:
    return dict(_show_one(attribute, value) for attribute, value in template)


def _show_one(attribute: Attribute, value: Value) -> tuple[str, object]:
    for name, field in FIELDS.items():
        if field.attribute is attribute:
            return name, field.show(value)

    if isinstance(value, bytes):
        return _name(attribute), _hex(value)
    return _name(attribute), value


_TEMPLATES = (Attribute.WRAP_TEMPLATE, Attribute.UNWRAP_TEMPLATE, Attribute.DERIVE_TEMPLATE)
_FIRST_FLAGS = (Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.TOKEN)
_OTHER_FLAGS = [name for name, rule in RULES.items() if rule.kind is bool and name not in _FIRST_FLAGS]
_FLAGS = [*_FIRST_FLAGS, *sorted(_OTHER_FLAGS, key=_name)]
"""In the order in which cloudhsm-cli prints them."""
_FLAGS_BEFORE_ML_DSA = _FLAGS.index(Attribute.PRIVATE) + 1
"""The parameter set of an ML-DSA key is printed after this many flags."""


def _flags(flags: Sequence[Attribute]) -> dict[str, Field]:
    return {_name(attribute): Field(attribute, bool, _one_of({"true": True, "false": False})) for attribute in flags}


FIELDS: Mapping[str, Field] = {
    "key-type": Field(Attribute.KEY_TYPE, lambda value: _name(KeyType(value).at_aws), _one_of(_members(KEY_TYPES))),
    "label": Field(Attribute.LABEL, str, str),
    "id": Field(Attribute.ID, _hex, hex_bytes),
    "check-value": Field(Attribute.CHECK_VALUE, _hex, hex_bytes),
    "class": Field(Attribute.CLASS, lambda value: _name(ObjectClass(value)), _one_of(_members(ObjectClass))),
    **_flags(_FLAGS[:_FLAGS_BEFORE_ML_DSA]),
    "mldsa-algorithm": Field(
        Attribute.PARAMETER_SET,
        lambda value: BY_NUMBER[value].name,
        _one_of({known.name: known.number for known in PARAMETER_SETS}),
    ),
    **_flags(_FLAGS[_FLAGS_BEFORE_ML_DSA:]),
    "key-length-bytes": Field(Attribute.VALUE_LEN, int, int),
    "public-exponent": Field(Attribute.PUBLIC_EXPONENT, _hex, hex_bytes),
    "modulus": Field(Attribute.MODULUS, _hex, hex_bytes),
    "modulus-size-bits": Field(Attribute.MODULUS_BITS, int, int),
    "ec-point": Field(Attribute.EC_POINT, _hex, hex_bytes),
    "curve": Field(Attribute.EC_PARAMS, curve_name, _curve_params),
    **{_name(attribute): Field(attribute, _show_template, parse=None) for attribute in _TEMPLATES},
}


def attributes_json(key: KeyInfo) -> dict[str, object]:
    """Return a key's attributes as cloudhsm-cli prints them, without empty templates."""
    # Every key is printed with a length and with all flags. A missing flag is false, but public keys are extractable.
    attributes = {Attribute.EXTRACTABLE: True, **key.attributes, Attribute.VALUE_LEN: _key_length(key)}

    shown = {}
    for name, field in FIELDS.items():
        value = attributes.get(field.attribute)
        if value is not None and value != ():
            shown[name] = field.show(value)
        elif RULES[field.attribute].kind is bool:
            shown[name] = False
    return shown


def _key_length(key: KeyInfo) -> int:
    """Return the length of a secret key's value, a private key in PKCS#8, or a public key's point or modulus."""
    attributes = key.attributes
    if number(attributes, Attribute.CLASS) != ObjectClass.PUBLIC_KEY:
        return key.value_length

    params = attributes.get(Attribute.EC_PARAMS)
    if params == ED25519_PARAMS:
        return _ED25519_PUBLIC_BYTES
    if isinstance(params, bytes):
        return 1 + 2 * curve_of(params).order_bytes  # an uncompressed point: 0x04, x and y
    if Attribute.PARAMETER_SET in attributes:
        return BY_NUMBER[number(attributes, Attribute.PARAMETER_SET)].public_bytes
    return number(attributes, Attribute.MODULUS_BITS) // 8


_NAMES = {field.attribute.name: name for name, field in FIELDS.items()}
_WORD = re.compile(r"`[^`]*`|(?<!\w)'[^']*'|\"[^\"]*\"|\b[A-Z]+(?:_[A-Z]+)*\b(?! KEY)")
"""Matches quoted text, such as a label, and words in capitals outside it."""


def with_cli_names(message: str) -> str:
    """Replace the PKCS#11 names of attributes in an engine message by those of the command line."""
    return _WORD.sub(lambda found: _NAMES.get(found[0], found[0]), message)
