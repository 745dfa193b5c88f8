"""Operations by which a client says what its program does, for the report."""

from __future__ import annotations

from collections.abc import Mapping

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.programs import ANY_KEY, SERVED, SESSION_KEYS, Request
from bridge.engine.findings.strict_mode import withdraw
from bridge.engine.keys.attributes import ObjectClass
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation

_HABITS: Mapping[Request, str] = {
    Request.CONNECTION: "connection-for-each-operation",
    Request.LOGIN: "login-for-each-operation",
    Request.SEARCH: "search-for-each-operation",
    Request.ATTRIBUTES: "attributes-for-each-operation",
}

_WITHDRAWABLE = frozenset(
    {
        "ecdh-plain-key",
        "ecdsa-p1363",
        "eddsa-in-parts",
        "engine-rsa-size",
        "gcm-in-parts",
        "gcm-iv-not-read",
        "gcm-iv-pointer",
        "missing-attribute",
        "names-by-oid",
        "pkcs11-oaep-two-hashes",
        "standard-exponent",
        "standard-kdf",
        "standard-key-wrap",
        "standard-numbers",
        "standard-usage",
        "unsupported-attribute",
    }
)
"""Rows that a client records when it cannot know yet, because a program may end at any time."""


class ProgramRequests(Part):
    """These operations change nothing in the HSM, and do nothing without a login."""

    @operation(quick=True)
    def note_request(self, request: Request, subject: int, path: int, place: str) -> None:
        """Note a request of the program, also one that its client answered from a cache, and record a habit.

        Args:
            subject: the handle of a new session key, or of a key that a search has found. Otherwise a number that is no
                handle, and equal for requests about the same thing.
            path: see :mod:`bridge.engine.findings.programs`; with 0, the request is only counted.
            place: where in the user's program it happened.
        """
        context = self._context
        session = context.session
        if session.user is None:
            return

        if context.rules.program is not None:
            session.program = self._hsm.programs.named(context.rules.program)
            if request is Request.SEARCH:
                context.count("find")
        if not path:
            return

        if request is Request.ABANDONED_KEY:
            session.abandon(subject)
        elif request is Request.SESSION_KEY:
            self._note_session_key(subject, path, place)
        else:
            self._hsm.programs.enter_round(context.tally.round())
            if self._hsm.programs.is_repeated(session.program, request, subject, path):
                self._note_habit(request, subject, place)

    def _note_habit(self, request: Request, subject: int, place: str) -> None:
        """Record a habit, and begin to count the operations that its requests serve."""
        context = self._context
        habit = _HABITS[request]
        context.record_finding(habit, "", place)

        key = ANY_KEY
        if request is Request.SEARCH:
            found = context.session.get(subject) or self._hsm.get(subject)
            # Programs often use a public key outside the HSM.
            if found is not None and found.object_class is not ObjectClass.PUBLIC_KEY:
                key = subject

        served = context.tally.counter(SERVED, habit, place)
        self._hsm.programs.watch(context.session.program, key, habit, place, served)

    def _note_session_key(self, handle: int, path: int, place: str) -> None:
        session = self._context.session
        with session.key_lock():
            pile = session.add_to_pile(handle, path, self._context.tally.round())
            if pile is not None and pile.keys >= SESSION_KEYS and pile.finding is None:
                pile.finding = self._context.tally.counter("session-keys-never-destroyed", "", place)
                pile.finding[0] += 1

    @operation(quick=True)
    def withdraw_addition(self, name: str, detail: str, place: str) -> None:
        """Take back one :meth:`record_finding` with the same arguments.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` unless it is one of the few rows that a client records before it can know.
        """
        if name not in _WITHDRAWABLE:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A use of {name[:32]!r} cannot be withdrawn.")
        if self._context.session.user is not None:
            withdraw(self._context.tally.counter(name, detail, place))
