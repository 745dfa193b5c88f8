"""The pages of the report on production: of the whole home, and of one cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bridge.aws.console.page import Page, Visit
from bridge.aws.console.report_access import clear, may_clear, scope_of
from bridge.aws.core.errors import AwsError
from bridge.production import report_words as words
from bridge.production.clues import Clue
from bridge.production.collection import collect
from bridge.production.report import Report, report_of
from bridge.production.report_errors import Errors, Failure, describe_clue

_MAX_RATE_DIGITS = 9


def _show(visit: Visit) -> Mapping[str, Any]:
    scope = scope_of(visit)
    rate = None
    failure = None
    try:
        rate = _rate(visit)
    except AwsError as error:
        failure = error

    report = report_of(collect(scope.home, only=scope.folders), rate)
    errors = Errors(report)
    return {
        "cluster": scope.cluster,
        "report": report,
        "words": words,
        "groups": words.groups(report, verbose=True),
        "errors": errors,
        "lists": _lists(report, errors),
        "failure": failure,
        "may_clear": may_clear(visit),
    }


def _lists(report: Report, errors: Errors) -> Mapping[str, Sequence[str]]:
    """Return the lines that follow the findings, by their heading."""
    return {
        words.FAILURES: [_with_messages(each) for each in errors.failures],
        words.CLUES: [_with_place(each) for each in errors.clues],
        words.UNUSED_LINES: report["unused-lines"],
        words.BLIND_SPOTS: [f"{each.phrase}. {each.advice}." for each in words.not_shown(report)],
    }


def _with_messages(failure: Failure) -> str:
    return ": ".join([words.describe_failure(failure.call), *failure.messages])


def _with_place(clue: Clue) -> str:
    return f"{describe_clue(clue)} At {clue['place']}" if clue["place"] else describe_clue(clue)


def _rate(visit: Visit) -> int | None:
    """Return production's requests a second, if the user has entered them."""
    text = visit.query.get("rate", "").strip()
    if not text:
        return None
    if not text.isdecimal() or len(text) > _MAX_RATE_DIGITS or int(text) == 0:
        raise AwsError("ValidationException", "Enter the requests a second as a whole number from 1 to 999999999.")
    return int(text)


PAGES = (
    Page("/report", "report.html", _show, {"clear": clear}),
    Page("/clusters/{cluster}/report", "report.html", _show, {"clear": clear}),
)
