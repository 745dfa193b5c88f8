"""The state of one HSM, which all its sessions share."""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import override
from weakref import WeakKeyDictionary

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.observations import NO_COUNTS
from bridge.engine.findings.programs import Programs
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.keys.attributes import Value
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.profiles import PROFILES, HsmType, Mode, Profile
from bridge.engine.model.quorum import Token
from bridge.engine.model.settings import MtlsEnforcement, Settings
from bridge.engine.model.users import Actor, Role, User
from bridge.engine.state.change_recorder import ChangeRecorder
from bridge.engine.state.checkpoints import CheckpointStack
from bridge.engine.state.key_index import TokenKeys
from bridge.engine.state.membership import Membership
from bridge.engine.state.peers import Peers
from bridge.engine.state.session import Presence
from bridge.engine.state.session_key_count import SessionKeyCount
from bridge.engine.state.storage import Changes, Storage, Transaction

_SESSION_OPCODES = frozenset({Opcode.LOGIN, Opcode.LOGOUT, Opcode.CLOSE_SESSION})


class State(Locking):
    """A cache of the stored users, settings and token keys, refreshed when another process changes them.

    Attributes:
        generation: the number of the cached state.
        identity: the serial number, 16 bytes.
        masker: encrypts keys and users for clones.
        is_current: :meth:`Storage.is_current` itself, because every use of a key calls it; always false while the HSM
            is unreachable.
        peers: the rest of the cluster; None if the HSM is used alone.
        observations: counts what programs do.
        programs: the programs that use it, and their requests.
        session_keys: counts the session keys that take room in this HSM.
        uncounted_failures: wrong passwords that could not be written to the storage.
        notify: called under this state's lock when the membership changes.
        checkpoints: those that a test has made of the cluster.
        follow_checkpoints: called under this state's lock when they change.
        at_close: for each session that still exists, a function that :meth:`close` calls.
    """

    def __init__(
        self,
        storage: Storage,
        presence: Presence,
        clock: Callable[[], float],
        profiles: Mapping[HsmType, Profile] = PROFILES,
    ) -> None:
        self._storage = storage
        self.read_only = storage.read_only
        self.is_current: Callable[[int], bool] = storage.is_current
        self._presence = presence
        self._clock = clock
        self._profiles = profiles
        renew_locks_in_forks(self)

        self.generation = 0
        self._keys = TokenKeys()
        self.session_keys = SessionKeyCount()
        self._users: dict[tuple[Role, str], User] = {}
        self._settings = Settings()
        self._tokens: dict[int, Token] = {}
        self._certificates: dict[int, Certificate] = {}

        self.audits_crypto = False
        self.membership = Membership()
        self.peers: Peers | None = None
        self.observations = NO_COUNTS
        self.programs = Programs()
        self.notify: Callable[[], None] = lambda: None
        self.checkpoints = CheckpointStack()
        self.follow_checkpoints: Callable[[CheckpointStack], None] = lambda _: None
        self.uncounted_failures: dict[tuple[Role, str], int] = defaultdict(int)
        self.at_close = WeakKeyDictionary[object, Callable[[], None]]()

        stored = storage.changes_since(0)
        self._apply(stored)
        if self._settings != stored.settings:
            # If writing fails, the HSM still works, and the next process tries again.
            with suppress(HsmError), self.transaction() as transaction:
                transaction.put(self._settings)

    @override
    def renew_locks(self) -> None:
        self.lock = threading.RLock()
        # A forked process must not give out its parent's handles.
        self._free_handles: Iterator[int] = iter(())

    def close(self) -> None:
        """Close the storage, and end the logins of this process."""
        self._presence.close()
        self._storage.close()

        with suppress(KeyError):  # none is left; other threads may add or free sessions meanwhile
            while True:
                _, call = self.at_close.popitem()
                call()

    def cached_user(self, role: Role, name: str) -> User | None:
        """Return a user, as of the last refresh, or None."""
        return self._users.get((role, name))

    def find_user(self, role: Role, name: str) -> User | None:
        """Return a user, as of now, or None if there is none of that role and name."""
        self.refresh()
        return self._users.get((role, name))

    def users(self) -> Sequence[User]:
        """Return all users, as of now."""
        self.refresh()
        return list(self._users.values())

    def is_valid_login(self, actor: Actor) -> bool:
        """Return whether a login still belongs to an existing user."""
        self.refresh()
        user = self._users.get((actor.role, actor.name))
        return user is not None and actor.is_admitted_by(self.membership.number, user)

    def user(self, role: Role, name: str) -> User:
        """Return a user, as of the last refresh; the name may be in any letter case.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if none has that role and name.
        """
        user = self._users.get((role, name.lower()))
        if user is None:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"There is no {role.value} {name!r}; `hsmbridge user list` lists the users.",
                finding=NO_FINDING,
            )
        return user

    def tokens(self) -> Sequence[Token]:
        """Return all quorum tokens, as of now."""
        self.refresh()
        return list(self._tokens.values())

    def certificates(self) -> Mapping[int, Certificate]:
        """Return all certificates by handle, as of now."""
        self.refresh()
        return self._certificates

    def now_ms(self) -> int:
        """Return the time in milliseconds since 1970."""
        return int(self._clock() * 1000)

    def now_us(self) -> int:
        """Return the time in microseconds since 1970."""
        return int(self._clock() * 1_000_000)

    def record(self, entry: Entry) -> None:
        """Audit an operation that changes no state.

        Raises:
            HsmError: ``TOKEN_WRITE_PROTECTED`` on read-only storage. There, logins and their ends pass without a
                record.
        """
        if not (self._storage.read_only and entry.opcode in _SESSION_OPCODES):
            self._storage.audit(entry.events(self.now_us()))
        entry.recorded = True

    def record_refusal(self, entry: Entry, code: ReturnCode) -> None:
        """Audit a refusal, if the log can be written."""
        if self._storage.read_only or not self.membership.reachable:
            return

        if entry.user is not None and (entry.user.role, entry.user.name) not in self._users:
            entry.user = None
        self._storage.audit([entry.refusal(self.now_us(), code)])

    def next_handle(self) -> int:
        """Return a handle that no key of this HSM has or had."""
        with self.lock:
            handle = next(self._free_handles, None)
            if handle is None:
                self._free_handles = iter(self._storage.allocate_handles())
                handle = next(self._free_handles)
            return handle

    @property
    def settings(self) -> Settings:
        """The newest settings, whichever process set them.

        Raises:
            HsmError: as :meth:`refresh`.
        """
        self.refresh()
        return self._settings

    @property
    def profile(self) -> Profile:
        """The limits and rules of this HSM's type, which never changes."""
        return self._profiles[self._settings.hsm_type]

    @property
    def mode(self) -> Mode:
        """Whether this HSM is in FIPS mode, which never changes. Unlike :attr:`settings`, it cannot raise."""
        return self._settings.mode

    def count(self, asymmetric: bool = False) -> int:
        """Return the number of token keys, or of asymmetric ones, with damaged ones; the limit for the fault "full"."""
        if self.membership.faults.full:
            if asymmetric:
                return self.profile.asymmetric_keys
            return self.profile.keys
        with self.lock:
            return self._keys.count(asymmetric)

    def count_with_session_keys(self, asymmetric: bool = False) -> int:
        """Return the number of token keys and session keys, or of asymmetric ones; faults do not change it."""
        with self.lock:
            return self._keys.count(asymmetric) + self.session_keys.count(asymmetric)

    @property
    def enforces_mtls(self) -> bool:
        """Whether connections must show a client certificate, as of the last refresh."""
        return self._settings.mtls_enforcement is MtlsEnforcement.CLUSTER

    def configure(self, entry: Entry | None = None, /, *, local: bool = False, **switches: bool | None) -> Settings:
        """Change boolean settings in one transaction, and return all settings; None keeps a value.

        ``entry`` and ``local`` are as for :meth:`transaction`.

        Raises:
            TypeError: if a name is not that of a boolean setting.
            HsmError: as :meth:`transaction`.
        """
        changed = {name: value for name, value in switches.items() if value is not None}
        for name in changed:
            if type(getattr(self._settings, name, None)) is not bool:
                raise TypeError(f"{name} is not a switch, and cannot change.")

        with self.transaction(entry, local=local) as transaction:
            new = replace(self._settings, **changed)  # type: ignore[arg-type] # only switches are given
            if new != self._settings:
                transaction.put(new)
        return new

    def refresh(self) -> None:
        """Load the changes of other processes.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if the HSM is unreachable, and as :class:`Storage`.
        """
        if not self.is_current(self.generation):
            self.catch_up()
            self._require_reachable()

    def catch_up(self) -> None:
        """Load the changes of other processes, even if the HSM is unreachable."""
        with self.lock:
            self._apply(self._storage.changes_since(self.generation))

    def _require_reachable(self) -> None:
        membership = self.membership
        if membership.reachable:
            return

        if membership.faults.unreachable:
            why = "`hsmbridge fault` ordered it"
        else:
            why = f"it is {membership.power}"
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"HSM {membership.identifier} is disconnected: {why}. "
            "`hsmbridge cluster list` shows the HSMs of the cluster.",
        )

    def require_writable(self) -> None:
        """Refuse a user's change in limited-write mode.

        Raises:
            HsmError: ``ACTION_PROHIBITED``.
        """
        if self.membership.limited_write:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"HSM {self.membership.identifier} is in limited-write mode "
                "until `hsmbridge aws` has changed the type of its cluster: "
                "users, policies and persistent keys stay as they are. Keys can be used.",
            )

    @contextmanager
    def transaction(self, entry: Entry | None = None, *, local: bool = False) -> Iterator[Transaction]:
        """Run a block in a transaction on the newest state, one thread at a time, and refresh the cache afterwards.

        Args:
            entry: a user's operation, which the same transaction audits.
            local: whether the change stays here, and is not copied to the other HSMs of the cluster.

        Raises:
            HsmError: as :class:`Storage`. With an ``entry`` also ``DEVICE_REMOVED`` if the HSM is unreachable, and
                ``ACTION_PROHIBITED`` in limited-write mode.
        """
        peers = self.peers
        if peers is None or local:
            with self._local_transaction(entry) as transaction:
                if peers is not None and entry is not None:
                    # A user's change of a key at one HSM must be newer than the other HSMs' copies.
                    yield ChangeRecorder(transaction, self._keys.version)
                else:
                    yield transaction
            return

        with peers.lock():
            with self._local_transaction(entry) as transaction:
                recorder = ChangeRecorder(transaction, self._keys.version, self.now_us())
                yield recorder
            peers.replicate(recorder.put_records, recorder.deleted)

    @contextmanager
    def _local_transaction(self, entry: Entry | None) -> Iterator[Transaction]:
        with self.lock:
            with self._storage.transaction() as transaction:
                self._apply(self._storage.changes_since(self.generation))
                if entry is not None:
                    self._require_reachable()
                    self.require_writable()

                yield transaction

                if entry is not None:
                    for event in entry.events(self.now_us()):
                        transaction.audit(event)

            if entry is not None:
                entry.recorded = True
            # The change is committed. If reading it back fails, the next use reports the error.
            with suppress(HsmError):
                self.refresh()

    def get(self, handle: int) -> HsmObject | None:
        """Return anybody's token key as of the last refresh.

        Raises:
            HsmError: ``DEVICE_ERROR`` if it was tampered with.
        """
        return self._keys.get(handle)

    def all(self) -> Sequence[HsmObject]:
        """Return all token keys as of the last refresh.

        Raises:
            HsmError: ``DEVICE_ERROR`` if any was tampered with.
        """
        with self.lock:
            return self._keys.all()

    def keys_with_label(self, label: str) -> Sequence[HsmObject]:
        """Return the token keys of a label as of the last refresh.

        Raises:
            HsmError: as :meth:`TokenKeys.keys_with_label`.
        """
        with self.lock:
            return self._keys.keys_with_label(label)

    def has_key_with_label(self, label: str, matches: Callable[[HsmObject], bool]) -> bool:
        """Return whether a token key of a label matches, as of the last refresh and without damaged ones."""
        with self.lock:
            return self._keys.has_key_with_label(label, matches)

    def handles_with_id(self, identifier: Value) -> set[int]:
        """Return the private and secret token keys of an ID as of the last refresh, without damaged ones."""
        with self.lock:
            return self._keys.handles_with_id(identifier)

    def _apply(self, changes: Changes) -> None:
        with self.lock:
            if changes.checkpoints is not None:
                # First, so that a reader of the new generation never sees the old session keys.
                self.checkpoints = changes.checkpoints
                self.follow_checkpoints(changes.checkpoints)

            self._keys.apply(changes)
            self._users = _merge(self._users, changes.users, complete=changes.complete)
            self._tokens = _merge(self._tokens, changes.tokens, complete=changes.complete)
            self._certificates = _merge(self._certificates, changes.certificates, complete=changes.complete)
            self._settings = changes.settings.without_private_keys()
            self.audits_crypto = changes.settings.audit_crypto
            self.generation = changes.generation
            self.identity = changes.identity
            self.masker = changes.masker

            if changes.membership is not None and changes.membership != self.membership:
                # Notify first, so that a reader of the new membership reloads the cluster.
                self.notify()
                self.membership = changes.membership
                if self.membership.reachable:
                    self.is_current = self._storage.is_current
                else:
                    self.is_current = _never_current


def _never_current(_generation: int) -> bool:
    return False


def _merge[N, V](old: dict[N, V], changes: Mapping[N, V | None], *, complete: bool) -> dict[N, V]:
    """Return a new mapping with the changes; readers may still use the old one."""
    if complete:
        after = changes
    elif changes:
        after = {**old, **changes}
    else:
        return old
    return {name: value for name, value in after.items() if value is not None}
