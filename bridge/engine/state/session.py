"""The state of one session: its login and its session keys."""

from __future__ import annotations

import secrets
import threading
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from enum import StrEnum
from typing import NamedTuple, Protocol, override

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.callers import Recent
from bridge.engine.findings.observations import NO_COUNTS, PendingCounts
from bridge.engine.findings.programs import Program
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.users import Actor, Role
from bridge.engine.state.session_key_count import SessionKeyCount


class Presence(Protocol):
    """The users who are logged in to an HSM, in any process; thread-safe."""

    def enter(self, user: Actor) -> None:
        """Note that a session of this process logged a user in."""

    def leave(self, user: Actor) -> None:
        """Note that such a login ended, once for each :meth:`enter`."""

    def has_other_login(self, user: Actor, asking: Actor | None) -> bool:
        """Return whether a user is logged in to another session than that of ``asking``; call it in a transaction."""

    def is_revoked(self, user: Actor) -> bool:
        """Return whether a test's checkpoint has removed a user since the logins of this process began."""

    def close(self) -> None:
        """End all logins of this process. In a fork of it, the logins stay with the parent."""


class KeyEnd(StrEnum):
    """Why a session key has ended without the program's doing, in the words of the refusal of its next use."""

    LOST_HSM = "it was a session key, and its HSM was lost. Create it again after this error, or make it persistent."
    DRILL = (
        "it was a session key, and the drill has ended it, as the loss of its HSM does. "
        "Create it again after this error, or make it persistent."
    )
    RESTART = (
        "the drill has ended it. A restart ends all session keys. "
        "Make this one persistent, or let the drill's call run the start-up code that unwraps it."
    )
    RESET = "it was a session key, and the test has reset the HSM."
    ROLLBACK = "it was a session key, and a rollback has removed it."  # Java's RefusalTexts knows these words


class SavedKeys(NamedTuple):
    """The session keys of one session at a checkpoint, and the HSMs' counts that they are in, by handle."""

    keys: Mapping[int, HsmObject]
    counted_in: Mapping[int, SessionKeyCount]


