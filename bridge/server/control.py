"""From another process, wait for the daemon of a home to answer, or stop it."""

from __future__ import annotations

import json
import math
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOCK, LOG, RECORD, STOP, is_served
from bridge.server.listeners import SOCKET
from bridge.server.local_access import connect_locally
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import options_for_hsm
from bridge.store.disk.private_files import replace_file
from bridge.system import real_time
from bridge.system.forks import can_fork
from bridge.system.processes import kill, send_signal

_START_SECONDS = 30.0
_STOP_SECONDS = 20.0
_KILL_SECONDS = 15.0  # a daemon waits 10 seconds for pending requests
_PROBE_SECONDS = 1.0
_POLL_SECONDS = 0.02
_FIRST_POLL_SECONDS = 0.0005


def _poll(seconds: float) -> Iterator[None]:
    """Yield at once, and again after pauses that begin short and grow, until the time is up."""
    end = real_time.monotonic() + seconds
    pause = _FIRST_POLL_SECONDS
    yield
    while real_time.monotonic() < end:
        real_time.sleep(pause)
        pause = min(1.5 * pause, _POLL_SECONDS)
        yield


def wait_until_answering(home: Path) -> bool:
    """Wait for a starting or stopping daemon; return whether it serves.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it neither answers nor exits within 30 seconds; as :func:`connect_locally`.
    """
    for _ in _poll(_START_SECONDS):
        with suppress(OSError), connect_locally(home.resolve() / SOCKET, _PROBE_SECONDS):
            return True
        if not is_served(home):
            return False

    raise HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The daemon of {home} does not answer; {home / LOG} may have the reason, and "
        f"`hsmbridge serve --stop{options_for_hsm(home)}` ends it.",
    )


def running_record(home: Path) -> dict[str, Any]:
    """Return the status file of the daemon that serves a home; empty if none does, or it is still starting.

    Raises:
        OSError: if the lock cannot be read.
    """
    if not is_served(home):
        return {}

    record: dict[str, Any] = {}
    with suppress(FileNotFoundError, PermissionError):  # the second while Windows replaces it
        record = json.loads((home / RECORD).read_text())

    # A daemon listens a moment before it writes its record. Until then the record may be that of a killed one.
    pid, _, _ = (home / LOCK).read_text().partition(":")
    if str(record.get("pid")) != pid:
        return {}
    return record


def stop_if_on_demand(home: Path) -> bool:
    """Stop a home's daemon if a program started it; return whether another one can be started now."""
    if not wait_until_answering(home):
        return True

    for _ in _poll(_START_SECONDS):
        if record := running_record(home):
            on_demand = record.get("on-demand") is True
            if on_demand:
                stop(home)
            return on_demand
        if not is_served(home):
            return True
    return False


def stop(home: Path) -> bool:
    """Stop a home's daemon and wait; return whether there was one.

    If it hangs, its supervisor kills it. Without fork there is none, so this does, unless the process has other work.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it still runs after 20 seconds; and as :func:`translate_errors`.
    """
    if not is_served(home):
        return False

    asked = ""
    kill_at = math.inf
    for _ in _poll(_STOP_SECONDS):
        if not is_served(home):
            return True

        # The file is empty while a daemon starts.
        holder = (home / LOCK).read_text()
        if asked and holder not in (asked, ""):
            return True  # it has exited, and another daemon has started
        if holder and not asked:
            _ask_to_stop(home, holder)
            asked = holder
            if holder.isdigit() and not can_fork():
                kill_at = real_time.monotonic() + _KILL_SECONDS
        if holder and real_time.monotonic() >= kill_at:
            kill(int(holder))
            kill_at = math.inf

    raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon of {home} does not end; see {home / LOG}.")


def _ask_to_stop(home: Path, name: str) -> None:
    """Signal a daemon that has a process to itself; leave any other a note."""
    if name.isdigit() and can_fork():
        send_signal(int(name), "SIGTERM")
        # A suspended process would not see the signal.
        send_signal(int(name), "SIGCONT")
        return

    with translate_errors(home):
        replace_file(home / STOP, name.encode())
    # It looks for the note every second, and after each new connection.
    with suppress(OSError, HsmError):
        connect_locally(home / SOCKET, _PROBE_SECONDS).close()
