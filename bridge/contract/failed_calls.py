"""Record the error with which a program's call ends. Each door does that in one place, so that none is forgotten."""

from __future__ import annotations

from contextlib import suppress

from bridge.engine import HsmError, ReturnCode, Session
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.findings.rules.table import detail_of

_ANSWERS = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE)
"""A verification that says no has not failed."""


def record_if_finding(session: Session, error: HsmError, work: Work | None = None) -> None:
    """Record an error's finding, unless it has none or is recorded. A program that then does ``work`` handles it."""
    name = finding_of(error)
    if name and not error.is_recorded:
        error.is_recorded = True
        with suppress(HsmError):  # the daemon is gone, and the program must get its own error
            session.record_refusal(name, detail_of(error), NOWHERE, work)


def record_failed_call(session: Session, call: str, error: HsmError) -> None:
    """Record an error once: as its finding, or else as a failure of this call."""
    record_if_finding(session, error)
    if not error.is_recorded and error.code not in _ANSWERS:
        error.is_recorded = True
        with suppress(HsmError):  # as above
            session.record_failure(call, error.code.name, NOWHERE)
