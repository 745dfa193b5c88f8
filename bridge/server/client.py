"""The daemon's client in Python."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any, Literal, override

from bridge import __version__
from bridge.contract.operation_table import OPERATIONS, Operation
from bridge.contract.release import OTHER_RELEASE, PROTOCOL, mismatch_of_daemon, mismatch_of_server, release_in
from bridge.contract.value_encoding import InvalidValue
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.findings.places import NOWHERE, Place, place_as_fields
from bridge.engine.findings.strict_mode import Strictness, strictness_from_env
from bridge.engine.forwarding import ForwardingSession
from bridge.engine.state.session import session_closed
from bridge.locate.runs import run_variables
from bridge.server.endpoint import UNIX, dial, has_client_identity, missing_certificate_error
from bridge.server.link import HELLO, Link

TIMEOUT = 60.0
"""Seconds for one request and its response; generating an RSA key of 4096 bits takes several."""

_OPERATIONS = {operation.name: operation for operation in OPERATIONS}


class RemoteSession(ForwardingSession):
    """A session in a daemon, with the methods of :class:`bridge.engine.Session`; safe for use by many threads.

    Each raises HsmError as there; ``DEVICE_REMOVED`` once the connection is lost, and with it the session, its login
    and its session keys. No request is sent twice. Methods that only the doors call, such as ``admit``, raise
    AttributeError.
    """

    def __init__(self, link: Link) -> None:
        self._link = link
        self._closed = False

    @property
    @override
    def logged_in(self) -> bool:
        """Whether a user is logged in."""
        return self._link.logged_in

    def cluster_home(self) -> str:
        """Return the daemon's path of the cluster's home; empty for a client that can reach only one cluster."""
        info = self._link.call("info")
        if not isinstance(info, dict):
            raise self._link.invalid_answer("info")
        return str(info.get("HOME", ""))

    @override
    def login(self, role: Role, name: str, password: bytes, mfa_signature: bytes | None = None) -> None:
        """Log in, as :meth:`bridge.engine.Session.login`."""
        super().login(role, name, password, mfa_signature)
        self._link.logged_in = True

    @override
    def logout(self) -> None:
        """Log out, as :meth:`bridge.engine.Session.logout`."""
        super().logout()
        self._link.logged_in = False

    @override
    def close(self) -> None:
        """End the session and destroy its session keys; closing twice, or when the connection is lost, does nothing."""
        if self._closed:
            return

        try:
            super().close()
        except HsmError as error:
            if error.code not in (ReturnCode.DEVICE_REMOVED, ReturnCode.SESSION_CLOSED):
                raise
        finally:
            # The daemon ends the session with its only connection.
            self._closed = True
            self._link.logged_in = False
            self._link.close()

    @override
    def _run(self, name: str, /, *arguments: Any, **keywords: Any) -> Any:
        if name not in _OPERATIONS:
            raise AttributeError(f"A daemon does not offer {name}.")

        operation = _OPERATIONS[name]
        bound = operation.signature.bind(self, *arguments, **keywords)
        bound.apply_defaults()
        result = self._request(operation, operation.encode_arguments(bound.arguments))

        data = bound.arguments.get("data")
        if isinstance(data, memoryview):
            data[:] = result  # like the engine, which works in place on a memoryview
            return data
        return result

    def _request(self, operation: Operation, arguments: list[object]) -> Any:
        if self._closed:
            raise session_closed()

        response = self._link.call(operation.method, *arguments)
        try:
            return operation.result.decode(response)
        except InvalidValue, HsmError:
            raise self._link.invalid_answer(operation.method) from None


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
    failures: Literal["client", "daemon"] = "daemon",
    place: Place = NOWHERE,
) -> RemoteSession:
    """Open a session in a daemon, without a login.

    Args:
        endpoint: ``unix:PATH`` of its socket, or ``HOST:PORT`` where it listens for TLS.
        ca: PEM file with the CA of the daemon's certificate; None for that of the variables, or of the home.
        certificate: PEM file with the client's certificate; None for ``$HSMBRIDGE_TLS_CERT``.
        key: PEM file with its private key, mode 0600; None for ``$HSMBRIDGE_TLS_KEY``.
        cluster: identifier of a cluster that the daemon's ``HSMBRIDGE_CLUSTERS`` names; None for its own home.
        timeout: seconds for connecting, and for each request with its response.
        min_hsms: see :class:`bridge.engine.SessionRules`.
        rules: further options of ``hello``; ``$HSMBRIDGE_AS_AWS`` adds ``as_aws``.
        failures: who records the calls that fail without a finding, for the report.
        place: see :class:`bridge.engine.SessionRules`.

    Raises:
        HsmError: as :func:`bridge.server.endpoint.dial`, and as :func:`open_session`.
    """
    strictness_from_env()  # refuse a mistyped variable before anything else

    connection = dial(endpoint, ca, certificate, key, timeout)
    link = Link(connection, endpoint, timeout)
    try:
        return open_session(link, cluster=cluster, min_hsms=min_hsms, rules=rules, failures=failures, place=place)
    except HsmError as error:
        is_dropped = error.code is ReturnCode.DEVICE_REMOVED and isinstance(error.__context__, OSError)
        if is_dropped and not has_client_identity(endpoint, certificate):
            raise missing_certificate_error() from None
        raise


def open_session(
    link: Link,
    *,
    cluster: str | None = None,
    min_hsms: int | None = None,
    rules: Mapping[str, bool | str] | None = None,
    system: str | None = None,
    failures: Literal["client", "daemon"] = "daemon",
    place: Place = NOWHERE,
) -> RemoteSession:
    """Open a session over a new connection, or close that; :func:`connect` describes the other arguments.

    Args:
        system: the client's operating system, for the report.

    Raises:
        HsmError: as :meth:`Link.call`; ``FUNCTION_FAILED`` if the daemon is of another release.
    """
    try:
        as_aws = strictness_from_env()
        if as_aws is not Strictness.OFF:
            rules = {"as_aws": as_aws.value, **(rules or {})}
        options: dict[str, object] = {"cluster": cluster, "min_hsms": min_hsms, "system": system, **(rules or {})}
        options["failures"] = failures
        options["place"] = place_as_fields(place) or None
        options["run_variables"] = run_variables() or None
        chosen_options = {name: value for name, value in options.items() if value is not None}

        _say_hello(link, {"client": f"hsmbridge {__version__}", **chosen_options})
    except BaseException:
        link.close()
        raise
    return RemoteSession(link)


def _say_hello(link: Link, options: Mapping[str, object]) -> None:
    try:
        link.call(HELLO, [PROTOCOL], options)
    except HsmError as error:
        if error.code is not OTHER_RELEASE:
            raise

        release = release_in(error.message)
        if link.where.startswith(UNIX):
            raise mismatch_of_daemon(Path(link.where.removeprefix(UNIX)).absolute().parent, release) from None
        raise mismatch_of_server(link.where, release) from None
