"""The lock that a daemon holds on its home, and functions to detect, await and stop the daemon."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import socket
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.server.listeners import SOCKET
from bridge.store.home_layout import options_for_hsm
from bridge.store.private_files import open_shared, replace_file
from bridge.store.sqlite_connections import DATABASE

LOCK, RECORD, LOG = "serve.lock", "serve.json", "serve.log"  # the lock file holds the process id
_START_SECONDS, _STOP_SECONDS, _POLL_SECONDS = 30.0, 20.0, 0.02
_LOCK_TRIES = 5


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
        """Take the lock, or raise :class:`AlreadyServed`; ``database`` is the file that identifies the home."""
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
                os.ftruncate(self._descriptor, 0)
                return
            # is_served holds the lock for a moment too.
            time.sleep(_POLL_SECONDS)
        raise AlreadyServed(self._home)

    def write_pid(self) -> None:
        """Write this process's id into the lock file."""
        os.pwrite(self._descriptor, b"%d" % os.getpid(), 0)

    def write_record(self, facts: Mapping[str, object]) -> None:
        """Write the status file, for other processes to read."""
        replace_file(self._home / RECORD, json.dumps(facts).encode())

    def has_home(self) -> bool:
        """Return whether the home and the open database are still at their paths."""
        return self._has_folder() and _is_same_file(self._file, self._database)

    def _has_folder(self) -> bool:
        return _is_same_file(self._home / LOCK, os.fstat(self._descriptor))

    def clean_up(self, socket_stat: os.stat_result | None) -> None:
        """Remove the status file and the daemon's own socket, and release the lock."""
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
    """Return whether a daemon holds a home's lock; raises OSError if the lock cannot be read."""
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


def _poll(seconds: float) -> Iterator[None]:
    """Yield at once, and again after each short pause, until the time is up."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(_POLL_SECONDS)
        yield


def wait_until_answering(home: Path) -> bool:
    """Wait for a starting or stopping daemon; return whether it serves, or raise ``FUNCTION_FAILED`` after 30 s."""
    for _ in _poll(_START_SECONDS):
        with suppress(OSError), socket.socket(socket.AF_UNIX) as probe:
            probe.connect(str(home.resolve() / SOCKET))
            return True
        if not is_served(home):
            return False
    raise HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The daemon of {home} does not answer; {home / LOG} may have the reason, and "
        f"`hsmbridge serve --stop{options_for_hsm(home)}` ends it.",
    )


def stop_if_on_demand(home: Path) -> bool:
    """Stop a home's daemon if a program started it; return whether another one can be started now."""
    if not wait_until_answering(home):
        return True
    for _ in _poll(_START_SECONDS):
        record = {}
        with suppress(FileNotFoundError):
            record = json.loads((home / RECORD).read_text())
        # A daemon listens a moment before it writes its record. Until then the record may be that of a killed one.
        if str(record.get("pid")) == (home / LOCK).read_text():
            on_demand = record.get("on-demand") is True
            if on_demand:
                stop(home)
            return on_demand
        if not is_served(home):
            return True
    return False


def stop(home: Path) -> bool:
    """Stop a home's daemon and wait; return whether there was one, or raise ``FUNCTION_FAILED`` if it keeps running."""
    if not is_served(home):
        return False
    signalled = ""
    for _ in _poll(_STOP_SECONDS):
        if not is_served(home):
            return True
        # The file is empty while a daemon starts.
        holder = (home / LOCK).read_text()
        if signalled and holder not in (signalled, ""):
            return True  # it has exited, and another daemon has started
        if holder and not signalled:
            with suppress(ProcessLookupError):
                os.kill(int(holder), signal.SIGTERM)
                # A suspended process would not see the signal.
                os.kill(int(holder), signal.SIGCONT)
            signalled = holder
    raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon of {home} does not end; see {home / LOG}.")
