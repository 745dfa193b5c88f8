"""Convert the engine's values for MessagePack: a record is a map, an enumeration its text, a template a map."""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Iterable, Mapping
from enum import Enum, StrEnum
from functools import cache
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin, get_type_hints

from bridge.engine import Attribute
from bridge.engine.keys.attribute_rules import parse
from bridge.engine.keys.attributes import Value

_MAX_QUOTED = 32  # characters of an invalid text in a message
_NAMES = {attribute: attribute.name for attribute in Attribute}  # five times as quick as asking a member


class InvalidValue(ValueError):
    """A received value is invalid; the message is a sentence."""


def attributes_to_wire(attributes: Iterable[tuple[Attribute, Value]]) -> dict[str, object]:
    """Return attributes, or a template, as a map of names."""
    return {
        _NAMES[attribute]: attributes_to_wire(value) if isinstance(value, tuple) else value
        for attribute, value in attributes
    }


def to_wire(value: Any) -> object:
    """Convert a value of the engine for MessagePack."""
    if isinstance(value, Enum):
        return value.value
    if dataclasses.is_dataclass(value) or hasattr(value, "_fields"):
        return {name: to_wire(getattr(value, name)) for name in _fields(value.__class__)}
    if isinstance(value, Mapping) and any(isinstance(name, Attribute) for name in value):
        return attributes_to_wire(value.items())
    if isinstance(value, Mapping):
        return {str(to_wire(name)): to_wire(item) for name, item in value.items()}
    if isinstance(value, frozenset):
        return sorted(value)
    if isinstance(value, tuple | list):
        return [to_wire(item) for item in value]
    return value


@cache
def _fields(kind: Any) -> Mapping[str, tuple[Any, bool]]:
    """Return the type of each field of a record, and whether it may be absent."""
    # The type Attributes refers to names that the record's module may not import.
    hints = get_type_hints(kind, localns={"Attribute": Attribute, "Value": Value})
    fields = inspect.signature(kind).parameters
    return {name: (hints[name], field.default is not field.empty) for name, field in fields.items()}


def from_wire[R](kind: type[R], value: object) -> R:
    """Reverse :func:`to_wire`, ignoring unknown fields; arrays are tuples.

    Raises:
        InvalidValue: if a field is missing, or has the wrong type or an unknown value.
        HsmError: if the engine refuses a value, such as an unknown attribute.
    """
    result: R = _read(kind, value, kind.__name__)
    return result


def _read(kind: Any, value: object, where: str) -> Any:
    origin = get_origin(kind)
    if origin in (Union, UnionType):
        if value is None:
            return None
        (kind,) = (each for each in get_args(kind) if each is not NoneType)
        return _read(kind, value, where)

    if origin in (tuple, frozenset):
        items = _require_type(tuple, value, where)
        return origin(_read(get_args(kind)[0], item, where) for item in items)
    if origin is Mapping:
        return parse(_require_type(dict, value, where))

    if kind in (bool, int, str, bytes):
        return _require_type(kind, value, where)
    if issubclass(kind, StrEnum):
        text = _require_type(str, value, where)
        if text not in kind:
            raise InvalidValue(f"{text[:_MAX_QUOTED]!r} is not one of {', '.join(kind)}.")
        return kind(text)
    return _read_record(kind, value, where)


def _read_record(kind: type, value: object, where: str) -> object:
    fields = _require_type(dict, value, where)
    values = {}
    for name, (field, is_optional) in _fields(kind).items():
        if name in fields:
            values[name] = _read(field, fields[name], f"{where}.{name}")
        elif not is_optional:
            raise InvalidValue(f"The field {name} of a {where} is missing.")
    return kind(**values)


def _require_type(kind: type, value: object, where: str) -> Any:
    if type(value) is not kind:
        raise InvalidValue(f"The value for {where} has the wrong type.")
    return value
