"""The lock that the daemon of a home holds; others see by it that the daemon runs, and can wait for it or end it."""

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
from bridge.store.files import open_shared, replace_file
from bridge.store.home import options_for_hsm
from bridge.store.sqlite import DATABASE

LOCK, RECORD, LOG = "serve.lock", "serve.json", "serve.log"
"""Files of a daemon in its home; the first holds its process id."""

_START_SECONDS = 30.0
_END_SECONDS = 20.0
_LOCK_TRIES = 5
_LOOK_SECONDS = 0.02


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
            time.sleep(_LOOK_SECONDS)
        raise AlreadyServed(self._home)

    def write_pid(self) -> None:
        """Write this process's id into the file."""
        os.pwrite(self._descriptor, b"%d" % os.getpid(), 0)

    def write_record(self, facts: Mapping[str, object]) -> None:
        """Write down for others what the daemon is."""
        replace_file(self._home / RECORD, json.dumps(facts).encode())

    def has_home(self) -> bool:
        """Tell whether the home still has its name, and the database that is in use."""
        return self._has_folder() and _is_at(self._file, self._database)

    def _has_folder(self) -> bool:
        return _is_at(self._home / LOCK, os.fstat(self._descriptor))

    def clean_up(self, listening: os.stat_result | None) -> None:
        """Remove the daemon's files from the home, and the socket if it is still ``listening``; let go."""
        if self._has_folder():
            if listening is not None and _is_at(self._home / SOCKET, listening):
                (self._home / SOCKET).unlink()
            (self._home / RECORD).unlink(missing_ok=True)
        self.release()

    def release(self) -> None:
        """Close the file; in a fork of the daemon, the lock stays with the parent."""
        os.close(self._descriptor)


def _is_at(path: Path, known: os.stat_result) -> bool:
    """Tell whether a path still names a file that was there before; a file that cannot be looked at may be there."""
    try:
        return os.path.samestat(path.stat(), known)
    except (FileNotFoundError, NotADirectoryError):
        return False
    except OSError:
        return True


def is_served(home: Path) -> bool:
    """Tell whether a daemon holds a home's lock; raises OSError if the lock cannot be read."""
    try:
        descriptor = os.open(home / LOCK, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
    except FileNotFoundError:
        return False
    try:
        # Shared, so that two who look do not take each other for a daemon.
        fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    finally:
        os.close(descriptor)
    return False


def _polling(seconds: float) -> Iterator[None]:
    """Yield at once, and again after each short pause, until the time is up."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(_LOOK_SECONDS)
        yield


def wait_until_answering(home: Path) -> bool:
    """Wait for a daemon that another process is starting or ending; return whether one serves now.

    Raises ``FUNCTION_FAILED`` if it neither answers nor ends within 30 s.
    """
    for _ in _polling(_START_SECONDS):
        with suppress(OSError), socket.socket(socket.AF_UNIX) as probe:
            probe.connect(str(home.resolve() / SOCKET))
            return True
        if not is_served(home):
            return False
    raise HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The daemon of {home} does not answer; {home / LOG} may say why, and "
        f"`hsmbridge serve --stop{options_for_hsm(home)}` ends it.",
    )


def stop_if_on_demand(home: Path) -> bool:
    """End a home's daemon if a program started it; return whether the user can start another now."""
    if not wait_until_answering(home):
        return True
    for _ in _polling(_START_SECONDS):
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
    """End the daemon of a home and wait for it; return whether there was one.

    Raises ``FUNCTION_FAILED`` if it does not end.
    """
    if not is_served(home):
        return False
    told = ""
    for _ in _polling(_END_SECONDS):
        if not is_served(home):
            return True
        # The file is empty while a daemon starts.
        holder = (home / LOCK).read_text()
        if told and holder not in (told, ""):
            return True  # it has ended, and somebody has started another
        if holder and not told:
            with suppress(ProcessLookupError):
                os.kill(int(holder), signal.SIGTERM)
                # A suspended process would not see the signal.
                os.kill(int(holder), signal.SIGCONT)
            told = holder
    raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon of {home} does not end; see {home / LOG}.")