class SessionState(Locking):
    """The login and the session keys of one session; thread-safe.

    Attributes:
        number: names the session in the audit log.
        version: changes with the login and the session keys, and never repeats.
        before_login: the findings from before the login.
        program: the process that the session belongs to.
        is_restarting: whether a drill has restarted the program since the login, so that it may log in once more.
    """

    def __init__(self, presence: Presence) -> None:
        self.number = secrets.randbits(32)
        self.user: Actor | None = None
        self.closed = False
        self.version = 0
        self.before_login = PendingCounts()
        self.program = Program(NO_COUNTS)
        self.is_restarting = False

        self._presence = presence
        self._keys: dict[int, HsmObject] = {}
        self._counted_in: dict[int, SessionKeyCount] = {}
        self._ends = Recent[int, KeyEnd]()
        self._challenge: bytes | None = None
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()
        self._exclusive = threading.Lock()

    def log_in(self, user: Actor) -> None:
        """Set the user. After a restart, the same user keeps the session keys that were made since.

        Raises:
            HsmError: ``SESSION_CLOSED`` after :meth:`close`, ``USER_ALREADY_LOGGED_IN`` if there is a login.
        """
        with self._lock:
            if self.closed:
                raise session_closed()
            if self.user is not None and not self.is_restarting:
                raise already_logged_in(self.user)

            if self.user is not None and (self.user.role, self.user.name) != (user.role, user.name):
                self._end_login(self.user)
            if self.user is None:
                self._presence.enter(user)
            self.user = user
            self.is_restarting = False
            self._bump_version()

    def log_out(self) -> None:
        """End the login, and destroy the keys.

        Raises:
            HsmError: ``USER_NOT_LOGGED_IN`` if there is no login.
        """
        with self._lock:
            if self.user is None:
                raise not_logged_in()
            self._end_login(self.user)

    def end_revoked_login(self) -> None:
        """End the login if a test's checkpoint has removed its user, even if a new user has that name by now."""
        with self._lock:
            if self.user is not None and self._presence.is_revoked(self.user):
                self._end_login(self.user)

    def rest(self) -> None:
        """End the session keys, and let others change the user. Do nothing with the session until :meth:`wake`."""
        self.restore_keys(SavedKeys({}, {}), KeyEnd.ROLLBACK)
        if self.user is not None:
            self._presence.leave(self.user)

    def wake(self) -> None:
        """Count as logged in again, after :meth:`rest`."""
        if self.user is not None:
            self._presence.enter(self.user)

    def close(self) -> None:
        """End the session, and destroy the keys; closing twice does nothing."""
        with self._lock:
            self.closed = True
            if self.user is not None:
                self._end_login(self.user)
            self._bump_version()

    def _end_login(self, user: Actor) -> None:
        self._presence.leave(user)
        self.user = None

        self._observe_ends(self._keys, by_program=False)
        self._keys.clear()
        for handle, count in self._counted_in.items():
            count.discard(handle)
        self._counted_in.clear()
        self._bump_version()

    def is_logged_in_elsewhere(self, user: Actor) -> bool:
        """Return whether a user is logged in to another session; see :meth:`Presence.has_other_login`."""
        return self._presence.has_other_login(user, self.user)

    def challenge(self, digest: bytes | None) -> bytes | None:
        """Store the digest that the next second factor signs, or None, and return the previous one."""
        with self._lock:
            previous = self._challenge
            self._challenge = digest
            return previous

    def get(self, handle: int) -> HsmObject | None:
        """Return a session key."""
        return self._keys.get(handle)

    def end_of(self, handle: int) -> KeyEnd | None:
        """Return why a session key has ended, unless the program has destroyed it or logged out."""
        return self._ends.get(handle)

    def all(self) -> Sequence[HsmObject]:
        """Return all session keys."""
        with self._lock:
            return list(self._keys.values())

    def put(self, user: str, objects: Sequence[HsmObject], count: SessionKeyCount | None = None) -> None:
        """Add or replace session keys.

        Args:
            count: the HSM's key count, which includes the keys until they are removed; None changes no count.

        Raises:
            HsmError: ``USER_NOT_LOGGED_IN`` if that user's login has ended.
        """
        with self._lock:
            if self.user is None or self.user.name != user:
                raise not_logged_in()

            self._keys.update((obj.handle, obj) for obj in objects)
            if count is not None:
                for obj in objects:
                    count.add(obj)
                    self._counted_in[obj.handle] = count
            self._bump_version()

    def remove(self, handle: int, end: KeyEnd | None = None) -> None:
        """Remove a session key, if it still exists. ``end`` is the cause, unless that is the program."""
        with self._lock:
            if end is not None:
                self._ends.keep(handle, end)
            self._keys.pop(handle, None)
            self._observe_ends([handle], by_program=True)
            count = self._counted_in.pop(handle, None)
            if count is not None:
                count.discard(handle)
            self._bump_version()

    def save_keys(self) -> SavedKeys:
        """Return the session keys, for :meth:`restore_keys`."""
        with self._lock:
            return SavedKeys(dict(self._keys), dict(self._counted_in))

    def restore_keys(self, saved: SavedKeys, end: KeyEnd) -> None:
        """Replace the session keys with those saved ones that the present user owns. The report stays as it is."""
        with self._lock:
            user = self.user
            keys = {}
            if user is not None and user.role is Role.CRYPTO_USER:
                keys = {handle: obj for handle, obj in saved.keys.items() if obj.owner == user.name}

            for handle in self._keys.keys() - keys.keys():
                self._ends.keep(handle, end)
                self._observe_ends([handle], by_program=False)
                if handle in self._counted_in:
                    self._counted_in.pop(handle).discard(handle)

            restored = keys.keys() - self._keys.keys()
            for handle in restored:
                self._ends.pop(handle, None)
            for handle in restored & saved.counted_in.keys():
                self._counted_in[handle] = saved.counted_in[handle]
                self._counted_in[handle].add(keys[handle])

            self._keys = keys
            self._bump_version()

    def _observe_ends(self, handles: Iterable[int], *, by_program: bool) -> None:
        with self.program as program:
            for handle in handles:
                program.session_keys.ended(handle, by_program=by_program)

    def key_lock(self) -> AbstractContextManager[object]:
        """Return the lock for changes of existing session keys."""
        return self._exclusive

    def _bump_version(self) -> None:
        # Call it after the change, so that a reader of the new version never sees the old state.
        self.version += 1


def not_logged_in() -> HsmError:
    """Return the refusal for a session without a login."""
    return HsmError(
        ReturnCode.USER_NOT_LOGGED_IN,
        "No user is logged in to this session: set HSM_USER and HSM_PASSWORD, or log in explicitly.",
    )


def already_logged_in(user: Actor) -> HsmError:
    """Return the refusal of a second login."""
    return HsmError(
        ReturnCode.USER_ALREADY_LOGGED_IN,
        f"{user.role.value} {user.name!r} is already logged in to this session; log out first.",
    )


def session_closed() -> HsmError:
    """Return the refusal of a session that has ended."""
    return HsmError(ReturnCode.SESSION_CLOSED, "This session is closed; open a new one.")
