"""From another process, wait for the daemon of a home to answer, or stop it."""

from __future__ import annotations

import json
import os
import signal
import socket
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOCK, LOG, RECORD, is_served
from bridge.server.listeners import SOCKET
from bridge.store.disk.layout import options_for_hsm

_START_SECONDS = 30.0
_STOP_SECONDS = 20.0
_POLL_SECONDS = 0.02
_FIRST_POLL_SECONDS = 0.0005


def _poll(seconds: float) -> Iterator[None]:
    """Yield at once, and again after pauses that begin short and grow, until the time is up."""
    end = time.monotonic() + seconds
    pause = _FIRST_POLL_SECONDS
    yield
    while time.monotonic() < end:
        time.sleep(pause)
        pause = min(1.5 * pause, _POLL_SECONDS)
        yield


def wait_until_answering(home: Path) -> bool:
    """Wait for a starting or stopping daemon; return whether it serves.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it neither answers nor exits within 30 seconds.
    """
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
    """Stop a home's daemon and wait; return whether there was one.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it still runs after 20 seconds.
    """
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
