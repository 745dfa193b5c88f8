"""Run a daemon for each cluster, so that its HSMs answer at the addresses that the API reports."""

from __future__ import annotations

import logging
import os
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import override

from bridge.engine import HsmError
from bridge.pkcs11 import INTERFACE
from bridge.runtime import own_command
from bridge.server.control import stop_if_on_demand, wait_until_answering
from bridge.server.daemon import Service
from bridge.server.home_lock import AlreadyServed, is_served
from bridge.server.listeners import Address
from bridge.server.threaded_daemon import ThreadedDaemon
from bridge.store.disk.errors import translate_errors

_log = logging.getLogger(__name__)

_RETRY_SECONDS = 10.0
_POLL_SECONDS = 0.02
_IDLE_EXIT_SECONDS = 24 * 60 * 60  # ends a daemon whose server was killed


class Daemons(ABC):
    """Starts missing daemons, and stops those that no user started."""

    def __init__(self) -> None:
        self._homes: Mapping[Path, Address | None] = {}
        self._failed: dict[Path, float] = {}

    def serve(self, homes: Mapping[Path, Address | None]) -> None:
        """Make sure that each home is served at its address, or for None at its HSMs' addresses."""
        self._homes = homes
        for home, address in homes.items():
            if not is_served(home) and not self._has_just_failed(home):
                self._start(home, address)

    def _has_just_failed(self, home: Path) -> bool:
        return home in self._failed and time.monotonic() - self._failed[home] < _RETRY_SECONDS

    @abstractmethod
    def _start(self, home: Path, address: Address | None) -> None:
        """Start a home's daemon and wait until it serves, or else call :meth:`_note_failure`."""

    def _note_failure(self, home: Path, **details: str) -> None:
        self._failed[home] = time.monotonic()
        _log.error("a cluster cannot be served", extra={"home": str(home), **details})

    def release(self, home: Path) -> None:
        """Stop a home's daemon, unless a user started it."""
        if is_served(home):
            stop_if_on_demand(home)

    def stop(self) -> None:
        """Stop the daemons."""
        for home in self._homes:
            self.release(home)


class DaemonProcesses(Daemons):
    """Each daemon is a process of its own. With ``foreground`` they log to stderr."""

    def __init__(self, *, foreground: bool) -> None:
        super().__init__()
        self._foreground = foreground
        self._children: list[subprocess.Popen[bytes]] = []

    @override
    def _start(self, home: Path, address: Address | None) -> None:
        command = [*own_command(), "serve", "--on-demand", "--idle-exit", str(_IDLE_EXIT_SECONDS)]
        if address:
            command += ["--listen", str(address)]
        environment = {**os.environ, "HSMBRIDGE_HOME": str(home)}

        if self._foreground:
            self._start_child(home, command, environment)
            return

        result = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        if result.returncode:
            self._note_failure(home, reason=result.stderr.decode().strip())

    def _start_child(self, home: Path, command: Sequence[str], environment: Mapping[str, str]) -> None:
        # Only this server reports to the service manager, and receives a terminal's Ctrl-C.
        child_environment = {name: value for name, value in environment.items() if name != "NOTIFY_SOCKET"}
        child = subprocess.Popen(
            [*command, "--foreground"],
            env=child_environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            start_new_session=True,
        )
        running = [other for other in self._children if other.poll() is None]
        self._children = [child, *running]

        while child.poll() is None and not wait_until_answering(home):
            time.sleep(_POLL_SECONDS)
        if child.returncode:
            self._note_failure(home)

    @override
    def stop(self) -> None:
        for child in self._children:
            child.terminate()
        for child in self._children:
            child.wait()
        super().stop()


class DaemonThreads(Daemons):
    """Each daemon is a few threads of this process, and ends with it."""

    def __init__(self) -> None:
        super().__init__()
        self._running: dict[Path, ThreadedDaemon] = {}

    @override
    def _start(self, home: Path, address: Address | None) -> None:
        service = Service(listen=[address] if address else [], on_demand=True, interfaces={"pkcs11": INTERFACE})
        try:
            with suppress(AlreadyServed), translate_errors(home):  # a program has just started one
                self._running[home] = ThreadedDaemon(home, service)
        except HsmError as error:
            self._note_failure(home, reason=error.message)

    @override
    def release(self, home: Path) -> None:
        if daemon := self._running.pop(home, None):
            daemon.close()
        super().release(home)

    @override
    def stop(self) -> None:
        for home in list(self._running):
            self.release(home)
        super().stop()
