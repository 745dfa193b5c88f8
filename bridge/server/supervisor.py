"""The daemon's first process: it keeps the listeners open, and restarts the serving process if that dies."""

from __future__ import annotations

import gc
import logging
import os
import selectors
import signal
import socket
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from types import FrameType

from bridge.system import real_time
from bridge.system.forks import fork
from bridge.system.processes import DEFECT, send_signal
from bridge.system.resources import cpu_time_of

_log = logging.getLogger(__name__)

_STOP_SECONDS = 12.0
_QUICK_DEATHS = 5
_QUICK_SECONDS = 10.0
_PAUSE_SECONDS = 1.0

_CHECK_SECONDS = 1.0
_MAX_IDLE_CHECKS = 3  # kill the process after this many checks in a row without a pulse or processor time
_MAX_MISSED_PULSES = 60  # kill even a busy one then: no call blocks its other threads for so long

# Runs in the new process, with its pulse socket and the number of restarts.
Serve = Callable[[socket.socket, int], None]


class Supervisor:
    """Runs until it is stopped; it has no other threads, so that it can fork."""

    def __init__(self, listeners: Sequence[socket.socket], serve: Serve, reason_to_stop: Callable[[], str]) -> None:
        self._listeners = listeners
        self._serve = serve
        self._reason_to_stop = reason_to_stop
        self._stop_deadline: float | None = None
        self._deaths: deque[float] = deque(maxlen=_QUICK_DEATHS)

    def run(self, ready: Callable[[], None]) -> None:
        """Keep a serving process running, and call ``ready`` at its first pulse."""
        self._wakeup_reader, self._wakeup_writer = socket.socketpair()
        for end in (self._wakeup_reader, self._wakeup_writer):
            end.setblocking(False)

        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, self._on_stop_signal)
        signal.signal(signal.Signals["SIGHUP"], signal.SIG_IGN)
        signal.set_wakeup_fd(self._wakeup_writer.fileno(), warn_on_full_buffer=False)

        self._ready = ready
        restarts = 0
        while self._stop_deadline is None and self._run_server(restarts):
            restarts += 1

    def _on_stop_signal(self, _number: int, _frame: FrameType | None) -> None:
        if self._stop_deadline is None:
            self._stop_deadline = real_time.monotonic() + _STOP_SECONDS
        else:
            self._stop_deadline = 0.0  # a second signal stops it at once

    def _run_server(self, restarts: int) -> bool:
        """Start the serving process and wait for it to exit; return whether to restart it."""
        pulse, child_pulse = socket.socketpair()
        try:
            pid = fork()
        except OSError as error:
            _log.error("a worker cannot be started", extra={"reason": error.strerror})
            pulse.close()
            child_pulse.close()
            real_time.sleep(_PAUSE_SECONDS)
            return True

        if pid == 0:
            pulse.close()
            self._become_server(child_pulse, restarts)

        child_pulse.close()
        _log.info("worker started", extra={"worker": pid})
        with selectors.DefaultSelector() as sockets:
            self._watch(pid, pulse, sockets)
        pulse.close()
        _, status = os.waitpid(pid, 0)

        if self._stop_deadline is not None or status == 0:
            return False

        _log.error("a worker died and is replaced", extra={"worker": pid, "code": os.waitstatus_to_exitcode(status)})
        now = real_time.monotonic()
        if len(self._deaths) == _QUICK_DEATHS and now - self._deaths[0] < _QUICK_SECONDS:
            real_time.sleep(_PAUSE_SECONDS)
        self._deaths.append(now)
        return True

    def _watch(self, pid: int, pulse: socket.socket, sockets: selectors.BaseSelector) -> None:
        """Wait until the serving process exits; tell it when to stop, and kill it if it hangs."""
        sockets.register(pulse, selectors.EVENT_READ)
        sockets.register(self._wakeup_reader, selectors.EVENT_READ)

        is_stopping = False
        health = Health(pid)
        while True:
            readable = [key.fileobj for key, _ in sockets.select(_CHECK_SECONDS)]
            if self._wakeup_reader in readable:
                self._wakeup_reader.recv(4096)

            if self._stop_deadline is None and (reason := self._reason_to_stop()):
                _log.info("stopping", extra={"reason": reason})
                self._stop_deadline = real_time.monotonic() + _STOP_SECONDS

            if self._stop_deadline is not None:
                if not is_stopping:
                    is_stopping = True
                    self._ask_to_stop(pid, pulse)
                if real_time.monotonic() > self._stop_deadline:
                    _log.warning("a worker does not end and is killed", extra={"worker": pid})
                    send_signal(pid, "SIGKILL")

            if pulse in readable:
                if not _read_pulse(pulse):
                    return
                health = Health(pid)
                self._ready()
                self._ready = lambda: None
            elif not readable and not is_stopping and health.hangs():
                _log.error("a worker hangs and is killed", extra={"worker": pid})
                send_signal(pid, "SIGKILL")

    def _ask_to_stop(self, pid: int, pulse: socket.socket) -> None:
        for listener in self._listeners:
            listener.close()
        with suppress(OSError):  # it has just died
            pulse.send(b".")
        # A suspended process would not see it.
        send_signal(pid, "SIGCONT")

    def _become_server(self, pulse: socket.socket, restarts: int) -> None:
        status = DEFECT
        try:
            signal.set_wakeup_fd(-1)
            # Terminals and systemd signal all processes; this one stops when the supervisor asks it to.
            for number in (signal.SIGTERM, signal.SIGINT):
                signal.signal(number, signal.SIG_IGN)

            self._wakeup_reader.close()
            self._wakeup_writer.close()
            pulse.setblocking(False)

            # Objects from before the fork stay alive, so collecting them would only unshare their pages.
            gc.freeze()
            self._serve(pulse, restarts)
            status = os.EX_OK
        except BaseException:
            _log.exception("a worker failed")
        finally:
            os._exit(status)


class Health:
    """Detects whether a serving process that sends no pulse hangs, or is busy."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self._missed = 0
        self._idle = 0
        self._cpu_time = ""

    def hangs(self) -> bool:
        """Check again, and return whether to give up. It counts checks, not time: the whole machine may be paused."""
        before = self._cpu_time
        self._cpu_time = cpu_time_of(self._pid)
        if self._cpu_time == before:
            self._idle += 1
        else:
            self._idle = 0

        self._missed += 1
        return self._idle >= _MAX_IDLE_CHECKS or self._missed >= _MAX_MISSED_PULSES


def _read_pulse(pulse: socket.socket) -> bytes:
    """Return the bytes from the other process; empty if it has exited."""
    try:
        return pulse.recv(4096)
    except ConnectionResetError:  # it died with unread data
        return b""
