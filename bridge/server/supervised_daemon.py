"""A daemon in two processes: a supervisor, and the serving process that it forks and restarts."""

from __future__ import annotations

import logging
import os
import socket
from collections.abc import Callable
from contextlib import suppress
from typing import BinaryIO, override

from bridge.server.accept_loop import Keeper
from bridge.server.daemon import Daemon, tune_process
from bridge.server.listeners import notify_systemd
from bridge.server.supervisor import Supervisor
from bridge.system.processes import DEFECT

_log = logging.getLogger(__name__)


def supervise(daemon: Daemon, ready: Callable[[], None], pipe: BinaryIO | None = None) -> None:
    """Serve until stopped, then clean up; :func:`bridge.server.background.run_in_background` explains the arguments."""
    pid = os.getpid()
    daemon.lock.write_pid()

    def on_ready() -> None:
        _log.info("serving", extra={"home": str(daemon.home), "listen": daemon.tls_addresses()})
        notify_systemd("READY=1")
        ready()

    def serve(pulse: socket.socket, restarts: int) -> None:
        # Only the supervisor holds the lock, so a new daemon can take it as soon as that exits.
        daemon.lock.release()
        if pipe is not None:
            pipe.close()
        tune_process()
        daemon.new_server(_ToSupervisor(pulse), pid, restarts).run()

    try:
        Supervisor(daemon.listeners, serve, daemon.lock.reason_to_stop).run(on_ready)
        _log.info("stopped")
    finally:
        notify_systemd("STOPPING=1")
        daemon.release_home()


class _ToSupervisor(Keeper):
    """The serving process's connection to its supervisor."""

    def __init__(self, pulse: socket.socket) -> None:
        self.orders = pulse

    @override
    def on_check(self) -> None:
        with suppress(OSError):  # the supervisor is suspended, or has exited, which ends the orders
            self.orders.send(b".")

    @override
    def reason_to_stop(self) -> str:
        return ""  # the supervisor watches for that

    @override
    def on_failure(self) -> None:
        os._exit(DEFECT)  # the supervisor starts a new process
