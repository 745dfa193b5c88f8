"""Track logins across processes: each user has a lock file, which processes with a login of that user share.

The operating system releases the locks of a process however it ends. The empty files stay, unless a test's checkpoint
removes their user: then the locks of idle processes are on a deleted file, where they block nobody.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import override

from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.model.users import Actor, Role
from bridge.engine.state.session import Presence
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import is_alone, open_shared
from bridge.store.disk.sqlite import DATABASE, is_read_only
from bridge.system.files import is_removed, make_private_folder, remove_open_file
from bridge.system.locks import share_lock, unlock

LOGINS = "logins"  # the folder of the lock files


@dataclass
class _UserLock:
    """This process's share of a user's lock, and its number of logins; a read-only home has no descriptor."""

    path: Path
    descriptor: int | None
    logins: int = 0

    def is_revoked(self) -> bool:
        return self.descriptor is not None and is_removed(self.descriptor, self.path)


class HomePresence(Presence, Locking):
    """The logins of one home."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self._locks: dict[tuple[Role, str], _UserLock] = {}
        renew_locks_in_forks(self)

    @override
    def enter(self, user: Actor) -> None:
        account = (user.role, user.name)
        with translate_errors(self._home), self._lock:
            lock = self._locks.get(account)
            if lock is None:
                descriptor = self._share(account)
                lock = _UserLock(self._path(account), descriptor)
                self._locks[account] = lock
            lock.logins += 1

    @override
    def leave(self, user: Actor) -> None:
        account = (user.role, user.name)
        with self._lock:
            lock = self._locks.get(account)
            if lock is not None:
                lock.logins -= 1
                if not lock.logins:
                    del self._locks[account]
                    _release(lock)

    @override
    def has_other_login(self, user: Actor, asking: Actor | None) -> bool:
        account = (user.role, user.name)
        own_logins = 0
        if asking is not None and (asking.role, asking.name) == account:
            own_logins = 1

        with translate_errors(self._home), self._lock:
            lock = self._locks.get(account)
            if lock is None:
                return self._is_shared_by_others(account)
            if lock.logins > own_logins:
                return True
            return lock.descriptor is not None and not is_alone(lock.descriptor)

    @override
    def is_revoked(self, user: Actor) -> bool:
        with translate_errors(self._home), self._lock:
            lock = self._locks.get((user.role, user.name))
            return lock is not None and lock.is_revoked()

    @override
    def close(self) -> None:
        with self._lock:
            while self._locks:
                _, lock = self._locks.popitem()
                _release(lock)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

        # A fork stays logged in when its parent logs out, so it needs its own share of each lock.
        for user, lock in self._locks.items():
            with suppress(OSError):  # the home was removed
                if lock.is_revoked():
                    continue
                inherited = lock.descriptor
                lock.descriptor = self._share(user)
                if inherited is not None:
                    os.close(inherited)

    def _share(self, user: tuple[Role, str]) -> int | None:
        """Take a user's shared lock and return its descriptor; None in a read-only home, where no user can change."""
        if is_read_only(self._home / DATABASE):
            return None

        path = self._path(user)
        make_private_folder(path.parent, exist_ok=True)
        descriptor = open_shared(path, os.O_CREAT)
        # A check holds the exclusive lock only for two system calls.
        share_lock(descriptor)
        return descriptor

    def _is_shared_by_others(self, user: tuple[Role, str]) -> bool:
        try:
            descriptor = open_shared(self._path(user))
        except FileNotFoundError:
            return False

        try:
            return not is_alone(descriptor)
        finally:
            os.close(descriptor)

    def _path(self, user: tuple[Role, str]) -> Path:
        return self._home / LOGINS / _file_name(user)


def revoke_logins(home: Path, *, except_of: Iterable[tuple[Role, str]]) -> None:
    """Revoke the logins of all other users; see :meth:`Presence.is_revoked`.

    Raises:
        OSError: if the home cannot be written.
    """
    try:
        names = set(os.listdir(home / LOGINS))
    except FileNotFoundError:
        return

    for name in names.difference(map(_file_name, except_of)):
        remove_open_file(home / LOGINS / name)


def _file_name(user: tuple[Role, str]) -> str:
    role, name = user
    return f"{role.value}.{name}"


def _release(lock: _UserLock) -> None:
    if lock.descriptor is not None:
        unlock(lock.descriptor)
        os.close(lock.descriptor)
