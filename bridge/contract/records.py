"""Values of the engine as MessagePack holds them.

A record is a map of its fields, an enumeration its text, a template a map of names. Both sides of the protocol use
this.
"""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Iterable, Mapping
from enum import Enum, StrEnum
from functools import cache
from types import NoneType, UnionType
from typing import Any, TypeVar, Union, get_args, get_origin, get_type_hints

from bridge.engine import Attribute
from bridge.engine.attributes import Value, parse

_Record = TypeVar("_Record")

_SHOWN = 32
"""Characters of a wrong text that a message quotes."""


class InvalidValue(ValueError):
    """A value is not what it stands for; its text is a sentence."""


def attributes_to_wire(attributes: Iterable[tuple[Attribute, Value]]) -> dict[str, object]:
    """Return attributes, or a template, as a map of names."""
    return {name.name: attributes_to_wire(value) if isinstance(value, tuple) else value for name, value in attributes}


def to_wire(value: Any) -> object:
    """Return a value of the engine as MessagePack can hold it."""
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
    # The type of attributes names others, which modules that use it need not know.
    hints = get_type_hints(kind, localns={"Attribute": Attribute, "Value": Value})
    fields = inspect.signature(kind).parameters
    return {name: (hints[name], field.default is not field.empty) for name, field in fields.items()}


def from_wire(kind: type[_Record], value: object) -> _Record:
    """Return the record or enumeration that :func:`to_wire` was given, from what MessagePack brought.

    Fields that this version does not know are passed over. Arrays come as tuples. Raises Unreadable for a value of
    another kind, and as :func:`bridge.engine.attributes.parse`.
    """
    result: _Record = _read(kind, value, kind.__name__)
    return result


def _read(kind: Any, value: object, where: str) -> Any:
    origin = get_origin(kind)
    if origin in (Union, UnionType):
        if value is None:
            return None
        (kind,) = (each for each in get_args(kind) if each is not NoneType)
        return _read(kind, value, where)
    if origin in (tuple, frozenset):
        return origin(_read(get_args(kind)[0], each, where) for each in _exactly(tuple, value, where))
    if origin is Mapping:
        return parse(_exactly(dict, value, where))
    if kind in (bool, int, str, bytes):
        return _exactly(kind, value, where)
    if issubclass(kind, StrEnum):
        text = _exactly(str, value, where)
        if text not in list(kind):
            raise InvalidValue(f"{text[:_SHOWN]!r} is none of {', '.join(kind)}.")
        return kind(text)
    sent, read = _exactly(dict, value, where), {}
    for name, (field, is_optional) in _fields(kind).items():
        if name in sent:
            read[name] = _read(field, sent[name], f"{where}.{name}")
        elif not is_optional:
            raise InvalidValue(f"A {where} has a field {name}, which is missing.")
    return kind(**read)


def _exactly(kind: type, value: object, where: str) -> Any:
    if type(value) is not kind:
        raise InvalidValue(f"A value is no {where}: it is of another type.")
    return value
