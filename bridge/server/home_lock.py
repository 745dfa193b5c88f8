"""The lock that a daemon holds on its home, which also shows others that it runs."""

from __future__ import annotations

import fcntl
import json
import os
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.server.listeners import SOCKET
from bridge.server.older_daemons import mark_as_known, record_if_older
from bridge.store.disk.layout import options_for_hsm
from bridge.store.disk.private_files import open_shared, replace_file
from bridge.store.disk.sqlite import DATABASE

LOCK = "serve.lock"  # holds the process id
RECORD = "serve.json"
LOG = "serve.log"

_LOCK_TRIES = 5
_PAUSE_SECONDS = 0.02
_PID_BYTES = 20


class AlreadyServed(HsmError):
    """Another daemon serves the home."""

    def __init__(self, home: Path) -> None:
        super().__init__(
            ReturnCode.ACTION_PROHIBITED,
            f"A daemon serves {home} already: `hsmbridge status{options_for_hsm(home)}` shows it, "
            f"`hsmbridge serve --stop{options_for_hsm(home)}` ends it.",
        )


class HomeLock:
    """The lock of a home, held by this process."""

    def __init__(self, home: Path, database: str = DATABASE) -> None:
        """Take the lock; ``database`` is the file that identifies the home.

        Raises:
            AlreadyServed: if another process holds the lock.
            OSError: if the database is missing, or the lock file cannot be written.
        """
        self._home = home
        self._file = home / database
        self._database = self._file.stat()

        self._descriptor = open_shared(home / LOCK, os.O_CREAT)
        try:
            self._take()
        except BaseException:
            self.release()
            raise

    def _take(self) -> None:
        for _ in range(_LOCK_TRIES):
            with suppress(BlockingIOError):
                fcntl.flock(self._descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                previous_pid = os.pread(self._descriptor, _PID_BYTES, 0)
                record_if_older(self._home, previous_pid, has_ended=True)
                os.ftruncate(self._descriptor, 0)
                return
            # is_served holds the lock for a moment too.
            time.sleep(_PAUSE_SECONDS)
        raise AlreadyServed(self._home)

    def write_pid(self) -> None:
        """Write this process's id into the lock file."""
        pid = b"%d" % os.getpid()
        mark_as_known(self._home, pid)
        os.pwrite(self._descriptor, pid, 0)

    def write_record(self, facts: Mapping[str, object]) -> None:
        """Write the status file, for other processes to read."""
        replace_file(self._home / RECORD, json.dumps(facts).encode())

    def has_home(self) -> bool:
        """Return whether the home and the open database are still at their paths."""
        return self._has_folder() and _is_same_file(self._file, self._database)

    def _has_folder(self) -> bool:
        return _is_same_file(self._home / LOCK, os.fstat(self._descriptor))

    def clean_up(self, socket_stat: os.stat_result | None) -> None:
        """Remove the status file and the daemon's own socket, and release the lock.

        Args:
            socket_stat: identifies that socket; None if the daemon did not create one.
        """
        if self._has_folder():
            if socket_stat is not None and _is_same_file(self._home / SOCKET, socket_stat):
                (self._home / SOCKET).unlink()
            (self._home / RECORD).unlink(missing_ok=True)
        self.release()

    def release(self) -> None:
        """Close the lock file; in a forked child, the parent keeps the lock."""
        os.close(self._descriptor)


def _is_same_file(path: Path, before: os.stat_result) -> bool:
    """Return whether a path still names the same file; assume so if it cannot be checked."""
    try:
        return os.path.samestat(path.stat(), before)
    except (FileNotFoundError, NotADirectoryError):
        return False
    except OSError:
        return True


def is_served(home: Path) -> bool:
    """Return whether a daemon holds a home's lock.

    Raises:
        OSError: if the lock cannot be read.
    """
    try:
        descriptor = os.open(home / LOCK, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
    except FileNotFoundError:
        return False

    try:
        # Shared, so that two callers do not mistake each other for a daemon.
        fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    finally:
        os.close(descriptor)
    return False


def record_older_daemons(folders: Iterable[Path]) -> None:
    """Tell the report of each folder whose last daemon, running or not, is too old to record all uses."""
    for folder in folders:
        with suppress(OSError):  # it has never had a daemon
            record_if_older(folder, (folder / LOCK).read_bytes(), has_ended=not is_served(folder))
