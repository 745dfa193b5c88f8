"""A process that starts the daemons of temporary HSMs, and cleans up if the process that made the HSMs is killed.

It is a fork that has imported everything, and has no HSM open. So its own forks start quickly, and inherit neither the
files and locks of other HSMs nor the pipes to the tests.
"""

from __future__ import annotations

import gc
import json
import os
import signal
import socket
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import BinaryIO

from bridge.engine import HsmError, ReturnCode
from bridge.process_privacy import close_descriptors
from bridge.server.background import run_in_background
from bridge.server.daemon_startup import serve_detached
from bridge.testing.folder_cleanup import is_in_use, remove_hsm
from bridge.testing.network_access import prepare_daemon

_START = "start"
_KILL = "kill"
_STDERR = 2  # the last standard descriptor


class DaemonStarter:
    """Starts and ends the daemons of the homes in a locked folder, which is removed when this process ends."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._pid = 0
        self._channel: BinaryIO | None = None

    def start(self, home: Path) -> None:
        """Start a home's daemon, and wait until it serves.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if it does not start.
        """
        if self._channel is None:
            self._fork()
        if error := self._ask(_START, home):
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon for the HSM in {home} did not start. {error}")

    def kill(self, home: Path) -> None:
        """End the daemon that was started for a home, if it still runs, without waiting for its clients."""
        self._ask(_KILL, home)

    def close(self) -> None:
        """End all daemons and remove the folder."""
        self._disconnect()
        if self._folder.exists():
            remove_hsm(self._folder)

    def _ask(self, request: str, home: Path) -> str:
        """Send a request, and return its error, or an empty text."""
        if self._channel is not None:
            with suppress(OSError, ValueError):
                self._channel.write(json.dumps([request, str(home)]).encode() + b"\n")
                self._channel.flush()
                return str(json.loads(self._channel.readline()))

        self._disconnect()
        return "The process that starts daemons was killed; try again."

    def _disconnect(self) -> None:
        if self._channel is not None:
            with suppress(OSError):
                self._channel.close()
            self._channel = None
            os.waitpid(self._pid, 0)

    def _fork(self) -> None:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self._pid = os.fork()
            if self._pid == 0:
                try:
                    _leave_parent(theirs.fileno())
                    _Starter(self._folder, theirs).run()
                finally:
                    os._exit(os.EX_OK)
            self._channel = ours.makefile("rwb")  # type: ignore[assignment] # it has the methods that are used


def _leave_parent(kept: int) -> None:
    """Leave the parent's process group, and close all its descriptors but one."""
    os.setsid()
    # The parent's objects stay, so that none of them closes a descriptor whose number has a new use.
    gc.freeze()

    null = os.open(os.devnull, os.O_RDWR)
    for stream in range(_STDERR + 1):
        os.dup2(null, stream)
    close_descriptors(but=[kept])


class _Starter:
    """The forked process. Its daemons stay its children, so their process ids cannot be given to others."""

    def __init__(self, folder: Path, channel: socket.socket) -> None:
        self._folder = folder
        self._channel = channel
        self._daemons: dict[str, int] = {}
        self._killed: list[int] = []

    def run(self) -> None:
        """Answer requests until the parent closes the channel, or dies."""
        with suppress(OSError):
            for line in self._channel.makefile("rb"):
                request, home = json.loads(line)
                error = self._answer(request, home)
                self._channel.sendall(json.dumps(error).encode() + b"\n")
                self._reap_ended()

        for home in list(self._daemons):
            self._kill(home)
        for pid in self._killed:
            os.waitpid(pid, 0)
        remove_hsm(self._folder)

    def _reap_ended(self) -> None:
        for pid in list(self._killed):
            ended, _ = os.waitpid(pid, os.WNOHANG)
            if ended:
                self._killed.remove(pid)

    def _answer(self, request: str, home: str) -> str:
        try:
            if request == _START:
                self._daemons[home] = run_in_background(Path(home), partial(self._serve, Path(home)))
            elif home in self._daemons:
                self._kill(home)
        except (HsmError, OSError) as error:
            return str(error)
        return ""

    def _kill(self, home: str) -> None:
        pid = self._daemons.pop(home)
        with suppress(ProcessLookupError, PermissionError):  # it has ended; macOS reports that as the second
            os.killpg(pid, signal.SIGKILL)
        self._killed.append(pid)

    def _serve(self, home: Path, ready: Callable[[], None], pipe: BinaryIO) -> None:
        os.close(self._channel.detach())
        service = prepare_daemon(home, partial(is_in_use, self._folder))
        serve_detached(home, service, ready, pipe)
