"""The lock that a daemon holds on its home, which also shows others that it runs."""

from __future__ import annotations

import json
import os
import secrets
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.store.disk.layout import options_for_hsm
from bridge.store.disk.private_files import open_shared, replace_file
from bridge.store.disk.sqlite import DATABASE
from bridge.store.disk.throwaway import is_abandoned
from bridge.system import real_time
from bridge.system.files import open_file, remove_open_file, write_at
from bridge.system.locks import try_lock, unlock

LOCK = "serve.lock"  # holds the daemon's name: its process id, and after a colon more if it must get no signal
STOP = "serve.stop"  # holds the name of a daemon that is asked to stop
RECORD = "serve.json"
LOG = "serve.log"

_LOCK_TRIES = 5
_PAUSE_SECONDS = 0.02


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
        self._name = b""

        self._descriptor = open_shared(home / LOCK, os.O_CREAT)
        try:
            self._take()
        except BaseException:
            self.release()
            raise

    def _take(self) -> None:
        for _ in range(_LOCK_TRIES):
            if try_lock(self._descriptor):
                os.ftruncate(self._descriptor, 0)
                remove_open_file(self._home / STOP)
                return
            # is_served holds the lock for a moment too.
            real_time.sleep(_PAUSE_SECONDS)
        raise AlreadyServed(self._home)

    def write_pid(self) -> None:
        """Name this process in the lock file, so that others may signal or kill it."""
        self._write(b"%d" % os.getpid())

    def write_name(self) -> None:
        """Name the daemon in the lock file so that no signal is sent: its process may serve other homes too."""
        self._write(f"{os.getpid()}:{secrets.token_hex(4)}".encode())

    def _write(self, name: bytes) -> None:
        self._name = name
        write_at(self._descriptor, name, 0)

    def write_record(self, facts: Mapping[str, object]) -> None:
        """Write the status file, for other processes to read."""
        replace_file(self._home / RECORD, json.dumps(facts).encode())

    def has_home(self) -> bool:
        """Return whether the home and the open database are still at their paths, and no ended test's."""
        return self._has_folder() and _is_same_file(self._file, self._database) and not is_abandoned(self._home)

    def reason_to_stop(self) -> str:
        """Return why the daemon must stop, as a clause; empty if it is still wanted."""
        if not self.has_home():
            return "the home was removed or moved, or another one is in its place"

        with suppress(OSError):  # nobody has asked
            if (self._home / STOP).read_bytes() == self._name:
                return "another process has asked for it"
        return ""

    def is_wanted(self) -> bool:
        """Return whether there is no :meth:`reason_to_stop`."""
        return not self.reason_to_stop()

    def _has_folder(self) -> bool:
        return _is_same_file(self._home / LOCK, os.fstat(self._descriptor))

    def clean_up(self, own_files: Mapping[Path, os.stat_result] | None = None) -> None:
        """Remove the daemon's files, and release the lock.

        Args:
            own_files: those besides the status file, such as its socket. Each stays if it has been replaced.
        """
        if self._has_folder():
            files = [path for path, before in (own_files or {}).items() if _is_same_file(path, before)]
            for path in (*files, self._home / RECORD, self._home / STOP):
                with suppress(OSError):  # the next daemon replaces it
                    remove_open_file(path)

        unlock(self._descriptor)
        self.release()

    def release(self) -> None:
        """Close the lock file; in a forked child, the parent keeps the lock."""
        os.close(self._descriptor)


def _is_same_file(path: Path, before: os.stat_result) -> bool:
    """Return whether a path still names the same file; assume so if it cannot be checked."""
    try:
        return os.path.samestat(path.stat(), before)
    except FileNotFoundError, NotADirectoryError:
        return False
    except OSError:
        return True


def is_served(home: Path) -> bool:
    """Return whether a daemon holds a home's lock.

    Raises:
        OSError: if the lock cannot be read.
    """
    try:
        descriptor = open_file(home / LOCK, os.O_RDONLY)
    except FileNotFoundError:
        return False

    try:
        # Shared, so that two callers do not mistake each other for a daemon.
        is_free = try_lock(descriptor, shared=True)
        unlock(descriptor)
    finally:
        os.close(descriptor)
    return not is_free
