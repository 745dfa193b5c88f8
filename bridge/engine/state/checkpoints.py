"""The checkpoints of a test's cluster, as its programs see them, and the return of session keys to a checkpoint.

Session keys live in the memory of the processes that use a cluster. So the process that makes the checkpoints stores
their stack in each HSM, and the others follow it when they next read the HSM, which they do before each operation.
The drill ``restart`` reaches them in the same way.
"""

from __future__ import annotations

import threading
from dataclasses import dataclass
from typing import NamedTuple, override
from weakref import WeakKeyDictionary, WeakSet

from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.state.session import KeyEnd, SavedKeys, SessionState

_Saved = WeakKeyDictionary[SessionState, SavedKeys]


class Level(NamedTuple):
    """A checkpoint: a number that no other has, and the returns to the first checkpoint while it was the last."""

    number: int
    resets: int = 0


@dataclass(frozen=True)
class CheckpointStack:
    """The checkpoints, the oldest first. ``revision`` grows with each change. An HSM outside of tests has none.

    ``restart`` is the revision at which a drill last restarted the programs. Until the next one, they may log in again.
    """

    revision: int = 0
    levels: tuple[Level, ...] = ()
    restart: int = 0


class SessionCheckpoints(Locking):
    """The session keys that the sessions of this process had at each checkpoint of one cluster; thread-safe."""

    def __init__(self) -> None:
        self._sessions = WeakSet[SessionState]()
        self._stack = CheckpointStack()
        self._saved: list[_Saved] = []
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

    def add(self, session: SessionState) -> None:
        """Let a new session follow the checkpoints, as long as it exists."""
        with self._lock:
            self._sessions.add(session)

    def remove(self, session: SessionState) -> None:
        """Leave a session out until it is added again."""
        with self._lock:
            self._sessions.discard(session)

    def follow(self, stack: CheckpointStack) -> None:
        """Catch up with a stack, unless it is known already, and end the logins of the users that it removed.

        The stack may have changed many times since the last call. No session of this process has done anything
        meanwhile, so checkpoints that came and went do not matter.
        """
        with self._lock:
            if stack.revision <= self._stack.revision:
                return
            for session in self._sessions:
                session.end_revoked_login()

            known = self._stack.levels
            kept = sum(old.number == new.number for old, new in zip(known, stack.levels, strict=False))

            # With another first checkpoint, the maker of the known ones has gone without returning to them.
            if 0 < kept < len(known):
                self._return_to(self._saved[kept], KeyEnd.ROLLBACK)
            del self._saved[kept:]
            if kept and stack.levels[kept - 1].resets != known[kept - 1].resets:
                self._return_to(self._saved[0], KeyEnd.RESET)

            for level in stack.levels[kept:]:
                self._saved.append(_Saved({session: session.save_keys() for session in self._sessions}))
                if level.resets:
                    self._return_to(self._saved[0], KeyEnd.RESET)

            self._follow_restart(stack)
            self._stack = stack

    def _follow_restart(self, stack: CheckpointStack) -> None:
        # The logins stay, because the test shares them, and a static initializer cannot run again.
        for session in self._sessions:
            session.is_restarting = stack.restart == stack.revision
            if stack.restart > self._stack.revision:
                session.restore_keys(SavedKeys({}, {}), KeyEnd.RESTART)
                session.program.forget_requests()

    def _return_to(self, saved: _Saved, end: KeyEnd) -> None:
        for session in self._sessions:
            session.restore_keys(saved.get(session, SavedKeys({}, {})), end)
