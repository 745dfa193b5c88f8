"""The lock that the daemon of a home holds; others see by it that the daemon runs, and can wait for it or end it."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import socket
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.server.listeners import SOCKET
from bridge.store.files import OWNER_ONLY, replace_file
from bridge.store.home import hsm_words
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
            f"A daemon serves {home} already: `hsmbridge status{hsm_words(home)}` shows it, "
            f"`hsmbridge serve --stop{hsm_words(home)}` ends it.",
        )


class HomeLock:
    """The lock of a home, taken."""

    def __init__(self, home: Path, database: str = DATABASE) -> None:
        """Take it.

        Args:
            database: the file in it without which it is another home.

        Raises:
            AlreadyServed: if another daemon has it.
            OSError: if its file cannot be written.
        """
        self._home = home
        self._file = home / database
        self._database = self._file.stat()
        self._descriptor = os.open(home / LOCK, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, OWNER_ONLY)
        try:
            self._take()
        except BaseException:
            self.let_go()
            raise

    def _take(self) -> None:
        for more_tries in reversed(range(_LOCK_TRIES)):
            try:
                fcntl.flock(self._descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if not more_tries:
                    raise AlreadyServed(self._home) from None
                # Whoever only looks holds it for a moment too.
                time.sleep(_LOOK_SECONDS)
        os.ftruncate(self._descriptor, 0)

    def sign(self) -> None:
        """Write this process's id into the file."""
        os.pwrite(self._descriptor, b"%d" % os.getpid(), 0)

    def record(self, facts: Mapping[str, object]) -> None:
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
        self.let_go()

    def let_go(self) -> None:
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
    """Tell whether a daemon holds a home's lock.

    Raises:
        OSError: if the lock cannot be looked at.
    """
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


def wait_until_answering(home: Path) -> bool:
    """Wait for the daemon that another process is starting, or ending.

    Returns:
        Whether it serves; otherwise nobody does.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it does neither within 30 s.
    """
    end = time.monotonic() + _START_SECONDS
    while time.monotonic() < end:
        with socket.socket(socket.AF_UNIX) as probe:
            try:
                probe.connect(str(home.resolve() / SOCKET))
                return True
            except OSError:
                if not is_served(home):
                    return False
                time.sleep(_LOOK_SECONDS)
    raise HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The daemon of {home} does not answer; {home / LOG} may say why, and "
        f"`hsmbridge serve --stop{hsm_words(home)}` ends it.",
    )


def make_way(home: Path) -> bool:
    """End the daemon of a home if a program had it started, so that the user can start another.

    Returns:
        Whether there is none of a user's.

    Raises:
        HsmError: as :func:`wait_until_answering` and :func:`stop`.
    """
    if not wait_until_answering(home):
        return True
    end = time.monotonic() + _START_SECONDS
    while time.monotonic() < end:
        record = {}
        with suppress(FileNotFoundError):
            record = json.loads((home / RECORD).read_text())
        # It listens a moment before it says what it is; until then the record may be that of one that was killed.
        if str(record.get("pid")) == (home / LOCK).read_text():
            on_demand = record.get("on-demand") is True
            if on_demand:
                stop(home)
            return on_demand
        if not is_served(home):
            return True
        time.sleep(_LOOK_SECONDS)
    return False


def stop(home: Path) -> bool:
    """End the daemon of a home, and return when it has ended.

    Returns:
        Whether there was one.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it does not end.
    """
    if not is_served(home):
        return False
    end, told = time.monotonic() + _END_SECONDS, ""
    while is_served(home):
        # The file is empty while a daemon starts.
        holder = (home / LOCK).read_text()
        if told and holder not in (told, ""):
            break  # it has ended, and somebody has started another
        if holder and not told:
            with suppress(ProcessLookupError):
                os.kill(int(holder), signal.SIGTERM)
                # One that somebody has stopped would not hear of it.
                os.kill(int(holder), signal.SIGCONT)
            told = holder
        if time.monotonic() > end:
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon of {home} does not end; see {home / LOG}.")
        time.sleep(_LOOK_SECONDS)
    return True
