"""Look up, check and execute requests: the operations of a session, and a few short forms of them."""

from __future__ import annotations

import itertools
import logging
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from types import NoneType
from typing import Any, NamedTuple

from bridge import __version__
from bridge.contract.failed_calls import record_if_finding
from bridge.contract.operation_table import OPERATIONS, PARAMETER_INDEX, Codec, Operation, codec_of, operations_of
from bridge.contract.protocol_frames import encode_refusal, encode_success
from bridge.contract.release import PROTOCOL
from bridge.contract.value_encoding import InvalidValue, attributes_to_wire, from_wire
from bridge.engine import Attribute, HsmError, ReturnCode, Role, Session, SessionRules
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.callers import CALLER
from bridge.engine.findings.places import Place, place_of_client
from bridge.engine.findings.programs import Request
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.findings.strict_mode import Strictness, strictness_of
from bridge.engine.keys.attributes import Attributes
from bridge.engine.mechanisms import parameter_of
from bridge.engine.model.quorum import Service, approval_of
from bridge.engine.model.settings import ClientSwitches
from bridge.locate.runs import run_of_client
from bridge.upgrades import explain_failure

_log = logging.getLogger(__name__)

_MECHANISM_INDEX = 1  # in a request: after the key
_NEVER_QUICK = -1

RULES = {
    "clear_extraction": bool,
    "min_hsms": int,
    "extractable": bool,
    "imports": bool,
    "unique_labels": bool,
    "as_aws": str,
    "program": str,
    "run_variables": str,
    "notes_ivs": bool,
    "component": str,
    "ecdh_without_kdf": bool,
    "weak_hash": bool,
    "system": str,
    "place": dict,
}
"""The rules that a client can set for its session, with their types; docs/development/protocol.md explains them."""


def session_rules(options: Mapping[str, Any], **others: Any) -> SessionRules:
    """Build the engine's rules from a client's :data:`RULES` and further fields; the stricter ``as_aws`` wins."""
    fields = {**options, **others}
    if "extractable" in fields:
        fields["defaults"] = {Attribute.EXTRACTABLE: fields.pop("extractable")}
    fields["run"] = run_of_client(fields.pop("run_variables", ""))
    fields["place"] = place_of_client(fields.get("place", {}))
    fields.pop("system", None)

    switches = {name: fields.pop(name) for name in ClientSwitches._fields if name in fields}
    if fields.pop("component", None) is not None:
        fields["switches"] = ClientSwitches(**switches)
    elif "clear_extraction" in switches:
        fields["clear_extraction"] = switches["clear_extraction"]

    fields["as_aws"] = strictness_of(options.get("as_aws", "")).or_stricter(others.get("as_aws", Strictness.OFF))
    return SessionRules(**fields)


class Method(NamedTuple):
    """A method of the protocol, with all combinations of argument types that it accepts.

    Attributes:
        call: takes the context and the arguments, and returns a value for MessagePack. If nothing needs converting,
            it is the name of the session's method.
        quick: the method is quick with up to this many arguments; never if it is negative.
    """

    call: Callable[..., Any] | str
    signatures: frozenset[tuple[type, ...]]
    quick: int


def _method(call: Callable[..., Any] | str, codecs: Sequence[Codec], *, quick: bool = False, later: int = 0) -> Method:
    """Build a method that also accepts requests without the last ``later`` arguments."""
    types = [codec.types for codec in codecs]
    short = types[: len(types) - later]
    if later == 1:
        types[-1] = tuple(kind for kind in types[-1] if kind is not NoneType)  # it is left out if there is none
    signatures = frozenset([*itertools.product(*short), *itertools.product(*types)])

    if quick:
        return Method(call, signatures, len(short))
    return Method(call, signatures, _NEVER_QUICK)


def method_of(operation: Operation) -> Method:
    """Return the protocol's method for an operation."""
    name = operation.name
    at = operation.parameter
    write = operation.result.write
    codecs = list(operation.arguments.values())
    reads = [(place, codec.read) for place, codec in enumerate(codecs) if codec.read is not None]

    def call(context: RequestContext, *arguments: Any) -> object:
        values = list(arguments)
        for place, read in reads:
            if place < len(values):
                values[place] = read(values[place])
        if at is not None:
            encoded = values.pop(PARAMETER_INDEX)
            values.insert(at, parameter_of(values[_MECHANISM_INDEX], encoded))

        result = getattr(context.session, name)(*values)
        if write is None:
            return result
        return write(result)

    def change(context: RequestContext, changes: Mapping[str, object]) -> object:
        for switch, value in changes.items():
            if switch not in operation.switches or value is None:
                raise InvalidValue(f"{operation.method} changes only {', '.join(operation.switches)}.")
            operation.switches[switch].decode(value)
        result = getattr(context.session, name)(**changes)
        return operation.result.encode(result)

    def get(context: RequestContext) -> object:
        return operation.result.encode(getattr(context.session, name))

    marks = operation.marks
    if operation.is_property:
        return _method(get, (), quick=marks.quick)
    if operation.switches:
        return _method(change, [Codec((dict,))])

    is_plain = not reads and at is None and write is None
    target = name if is_plain else call
    return _method(target, codecs, quick=marks.quick, later=marks.later)


def _info(context: RequestContext) -> dict[str, object]:
    mode = context.session.settings.mode.value
    return {"VERSION": __version__, "PROTOCOL": PROTOCOL, "HOME": context.home, "MODE": mode}


