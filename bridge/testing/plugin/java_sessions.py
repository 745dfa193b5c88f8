"""The sessions of pytest's JVM with one HSM."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, override

from bridge.cluster import Cluster, Clusters
from bridge.contract.protocol_frames import encode_success
from bridge.contract.request_dispatch import RequestContext
from bridge.engine import HsmError, ReturnCode, Session, SessionRules
from bridge.engine.state.session import SessionState
from bridge.jvm.engine import Channel, JPypeHost, Sessions, java_method
from bridge.testing.patches import note_patches, unpatched_call

_ENDED = "The HSM of this provider has ended. Create the provider in each test, or give all tests the same cluster."


class _WakingSessions(Sessions):
    def __init__(self, wake: Callable[[int], RequestContext]) -> None:
        self._wake = wake

    @override
    def __missing__(self, number: int) -> RequestContext:
        return self._wake(number)


class _UnpatchedChannel(Channel):
    _run = unpatched_call(Channel._run)


class JavaSessions(JPypeHost):
    """Java closes a session only when it collects garbage. Until a later test uses it, it must not count as a login.

    Attributes:
        ended_keys: the handles of the keys that have ended with their tests.
        fixture: the ``PytestFixture`` that keeps the program's provider registered, if there is one.
    """

    def __init__(self, home: Path) -> None:
        self.clusters = Clusters(Cluster(home))
        super().__init__(self.clusters, {})
        self.ended_keys = set[int]()
        self.fixture: Any = None
        self._sessions = _WakingSessions(self._wake)
        self._resting: dict[int, RequestContext] = {}
        self._states: dict[int, tuple[Cluster, SessionState]] = {}
        self._lock = threading.RLock()

    def are_awake(self) -> bool:
        """Return whether Java has used a session since :meth:`rest`."""
        return bool(self._sessions)

    def rest(self, removed_keys: Iterable[int] = ()) -> None:
        """Set all sessions aside after a test, and note the persistent keys that its rollback has removed."""
        with self._lock:
            self.ended_keys.update(removed_keys)
            while self._sessions:
                number, self._resting[number] = self._sessions.popitem()
                cluster, state = self._states[number]
                self.ended_keys.update(key.handle for key in state.all())
                cluster.session_checkpoints.remove(state)
                state.rest()

    def _wake(self, number: int) -> RequestContext:
        with self._lock:
            if number in self._resting:  # unless another thread was first
                cluster, state = self._states[number]
                cluster.refreshed_hsms()
                cluster.session_checkpoints.add(state)
                state.wake()
                self._sessions[number] = self._resting.pop(number)
            if number not in self._sessions:
                raise HsmError(ReturnCode.SESSION_CLOSED, _ENDED)
            return self._sessions[number]

    @java_method
    def channel(self, memory: Any) -> Channel:
        """Return a channel for calls in shared memory."""
        return _UnpatchedChannel(self._sessions, memory)

    _new_context = unpatched_call(JPypeHost._new_context)

    @override
    def _open_session(self, number: int, cluster: Cluster, rules: SessionRules) -> Session:
        state = SessionState(cluster.presence)
        self._states[number] = cluster, state
        return cluster.open_session(rules, state)

    @override
    @unpatched_call
    def _answer(self, session: int, number: int, method: str, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
        if method != "close":
            answer, failed = super()._answer(session, number, method, arguments)
            if failed:
                note_patches()
            return answer, failed

        with self._lock:
            if session in self._sessions:
                super()._answer(session, number, method, arguments)
            for each in (self._sessions, self._resting, self._states):
                each.pop(session, None)
        return encode_success(number, None), False

    def close(self) -> None:
        """End all sessions."""
        with self._lock:
            self._sessions.clear()
            self._resting.clear()
        self.clusters.close()
