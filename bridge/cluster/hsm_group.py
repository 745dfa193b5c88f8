"""The open HSMs of a home: keep their list current, and replicate changes between them."""

from __future__ import annotations

import logging
import math
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from typing import override

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.cluster.key_sync import apply_changes, have_same_keys, synchronise
from bridge.engine import Hsm, HsmError, ReturnCode, Role
from bridge.engine.findings.programs import Programs
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.profiles import PROFILES, HsmType, Profile
from bridge.engine.model.settings import Settings
from bridge.engine.state.checkpoints import SessionCheckpoints
from bridge.engine.state.peers import Peers
from bridge.engine.state.storage import Record
from bridge.store import HomePresence, Passphrase, passphrase_from_environment, require_home
from bridge.store.disk.errors import tampering_error, translate_errors
from bridge.store.disk.layout import options_for_hsm
from bridge.store.disk.mounts import warn_unless_local
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home.hsms import hsm_folders
from bridge.store.home.opening import open_hsm, read_master_key
from bridge.store.home.stored_counts import StoredCounts
from bridge.system import real_time
from bridge.system.path_checks import exists

_log = logging.getLogger(__name__)

_SYNCHRONISE_SECONDS = 10.0  # to find HSMs that a killed program added or started, and to retry failed copies


class HsmGroup(Locking):
    """The HSMs of one home. Changes of the cluster are written to each, so other processes see them on the next use.

    Attributes:
        running: the reachable HSMs as of the last reload, in the order of their numbers.
        lock: blocks other changes of keys.
        last_change: a new object whenever this process learns that HSMs were added, removed or changed.
    """

    def __init__(
        self,
        home: Path,
        passphrase: Passphrase = passphrase_from_environment,
        clock: Callable[[], float] = real_time.time,
        profiles: Mapping[HsmType, Profile] = PROFILES,
    ) -> None:
        """Open a home; see :func:`bridge.store.open_home` for the arguments and errors."""
        with translate_errors(home):
            require_home(home)
            warn_unless_local(home)
            self.master_key = read_master_key(home, passphrase)

        self.home = home
        self.lock = InterProcessLock(home)
        self.running: Sequence[Hsm] = ()
        self._clock = clock
        self._profiles = profiles
        self.presence = HomePresence(home)
        self.observations = StoredCounts(home)
        self._programs = Programs()
        self.session_checkpoints = SessionCheckpoints()

        self._hsms: dict[Path, Hsm] = {}
        self._warnings: set[str] = set()
        self._loaded_change: object = None
        self._last_scan = -math.inf
        self._last_synchronised: object = None

        renew_locks_in_forks(self)
        self.reachable_hsms()

    @override
    def renew_locks(self) -> None:
        self._reload_lock = threading.Lock()
        self.closing = threading.Event()  # once it is set, no fault delays an operation
        # A thread of the parent may have been in the middle of a reload.
        self.last_change = object()

    def reachable_hsms(self) -> Sequence[Hsm]:
        """Return the reachable HSMs, after a reload if a change is known. Never call it inside a transaction."""
        if not self.is_current():
            with self._reload_lock:
                # Another thread may have reloaded meanwhile.
                if not self.is_current():
                    change = self.last_change
                    while self._reload():
                        pass
                    self._loaded_change = change
        return self.running

    def is_current(self) -> bool:
        """Return whether no change of the cluster is known since the last reload."""
        # Without a reachable HSM, no operation would notice that one is back.
        return self._loaded_change is self.last_change and bool(self.running)

    def _reload(self) -> bool:
        """Return whether a new HSM was opened: its membership may be newer than the list of folders."""
        folders = hsm_folders(self.home)
        for folder in self._hsms.keys() - set(folders):
            del self._hsms[folder]  # other threads may still use it, so the garbage collector closes it

        errors: dict[Path, HsmError] = {}
        opened = False
        for folder in folders:
            try:
                if folder not in self._hsms:
                    self._hsms[folder] = self._open(folder)
                    opened = True
                else:
                    self._hsms[folder].catch_up()
            except HsmError as error:
                errors[folder] = error

        if not self._hsms:
            raise errors[self.home]
        self._warn_once(errors)

        running = [hsm for hsm in self._hsms.values() if hsm.membership.reachable]
        self.running = sorted(running, key=lambda hsm: hsm.membership.number)
        return opened

    def _warn_once(self, errors: Mapping[Path, HsmError]) -> None:
        # Another process may have removed one just now.
        warnings = {error.message for folder, error in errors.items() if exists(folder / DATABASE)}
        for message in warnings - self._warnings:
            _log.warning("The cluster goes on without one of its HSMs. %s", message)
        self._warnings = warnings

    def _open(self, folder: Path) -> Hsm:
        hsm = open_hsm(folder, self.master_key, self.presence, self._clock, self._profiles)
        if folder != self.home and folder.name != hsm.membership.identifier:
            # Both would give the same handles to different keys.
            raise tampering_error(folder, f"it is a copy of {hsm.membership.identifier}, and copies belong elsewhere")

        hsm.notify = self.invalidate
        hsm.follow_checkpoints = self.session_checkpoints.follow
        hsm.follow_checkpoints(hsm.checkpoints)
        hsm.observations = self.observations
        hsm.programs = self._programs
        hsm.peers = _OtherHsms(self, hsm)
        return hsm

    def invalidate(self) -> None:
        """Make the next operation of each session reload the cluster."""
        self.last_change = object()

    def finish_copies(self, hsms: Sequence[Hsm]) -> None:
        """Finish the copies that a killed program left half done, and give HSMs the keys that they missed."""
        if real_time.monotonic() - self._last_scan > _SYNCHRONISE_SECONDS and len(hsm_folders(self.home)) > 1:
            self._last_scan = real_time.monotonic()
            self.invalidate()

        if have_same_keys(hsms):
            return

        state = (self.last_change, [hsm.generation for hsm in hsms])
        if state != self._last_synchronised:
            # If the lock is held, its living owner finishes the copy. A read-only home is used as it is.
            with suppress(HsmError), self.lock.if_free():
                self._last_synchronised = state
                synchronise(self.refreshed_hsms())

    def refreshed_hsms(self) -> Sequence[Hsm]:
        """Read the changes of other processes, and return the reachable HSMs; unreadable ones keep their state."""
        for hsm in self.running:
            with suppress(HsmError):
                hsm.refresh()
        return self.reachable_hsms()

    @contextmanager
    def exclusive_access(self) -> Iterator[None]:
        """Lock the cluster and reload it: a process that changed it may have been killed before announcing that."""
        with self.lock:
            self.invalidate()
            self.reachable_hsms()
            yield

    def refresh(self) -> None:
        """Read the changes of other processes.

        Raises:
            HsmError: if a reachable HSM cannot be read.
        """
        for hsm in self.reachable_hsms():
            hsm.refresh()

    @property
    def settings(self) -> Settings:
        """The settings of the first reachable HSM."""
        self.refreshed_hsms()  # another process may have removed that HSM
        return self.first().settings

    def first(self) -> Hsm:
        """Return the first reachable HSM.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if there is none.
        """
        if hsms := self.reachable_hsms():
            return hsms[0]

        where = options_for_hsm(self.home)
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"No HSM of the cluster in {self.home} can be reached: `hsmbridge cluster list{where}` shows them, "
            f"`hsmbridge cluster start-hsm{where} HSM` starts one, "
            f"and `hsmbridge fault --clear{where}` ends faults that were ordered.",
        )

    def all(self) -> Sequence[Hsm]:
        """Return all HSMs, also stopped and removed ones, in the order of their numbers."""
        self.reachable_hsms()
        return sorted(self._hsms.values(), key=lambda hsm: hsm.membership.number)

    def folder(self, hsm: Hsm) -> Path:
        """Return the folder of one of these HSMs."""
        return next(folder for folder, each in self._hsms.items() if each is hsm)

    def close(self) -> None:
        """Close all HSMs, and end the logins of this process."""
        self.presence.close()
        self.observations.close()
        while self._hsms:
            _, hsm = self._hsms.popitem()
            hsm.close()


