"""The sessions of browsers that are logged in to the console."""

from __future__ import annotations

import secrets
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from bridge.aws.console.submissions import Submissions
from bridge.cluster import Cluster
from bridge.engine import Role
from bridge.engine import Session as HsmSession

_IDLE_SECONDS = 12 * 3600.0
_IDLE_AT_CLUSTER_SECONDS = 15 * 60.0  # shorter, because a logged-in user cannot be changed or deleted


class Login(NamedTuple):
    """A login to a cluster, which closes with it. Until then ``role`` is None, and a second factor signs ``digest``."""

    cluster: Cluster
    hsm: HsmSession
    role: Role | None = None
    name: str = ""
    digest: bytes = b""


class LoginKey(NamedTuple):
    """Where a login holds. Policies can differ between regions, so a page of another region must not find it."""

    region: str
    cluster: str


@dataclass
class Session:
    """A login to the console."""

    access_key: str
    used: float  # time of the last request
    submissions: Submissions
    notices: dict[str, str] = field(default_factory=dict)  # by their page, so that no other tab takes one
    token: str = field(default_factory=lambda: secrets.token_urlsafe(24), repr=False)  # against CSRF, in each form
    logins: dict[LoginKey, Login] = field(default_factory=dict)

    def log_out(self, *clusters: LoginKey) -> None:
        """Log out of these clusters, or of all."""
        for name in clusters or tuple(self.logins):
            if login := self.logins.pop(name, None):
                login.cluster.close()


class Sessions:
    """All sessions, by cookie. They end with the server."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._sessions: dict[bytes, Session] = {}

    def begin(self, access_key: str) -> str:
        """Start a session and return its cookie."""
        cookie = secrets.token_urlsafe(24)
        with self._lock:
            self._sessions[_lookup_key(cookie)] = Session(access_key, self._clock(), Submissions(self._clock))
        return cookie

    def find(self, cookie: str) -> Session | None:
        """Return a cookie's session; None if it is unknown or expired."""
        self.run_due_tasks()
        with self._lock:
            found = self._sessions.get(_lookup_key(cookie))
            if found:
                found.used = self._clock()
        return found

    def connected_clusters(self) -> list[str]:
        """Return a cluster's ID for each login to it."""
        with self._lock:
            # Requests add logins without the lock, so copy them.
            return [key.cluster for session in self._sessions.values() for key in tuple(session.logins)]

    def log_out_of(self, home: Path) -> None:
        """End all logins to a cluster whose home is about to be deleted. Its next HSM gets a new home."""
        with self._lock:
            for session in self._sessions.values():
                for key, login in tuple(session.logins.items()):
                    if login.cluster.home == home:
                        session.log_out(key)

    def run_due_tasks(self) -> None:
        """End idle logins."""
        now = self._clock()
        with self._lock:
            for name, session in list(self._sessions.items()):
                if now - session.used > _IDLE_AT_CLUSTER_SECONDS:
                    session.log_out()
                if now - session.used > _IDLE_SECONDS:
                    del self._sessions[name]

    def end(self, cookie: str) -> None:
        """End a session."""
        with self._lock:
            session = self._sessions.pop(_lookup_key(cookie), None)
        if session:
            session.log_out()

    def close(self) -> None:
        """End all sessions."""
        with self._lock:
            while self._sessions:
                _, session = self._sessions.popitem()
                session.log_out()


def _lookup_key(cookie: str) -> bytes:
    """Hash a cookie, so that the time of a lookup does not reveal it."""
    return sha256(cookie.encode()).digest()
