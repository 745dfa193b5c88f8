"""A login for a Java program that needs one and has given none. Its password stays out of the JVM."""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path

import jpype

from bridge.contract.request_dispatch import RequestContext
from bridge.engine import Session

_BEFORE_LOGIN = (
    "info",
    "strictness",
    "recordFinding",
    "recordRefusal",
    "recordFailure",
    "recordClue",
    "locateRefusal",
    "noteRequest",
    "checkGeneration",
)
"""The requests that the provider may send before a program logs in. All others need the login."""


class DefaultLogin:
    """Logs a session in before its first request that needs a login.

    An earlier login would get in the way of a program that logs in itself, or sets its credentials at run time.
    The lent login stands for ``HSM_USER``, so the provider then refuses ``login`` and ``logout``.
    """

    def __init__(self, home: Path, log_in: Callable[[Session], bool], *, is_reported: bool = False) -> None:
        """Apply to the sessions with the HSM of one home.

        Args:
            log_in: returns whether it has succeeded.
            is_reported: the report gets a note.
        """
        self._home = home
        self._log_in = log_in
        self._is_reported = is_reported
        self._has_lent = False
        self._is_offered = True
        self._sessions: set[Session] = set()
        self._lock = threading.Lock()

    def before(self, method: str, context: RequestContext) -> None:
        """Prepare a session for a request of the protocol."""
        with self._lock:
            if method == "close":
                self._sessions.discard(context.session)
            elif method in ("login", "logout"):
                self._give_way(context.session)
            elif method not in _BEFORE_LOGIN and context.session not in self._sessions:
                self._offer(context)

    def _give_way(self, session: Session) -> None:
        """Leave the logins to a program that makes or ends one itself, or has set system credentials."""
        self._is_offered = False
        if session in self._sessions:
            self._sessions.remove(session)
            session.logout()

    def _offer(self, context: RequestContext) -> None:
        if self._is_offered and self._home.samefile(context.home):
            # A refused password is not tried again.
            self._is_offered = self._log_in(context.session)
            if self._is_offered:
                self._sessions.add(context.session)
                self._note_loan(context.session)

    def _note_loan(self, session: Session) -> None:
        if self._has_lent:
            return

        self._has_lent = True
        jpype.JClass("io.hsmbridge.launcher.HostedProvider").noteLentLogin()
        # At once, not at the end: a service may be killed, or still run when somebody asks for the report.
        if self._is_reported:
            session.record_finding("kept-login")
