"""The machine on which a process's tests run: an HSM for each kind of cluster, its libraries, and its files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterator
from contextlib import ExitStack, closing, contextmanager
from typing import Any, override

from bridge.engine import HsmError
from bridge.engine.findings.observations import Observation
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.production.judge import WITH_KEYS
from bridge.testing.daemon_process import DaemonProcess
from bridge.testing.fixture_options import Shape
from bridge.testing.patches import unpatched_call
from bridge.testing.plugin.fixture_hsm import TestHsm
from bridge.testing.plugin.lasting_hsm import LastingHsm
from bridge.testing.plugin.libraries import Libraries
from bridge.testing.templates import kind_of
from bridge.testing.temporary_folder import TemporaryFolder

_MAX_HSMS = 5  # each keeps about 30 files open


class Machine(Locking):
    """Lends each test the HSM of its kind, and rolls back what the test has done to any of them.

    Attributes:
        chosen_paths: closing it removes the files at the paths that hsmbridge.properties has chosen.
        has_strayed: whether a test has used the keys of another HSM than its own. The reader resets it.
    """

    def __init__(self) -> None:
        """Use the variables and folders of this moment for all that outlives a test."""
        renew_locks_in_forks(self)
        self.chosen_paths = ExitStack()
        self.has_strayed = False
        self._folder = self._made.enter_context(closing(TemporaryFolder())).path
        self._process = DaemonProcess()
        self._libraries = Libraries(self._folder)
        self._hsms: dict[Hashable, LastingHsm] = {}  # the one that was used last comes last
        self._lent: LastingHsm | None = None
        self._outside = Counter[Observation]()

    @override
    def renew_locks(self) -> None:
        # A fork uses what its parent has made, and removes only its own.
        self._made = ExitStack()

    def hsm_for(self, shape: Shape, **logins: Any) -> LastingHsm:
        """Return the HSM for a shape, or create it with the errors of :class:`TemporaryHsm`."""
        __tracebackhide__ = True  # --showlocals would print passwords
        of_shape = kind_of(shape)
        kind = object() if of_shape is None else (of_shape, str(logins))
        lasting = self._hsms.pop(kind, None)
        if lasting is None:
            hsm = TestHsm(self._folder, self._process, self._libraries, self.chosen_paths, **logins, **shape)
            self._made.callback(hsm.remove)
            lasting = LastingHsm(hsm, is_first=not self._hsms)
        self._hsms[kind] = lasting

        # Sessions that last for the whole run are usually those of the first HSM.
        if len(self._hsms) > _MAX_HSMS:
            self._hsms.pop(next(kind for kind, each in self._hsms.items() if not each.is_first)).hsm.remove()
        return lasting

    @contextmanager
    def lending(self, lasting: LastingHsm) -> Iterator[None]:
        """Let a test have an HSM during the block."""
        self.chosen_paths.close()
        self._collect()
        self._lent = lasting
        try:
            yield
        finally:
            self.chosen_paths.close()
            self._collect()
            self._lent = None
            lasting.is_used = True
            self.roll_back()

    @unpatched_call
    def take_outside(self) -> Counter[Observation]:
        """Return what the HSMs have observed since the last call, except the one that a test has."""
        self._collect()
        observations = self._outside
        self._outside = Counter()
        return observations

    def _collect(self) -> None:
        for lasting in self._hsms.values():
            if lasting is not self._lent and (observations := lasting.take()):
                self._outside.update(observations)
                has_used_keys = any(each.name in (*WITH_KEYS, "find") for each in observations)
                self.has_strayed |= has_used_keys and self._lent is not None

    @unpatched_call
    def roll_back(self) -> None:
        """Undo what has happened since the last test, and was not kept."""
        self._libraries.disconnect()
        for lasting in self._hsms.values():
            lasting.wait_for_disconnects()
        self.settle(LastingHsm.roll_back)

    @unpatched_call
    def settle(self, settle: Callable[[LastingHsm], None]) -> None:
        """Keep or undo what has happened to each HSM since the last test."""
        if self._lent is not None:  # a test has asked for a wider fixture in its body, and both end together
            return

        self._collect()
        for kind, lasting in list(self._hsms.items()):
            try:
                settle(lasting)
            except HsmError, OSError:  # a test has damaged the home, so the next one gets a new HSM
                self._hsms.pop(kind).hsm.remove()

    def close(self) -> None:
        """End and remove all that this process has made."""
        with self.chosen_paths, closing(self._libraries), closing(self._process):
            self._made.close()
