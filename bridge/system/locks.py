"""Locks between processes, which the system releases however a process ends. They keep nobody from the data."""

from __future__ import annotations

import os
import struct
import sys
from pathlib import Path
from typing import override

if sys.platform == "win32":
    from bridge.system import windows
else:
    import fcntl

# Linux's locks that belong to a descriptor (fcntl(2)). A Python that was built for an old glibc lacks their names.
_F_OFD_GETLK = 36
_F_OFD_SETLK = 37
_FLOCK = struct.Struct("hhqqi0q")
"""``struct flock``: kind, origin, start, length and process."""

_OWN_BYTE = 2**62
"""No other program begins a lock here."""


def try_lock(descriptor: int, *, shared: bool = False) -> bool:
    """Lock an open file without waiting, and return whether that worked. Either way, its earlier lock is gone.

    The lock belongs to the descriptor and its copies, in forks and mappings too. It excludes other descriptors of the
    same process.
    """
    if sys.platform == "win32":
        return windows.lock(descriptor, shared=shared, wait=False)
    else:
        kind = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
        try:
            fcntl.flock(descriptor, kind | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True


def share_lock(descriptor: int) -> None:
    """Take a shared lock as :func:`try_lock` does, but wait for it."""
    if sys.platform == "win32":
        windows.lock(descriptor, shared=True, wait=True)
    else:
        fcntl.flock(descriptor, fcntl.LOCK_SH)


def unlock(descriptor: int) -> None:
    """Release a lock. Closing is not enough while a child process that is starting still has the descriptor."""
    if sys.platform == "win32":
        windows.unlock(descriptor)
    else:
        fcntl.flock(descriptor, fcntl.LOCK_UN)


def lock_for_process(descriptor: int) -> None:
    """Wait for an exclusive lock on a writable file, which no fork inherits.

    Use one descriptor for the file in a process: on POSIX, closing any of them releases the lock, and they do not
    exclude each other. Do not mix it with :func:`try_lock`.
    """
    if sys.platform == "win32":
        windows.lock(descriptor, shared=False, wait=True)
    else:
        fcntl.lockf(descriptor, fcntl.LOCK_EX)


def unlock_for_process(descriptor: int) -> None:
    """Release the lock of :func:`lock_for_process`."""
    if sys.platform == "win32":
        windows.unlock(descriptor)
    else:
        fcntl.lockf(descriptor, fcntl.LOCK_UN)


class PathLock:
    """An exclusive lock on an existing file or folder, which may be read-only, and may be renamed while it is locked.

    Windows cannot lock a folder. There the lock is a name in the kernel, made of the numbers of volume and file.
    """

    if sys.platform == "win32":

        def __init__(self, path: Path) -> None:
            self._name = f"hsmbridge-lock-{windows.identity_of(path)}"
            self._claim: windows.Handle | None = None

        def try_lock(self) -> bool:
            """Take the lock without waiting, and return whether that worked."""
            self._claim = windows.claim_name(self._name)
            return self._claim is not None

        def close(self, *, in_fork: bool = False) -> None:
            """Release the lock, if it was taken."""
            if self._claim is not None:
                self._claim.Close()

    else:

        def __init__(self, path: Path) -> None:
            self._descriptor = os.open(path, os.O_RDONLY)

        def try_lock(self) -> bool:
            """Take the lock without waiting, and return whether that worked."""
            return try_lock(self._descriptor)

        def close(self, *, in_fork: bool = False) -> None:
            """Release the lock, if it was taken; ``in_fork``, leave it to the parent."""
            if not in_fork:
                unlock(self._descriptor)
            os.close(self._descriptor)


class SideLock(PathLock):
    """A :class:`PathLock` for a path that users lock too, as in ``flock FILE COMMAND``. It ignores their locks.

    On Linux, ``flock`` and ``fcntl`` do not see each other's locks (flock(2)). A read-only descriptor gets only a
    shared lock from ``fcntl``, so each process takes one, and gives it back unless it is alone. On other systems, which
    come without the command ``flock``, this is a plain :class:`PathLock`.
    """

    if sys.platform == "linux":

        @override
        def try_lock(self) -> bool:
            try:
                self._call(_F_OFD_SETLK, fcntl.F_RDLCK)
            except BlockingIOError:  # the caller's own lock of fcntl; taking turns is then the caller's work
                return True

            kind, _, start, _, _ = self._call(_F_OFD_GETLK, fcntl.F_WRLCK)
            is_alone = kind == fcntl.F_UNLCK or start != _OWN_BYTE
            if not is_alone:
                self._call(_F_OFD_SETLK, fcntl.F_UNLCK)
            return is_alone

        @override
        def close(self, *, in_fork: bool = False) -> None:
            try:
                if not in_fork:
                    self._call(_F_OFD_SETLK, fcntl.F_UNLCK)
            finally:
                os.close(self._descriptor)

        def _call(self, command: int, kind: int) -> tuple[int, ...]:
            request = _FLOCK.pack(kind, os.SEEK_SET, _OWN_BYTE, 1, 0)
            return _FLOCK.unpack(fcntl.fcntl(self._descriptor, command, request))
