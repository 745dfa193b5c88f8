"""Roll back an HSM that tests use one after another."""

from __future__ import annotations

from collections import Counter
from contextlib import closing, suppress
from functools import cached_property
from typing import override

from bridge.engine.findings.observations import Observation
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.server import metrics
from bridge.system import real_time
from bridge.testing.plugin.fixture_hsm import TestHsm
from bridge.testing.plugin.java_sessions import JavaSessions

_DISCONNECT_SECONDS = 0.5
_PAUSE_SECONDS = 0.0002


class LastingHsm(Locking):
    """It is always at a checkpoint when a test begins. The methods raise HsmError or OSError if its home is damaged.

    Attributes:
        is_used: whether it may differ from that checkpoint.
    """

    def __init__(self, hsm: TestHsm, *, is_first: bool) -> None:
        self.hsm = hsm
        self.is_first = is_first
        self._scopes: list[object] = []  # for each checkpoint, the scope that it lasts for
        self._ended = set[object]()
        self._traffic = 0
        self._connections = 0
        renew_locks_in_forks(self)
        self.keep(None)

    @override
    def renew_locks(self) -> None:
        self.is_used = True  # an earlier fork may have crashed in its test

    @cached_property
    def java(self) -> JavaSessions:
        """The sessions of this process's JVM, which must be running."""
        return self.hsm.parts.enter_context(closing(JavaSessions(self.hsm.home)))

    def take(self) -> Counter[Observation]:
        """Return the observations since the last call. Kept sessions are the only way here, so this is mostly quick."""
        traffic = self._traffic
        self._traffic = self._scalar(metrics.Scalar.BYTES_IN)
        if traffic == self._traffic and not ("java" in vars(self) and self.java.are_awake()):
            return Counter()

        self.is_used = True
        return self.hsm.observations(take=True)

    def _scalar(self, name: metrics.Scalar) -> int:
        with suppress(FileNotFoundError):  # it has had no daemon
            return metrics.read_scalars(self.hsm.home / metrics.FILE)[name]
        return 0

    def wait_for_disconnects(self) -> None:
        """Give the daemon a moment to record the ends of a test's clients. A client may also stay connected."""
        before = self._connections
        end = real_time.monotonic() + _DISCONNECT_SECONDS
        while (connections := self._scalar(metrics.Scalar.CONNECTIONS)) > before and real_time.monotonic() < end:
            real_time.sleep(_PAUSE_SECONDS)
        self._connections = connections

    def keep(self, scope: object) -> None:
        """Add a checkpoint, unless nothing has happened."""
        if self.is_used:
            self.hsm.checkpoints.save()
            self._scopes.append(scope)
            self._connections = self._scalar(metrics.Scalar.CONNECTIONS)
            self.is_used = False

    def end_scope(self, scope: object) -> None:
        """Drop the checkpoints of a scope. If one that began later goes on, both end together."""
        if scope not in self._scopes:
            return

        self._ended.add(scope)
        if self._scopes[-1] not in self._ended:
            self.keep(self._scopes[-1])
            return

        while self._scopes[-1] in self._ended:
            self._scopes.pop()
            self.hsm.checkpoints.restore()
        self.is_used = True
        self.roll_back()

    def roll_back(self) -> None:
        """Return to the last checkpoint, unless nothing has happened."""
        if not self.is_used:
            return

        self.hsm.end_test()
        removed = self.hsm.checkpoints.rewind(has_sessions=self._scalar(metrics.Scalar.CONNECTIONS) > 0)
        if "java" in vars(self):
            self.java.rest(removed)

        self.hsm.serve_again()
        self.is_used = False
