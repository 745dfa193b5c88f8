"""Check the types of the arguments that a test gives :class:`Session`. The engine trusts its callers with those."""

from __future__ import annotations

import inspect
from collections.abc import Buffer, Iterable, Mapping
from contextlib import suppress
from dataclasses import fields, replace
from enum import StrEnum
from functools import cache
from typing import Any, get_args

from bridge.engine import Attribute, HsmError, ReturnCode, Role, Session
from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.places import Place
from bridge.engine.findings.programs import Request
from bridge.engine.keys.attribute_rules import parse
from bridge.engine.mechanisms.parameters import Parameter
from bridge.engine.model.objects import Certificate
from bridge.engine.model.quorum import Approval, KeyQuorum, Service
from bridge.engine.model.settings import MtlsEnforcement

__tracebackhide__ = True  # pytest would print passwords

_NAMED = (Approval, Certificate, ClueKind, KeyQuorum, MtlsEnforcement, Place, Request, Role, Service, Work)
_CLASSES: Mapping[str, Any] = {"bool": bool, "str": str} | {cls.__name__: cls for cls in _NAMED}
"""By type annotation."""

_WORDS = {
    "bool": "True or False",
    "str": "a str",
    "bytes": "bytes",
    "Data": "bytes",
    "int": "an int",
    "Attributes": "a dict such as {Attribute.LABEL: 'orders'}, with Attribute of bridge.testing.api",
    "Parameter": f"one of {', '.join(cls.__name__ for cls in get_args(Parameter))} of bridge.testing.api, "
    "each field with its declared type",
}
_WORDS_BY_NAME = {
    "handle": "a key's handle, an int such as key.handle",
    "number": "a member of MechanismType of bridge.testing.api",
    "mechanism_number": "a member of MechanismType of bridge.testing.api",
}


class _Misfit(Exception):
    """A value has another type than its annotation."""


@cache
def _signature(name: str) -> inspect.Signature:
    member = getattr(Session, name)
    return inspect.signature(getattr(member, "fget", member))


def checked_arguments(
    name: str, arguments: tuple[object, ...], keywords: Mapping[str, object]
) -> tuple[dict[str, object], dict[str, object]]:
    """Return the arguments of a method by name: as they were given, and as plain values that can be pickled.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a wrong type or number of arguments; as :func:`parse` for a template.
    """
    signature = _signature(name)
    try:
        _, *given = signature.bind(None, *arguments, **keywords).arguments.items()
    except TypeError as error:
        names = ", ".join(list(signature.parameters)[1:])
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"session.{name}({names}): {error}.") from None

    plain = {}
    for parameter, value in given:
        annotation = signature.parameters[parameter].annotation
        try:
            plain[parameter] = _plain(annotation, value)
        except _Misfit:
            wanted = _words(annotation)
            if annotation == "int":
                wanted = _WORDS_BY_NAME.get(parameter, wanted)
            message = f"The argument {parameter} of session.{name} does not take this {type(value).__name__}."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{message} Pass {wanted}.") from None
    return dict(given), plain


def _item_of(annotation: str) -> str:
    """Return the annotation of an iterable's items; empty for any other type."""
    return annotation.removeprefix("Iterable[")[:-1] if annotation.startswith("Iterable[") else ""


def _plain(annotation: str, value: Any) -> object:
    if annotation.endswith(" | None"):
        return None if value is None else _plain(annotation.removesuffix(" | None"), value)
    if _item_of(annotation) and isinstance(value, Iterable) and not isinstance(value, str | Buffer | Mapping):
        return [_plain(_item_of(annotation), item) for item in value]

    kind = _CLASSES.get(annotation)
    match annotation, value:
        case "int", int() if not isinstance(value, bool):
            return int(value)
        case "bytes" | "Data", Buffer():  # also Java's byte[]
            return bytes(value)
        case "Attributes", Mapping() if all(isinstance(name, int) and name in Attribute for name in value):
            return _template(value)
        case "Parameter", _ if isinstance(value, Parameter):
            plain: Any = {each.name: _plain(str(each.type), getattr(value, each.name)) for each in fields(value)}
            return replace(value, **plain)
        case "Mapping[int, User]", Mapping():
            return dict(value)
        case _, str() if isinstance(kind, type) and issubclass(kind, StrEnum) and value in kind:
            return kind(value)
        case _ if kind is not None and isinstance(value, kind):
            return value
    raise _Misfit


def _template(given: Mapping[int, object]) -> object:
    return parse(_by_name(given.items()))


def _by_name(attributes: Iterable[tuple[int, Any]]) -> dict[str, object]:
    """Return a template as the other interfaces pass it to :func:`parse`."""
    named: dict[str, object] = {}
    for number, value in attributes:
        if isinstance(value, Buffer):
            value = bytes(value)
        elif Attribute(number).name.endswith("TEMPLATE") and isinstance(value, tuple | Mapping):
            with suppress(TypeError, ValueError):  # parse says what a template takes
                value = _by_name(dict(value).items())
        named[Attribute(number).name] = value
    return named


def _words(annotation: str) -> str:
    annotation = annotation.removesuffix(" | None")
    if item := _item_of(annotation):
        return f"a list, each of whose items is {_words(item)}"
    if annotation in _WORDS or annotation not in _CLASSES:
        return _WORDS.get(annotation, annotation)
    return f"a {annotation} of {_CLASSES[annotation].__module__}"
