"""The HSMs of one home, used as one."""

from __future__ import annotations

import logging
import math
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.cluster.key_sync import apply_changes, have_same_keys, synchronise
from bridge.engine import Hsm, HsmError, ReturnCode, Role
from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.objects import HsmObject
from bridge.engine.peers import Peers
from bridge.engine.settings import PROFILES, HsmType, Profile, Settings
from bridge.engine.storage import Record
from bridge.overriding import override
from bridge.store import HomePresence, Passphrase, passphrase_from_environment, require_home
from bridge.store.errors import tampering_error, translate_errors
from bridge.store.hsm_folders import hsm_folders
from bridge.store.mounts import warn_unless_local
from bridge.store.opening import open_hsm, read_master_key
from bridge.store.sqlite import DATABASE
from bridge.store.use_counts import Uses

_log = logging.getLogger(__name__)

_SYNCHRONISE_SECONDS = 10.0
"""How often to look for HSMs that a killed program added or started, and to try a failed copy again."""


class HsmGroup(Locking):
    """The HSMs of one home.

    Its sessions are used as those of one HSM. What one process changes about the cluster, others see with the next use
    of a key, because it is written into each HSM.

    Attributes:
        running: the HSMs that can be reached, as last seen; the order is that of their numbers.
        lock: keeps others from changing keys.
        presence: who is logged in.
        uses: counts what programs use.
        last_change: another object whenever it becomes known that HSMs came, went or changed.
    """

    def __init__(
        self,
        home: Path,
        passphrase: Passphrase = passphrase_from_environment,
        clock: Callable[[], float] = time.time,
        profiles: Mapping[HsmType, Profile] = PROFILES,
    ) -> None:
        """Open a home; see :func:`bridge.store.open_home` for the arguments and refusals."""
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
        self.uses = Uses(home)
        self._hsms: dict[Path, Hsm] = {}
        self._refused: set[str] = set()
        self._last_seen: object = None
        self._looked = -math.inf
        self._settled: object = None
        renew_locks_in_forks(self)
        self.reachable_hsms()

    @override
    def renew_locks(self) -> None:
        self._looking = threading.Lock()
        # A thread that the fork does not have may have been looking.
        self.last_change = object()

    def reachable_hsms(self) -> Sequence[Hsm]:
        """Look which HSMs there are, if that may have changed, and return those that can be reached.

        Nobody calls it inside a transaction. Raises as :func:`bridge.store.open_home` if none can be opened.
        """
        if not self.is_current():
            with self._looking:
                # Another thread may have looked meanwhile.
                if not self.is_current():
                    change = self.last_change
                    while self._look():
                        pass
                    self._last_seen = change
        return self.running

    def is_current(self) -> bool:
        """Tell whether nothing is known of HSMs that came, went or changed since the last look."""
        # Where no HSM can be reached, nobody uses one and learns that it is back.
        return self._last_seen is self.last_change and bool(self.running)

    def _look(self) -> bool:
        """Return whether an HSM was opened: what it says of the cluster may be newer than the list of folders."""
        folders, refusals, opened = hsm_folders(self.home), dict[Path, HsmError](), False
        for folder in self._hsms.keys() - set(folders):
            del self._hsms[folder]
        for folder in folders:
            try:
                if folder not in self._hsms:
                    self._hsms[folder] = self._opened(folder)
                    opened = True
                else:
                    self._hsms[folder].catch_up()
            except HsmError as error:
                refusals[folder] = error
        if not self._hsms:
            raise refusals[self.home]
        # Another process may have removed one just now.
        refused = {refusal.message for folder, refusal in refusals.items() if (folder / DATABASE).exists()}
        for message in refused - self._refused:
            _log.warning("The cluster goes on without one of its HSMs. %s", message)
        self._refused = refused
        running = [hsm for hsm in self._hsms.values() if hsm.membership.reachable]
        self.running = sorted(running, key=lambda hsm: hsm.membership.number)
        return opened

    def _opened(self, folder: Path) -> Hsm:
        hsm = open_hsm(folder, self.master_key, self.presence, self._clock, self._profiles)
        if folder != self.home and folder.name != hsm.membership.identifier:
            # Both would give the same handles to different keys.
            raise tampering_error(folder, f"it is a copy of {hsm.membership.identifier}, and copies belong elsewhere")
        hsm.notify, hsm.tally = self.invalidate, self.uses
        hsm.peers = _Others(self, hsm)
        return hsm

    def invalidate(self) -> None:
        """Look anew at the next operation of each session."""
        self.last_change = object()

    def finish_copies(self, hsms: Sequence[Hsm]) -> None:
        """Finish the changes that a killed program left half-copied, and bring HSMs the keys that they missed."""
        if time.monotonic() - self._looked > _SYNCHRONISE_SECONDS and len(hsm_folders(self.home)) > 1:
            self._looked, self.last_change = time.monotonic(), object()
        if not have_same_keys(hsms) and (seen := (self.last_change, [hsm.generation for hsm in hsms])) != self._settled:
            # Whoever has the lock is alive, and finishes the copy. Whoever cannot write still uses what there is.
            with suppress(HsmError), self.lock.if_free():
                self._settled = seen
                synchronise(self.refreshed_hsms())

    def refreshed_hsms(self) -> Sequence[Hsm]:
        """Return the running HSMs as other processes have left them; one that cannot be read stays as it was."""
        for hsm in self.running:
            with suppress(HsmError):
                hsm.refresh()
        return self.reachable_hsms()

    @contextmanager
    def exclusive_access(self) -> Iterator[None]:
        """Keep others from changing keys and HSMs in a block that begins with a look at what they did.

        Nobody may have told this process: who did it may have been killed before.
        """
        with self.lock:
            self.last_change = object()
            self.reachable_hsms()
            yield

    def refresh(self) -> None:
        """Read what other processes committed; raises as :meth:`first`."""
        for hsm in self.reachable_hsms():
            hsm.refresh()

    @property
    def settings(self) -> Settings:
        """Those of the first HSM that can be reached."""
        return self.first().settings

    def first(self) -> Hsm:
        """Return the first HSM that can be reached; raises ``DEVICE_REMOVED`` if there is none."""
        for hsm in self.reachable_hsms():
            return hsm
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"No HSM of the cluster in {self.home} can be reached: `hsmbridge cluster list` shows them, "
            "`hsmbridge cluster start-hsm` starts one, and `hsmbridge fault --clear` ends faults that were ordered.",
        )

    def all(self) -> Sequence[Hsm]:
        """Return all HSMs that there are or were, in the order of their numbers."""
        self.reachable_hsms()
        return sorted(self._hsms.values(), key=lambda hsm: hsm.membership.number)

    def folder(self, hsm: Hsm) -> Path:
        """Return the folder of one of these HSMs."""
        return next(folder for folder, each in self._hsms.items() if each is hsm)

    def close(self) -> None:
        """Close all HSMs, and end the logins of this process."""
        self.presence.close()
        self.uses.close()
        while self._hsms:
            self._hsms.popitem()[1].close()


