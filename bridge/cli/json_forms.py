"""Keys, their attributes and users, as cloudhsm-cli names and writes them in JSON.

See the user guide, "cloudhsm_cli-key-attributes-table".
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from itertools import starmap
from types import MappingProxyType
from typing import Any

import click

from bridge.engine import Attribute, KeyInfo, KeyType, ObjectClass, Session
from bridge.engine.attributes import RULES, Template, Value, number
from bridge.engine.curves import ED25519_PARAMS, curve_named, curve_of
from bridge.engine.key_size_names import ED25519, curve_name
from bridge.engine.parameter_sets import BY_NUMBER, PARAMETER_SETS
from bridge.engine.users import Actor, UserInfo
from bridge.text import hex_bytes


@dataclass(frozen=True)
class Field:
    """The notation of one attribute.

    Attributes:
        show: from the engine's value to JSON's.
        parse: from text to the engine's value; raises ValueError.
    """

    attribute: Attribute
    show: Callable[[Any], object]
    parse: Callable[[str], Value]


def _hex(value: bytes) -> str:
    return f"0x{value.hex()}"


def _name(member: IntEnum) -> str:
    return member.name.lower().replace("_", "-")


def _one_of(values: Mapping[str, Value]) -> Callable[[str], Value]:
    """Return what reads one of these names, in any letter case."""

    def parse(text: str) -> Value:
        for name, value in values.items():
            if name.lower() == text.lower():
                return value
        raise ValueError(f"one of {', '.join(values)}")

    return parse


def _members(kind: type[IntEnum]) -> dict[str, Value]:
    return {_name(member): member for member in kind}


def _curve_params(text: str) -> bytes:
    name = text.lower()
    if name == ED25519:
        return ED25519_PARAMS
    # OpenSSL's name for it, which cloudhsm-cli takes too.
    return curve_named("secp256r1" if name == "prime256v1" else name).params


_ED25519_PUBLIC_BYTES = 32


def _template(text: str) -> Template:
    """Read what a template sets: ``NAME=VALUE``, and further ones after commas."""
    terms = text.split(",") if text else []
    if {term.partition("=")[0] for term in terms} & set(map(_name, _TEMPLATES)):
        raise ValueError("a template cannot hold another template")
    return tuple(parse_assignments(terms).items())


def _show_one(attribute: Attribute, value: Value) -> tuple[str, object]:
    for name, field in FIELDS.items():
        if field.attribute is attribute:
            return name, field.show(value)
    return _name(attribute), _hex(value) if isinstance(value, bytes) else value


_TEMPLATES = (Attribute.WRAP_TEMPLATE, Attribute.UNWRAP_TEMPLATE, Attribute.DERIVE_TEMPLATE)
_FIRST_FLAGS = (Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.TOKEN)
_FLAGS = [
    *_FIRST_FLAGS,
    *sorted((name for name, rule in RULES.items() if rule.kind is bool and name not in _FIRST_FLAGS), key=_name),
]
"""In the order in which cloudhsm-cli prints them."""
_FLAGS_BEFORE_ML_DSA = _FLAGS.index(Attribute.PRIVATE) + 1
"""After so many of them it prints the parameter set of an ML-DSA key."""


def _flags(flags: Sequence[Attribute]) -> dict[str, Field]:
    return {_name(attribute): Field(attribute, bool, _one_of({"true": True, "false": False})) for attribute in flags}


FIELDS: Mapping[str, Field] = {
    "key-type": Field(Attribute.KEY_TYPE, lambda value: _name(KeyType(value)), _one_of(_members(KeyType))),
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
    **{
        _name(attribute): Field(attribute, lambda value: dict(starmap(_show_one, value)), _template)
        for attribute in _TEMPLATES
    },
}


_NAMES = {field.attribute.name: name for name, field in FIELDS.items()}
_WORD = re.compile(r"`[^`]*`|(?<!\w)'[^']*'|\"[^\"]*\"|\b[A-Z]+(?:_[A-Z]+)*\b(?! KEY)")
"""What is quoted, such as a label, and words in capitals outside."""


def as_typed(message: str) -> str:
    """Name attributes as commands do, in a message of the engine, which has the names of PKCS#11 and Java."""
    return _WORD.sub(lambda found: _NAMES.get(found[0], found[0]), message)


def shown(key: KeyInfo) -> dict[str, object]:
    """Return a key's attributes as cloudhsm-cli prints them.

    A public key is extractable; any other flag that the key's class does not have is false. A template is there if it
    sets anything.
    """
    # Only secret keys have VALUE_LEN, but every key is printed with a length.
    attributes = {Attribute.EXTRACTABLE: True, **key.attributes, Attribute.VALUE_LEN: _length(key)}
    return {
        name: field.show(attributes.get(field.attribute, False))
        for name, field in FIELDS.items()
        if attributes.get(field.attribute, ()) != () or RULES[field.attribute].kind is bool
    }


