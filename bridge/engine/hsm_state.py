"""The state of one HSM, which all its sessions share."""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from typing import TypeVar

from bridge.engine.audit import Entry, Opcode
from bridge.engine.change_recorder import ChangeRecorder
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.membership import Membership
from bridge.engine.objects import Certificate, HsmObject
from bridge.engine.peers import Peers
from bridge.engine.quorum import Token
from bridge.engine.session_state import Presence
from bridge.engine.settings import PROFILES, HsmType, MtlsEnforcement, Profile, Settings
from bridge.engine.storage import Changes, Storage, Transaction
from bridge.engine.strictness import NO_TALLY
from bridge.engine.token_keys import TokenKeys
from bridge.engine.users import Actor, Role, User, same_login
from bridge.overriding import override

_Name = TypeVar("_Name")
_Kept = TypeVar("_Kept")

_OF_SESSIONS = frozenset({Opcode.LOGIN, Opcode.LOGOUT, Opcode.CLOSE_SESSION})


class State(Locking):
    """Users, settings and token keys as the storage last told, and asked of it again when others changed them.

    Attributes:
        generation: of the state as it is known here.
        identity: the serial number, 16 bytes.
        masker: encrypts what goes to clones of this HSM.
        is_current: tells whether the state of a generation is still the newest; :meth:`Storage.is_current` itself,
            because every use of a key asks it. It is never so while the HSM cannot be reached.
        peers: the others of the cluster; None if it is alone, or is used as if it were.
        tally: counts what programs use.
        notify: called when the membership has changed, while this state is locked.
    """

    def __init__(
        self,
        storage: Storage,
        presence: Presence,
        clock: Callable[[], float],
        profiles: Mapping[HsmType, Profile] = PROFILES,
    ) -> None:
        """Read the whole state; the clock returns seconds since 1970."""
        self._storage = storage
        self.read_only = storage.read_only
        self.is_current: Callable[[int], bool] = storage.is_current
        self._presence = presence
        self._clock = clock
        self._profiles = profiles
        renew_locks_in_forks(self)
        self.generation = 0
        self._keys = TokenKeys()
        self._users: dict[tuple[Role, str], User] = {}
        self._settings = Settings()
        self._tokens: dict[int, Token] = {}
        self._certificates: dict[int, Certificate] = {}
        self.audits_crypto = False
        self.membership = Membership()
        self.peers: Peers | None = None
        self.tally = NO_TALLY
        self.notify: Callable[[], None] = lambda: None
        self._uncounted: dict[tuple[Role, str], int] = defaultdict(int)
        stored = storage.changes_since(0)
        self._apply(stored)
        if self._settings != stored.settings:
            # Who cannot write now can still use the HSM; the next to open it tries again.
            with suppress(HsmError), self.changing() as transaction:
                transaction.put(self._settings)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.RLock()
        # A forked process must not give out its parent's handles.
        self._free_handles: Iterator[int] = iter(())

    def close(self) -> None:
        """Close the storage, and end the logins of this process."""
        self._presence.close()
        self._storage.close()

    def count_password(self, role: Role, name: str, known: User | None) -> tuple[User | None, bool]:
        """Count a password on disk; a right one is written only if it ends a row of wrong ones.

        ``known`` is the user for whom the password was right when it was checked; None if it was wrong. Returns the
        user as before this password, and whether it is right still. Raises as :class:`Storage`; what could not be
        written is counted in memory until it can.
        """
        self.refresh()
        key = role, name
        user = self._users.get(key)
        right = same_login(user, known)
        if user is None or (right and not user.failures and not self._uncounted[key]):
            return user, right
        # Each HSM counts for itself, and who has this lock must not wait for the others of the cluster.
        with self._lock:
            uncounted = self._uncounted[key]
            self._uncounted[key] += known is None
            with nullcontext() if self._storage.read_only else self.changing(local=True) as transaction:
                user = self._users.get(key)
                right = same_login(user, known)
                if user is not None:
                    user = replace(user, failures=user.failures + uncounted)
                    if transaction is not None:
                        transaction.put(
                            user if user.locked else replace(user, failures=0 if right else user.failures + 1)
                        )
            if transaction is not None or (right and user is not None and not user.locked):
                self._uncounted[key] = 0
            return user, right

    def find_user(self, role: Role, name: str) -> User | None:
        """Return a user, as of now, or None if there is none of that role and name."""
        self.refresh()
        return self._users.get((role, name))

    def users(self) -> Sequence[User]:
        """Return all users, as of now."""
        self.refresh()
        return list(self._users.values())

    def knows(self, actor: Actor) -> bool:
        """Tell whether somebody who has logged in is still a user."""
        self.refresh()
        user = self._users.get(actor[:2])
        return user is not None and actor.admitted_by(self.membership.number, user)

    def user(self, role: Role, name: str) -> User:
        """Return a user, as of the last refresh; raises ``ARGUMENTS_BAD`` if none has that role and name."""
        user = self._users.get((role, name.lower()))
        if user is None:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD, f"There is no {role.value} {name!r}; `hsmbridge user list` lists the users."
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
        """Append an operation to the audit log that changes nothing of the state.

        Where nothing can be written, logins and logouts go unrecorded, and everything else is refused.
        """
        if not (self._storage.read_only and entry.opcode in _OF_SESSIONS):
            self._storage.audit(entry.events(self.now_us()))
        entry.recorded = True

    def record_refusal(self, entry: Entry, code: ReturnCode) -> None:
        """Append the refusal of an operation to the audit log, if that can be written; raises as :meth:`record`."""
        if self._storage.read_only or not self.membership.reachable:
            return
        if entry.user is not None and (entry.user.role, entry.user.name) not in self._users:
            entry.user = None
        self._storage.audit([entry.refusal(self.now_us(), code)])

    def next_handle(self) -> int:
        """Return a handle that no key of this HSM has or had."""
        with self._lock:
            handle = next(self._free_handles, None)
            if handle is None:
                self._free_handles = iter(self._storage.allocate_handles())
                handle = next(self._free_handles)
            return handle

    @property
    def settings(self) -> Settings:
        """The newest settings, whichever process set them.

        Raises ``DEVICE_ERROR`` if the stored ones were tampered with, and as :class:`Storage`.
        """
        self.refresh()
        return self._settings

    @property
    def profile(self) -> Profile:
        """What this HSM holds and lets be done; its type never changes, so that nobody need ask for the newest."""
        return self._profiles[self._settings.hsm_type]

    def count(self, asymmetric: bool = False) -> int:
        """Return how many token keys there are as of the last refresh, or halves of pairs; as many as can be if full.

        Damaged ones are among them.
        """
        if self.membership.faults.full:
            return self.profile.asymmetric_keys if asymmetric else self.profile.keys
        with self._lock:
            return self._keys.count(asymmetric)

    @property
    def enforces_mtls(self) -> bool:
        """Whether connections must show a client certificate, as of the last refresh."""
        return self._settings.mtls_enforcement is MtlsEnforcement.CLUSTER

    def configure(self, entry: Entry | None = None, /, *, local: bool = False, **switches: bool | None) -> Settings:
        """Change fields of :class:`Settings` in one transaction, and return all; a switch that is None stays."""
        changed = {name: value for name, value in switches.items() if value is not None}
        for name in changed:
            if type(getattr(self._settings, name, None)) is not bool:
                raise TypeError(f"{name} is no switch: it does not change.")
        with self.changing(entry, local=local) as transaction:
            new = replace(self._settings, **changed)  # type: ignore[arg-type] # only switches are given
            if new != self._settings:
                transaction.put(new)
        return new

    def refresh(self) -> None:
        """Catch up with what other processes committed; raises ``DEVICE_REMOVED`` if the HSM cannot be reached."""
        if not self.is_current(self.generation):
            self.catch_up()
            self._require_reach()

    def catch_up(self) -> None:
        """Read what other processes committed, also of an HSM that cannot be reached."""
        with self._lock:
            self._apply(self._storage.changes_since(self.generation))

    def _require_reach(self) -> None:
        if not self.membership.reachable:
            why = (
                "`hsmbridge fault` ordered it"
                if self.membership.faults.unreachable
                else f"it is {self.membership.power}"
            )
            raise HsmError(
                ReturnCode.DEVICE_REMOVED,
                f"HSM {self.membership.identifier} is disconnected: {why}. "
                "`hsmbridge cluster list` shows the HSMs of the cluster.",
            )

    def _require_unlimited(self) -> None:
        if self.membership.limited_write:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"HSM {self.membership.identifier} is in limited-write mode until `hsmbridge aws` has changed the type "
                "of its cluster: users, policies and persistent keys stay as they are. Keys can be used.",
            )

    @contextmanager
    def changing(self, entry: Entry | None = None, *, local: bool = False) -> Iterator[Transaction]:
        """Begin a transaction that starts from the newest state and ends with this memory up to date.

        One thread of a process changes the HSM at a time. If the block raises, nothing has happened. ``entry`` is the
        operation that the block does; the same transaction records it in the audit log. A ``local`` change is not
        copied to the other HSMs of the cluster.
        """
        peers = self.peers
        if peers is None or local:
            with self._changing(entry) as transaction:
                # What a user changes about a key at one HSM alone is newer than what the others have.
                changes_keys = peers is not None and entry is not None
                yield ChangeRecorder(transaction, self._keys.version) if changes_keys else transaction
            return
        with peers.lock():
            with self._changing(entry) as transaction:
                noted = ChangeRecorder(transaction, self._keys.version, self.now_us())
                yield noted
            peers.replicate(noted.put_records, noted.deleted)

    @contextmanager
    def _changing(self, entry: Entry | None) -> Iterator[Transaction]:
        with self._lock:
            with self._storage.transaction() as transaction:
                self._apply(self._storage.changes_since(self.generation))
                if entry is not None:
                    self._require_reach()
                    self._require_unlimited()
                yield transaction
                if entry is not None:
                    for event in entry.events(self.now_us()):
                        transaction.audit(event)
            if entry is not None:
                entry.recorded = True
            # What was committed stays so: if it cannot be read back now, the next use says why.
            with suppress(HsmError):
                self.refresh()

    def get(self, handle: int) -> HsmObject | None:
        """Return anybody's token key as of the last refresh; raises ``DEVICE_ERROR`` if it was tampered with."""
        return self._keys.get(handle)

    def all(self) -> Sequence[HsmObject]:
        """Return all token keys as of the last refresh.

        Raises ``DEVICE_ERROR`` if any stored key was tampered with: its label may be any that is looked for.
        """
        with self._lock:
            return self._keys.all()

    def keys_with_label(self, label: str) -> Sequence[HsmObject]:
        """Return the token keys of a label as of the last refresh; raises as :meth:`all`."""
        with self._lock:
            return self._keys.keys_with_label(label)

    def _apply(self, changes: Changes) -> None:
        with self._lock:
            self._keys.apply(changes)
            self._users = _merged(self._users, changes.users, anew=changes.complete)
            self._tokens = _merged(self._tokens, changes.tokens, anew=changes.complete)
            self._certificates = _merged(self._certificates, changes.certificates, anew=changes.complete)
            self._settings = changes.settings.without_private_keys()
            self.audits_crypto = changes.settings.audit_crypto
            self.generation = changes.generation
            self.identity, self.masker = changes.identity, changes.masker
            if changes.membership is not None and changes.membership != self.membership:
                # Who sees the new one finds that the cluster is to be asked anew.
                self.notify()
                self.membership = changes.membership
                self.is_current = self._storage.is_current if self.membership.reachable else _never_current


def _never_current(_generation: int) -> bool:
    return False


def _merged(old: dict[_Name, _Kept], changes: Mapping[_Name, _Kept | None], *, anew: bool) -> dict[_Name, _Kept]:
    """Return what there is after changes; the old mapping stays as it is for those who read it."""
    if not changes and not anew:
        return old
    after = {**({} if anew else old), **changes}
    return {name: kept for name, kept in after.items() if kept is not None}
