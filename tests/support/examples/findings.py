"""What the report holds against an example."""

from pathlib import Path

from bridge.production.collection import collect
from bridge.production.report import report_of

_AGAINST = ("refused", "may-be-refused", "limits", "habits", "not-recorded")


def objections(home: Path, *, of_the_test: str = "") -> dict[str, list[str]]:
    """Return the rows that keep the programs of a home from passing in production, each with its places.

    ``of_the_test`` is a row that the test's way of running them causes; it is left out.
    """
    report = report_of(collect(home))
    assert report["verdict"] != "empty", "nothing was recorded"

    findings = [finding for section in _AGAINST for finding in report[section]]
    return {finding["row"]: finding["places"] for finding in findings if finding["row"] != of_the_test}
