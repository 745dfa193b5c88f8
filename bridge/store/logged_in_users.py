"""The users who are logged in to an HSM: a lock file for each, shared by the processes with logins of the user.

The operating system releases the locks of a process that ends, however it ends. The files stay; they are empty.
"""

from __future__ import annotations

import fcntl
import os
import threading
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.session_state import Presence
from bridge.engine.users import Actor, Role
from bridge.overriding import override
from bridge.store.errors import translate_errors
from bridge.store.files import is_alone, open_shared
from bridge.store.sqlite import DATABASE, is_read_only

LOGINS = "logins"
"""The folder of the lock files in a home."""


@dataclass
class _Held:
    """This process's share of a user's lock, and its number of logins; a read-only home has no descriptor."""

    descriptor: int | None
    logins: int = 0


class HomePresence(Presence, Locking):
    """The logins of one home."""

    def __init__(self, home: Path) -> None:
        """Take the home's folder; nothing is opened before somebody logs in."""
        self._home = home
        self._held: dict[tuple[Role, str], _Held] = {}
        renew_locks_in_forks(self)

    @override
    def enter(self, user: Actor) -> None:
        with translate_errors(self._home), self._lock:
            held = self._held.get(user[:2])
            if held is None:
                held = self._held[user[:2]] = _Held(self._share(user[:2]))
            held.logins += 1

    @override
    def leave(self, user: Actor) -> None:
        with self._lock:
            held = self._held.get(user[:2])
            if held is not None:
                held.logins -= 1
                if not held.logins:
                    del self._held[user[:2]]
                    _release(held)

    @override
    def others(self, user: Actor, asking: Actor | None) -> bool:
        with translate_errors(self._home), self._lock:
            held = self._held.get(user[:2])
            if held is None:
                return self._somebody_shares(user[:2])
            if held.logins > (asking is not None and asking[:2] == user[:2]):
                return True
            return held.descriptor is not None and not is_alone(held.descriptor)

    @override
    def close(self) -> None:
        with self._lock:
            while self._held:
                _release(self._held.popitem()[1])

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()
        # A fork is logged in too, for as long as it likes: what its parent lets go is the parent's share only.
        for user, held in self._held.items():
            with suppress(OSError):  # the home was removed
                inherited, held.descriptor = held.descriptor, self._share(user)
                if inherited is not None:
                    os.close(inherited)

    def _share(self, user: tuple[Role, str]) -> int | None:
        """Take part in a user's lock, and return its descriptor.

        It keeps the user from being changed, which nobody does in a home that is read-only: there is None.
        """
        if is_read_only(self._home / DATABASE):
            return None
        path = self._path(user)
        path.parent.mkdir(mode=0o700, exist_ok=True)
        descriptor = open_shared(path, os.O_CREAT)
        # Whoever checks holds the lock alone for the length of two system calls.
        fcntl.flock(descriptor, fcntl.LOCK_SH)
        return descriptor

    def _somebody_shares(self, user: tuple[Role, str]) -> bool:
        try:
            descriptor = open_shared(self._path(user))
        except FileNotFoundError:
            return False
        try:
            return not is_alone(descriptor)
        finally:
            os.close(descriptor)

    def _path(self, user: tuple[Role, str]) -> Path:
        role, name = user
        return self._home / LOGINS / f"{role.value}.{name}"


def _release(held: _Held) -> None:
    if held.descriptor is not None:
        # A program that is being started may have the same descriptor for a moment longer.
        fcntl.flock(held.descriptor, fcntl.LOCK_UN)
        os.close(held.descriptor)
