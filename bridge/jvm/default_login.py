"""A login for a Java program that needs one and has given none. Its password stays out of the JVM."""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path

from bridge.contract.request_dispatch import RequestContext
from bridge.engine import Session
from bridge.engine.operations.program_requests import KEPT_LOGIN

_BEFORE_LOGIN = (
    "info",
    "strictness",
    "recordFinding",
    "recordRefusal",
    "recordFailure",
    "recordClue",
    "noteRequest",
    "checkGeneration",
)
"""The requests that the provider may send before a program logs in. All others need the login."""


class DefaultLogin:
    """Logs a session in before its first request that needs a login.

    An earlier login would get in the way of a program that logs in itself, or sets its credentials at run time.
    """

    def __init__(self, home: Path, log_in: Callable[[Session], bool], *, is_reported: bool = False) -> None:
        """Apply to the sessions with the HSM of one home.

        Args:
            log_in: returns whether it has succeeded.
            is_reported: the report gets a note, unless the program logs in itself later.
        """
        self._home = home
        self._log_in = log_in
        self._is_reported = is_reported
        self._has_note = False
        self._is_offered = True
        self._sessions: set[Session] = set()
        self._lock = threading.Lock()

    def before(self, method: str, context: RequestContext) -> None:
        """Prepare a session for a request of the protocol."""
        with self._lock:
            if method == "close":
                self._sessions.discard(context.session)
            elif method in ("login", "logout"):
                if method == "login":
                    self._withdraw_note(context)
                self._give_way(method, context.session)
            elif method not in _BEFORE_LOGIN and context.session not in self._sessions:
                self._offer(context)

    def _give_way(self, method: str, session: Session) -> None:
        """Leave the logins to a program that makes or ends one itself."""
        self._is_offered = False
        if session in self._sessions:
            self._sessions.remove(session)
            if method == "login":
                session.logout()

    def _offer(self, context: RequestContext) -> None:
        if self._is_offered and self._home.samefile(context.home):
            # A refused password is not tried again.
            self._is_offered = self._log_in(context.session)
            if self._is_offered:
                self._sessions.add(context.session)
                self._record_note(context.session)

    def _record_note(self, session: Session) -> None:
        # At once, not at the end: a service may be killed, or still run when somebody asks for the report.
        if self._is_reported and not self._has_note:
            session.record_finding(KEPT_LOGIN)
            self._has_note = True

    def _withdraw_note(self, context: RequestContext) -> None:
        if self._has_note and self._home.samefile(context.home):
            context.session.withdraw_kept_login()
            self._has_note = False
