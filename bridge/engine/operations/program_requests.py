"""Operations by which a client says what its program does, for the report."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from bridge.engine.findings.callers import CALLER
from bridge.engine.findings.clues import CLUE, ClueKind, stored_message
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.ivs import HAS_NO_IV, locate_iv, read_iv
from bridge.engine.findings.keystore_entries import add_entry, settle_entry
from bridge.engine.findings.observations import FAILED, Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.programs import Request
from bridge.engine.findings.strict_mode import observation_of, short_detail
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation

_HABITS: Mapping[Request, str] = {
    Request.CONNECTION: "connection-for-each-operation",
    Request.LOGIN: "login-for-each-operation",
    Request.SEARCH: "search-for-each-operation",
    Request.ATTRIBUTES: "attributes-for-each-operation",
}

_ABOUT_IVS: Mapping[Request, Callable[[ObservationCounts, str, Place], None]] = {
    Request.NEW_IV: locate_iv,
    Request.IV: read_iv,
}

_ABOUT_ENTRIES: Mapping[Request, Callable[[ObservationCounts, Place], None]] = {
    Request.NEW_ENTRY: add_entry,
    Request.SETTLED_ENTRY: settle_entry,
}


class ProgramRequests(Part):
    """These operations change nothing in the HSM, and need no login.

    A ``name`` is that of a finding, a ``detail`` is for example an algorithm and never a secret, and a ``place`` is
    where in the user's program it happened. A refusal with its ``work`` can be handled, by doing that work.
    """

    @operation(quick=True, later=1)
    def record_finding(self, name: str, detail: str = "", place: Place = NOWHERE, work: Work | None = None) -> None:
        """Record that the program does something that may fail with AWS.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if there is no such finding, and its own code if the strict mode refuses it.
        """
        self._context.record_finding(name, detail, place, work)

    @operation(quick=True)
    def record_refusal(self, name: str, detail: str, place: Place, work: Work | None) -> None:
        """Record that the client itself has refused a call, as AWS's client does.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if there is no such finding.
        """
        self._context.observe(observation_of(name, detail, place, Outcome.REFUSED), work)

    @operation(quick=True)
    def record_failure(self, call: str, error: str, place: Place) -> None:
        """Record that a call of the program has failed. The report lists it, and the verdict stays.

        Args:
            call: such as ``Cipher.doFinal`` or ``C_Sign``.
            error: the class of an exception, or a return code; never a message, which may have a label.
        """
        context = self._context
        context.observations_for_findings.add(Observation(FAILED, short_detail(f"{call}: {error}"), place))
        with context.session.program as program:
            cause = program.causes.pop(CALLER.thread, None)
        if cause is not None:
            context.record_finding(cause, "", place)

    @operation(quick=True)
    def record_clue(self, kind: ClueKind, message: str, place: Place) -> None:
        """Record a fact that may explain a failure. Only the kind ``message`` has one; it is stored without labels."""
        context = self._context
        if context.session.user is None and not context.rules.door.is_owner:
            if kind is ClueKind.PIN_WITHOUT_USER:
                # No login will follow. This one count has no text of the client, and is in no run that it has named.
                context.hsm.observations.add(Observation(CLUE, kind))
        elif kind is not ClueKind.MESSAGE:
            context.observations.add(Observation(CLUE, kind, place))
        else:
            self._record_message(stored_message(message), place)

    def _record_message(self, text: str, place: Place) -> None:
        """Name the finding of the thread's latest error, if that was here. Some refusals have no message."""
        context = self._context
        with context.session.program as program:
            error = program.errors.pop(CALLER.thread, None)

        about = str(ClueKind.MESSAGE)
        if error is not None and error.place == context.place_of(error.name, place):
            about += f":{error.name}"
        if text:
            context.observations.add(Observation(CLUE, f"{about} {text}", place))

    @operation(quick=True)
    def locate_refusal(self, place: Place) -> bool:
        """Note where the thread's last call has failed. Return whether to repeat it, because it is accepted there."""
        context = self._context
        if context.session.user is None:
            return False

        with context.session.program as program:
            name = program.new_keys.refused.pop(CALLER.thread, "")
            if name and context.observations.accepts(name, place) and program.fallbacks.withdraw():
                program.new_keys.allowed.keep((CALLER.thread, name), place)
                program.errors.pop(CALLER.thread, None)
                return True

            if located := program.fallbacks.locate(place):
                program.errors.keep(CALLER.thread, located)
            program.new_keys.locate(place)
            return False

    @operation(quick=True)
    def note_request(self, request: Request, subject: int, path: int, place: Place) -> None:
        """Note a request of the program, also one that its client answered from a cache. Most need a login to count.

        Args:
            subject: the handle of a new key, or of a key that a search has found. Otherwise a number that is no
                handle, and equal for requests about the same thing.
            path: see :mod:`bridge.engine.findings.habits`; with 0, the request is no part of a habit.
        """
        context = self._context
        if context.session.user is None and request is not Request.ALGORITHM:
            return

        if request is Request.FOUND_NO_KEY:
            context.observations.add(Observation(CLUE, ClueKind.NO_KEY, place))
            request = Request.SEARCH
        if request is Request.SEARCH and context.rules.program is not None:
            context.count("find")

        if request in _ABOUT_ENTRIES:
            _ABOUT_ENTRIES[request](context.observations, place)
            return
        if request in _ABOUT_IVS:
            _ABOUT_IVS[request](context.observations, HAS_NO_IV if subject else "", place)
            return

        with context.session.program as program:
            match request:
                case Request.ALGORITHM:
                    program.fallbacks.used_algorithm(subject, context.observations_for_findings)
                case Request.REFUSED_MESSAGE:
                    program.fallbacks.refused_message(subject)
                case Request.MESSAGE:
                    program.fallbacks.messages.keep(CALLER.thread, subject)
                case Request.ABANDONED_KEY:
                    program.session_keys.ended(subject, by_program=False)
                case Request.NEW_KEY:
                    program.new_keys.locate(place)
                case Request.SESSION_KEY if context.session.get(subject) is not None:
                    program.new_keys.locate(place)
                    program.missing_keys.locate(subject, place)
                    if path:
                        program.session_keys.made(subject, path, place)
                case _ if path and request in _HABITS:
                    program.repeats.requested(_HABITS[request], subject, path, place, program.operations)
