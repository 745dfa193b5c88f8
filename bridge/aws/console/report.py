"""The pages of the report on production: of the whole home, and of one cluster."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from bridge.aws.console.page import Page, Visit
from bridge.aws.core.errors import AwsError
from bridge.engine.limits import MAX_HSMS
from bridge.production.blind_spots import FailedCall
from bridge.production.clues import Clue
from bridge.production.collection import collect, folders_of
from bridge.production.report import Report, report_of
from bridge.production.report_words import (
    BLIND_SPOTS,
    CLUES,
    FAILURES,
    coverage,
    describe_clue,
    describe_failure,
    doubt,
    groups,
    headline,
    how_to_expect,
    messages_of,
    needed_cluster,
    not_shown,
    shown_clues,
)
from bridge.server.home_lock import record_older_daemons
from bridge.store.disk.errors import translate_errors

_MAX_RATE_DIGITS = 9


def _show_home(visit: Visit) -> Mapping[str, Any]:
    """Show the report of all accounts and regions, to a user of the home's own account who may use every cluster."""
    account = visit.api.identities.first_account
    if visit.caller.account != account:
        raise AwsError(
            "AccessDeniedException",
            f"This report covers all accounts, so only users of the account {account} see it. "
            "Open a cluster to see its own report.",
            403,
        )

    visit.require_all_clusters()
    return _content(visit, visit.homes.home)


def _show_cluster(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    visit.require_cluster(cluster["ClusterId"])
    return {"cluster": cluster, **_content(visit, visit.homes.folder(cluster["ClusterId"]))}


def _content(visit: Visit, home: Path) -> Mapping[str, Any]:
    rate = _rate(visit)
    with translate_errors(home):
        record_older_daemons(folders_of(home))

    report = report_of(collect(home), rate)
    return {
        "report": report,
        "verdict": f"{headline(report)} {doubt(report)}".strip(),
        "coverage": coverage(report),
        "blind_spots": {
            FAILURES: [_with_messages(each, report) for each in report["blind-spots"]["failures"]],
            CLUES: [_with_place(each) for each in shown_clues(report, verbose=False)],
            BLIND_SPOTS: [f"{each.phrase}. {each.advice}." for each in not_shown(report)],
        },
        "groups": groups(report, verbose=True),
        "needed_cluster": needed_cluster(report),
        "how_to_expect": how_to_expect,
        "max_hsms": MAX_HSMS,
    }


def _with_messages(failure: FailedCall, report: Report) -> str:
    return ": ".join([describe_failure(failure), *messages_of(failure, report)])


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
    Page("/report", "report.html", _show_home),
    Page("/clusters/{cluster}/report", "report.html", _show_cluster),
)
