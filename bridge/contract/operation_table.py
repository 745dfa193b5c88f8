"""The table of operations, derived from the signatures of :class:`bridge.engine.Session`.

The daemon and its Python client both use it. A request has the method's name in ``camelCase`` and the arguments in
their order, except that a mechanism's parameter follows the mechanism.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from types import NoneType
from typing import Any, NamedTuple

from bridge.contract.value_encoding import InvalidValue, attributes_to_wire, from_wire, to_wire
from bridge.engine import KeyInfo, Role, Session
from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.places import place_as_fields, place_of_client
from bridge.engine.findings.programs import Request
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.keys.attribute_rules import parse
from bridge.engine.mechanisms.parameters import encode
from bridge.engine.model.objects import Certificate
from bridge.engine.model.quorum import Approval, KeyQuorum, Service, Timeouts, TokenInfo
from bridge.engine.model.settings import MtlsEnforcement, Settings, TrustAnchor
from bridge.engine.model.users import UserInfo
from bridge.engine.operations.marks import Marks, marks_of

_NOT_IN_PROTOCOL = {
    "admit",
    "check_use",
    "record_end",
    "enter",
    "logged_in",
    "make_iv",
    "token",
    "is_restarting",
    "user_name",
}
"""Methods that only the doors call, or that have their own form in :mod:`bridge.contract.request_dispatch`."""

PARAMETER_INDEX = 2  # in a request: after the key and the mechanism


class Codec(NamedTuple):
    """The encoding of one type, which arrives from MessagePack as one of the ``types``.

    ``read`` converts to the engine's value, ``write`` from it. Each is None if no conversion is needed.
    """

    types: tuple[type, ...]
    read: Callable[[Any], Any] | None = None
    write: Callable[[Any], Any] | None = None

    def decode(self, value: object) -> Any:
        """Return the engine's form of a received value.

        Raises:
            InvalidValue: if it has the wrong type or form.
            HsmError: if the engine refuses it, such as a template with an unknown attribute.
        """
        if type(value) not in self.types:
            raise InvalidValue("A value is of another type than it should be.")
        if self.read is None:
            return value
        return self.read(value)

    def encode(self, value: Any) -> Any:
        """Return a value in the form for MessagePack."""
        if self.write is None:
            return value
        return self.write(value)


def _convert_all(convert: Callable[[Any], Any], values: Iterable[object]) -> list[Any]:
    return [convert(value) for value in values]


def _allow_none(convert: Callable[[Any], Any] | None) -> Callable[[Any], Any] | None:
    if convert is None:
        return None

    def convert_optional(value: object) -> Any:
        if value is None:
            return None
        return convert(value)

    return convert_optional


def _pair(values: tuple[object, ...]) -> tuple[int, int]:
    match values:
        case (int(first), int(second)):
            return first, second
    raise InvalidValue("There are two handles, of a pair.")


_CODECS: Mapping[str, Codec] = {
    "None": Codec((NoneType,)),
    "bool": Codec((bool,)),
    "int": Codec((int,)),
    "str": Codec((str,)),
    "bytes": Codec((bytes,)),
    "Data": Codec((bytes,), None, bytes),
    "Attributes": Codec((dict,), parse, lambda attributes: attributes_to_wire(attributes.items())),
    # Reading it needs the mechanism: see bridge.contract.request_dispatch.
    "Parameter": Codec((bytes,), None, encode),
    "Place": Codec((dict,), place_of_client, place_as_fields),
    "dict[str, object]": Codec((dict,)),
    "object": Codec((NoneType, bool, int, str, bytes, tuple, dict)),
    "int | bytes": Codec((int, bytes)),
    "tuple[object, ...]": Codec((tuple,)),
    "dict[Service, int]": Codec((dict,), lambda sent: {from_wire(Service, name): sent[name] for name in sent}, to_wire),
    "tuple[int, int]": Codec((tuple,), _pair, list),
    **{
        word.__name__: Codec((str,), partial(from_wire, word), to_wire)
        for word in (ClueKind, MtlsEnforcement, Request, Role, Service, Strictness)
    },
    **{
        record.__name__: Codec((dict,), partial(from_wire, record), to_wire)
        for record in (
            Approval,
            Certificate,
            KeyInfo,
            KeyQuorum,
            Settings,
            Timeouts,
            TokenInfo,
            TrustAnchor,
            UserInfo,
            Work,
        )
    },
}
"""By type annotation."""


def codec_of(annotation: str) -> Codec:
    """Return the codec of a type annotation.

    Raises:
        KeyError: if the type has none.
    """
    if annotation.endswith(" | None"):
        codec = codec_of(annotation.removesuffix(" | None"))
        return Codec((*codec.types, NoneType), _allow_none(codec.read), _allow_none(codec.write))
    if annotation.startswith(("Iterable[", "list[")):
        each = codec_of(annotation[annotation.index("[") + 1 : -1])
        return Codec((tuple,), partial(_convert_all, each.decode), partial(_convert_all, each.encode))
    return _CODECS[annotation]


class Operation(NamedTuple):
    """A method or a property of a session.

    Attributes:
        method: its name in requests.
        arguments: the codecs of its arguments by name, in the order of requests.
        switches: the codecs of its keyword-only arguments, which are sent as a map without those that are None.
        parameter: the index of the mechanism's parameter among the method's own arguments, or None.
    """

    name: str
    method: str
    signature: inspect.Signature
    is_property: bool
    marks: Marks
    arguments: Mapping[str, Codec]
    switches: Mapping[str, Codec]
    parameter: int | None
    result: Codec

    def encode_arguments(self, values: Mapping[str, Any]) -> list[object]:
        """Return the arguments of a request, without the ``later`` ones if they have their defaults: that is quick."""
        encoded = [codec.encode(values[name]) for name, codec in self.arguments.items()]
        if count := self.marks.later:
            later = list(self.arguments.items())[-count:]
            defaults = [codec.encode(self.signature.parameters[name].default) for name, codec in later]
            if encoded[-count:] == defaults:
                return encoded[:-count]

        if self.switches:
            encoded.append({name: values[name] for name in self.switches if values[name] is not None})
        return encoded


def _operation(name: str, member: Any) -> Operation:
    is_property = isinstance(member, property)
    function = member.fget if is_property else member
    marks = marks_of(function)
    signature = inspect.signature(function)
    parameters = list(signature.parameters.values())[1:]

    parameter = next((at for at, each in enumerate(parameters) if each.annotation == "Parameter | None"), None)
    if parameter is not None:
        parameters.insert(PARAMETER_INDEX, parameters.pop(parameter))

    codecs = {each.name: codec_of(each.annotation) for each in parameters if each.kind is not each.KEYWORD_ONLY}
    switches = {each.name: codec_of(each.annotation) for each in parameters if each.kind is each.KEYWORD_ONLY}

    first, *others = name.split("_")
    method = marks.name or first + "".join(map(str.capitalize, others))
    result = codec_of(signature.return_annotation)
    return Operation(name, method, signature, is_property, marks, codecs, switches, parameter, result)


def operations_of(session: type) -> tuple[Operation, ...]:
    """Return the operations of a class of sessions: its public methods and properties."""
    return tuple(
        _operation(name, member)
        for name, member in inspect.getmembers_static(session)
        if not name.startswith("_") and name not in _NOT_IN_PROTOCOL
    )


OPERATIONS = operations_of(Session)
