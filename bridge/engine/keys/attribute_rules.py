"""The rule of each attribute: its type, its default, and who may set it when."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, ObjectClass, Template, Value
from bridge.engine.limits import MAX_ATTRIBUTE_NUMBER


class Origin(Enum):
    """The source of an attribute's value in a new key."""

    CALLER = "caller"
    IMPORT = "import"  # part of an imported key's value
    ENGINE = "engine"  # computed; a caller cannot give it


class Change(Enum):
    """The changes of an attribute that are allowed after its key was made."""

    NEVER = "never"
    FREELY = "freely"
    TO_TRUE = "only from false to true"
    TO_FALSE = "only from true to false"
    ONCE = "only while it is empty"
    BY_ADMIN = "only at the request of an admin"


SECRET = ObjectClass.SECRET_KEY
PUBLIC = ObjectClass.PUBLIC_KEY
PRIVATE = ObjectClass.PRIVATE_KEY
_ALL = frozenset(ObjectClass)


@dataclass(frozen=True)
class Rule:
    """The rule for one attribute: its value type, the classes that have it, and who may set it when."""

    kind: type[bool] | type[int] | type[str] | type[bytes] | type[tuple[object, ...]]
    origin: Origin
    change: Change = Change.NEVER
    classes: frozenset[ObjectClass] = _ALL
    default: Value | None = None


def _flag(change: Change, *classes: ObjectClass, default: bool) -> Rule:
    return Rule(bool, Origin.CALLER, change, frozenset(classes) or _ALL, default)


def _engine_rule(kind: type[bool] | type[int] | type[bytes], *classes: ObjectClass) -> Rule:
    return Rule(kind, Origin.ENGINE, Change.NEVER, frozenset(classes) or _ALL)


RULES: Mapping[Attribute, Rule] = {
    Attribute.CLASS: Rule(int, Origin.IMPORT),
    Attribute.KEY_TYPE: Rule(int, Origin.IMPORT),
    Attribute.TOKEN: _flag(Change.TO_TRUE, default=False),
    Attribute.PRIVATE: _flag(Change.NEVER, default=True),
    Attribute.LABEL: Rule(str, Origin.CALLER, Change.FREELY, default=""),
    Attribute.ID: Rule(bytes, Origin.CALLER, Change.FREELY, default=b""),
    Attribute.TRUSTED: Rule(bool, Origin.ENGINE, Change.BY_ADMIN, default=False),
    Attribute.SENSITIVE: _flag(Change.TO_TRUE, SECRET, PRIVATE, default=True),
    Attribute.EXTRACTABLE: _flag(Change.TO_FALSE, SECRET, PRIVATE, default=True),
    Attribute.WRAP_WITH_TRUSTED: _flag(Change.TO_TRUE, SECRET, PRIVATE, default=False),
    Attribute.ENCRYPT: _flag(Change.FREELY, SECRET, PUBLIC, default=True),
    Attribute.DECRYPT: _flag(Change.FREELY, SECRET, PRIVATE, default=True),
    Attribute.WRAP: _flag(Change.FREELY, SECRET, PUBLIC, default=True),
    Attribute.UNWRAP: _flag(Change.FREELY, SECRET, PRIVATE, default=True),
    Attribute.SIGN: _flag(Change.FREELY, SECRET, PRIVATE, default=True),
    Attribute.VERIFY: _flag(Change.FREELY, SECRET, PUBLIC, default=True),
    Attribute.DERIVE: _flag(Change.FREELY, default=False),
    Attribute.MODIFIABLE: _flag(Change.TO_FALSE, default=True),
    Attribute.DESTROYABLE: _flag(Change.FREELY, default=True),
    Attribute.WRAP_TEMPLATE: Rule(tuple, Origin.CALLER, Change.ONCE, frozenset({SECRET, PUBLIC}), default=()),
    Attribute.UNWRAP_TEMPLATE: Rule(tuple, Origin.CALLER, Change.ONCE, frozenset({SECRET, PRIVATE}), default=()),
    Attribute.DERIVE_TEMPLATE: Rule(tuple, Origin.CALLER, classes=frozenset({SECRET, PRIVATE}), default=()),
    Attribute.LOCAL: _engine_rule(bool),
    Attribute.NEVER_EXTRACTABLE: _engine_rule(bool, SECRET, PRIVATE),
    Attribute.ALWAYS_SENSITIVE: _engine_rule(bool, SECRET, PRIVATE),
    Attribute.CHECK_VALUE: _engine_rule(bytes),
    Attribute.CREATED: _engine_rule(int),
    Attribute.PUBLIC_KEY_INFO: Rule(bytes, Origin.IMPORT, classes=frozenset({PUBLIC, PRIVATE})),
    Attribute.PRIVATE_KEY_INFO: Rule(bytes, Origin.IMPORT, classes=frozenset({PRIVATE})),
    Attribute.VALUE: Rule(bytes, Origin.IMPORT, classes=frozenset({SECRET})),
    Attribute.VALUE_LEN: Rule(int, Origin.CALLER, classes=frozenset({SECRET})),
    Attribute.MODULUS: _engine_rule(bytes, PUBLIC, PRIVATE),
    Attribute.MODULUS_BITS: Rule(int, Origin.CALLER, classes=frozenset({PUBLIC, PRIVATE})),
    Attribute.PUBLIC_EXPONENT: Rule(bytes, Origin.CALLER, classes=frozenset({PUBLIC, PRIVATE})),
    Attribute.EC_PARAMS: Rule(bytes, Origin.CALLER, classes=frozenset({PUBLIC, PRIVATE})),
    Attribute.EC_POINT: _engine_rule(bytes, PUBLIC, PRIVATE),
    Attribute.PARAMETER_SET: Rule(int, Origin.CALLER, classes=frozenset({PUBLIC, PRIVATE})),
}