class _Others(Peers):
    """All but one of the HSMs of a cluster that can be reached."""

    def __init__(self, cluster: HsmGroup, hsm: Hsm) -> None:
        self._cluster = cluster
        self._hsm = hsm

    def _all(self) -> list[Hsm]:
        return [hsm for hsm in self._cluster.running if hsm is not self._hsm]

    @override
    def count_accepting(self, owner: str) -> int:
        # Asked in transactions, where nobody looks anew. An HSM that has just come gets what they change too.
        if not self._cluster.is_current():
            return len(hsm_folders(self._cluster.home)) - 1
        return sum(hsm.has_user(Role.CRYPTO_USER, owner) and not hsm.membership.faults.full for hsm in self._all())

    @override
    def count_copies(self, keys: Sequence[HsmObject], minimum: int) -> Mapping[int, int]:
        def count(hsms: Sequence[Hsm]) -> dict[int, int]:
            return {key.handle: sum(hsm.version(key.handle) >= 0 for hsm in hsms) for key in keys}

        there = self._cluster.refreshed_hsms()
        copies = {key.handle: len(there) for key in keys} if have_same_keys(there) else count(there)
        if min(copies.values()) >= minimum:
            return copies
        # With the lock, no living program is in the middle of a copy.
        with self._cluster.lock:
            self._hsm.refresh()  # raises if it was stopped meanwhile
            self._cluster.finish_copies(self._cluster.refreshed_hsms())
            copies = count(self._cluster.reachable_hsms())
        # Where nothing can be written, a key that other HSMs would take stays half-copied, and does not count.
        waiting = {key.handle for key in keys if self._hsm.read_only and 1 + self.count_accepting(key.owner) >= minimum}
        return {handle: n for handle, n in copies.items() if n >= minimum or (n and handle not in waiting)}

    @override
    @contextmanager
    def lock(self) -> Iterator[None]:
        # An HSM that was alone may learn only now that there are others.
        self._hsm.refresh()
        with self._cluster.lock if self._hsm.membership.clustered else nullcontext():
            # The others may have changed while this waited.
            self._cluster.refreshed_hsms()
            yield

    @override
    def replicate(self, put: Sequence[Record], deleted: Sequence[Record]) -> None:
        self._cluster.reachable_hsms()
        for hsm in self._all():
            # Whoever misses something gets it when the cluster is synchronised.
            with suppress(HsmError):
                apply_changes(hsm, put, deleted)
