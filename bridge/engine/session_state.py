"""The state of one session: who is logged in, and the session keys that end with the login."""

from __future__ import annotations

import secrets
import threading
from collections.abc import Sequence
from contextlib import AbstractContextManager
from typing import Protocol

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.objects import HsmObject
from bridge.engine.strictness import Waiting
from bridge.engine.users import Actor
from bridge.overriding import override


class Presence(Protocol):
    """The users who are logged in to an HSM, those of other processes included; any thread may ask."""

    def enter(self, user: Actor) -> None:
        """Note that a session of this process logged a user in."""

    def leave(self, user: Actor) -> None:
        """Note that such a login ended, once for each :meth:`enter`."""

    def others(self, user: Actor, asking: Actor | None) -> bool:
        """Tell whether a user is logged in to another session; ``asking`` is logged in to the one that asks.

        The caller holds the HSM's transaction, so that one asks at a time.
        """

    def close(self) -> None:
        """End all logins of this process. In a fork of it, the logins stay with the parent."""


class SessionState(Locking):
    """The login and the session keys of one session; any thread may use them.

    ``number`` names the session in the audit log, and has 32 bits. ``version`` changes whenever the login or the
    session keys do, and never repeats. ``before_login`` has the additions that a stranger has used.
    """

    def __init__(self, presence: Presence) -> None:
        self.number = secrets.randbits(32)
        self.user: Actor | None = None
        self.closed = False
        self.version = 0
        self.before_login = Waiting()
        self._presence = presence
        self._keys: dict[int, HsmObject] = {}
        self._challenge: bytes | None = None
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()
        self._exclusive = threading.Lock()

    def log_in(self, user: Actor) -> None:
        """Note who is logged in.

        Raises ``USER_ALREADY_LOGGED_IN`` if somebody is, ``SESSION_CLOSED``, and as :meth:`Presence.enter`.
        """
        with self._lock:
            if self.closed:
                raise session_closed()
            if self.user is not None:
                raise already_logged_in(self.user)
            self._presence.enter(user)
            self.user = user
            self._changed()

    def log_out(self) -> None:
        """End the login, and destroy the keys; raises ``USER_NOT_LOGGED_IN`` if there is no login."""
        with self._lock:
            if self.user is None:
                raise not_logged_in()
            self._end_login(self.user)

    def close(self) -> None:
        """End the session, and destroy the keys; closing twice does nothing."""
        with self._lock:
            self.closed = True
            if self.user is not None:
                self._end_login(self.user)
            self._changed()

    def _end_login(self, user: Actor) -> None:
        self._presence.leave(user)
        self.user = None
        self._keys.clear()
        self._changed()

    def elsewhere(self, user: Actor) -> bool:
        """Tell whether a user is logged in to another session; called and raises as :meth:`Presence.others`."""
        return self._presence.others(user, self.user)

    def challenge(self, digest: bytes | None) -> bytes | None:
        """Keep the digest that the next second factor signs, or None, and return the one kept before."""
        with self._lock:
            digest, self._challenge = self._challenge, digest
            return digest

    def get(self, handle: int) -> HsmObject | None:
        """Return a session key."""
        return self._keys.get(handle)

    def all(self) -> Sequence[HsmObject]:
        """Return all session keys."""
        with self._lock:
            return list(self._keys.values())

    def put(self, user: str, objects: Sequence[HsmObject]) -> None:
        """Add session keys, or replace those of the same handles, all or none.

        Raises ``USER_NOT_LOGGED_IN``, and adds nothing, if that user's login has ended.
        """
        with self._lock:
            if self.user is None or self.user.name != user:
                raise not_logged_in()
            self._keys.update((obj.handle, obj) for obj in objects)
            self._changed()

    def remove(self, handle: int) -> None:
        """Remove a session key, if it still exists."""
        with self._lock:
            self._keys.pop(handle, None)
            self._changed()

    def exclusive(self) -> AbstractContextManager[object]:
        """Keep others from changing existing session keys during a block."""
        return self._exclusive

    def _changed(self) -> None:
        # After the change: who reads the new number finds nothing of what was before.
        self.version += 1


def not_logged_in() -> HsmError:
    """Return the refusal of a session that nobody is logged in to."""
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