def _login(context: RequestContext, user: str, password: bytes) -> None:
    context.session.login(Role.CRYPTO_USER, user, password)


def _token_info(context: RequestContext, service: str, key: int | None) -> dict[str, int]:
    token = context.session.token(from_wire(Service, service), key)
    return {"REQUIRED": token.required, "EXPIRES_IN": token.expires_in}


def _sign_approved(
    context: RequestContext,
    key: int,
    mechanism: int,
    parameter: bytes | None,
    data: bytes,
    approval_data: bytes,
    signatures: tuple[object, ...],
) -> bytes:
    approval = approval_of(approval_data, signatures)
    signature: bytes = context.session.sign(key, mechanism, data, parameter_of(mechanism, parameter), approval)
    return signature


def _new_key(context: RequestContext, key: int, path: int, place: Mapping[str, object]) -> object:
    attributes = note_new_key(context.session, key, path, place_of_client(place))
    return attributes_to_wire(attributes.items())


def note_new_key(session: Session, key: int, path: int, place: Place) -> Attributes:
    """Note where a program has made a key, as :meth:`Session.note_request` does, and return the key's attributes."""
    attributes = session.attributes(key)
    request = Request.NEW_KEY if attributes[Attribute.TOKEN] else Request.SESSION_KEY
    with suppress(HsmError):  # the key exists, so the program must get it; its next call reports such a failure
        session.note_request(request, key, path, place)
    return attributes


def _codecs(*annotations: str) -> list[Codec]:
    return [codec_of(annotation) for annotation in annotations]


METHODS: Mapping[str, Method] = {
    **{operation.method: method_of(operation) for operation in OPERATIONS},
    "info": _method(_info, (), quick=True),
    "login": _method(_login, _codecs("str", "bytes")),
    "newKey": _method(_new_key, _codecs("int", "int", "Place"), quick=True),
    "tokenInfo": _method(_token_info, _codecs("str", "int | None")),
    "signApproved": _method(
        _sign_approved, [*_codecs("int", "int", "bytes | None", "bytes", "bytes"), Codec((tuple,))]
    ),
}


def _record_finding(session: Any, _method: str, error: HsmError) -> None:
    record_if_finding(session, error)


class RequestContext(NamedTuple):
    """The session that requests go to, the home, the client's name for the log, and the methods on offer.

    ``reword`` makes the message of a refusal name the commands that this client has. ``record`` gets the session, the
    method and the error of each refused request. With ``tells_findings``, answers name the finding.
    """

    session: Any
    home: str
    client: str = ""
    methods: Mapping[str, Method] = METHODS
    reword: Callable[[str], str] = str
    record: Callable[[Any, str, HsmError], None] = _record_finding
    tells_findings: bool = False


class Interface(NamedTuple):
    """Another set of methods, which a connection chooses with ``hello``.

    Attributes:
        begin: creates the object that executes the requests, from the context and the options of ``hello``.
        rules: returns the rules of a new session for those options.
        reword: :attr:`RequestContext.reword` for its clients outside a tree.
        record: :attr:`RequestContext.record`; it gets the HSM's session.
    """

    methods: Mapping[str, Method]
    begin: Callable[[RequestContext, Mapping[str, object]], Any]
    rules: Callable[[Mapping[str, object]], Mapping[str, object]] = lambda _options: {}
    reword: Callable[[str], str] = str
    record: Callable[[Any, str, HsmError], None] = _record_finding


def interface_of(cls: Callable[[RequestContext, Mapping[str, object]], Any]) -> Interface:
    """Return an interface with the public methods of a class, whose constructor is :attr:`Interface.begin`."""
    operations = operations_of(cls)  # type: ignore[arg-type]
    methods = {operation.method: method_of(operation) for operation in operations}
    return Interface(methods, cls)


def execute(number: int, name: str, context: RequestContext, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
    """Execute a request; return the response as a frame, and whether it is an error."""
    CALLER.thread = number
    try:
        method = context.methods[name]
        call = method.call
        if tuple(map(type, arguments)) not in method.signatures:
            raise InvalidValue("The arguments have another number or other types than the method's.")

        if isinstance(call, str):
            result = getattr(context.session, call)(*arguments)
        else:
            result = call(context, *arguments)
        return encode_success(number, result), False
    except Exception as error:
        return _refuse(number, name, context, error), True


def _refuse(number: int, name: str, context: RequestContext, error: Exception) -> bytes:
    """Record what nobody has recorded about a failed request, and return its response."""
    finding = NO_FINDING
    if isinstance(error, HsmError):
        context.record(context.session, name, error)
        if context.tells_findings:
            finding = finding_of(error)

    code, message = refusal(name, error)
    return encode_refusal(number, code, context.reword(message), finding)


def refusal(name: str, error: Exception) -> tuple[ReturnCode, str]:
    """Return the code and the message for a failed method; the details of a bug go only to the log."""
    if isinstance(error, HsmError):
        return error.code, error.message
    if isinstance(error, InvalidValue):
        return ReturnCode.ARGUMENTS_BAD, str(error)
    if isinstance(error, MemoryError):
        return (
            ReturnCode.DEVICE_MEMORY,
            f"The system gives hsmbridge no memory for {name}: raise its limit (ulimit -v).",
        )

    _log.error("the engine failed", exc_info=error, extra={"method": name})
    return ReturnCode.GENERAL_ERROR, explain_failure(f"The engine failed in {name}", error)
