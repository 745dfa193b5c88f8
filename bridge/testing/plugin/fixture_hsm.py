"""The HSM that pytest's fixture ``cloudhsm`` gives a test."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, closing
from functools import cached_property
from pathlib import Path
from typing import Any, override

from bridge.client.machine_files import Files
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Session
from bridge.engine.findings.observations import Observation
from bridge.engine.state.membership import Power
from bridge.server.control import stop
from bridge.testing import process_sessions
from bridge.testing.daemon_process import DaemonProcess
from bridge.testing.fault_drills import FAULT_TIMEOUT, Outcome
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.key_operations import KeyOperations
from bridge.testing.keys.hsm_with_keys import HsmWithKeys
from bridge.testing.patches import require_real_files, unpatched, unpatched_call
from bridge.testing.plugin.libraries import Libraries
from bridge.testing.run_report import observations_in


class TestHsm(HsmWithKeys):
    """The type of the fixture ``cloudhsm``. Tests with the same kind of cluster share it, one after another."""

    __test__ = False  # for modules that import the type

    def __init__(
        self, folder: Path, process: DaemonProcess, libraries: Libraries, chosen_paths: ExitStack, **options: Any
    ) -> None:
        """Create it with the options of :class:`TemporaryHsm`. Closing ``chosen_paths`` removes the files there."""
        __tracebackhide__ = True  # --showlocals would print passwords
        super().__init__(folder, **options)
        self._process = process
        self._libraries = libraries
        self._chosen_paths = chosen_paths
        self.parts.callback(process.tell, process_sessions.close_cluster, str(self.home))

    @cached_property
    @override
    def session(self) -> Session:
        """A session of the crypto user, which ends with the test. It counts as a part of the program under test."""
        return process_sessions.ProcessSession(self._process, self.home, self.user, self.password)

    @cached_property
    @override
    @unpatched_call
    def pkcs11_library(self) -> Path:
        """A PKCS#11 library for this HSM, without sessions or a login. Windows has none."""
        return self._libraries.lend(self.home, self._endpoint)

    def files_outside_tests(self, *, at_chosen_paths: bool) -> Files:
        """Return :attr:`files` for modules and wider fixtures, whose library keeps its sessions and its connections."""
        return self._files(lambda: self._shared_library, at_chosen_paths=at_chosen_paths)

    @cached_property
    def _shared_library(self) -> Path:
        return self._libraries.install(self.home, self._endpoint)

    @override
    def drill(self, name: str, program: Callable[[], object], patience: float = FAULT_TIMEOUT) -> Outcome:
        """Call a program during a fault and return the outcome. The program keeps its patches."""
        require_real_files("a drill")
        return super().drill(name, program, patience)

    @unpatched_call
    def observations(self, *, take: bool = False) -> Counter[Observation]:
        """Return what programs have done; with ``take``, count anew from here."""
        return observations_in(self.home, take=take)

    @override
    @unpatched_call
    def _close(self, thrown: BaseException | None) -> None:
        """Switch the HSM off for the rest of the test, and stop its daemon."""
        stop(self.home)
        with closing(Cluster(self.home)) as cluster, cluster.exclusive_access():
            hsm_lifecycle.update_membership(hsm_lifecycle.existing_hsms(cluster), power=Power.OFF)

    def end_test(self) -> None:
        """Forget what belongs to the last test, and stop a daemon that its programs have started."""
        if session := vars(self).pop("session", None):
            session.end()
        for name in ("pkcs11_library", "files", "_issued"):
            vars(self).pop(name, None)
        self._operations = KeyOperations(self.home)

        if "_endpoint" not in vars(self):
            stop(self.home)

    def serve_again(self) -> None:
        """Bring the daemon back to its address, if a test has stopped, killed or replaced it."""
        if "_endpoint" in vars(self):
            self._process.tell(int)  # a process that is being killed has its lock for a moment
            self._endpoint = self._serve(self.port)

    _files = unpatched_call(TemporaryHsm._files)
    _serve = unpatched_call(TemporaryHsm._serve)
    reset = unpatched(is_frequent=False)(TemporaryHsm.reset)
    fault = unpatched(is_frequent=False)(TemporaryHsm.fault)
    report = unpatched(is_frequent=False)(TemporaryHsm.report)