SECRET_VALUES = frozenset({Attribute.VALUE, Attribute.PRIVATE_KEY_INFO})
"""Attributes that hold key bytes; they can be given, but never read."""

_BY_NAME = dict(Attribute.__members__)


def parse(named: Mapping[str, object]) -> dict[Attribute, Value]:
    """Convert a door's names and untyped values.

    Raises:
        HsmError: ``ATTRIBUTE_TYPE_INVALID`` for an unknown name.
        HsmError: ``ATTRIBUTE_VALUE_INVALID`` for a value of the wrong type, a number out of range, or nested templates.
    """
    attributes: dict[Attribute, Value] = {}
    for name, value in named.items():
        attribute = _BY_NAME.get(name)
        if attribute is None:
            raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, f"There is no attribute {name!r}.")
        attributes[attribute] = _parse_value(attribute, value)
    return attributes


def _parse_value(attribute: Attribute, value: object) -> Value:
    kind = RULES[attribute].kind
    if kind is tuple and isinstance(value, Mapping):
        return _parse_template(attribute, value)

    if (
        not isinstance(value, (int, str, bytes))
        or not isinstance(value, kind)
        or (kind is int and isinstance(value, bool))
    ):
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID,
            f"Attribute {attribute.name} takes {_KINDS[kind]}, not {_KINDS.get(type(value), 'this value')}.",
        )

    if isinstance(value, int) and not 0 <= value <= MAX_ATTRIBUTE_NUMBER:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID,
            f"Attribute {attribute.name} takes a number from 0 to {MAX_ATTRIBUTE_NUMBER}.",
        )
    return value


_KINDS: Mapping[type, str] = {
    bool: "true or false",
    int: "a whole number",
    str: "text",
    bytes: "bytes",
    tuple: "a template",
    dict: "a template",
}


def _parse_template(attribute: Attribute, named: Mapping[str, object]) -> Template:
    if any(isinstance(value, Mapping) for value in named.values()):
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{attribute.name} cannot hold another template.")
    return tuple(sorted(parse(named).items()))