class _OtherHsms(Peers):
    """The peers of one HSM."""

    def __init__(self, cluster: HsmGroup, hsm: Hsm) -> None:
        self._cluster = cluster
        self._hsm = hsm

    def _all(self) -> list[Hsm]:
        return [hsm for hsm in self._cluster.running if hsm is not self._hsm]

    @override
    def count_accepting(self, owner: str) -> int:
        # This runs in transactions, which must not reload. An HSM that was just added gets the change too.
        if not self._cluster.is_current():
            return len(hsm_folders(self._cluster.home)) - 1
        return sum(hsm.has_user(Role.CRYPTO_USER, owner) and not hsm.membership.faults.full for hsm in self._all())

    @override
    def count_copies(self, keys: Sequence[HsmObject], minimum: int) -> Mapping[int, int]:
        def count(hsms: Sequence[Hsm]) -> dict[int, int]:
            return {key.handle: sum(hsm.version(key.handle) >= 0 for hsm in hsms) for key in keys}

        hsms = self._cluster.refreshed_hsms()
        if have_same_keys(hsms):
            copies = {key.handle: len(hsms) for key in keys}
        else:
            copies = count(hsms)
        if min(copies.values()) >= minimum:
            return copies

        # With the lock, no living program is in the middle of a copy.
        with self._cluster.lock:
            self._hsm.refresh()  # raises if it was stopped meanwhile
            self._cluster.finish_copies(self._cluster.refreshed_hsms())
            copies = count(self._cluster.reachable_hsms())

        # In a read-only home a half-copied key cannot be finished, so it does not count.
        waiting = set()
        if self._hsm.read_only:
            waiting = {key.handle for key in keys if 1 + self.count_accepting(key.owner) >= minimum}
        return {
            handle: number
            for handle, number in copies.items()
            if number >= minimum or (number > 0 and handle not in waiting)
        }

    @override
    @contextmanager
    def lock(self) -> Iterator[None]:
        # An HSM that was alone may learn only now that there are others.
        self._hsm.refresh()
        lock = self._cluster.lock if self._hsm.membership.clustered else nullcontext()
        with lock:
            # The others may have changed while this waited.
            self._cluster.refreshed_hsms()
            yield

    @override
    def replicate(self, put: Sequence[Record], deleted: Sequence[Record]) -> None:
        self._cluster.reachable_hsms()
        for hsm in self._all():
            # An HSM that misses the change gets it at the next synchronisation.
            with suppress(HsmError):
                apply_changes(hsm, put, deleted)
