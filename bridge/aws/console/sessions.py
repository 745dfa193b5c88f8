"""Sessions of browsers that are logged in to the console."""

from __future__ import annotations

import secrets
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import sha256
from typing import NamedTuple

from bridge.aws.credentials_file import usual_region
from bridge.cluster import Cluster
from bridge.engine import Role
from bridge.engine import Session as HsmSession

_IDLE_SECONDS = 12 * 3600.0
_IDLE_AT_CLUSTER_SECONDS = 15 * 60.0
"""Sooner, because nobody can change or delete a user who is logged in."""


class Login(NamedTuple):
    """Somebody who is logged in to a cluster, or about to be; the cluster closes with the login.

    ``hsm`` is the session. ``role`` is None before the login, for which the user's second factor signs ``digest``.
    """

    cluster: Cluster
    hsm: HsmSession
    role: Role | None = None
    name: str = ""
    digest: bytes = b""


@dataclass
class Session:
    """A login to the console.

    Attributes:
        access_key: whose requests the pages' are.
        used: when a page was last asked for.
        region: that the pages show.
        notice: what the next page tells first.
        token: that each form sends back, so that no page of another origin can have made it.
        logins: to clusters, by their identifiers.
    """

    access_key: str
    used: float
    region: str = field(default_factory=usual_region)
    notice: str = ""
    token: str = field(default_factory=lambda: secrets.token_urlsafe(24), repr=False)
    logins: dict[str, Login] = field(default_factory=dict)

    def log_out(self, *clusters: str) -> None:
        """End the logins to clusters, or to all."""
        for name in clusters or tuple(self.logins):
            if login := self.logins.pop(name, None):
                login.cluster.close()


class Sessions:
    """The logins by what the browsers' cookies say; they end with the server."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        """Begin with none; the clock returns seconds."""
        self._clock = clock
        self._lock = threading.Lock()
        self._sessions: dict[bytes, Session] = {}

    def begin(self, access_key: str) -> str:
        """Log somebody in, and return what the cookie says."""
        cookie = secrets.token_urlsafe(24)
        with self._lock:
            self._sessions[_name(cookie)] = Session(access_key, self._clock())
        return cookie

    def find(self, cookie: str) -> Session | None:
        """Return the login of a browser; None if there is none, or nobody has used it for long."""
        self.run_due_tasks()
        with self._lock:
            found = self._sessions.get(_name(cookie))
            if found:
                found.used = self._clock()
        return found

    def run_due_tasks(self) -> None:
        """End the logins that nobody has used for long."""
        now = self._clock()
        with self._lock:
            for name, session in list(self._sessions.items()):
                if now - session.used > _IDLE_AT_CLUSTER_SECONDS:
                    session.log_out()
                if now - session.used > _IDLE_SECONDS:
                    del self._sessions[name]

    def end(self, cookie: str) -> None:
        """Log somebody out."""
        with self._lock:
            session = self._sessions.pop(_name(cookie), None)
        if session:
            session.log_out()

    def close(self) -> None:
        """Log everybody out."""
        with self._lock:
            while self._sessions:
                self._sessions.popitem()[1].log_out()


def _name(cookie: str) -> bytes:
    """Return by what a session is looked up, in time from which nobody learns the cookie."""
    return sha256(cookie.encode()).digest()
