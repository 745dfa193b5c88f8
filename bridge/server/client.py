"""A client of the daemon: a session like that of the engine, which the daemon carries out."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bridge import __version__
from bridge.contract.operations import OPERATIONS, Operation
from bridge.contract.records import Unreadable
from bridge.contract.wire import VERSION
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.session_state import session_closed
from bridge.engine.strictness import Strictness, strictness_from_env
from bridge.server.endpoint import dial, shows_certificate, without_certificate
from bridge.server.link import HELLO, Link

TIMEOUT = 60.0
"""Seconds for one request and its answer; RSA keys of 4096 bits take some."""

if TYPE_CHECKING:
    _Contract = Session
else:
    _Contract = object


class RemoteSession(_Contract):
    """A session in a daemon, with the methods of :class:`bridge.engine.Session`; safe for use by many threads.

    Each raises HsmError as there; ``DEVICE_REMOVED`` once the connection is lost, and with it the session, its login
    and its session keys. Nothing is asked twice.
    """

    def __init__(self, link: Link) -> None:
        self._link = link
        self._closed = False

    @property
    def logged_in(self) -> bool:
        """Whether anybody is."""
        return self._link.logged_in

    def login(self, role: Role, name: str, password: bytes, mfa_signature: bytes | None = None) -> None:
        """Log in, as :meth:`bridge.engine.Session.login`."""
        _ASKING["login"](self, role, name, password, mfa_signature)
        self._link.logged_in = True

    def logout(self) -> None:
        """Log out, as :meth:`bridge.engine.Session.logout`."""
        _ASKING["logout"](self)
        self._link.logged_in = False

    def close(self) -> None:
        """End the session and destroy its session keys; closing twice, or when the connection is lost, does nothing."""
        if not self._closed:
            try:
                _ASKING["close"](self)
            except HsmError as error:
                if error.code not in (ReturnCode.DEVICE_REMOVED, ReturnCode.SESSION_CLOSED):
                    raise
            finally:
                # The daemon ends the session with its only connection.
                self._closed = True
                self._link.logged_in = False
                self._link.close()

    def _ask(self, operation: Operation, arguments: list[object]) -> Any:
        if self._closed:
            raise session_closed()
        try:
            answer = self._link.call(operation.method, *arguments)
        except HsmError as error:
            if operation.name.startswith("partial_") and error.message.startswith("There is no method"):
                return []  # an older daemon does not tell what some of its HSMs miss
            raise
        try:
            return operation.result.value(answer)
        except (Unreadable, HsmError):
            raise self._link.invalid_answer(operation.method) from None


def asking(operation: Operation) -> Callable[..., Any]:
    """Return a method that asks the daemon for an operation."""
    function, kinds, later = operation.function, operation.arguments, operation.marks.later
    signature = inspect.signature(function)
    defaults = [kinds[name].sent(signature.parameters[name].default) for name in list(kinds)[len(kinds) - later :]]

    @functools.wraps(function)
    def ask(self: RemoteSession, *arguments: object, **named: object) -> Any:
        bound = signature.bind(self, *arguments, **named)
        bound.apply_defaults()
        given = bound.arguments
        sent = [kind.sent(given[name]) for name, kind in kinds.items()]
        for last in (later, operation.marks.latest):
            if last and sent[-last:] == defaults[-last:]:
                del sent[-last:]
                break
        if operation.switches:
            sent.append({name: given[name] for name in operation.switches if given[name] is not None})
        result = self._ask(operation, sent)
        data = given.get("data")
        if isinstance(data, memoryview):
            data[:] = result  # as the engine does with memory that it is given
            return data
        return result

    return ask


_ASKING = {operation.name: asking(operation) for operation in OPERATIONS}

for _operation in OPERATIONS:
    if _operation.name not in vars(RemoteSession):
        _ask = _ASKING[_operation.name]
        setattr(RemoteSession, _operation.name, property(_ask) if _operation.is_property else _ask)


def connect(
    endpoint: str,
    *,
    ca: Path | None = None,
    certificate: Path | None = None,
    key: Path | None = None,
    cluster: str | None = None,
    timeout: float = TIMEOUT,
    min_hsms: int | None = None,
    rules: Mapping[str, bool | str] | None = None,
) -> RemoteSession:
    """Open a session, that nobody has logged in to, in a daemon.

    Args:
        endpoint: ``unix:PATH`` of its socket, or ``HOST:PORT`` where it listens for TLS.
        ca: PEM file with the CA of the daemon's certificate; None for that of the variables, or of the home.
        certificate: PEM file with the client's certificate; None for ``$HSMBRIDGE_TLS_CERT``.
        key: PEM file with its private key, mode 0600; None for ``$HSMBRIDGE_TLS_KEY``.
        cluster: identifier of a cluster that the daemon's ``HSMBRIDGE_CLUSTERS`` names; None for its own home.
        timeout: seconds for connecting, and for each request with its answer.
        min_hsms: see :class:`bridge.engine.SessionRules`.
        rules: further options of ``hello``, which the daemon must apply; ``$HSMBRIDGE_AS_AWS`` adds ``as_aws``.

    Raises:
        HsmError: as :func:`bridge.server.endpoint.dial`, and as ``hello`` is refused; ``FUNCTION_NOT_SUPPORTED`` if
            the daemon does not know one of the rules.
    """
    if (as_aws := strictness_from_env()) is not Strictness.OFF:
        rules = {"as_aws": as_aws.value, **(rules or {})}
    link = Link(dial(endpoint, ca, certificate, key, timeout), endpoint, timeout)
    try:
        options = {"cluster": cluster, "min_hsms": min_hsms, **(rules or {})}
        named = {name: value for name, value in options.items() if value is not None}
        answer = link.call(HELLO, [VERSION], {"client": f"hsmbridge {__version__}", **named})
        if rules and not (isinstance(answer, dict) and rules.items() <= answer.items()):
            remedy = "test without --as-aws" if "as_aws" in rules else "make the key with `hsmbridge key`"
            raise HsmError(
                ReturnCode.FUNCTION_NOT_SUPPORTED,
                f"The daemon at {endpoint} is of an older release, which ignores the rules ({', '.join(rules)}): "
                f"update it, or {remedy}.",
            )
    except BaseException as error:
        link.close()
        lost = isinstance(error, HsmError) and error.code is ReturnCode.DEVICE_REMOVED
        if lost and not shows_certificate(endpoint, certificate):
            raise without_certificate() from None
        raise
    return RemoteSession(link)