def _length(key: KeyInfo) -> int:
    """Return the length of a secret key's value, of a private key in PKCS#8, of a public key's point or modulus."""
    attributes = key.attributes
    if number(attributes, Attribute.CLASS) != ObjectClass.PUBLIC_KEY:
        return key.value_length
    params = attributes.get(Attribute.EC_PARAMS)
    if params == ED25519_PARAMS:
        return _ED25519_PUBLIC_BYTES
    if isinstance(params, bytes):
        return 1 + 2 * curve_of(params).order_bytes
    if Attribute.PARAMETER_SET in attributes:
        return BY_NUMBER[number(attributes, Attribute.PARAMETER_SET)].public_bytes
    return number(attributes, Attribute.MODULUS_BITS) // 8


def parse_value(name: str, text: str) -> tuple[Attribute, Value]:
    """Return the attribute of a name of cloudhsm-cli, and its value from text."""
    if name not in FIELDS:
        raise click.UsageError(f"There is no attribute {name!r}; there are {', '.join(FIELDS)}.")
    field = FIELDS[name]
    try:
        return field.attribute, field.parse(text)
    except ValueError as error:
        raise click.UsageError(f"Attribute {name} does not take {text!r}: {error}.") from None


def parse_assignments(terms: Sequence[str]) -> dict[Attribute, Value]:
    """Read the attributes of a new key, each ``NAME=VALUE``; none may come twice."""
    template: dict[Attribute, Value] = {}
    for term in terms:
        name, equals, text = term.partition("=")
        if not equals:
            raise click.UsageError(f"{term!r} is no attribute and value; write it as sign=true.")
        attribute, value = parse_value(name, text)
        if attribute in template:
            raise click.UsageError(f"Attribute {name} is given twice.")
        template[attribute] = value
    return template


def parse_hex(option: str, text: str | None) -> bytes:
    """Return the bytes that an option gives in hexadecimal digits; none if it is not given."""
    try:
        return hex_bytes(text or "")
    except ValueError:
        raise click.UsageError(f"{option} takes hexadecimal digits, such as 0x10, not {text!r}.") from None


_INCONSISTENT = "inconsistent"


def reference(handle: int) -> str:
    """Return a key reference: 16 hexadecimal digits."""
    return f"0x{handle:016x}"


def new_key(session: Session, handle: int) -> dict[str, object]:
    """Return all that is known of a key that was just made."""
    return whole_key(session.info(handle), session.partial_keys([handle]))


def whole_key(key: KeyInfo, partial: Collection[int]) -> dict[str, object]:
    """Return all that is known of a key; ``partial`` are those that some HSMs miss."""
    quorum, coverage = key.quorum, _coverage(key.handle not in partial)
    return {
        "key-reference": reference(key.handle),
        "key-info": {
            "key-owners": [{"username": key.owner, "key-coverage": coverage}],
            "shared-users": [{"username": name, "key-coverage": coverage} for name in sorted(key.shared_with)],
            "key-quorum-values": {"manage-key-quorum-value": quorum.manage, "use-key-quorum-value": quorum.use},
            "cluster-coverage": coverage,
        },
        "attributes": shown(key),
    }


def _coverage(full: bool) -> str:
    return "full" if full else _INCONSISTENT


def brief_key(key: KeyInfo) -> dict[str, object]:
    """Return a key's reference and label."""
    return {"key-reference": reference(key.handle), "attributes": {"label": key.attributes[Attribute.LABEL]}}


def whole_user(
    user: UserInfo, partial: Collection[str], unequal: Mapping[str, object] = MappingProxyType({})
) -> dict[str, object]:
    """Return what everybody may know of a user, as one HSM knows the user.

    Args:
        partial: the users that some HSMs miss.
        unequal: those whom HSMs know differently, and in which fields.
    """
    name = f"{user.role} {user.name}"
    fields: Any = unequal.get(name, ())
    return {
        **brief_user(user) | ({"role": _INCONSISTENT} if "role" in fields else {}),
        "locked": _INCONSISTENT if "locked" in fields else str(user.locked).lower(),
        "mfa": _strategy(user.mfa, "mfa" in fields),
        "quorum": _strategy(user.quorum, "quorum" in fields),
        "cluster-coverage": _coverage(name not in partial),
    }


def _strategy(enabled: bool, inconsistent: bool) -> list[dict[str, str]]:
    """Return how a user signs, if at all."""
    if not (enabled or inconsistent):
        return []
    return [{"strategy": "token-sign", "status": _INCONSISTENT if inconsistent else "enabled"}]


def brief_user(user: UserInfo | Actor) -> dict[str, object]:
    """Return a user's name and role."""
    return {"username": user.name, "role": user.role.value}
