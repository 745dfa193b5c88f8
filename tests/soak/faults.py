"""Faults of processes and disks, while three JVMs share a home.

One reaches the daemon over its socket and one over TLS; the third is hosted, with the engine in its own process.
"""

import os
import random
import resource
import signal
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack, suppress
from pathlib import Path

from support.cli.command import answer, run
from support.server.door import Door
from support.server.load import Load, loading

LONGEST = 5.0  # seconds that a process is suspended, or a disk is full
COUNTER_BYTES = 8  # a full disk still lets a process overwrite the home's change counter; only its commit fails


class Scene:
    """Injects faults into a home's processes; its loads end with the stack."""

    def __init__(self, door: Door, jdk: Path, classes: Path, seed: int, stack: ExitStack) -> None:
        self._random = random.Random(seed)
        self._ahead: list[Callable[[], None]] = []
        self._daemon = door.daemon
        self._how = jdk, classes, 2, seed
        (address,) = door.daemon.facts()["listen"]
        # Those that are started later listen there too.
        door.daemon.options = ("--listen", address)
        client = door.client("jvm")
        elsewhere = door.clients / "home"
        files = ["--hsm-ca-cert", client / "ca.crt", "--server-client-cert-file", client / "client.crt"]
        files += ["--server-client-key-file", client / "client.key"]
        answer(run(elsewhere, {}, "configure", "-a", address, *files))
        self.remote = [
            stack.enter_context(self._load(home, name))
            for home, name in ((door.daemon.home, "unix"), (elsewhere, "tls"))
        ]
        self.hosted: list[Load] = []  # all but the last were killed
        self._stack = stack.enter_context(ExitStack())
        self._host()

    def _load(self, home: Path, name: str, hosted: bool = False) -> AbstractContextManager[Load]:
        return loading(home, *self._how, name=name, hosted=hosted, LOAD_PAUSE_MS="15")

    def _host(self) -> None:
        name = f"hosted-{len(self.hosted)}-"
        self.hosted.append(self._stack.enter_context(self._load(self._daemon.home, name, hosted=True)))

    def next_chapter(self) -> None:
        for load in (*self.remote, self.hosted[-1]):
            load.next_chapter()

    def strike(self) -> str:
        """Inject the next fault, wait until it is over, and return its name."""
        if not self._ahead:
            faults = (
                self._kill_hosted,
                self._daemon.kill_server,
                self._daemon.kill_and_start,
                self._stop,
                self._fill_disk,
            )
            self._ahead = self._random.sample(faults, len(faults))
        fault = self._ahead.pop()
        fault()
        return fault.__name__.strip("_")

    def _kill_hosted(self) -> None:
        self.hosted[-1].kill()
        self._stack.close()
        self._host()

    def _stop(self) -> None:
        pid = self._random.choice(self._pids())
        os.kill(pid, signal.SIGSTOP)
        self._wait()
        # The daemon may have replaced it meanwhile, and its number may then be another process's.
        if pid in self._pids():
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)

    def _fill_disk(self) -> None:
        self._limit_files(COUNTER_BYTES)
        self._wait()
        self._limit_files(resource.RLIM_INFINITY)

    def _limit_files(self, size: int) -> None:
        for pid in self._pids():
            with suppress(ProcessLookupError):
                resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def _pids(self) -> list[int]:
        return [*self._daemon.pids(), self.hosted[-1].process.pid]

    def _wait(self) -> None:
        time.sleep(self._random.uniform(0, LONGEST))
