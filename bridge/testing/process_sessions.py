"""Sessions for a test's Python code. They run in the :class:`DaemonProcess`, where the test's patches do not reach."""

from __future__ import annotations

import copyreg
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from types import MappingProxyType
from typing import Any, override

from bridge.cluster import Cluster
from bridge.engine import Role, Session, SessionRules
from bridge.engine.forwarding import ForwardingSession
from bridge.engine.model.users import Actor
from bridge.engine.state.session import SessionState, session_closed
from bridge.testing.daemon_process import DaemonProcess
from bridge.testing.session_arguments import checked_arguments

# Only the daemons' process fills these, by home. That is a text, because pickle fails for a path under pyfakefs.
_clusters: dict[str, Cluster] = {}
_sessions: dict[str, Session] = {}


class ProcessSession(ForwardingSession):
    """The session of a test, which logs in with its first call. A wrong type of argument is an ``ARGUMENTS_BAD``."""

    def __init__(self, process: DaemonProcess, home: Path, user: str, password: str) -> None:
        self._process = process
        self._home = str(home)
        self._login = user, password.encode()
        self._has_ended = False

    @override
    def _run(self, name: str, /, *arguments: Any, **keywords: Any) -> Any:
        __tracebackhide__ = True  # --showlocals would print passwords
        if self._has_ended:
            raise session_closed()

        given, plain = checked_arguments(name, arguments, keywords)
        result = self._process.call(_run, self._home, self._login, name, plain)
        if name in ("encrypt", "decrypt") and isinstance(data := given["data"], memoryview):
            with suppress(TypeError, ValueError):  # it is read-only, or has another length
                data[:] = result  # like the engine, which works in place on a memoryview
                return data
        return result

    def end(self) -> None:
        """End the session with its test, even if no HSM answers."""
        self._has_ended = True
        self._process.tell(_end, self._home)


def _as_dictionary(attributes: MappingProxyType[object, object]) -> Any:
    return dict, (dict(attributes),)


def _cluster(home: str) -> Cluster:
    if home not in _clusters:
        copyreg.pickle(MappingProxyType, _as_dictionary)  # for the results
        _clusters[home] = Cluster(Path(home))
    return _clusters[home]


def _run(home: str, login: tuple[str, bytes], name: str, arguments: Mapping[str, object]) -> Any:
    if home not in _sessions:
        session = _cluster(home).open_session()
        session.login(Role.CRYPTO_USER, *login)
        _sessions[home] = session

    member = getattr(_sessions[home], name)
    return member if isinstance(getattr(Session, name), property) else member(**arguments)


def _end(home: str) -> None:
    if session := _sessions.pop(home, None):
        session.close()


def run_as[*A, T](home: str, owner: str, function: Callable[[Session, *A], T], *arguments: *A) -> T:
    """Call a function with a session of a crypto user, or for an empty name of an admin, who sees all keys.

    The session is hsmbridge's own: it needs no password, meets no fault, and stays out of the report.
    """
    cluster = _cluster(home)
    cluster.finish_copies(cluster.refreshed_hsms())
    hsm = cluster.first()

    state = SessionState(cluster.presence)
    if owner:
        state.log_in(Actor(Role.CRYPTO_USER, owner))
    else:
        state.log_in(next(Actor(user.role, user.name) for user in hsm.users() if user.role is Role.ADMIN))
    try:
        return function(hsm.open_session(SessionRules(internal=True, min_hsms=1), state), *arguments)
    finally:
        state.close()


def close_cluster(home: str) -> None:
    """Close the files of an HSM that is being removed."""
    _sessions.pop(home, None)
    if cluster := _clusters.pop(home, None):
        cluster.close()
