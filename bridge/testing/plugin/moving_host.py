"""Move Java's sessions from the HSM of one test to that of the next. Import this only while a JVM runs."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, override

from bridge.cluster import Clusters
from bridge.contract.protocol_frames import encode_success
from bridge.contract.request_dispatch import RequestContext
from bridge.engine import HsmError, ReturnCode, Role
from bridge.jvm.engine import Channel, JPypeHost, Sessions, java_method
from bridge.testing.patches import unpatched_call

_ENDED = (
    "This provider has ended with the test that created it. Create it in each test. If a static field keeps it, "
    "name one file for all tests with --cloudhsm-properties, with a line `user.NAME = PASSWORD` for its user."
)


class _Opening(NamedTuple):
    """How Java has opened a session, and who was logged in when its last test ended."""

    cluster: str | None
    requested: Any
    user: str = ""


class _ReopeningSessions(Sessions):
    def __init__(self, reopen: Callable[[int], RequestContext]) -> None:
        self._reopen = reopen

    @override
    def __missing__(self, number: int) -> RequestContext:
        return self._reopen(number)


class _UnpatchedChannel(Channel):
    _run = unpatched_call(Channel._run)


class MovingHost(JPypeHost):
    """Opens a session again when a later test uses it, because a static initializer logs in only once."""

    def __init__(self, clusters: Clusters) -> None:
        super().__init__(clusters, {})
        self._sessions = _ReopeningSessions(self._reopen)
        self._openings: dict[int, _Opening] = {}
        self._passwords: Mapping[str, str] | None = None  # None between tests
        self._lock = threading.RLock()

    def begin(self, clusters: Clusters, passwords: Mapping[str, str]) -> None:
        """Serve the HSM of a test, which has crypto users with these passwords."""
        self._clusters = clusters
        self._passwords = {user.lower(): password for user, password in passwords.items()}

    def end(self) -> None:
        """Remember the logins, and let go of the test's HSM."""
        with self._lock:
            self._passwords = None
            for number, context in self._sessions.items():
                self._openings[number] = self._openings[number]._replace(user=context.session.user_name)
            self._sessions.clear()

    @java_method
    def channel(self, memory: Any) -> Channel:
        """Return a channel for calls in shared memory."""
        return _UnpatchedChannel(self._sessions, memory)

    @override
    @unpatched_call
    def _open_session(self, number: int, identifier: str | None, requested: Any) -> None:
        with self._lock:
            super()._open_session(number, identifier, requested)
            self._openings[number] = _Opening(identifier, requested)

    @override
    @unpatched_call
    def _answer(self, session: int, number: int, method: str, arguments: tuple[object, ...]) -> bytes:
        if method != "close":
            return super()._answer(session, number, method, arguments)

        with self._lock:
            answer = encode_success(number, None)
            if session in self._sessions:
                answer = super()._answer(session, number, method, arguments)
            self._sessions.pop(session, None)
            self._openings.pop(session, None)
            return answer

    def _reopen(self, number: int) -> RequestContext:
        with self._lock:
            if number in self._sessions:  # another thread was first
                return self._sessions[number]

            opening = self._openings.get(number)
            if opening is None or self._passwords is None or opening.user not in ("", *self._passwords):
                raise HsmError(ReturnCode.SESSION_CLOSED, _ENDED)

            context = self._new_context(opening.cluster, opening.requested)
            if opening.user:
                context.session.login(Role.CRYPTO_USER, opening.user, self._passwords[opening.user].encode())
            self._sessions[number] = context
            return context
