"""Format the report as the summary of a job, for GitHub and GitLab."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from bridge.production.judge import SECTIONS, SETTLED_SECTIONS, Finding
from bridge.production.report import Report
from bridge.production.report_words import (
    BLIND_SPOTS,
    CLUES,
    FAILURES,
    MAX_FAILURES,
    coverage,
    describe_clue,
    describe_failure,
    doubt,
    headline,
    how_to_expect,
    messages_of,
    needed_cluster,
    not_shown,
    rate_sentence,
    shown_clues,
    shown_findings,
    telling_notes,
    why_settled,
)
from bridge.quoting import printable, shorten

_MAX_SHOWN = 3
_MAX_SETTLED = 50
_ONLY_NAMED = ("needs", "notes")


def markdown_lines(report: Report, *, verbose: bool = False, warning: str = "") -> Iterator[str]:
    """Return the report as lines of Markdown, the verdict first; a ``warning`` takes the verdict's place."""
    if warning:
        yield from ("### hsmbridge: This report is outdated.", "", _code(warning))
    else:
        yield f"### hsmbridge: {headline(report)}"
        if sentence := doubt(report):
            yield from ("", sentence)

    shown = shown_findings(report, verbose=verbose)
    telling = telling_notes(report) if report["verdict"] == "empty" or report["blind-spots"]["failures"] else []
    named: list[str] = []
    for section, title in SECTIONS.items():
        described = [each for each in shown[section] if verbose or section not in _ONLY_NAMED or each in telling]
        named += [each["row"] for each in shown[section] if each not in described]
        if described:
            yield from ("", f"#### {title}", "")
        for finding in described:
            yield from _finding(finding)

    for section, title in SETTLED_SECTIONS.items():
        yield from _settled(title, report[section])
    yield from _blind_spots(report, verbose)
    if report["verdict"] != "empty":
        yield from ("", " ".join(_closing_sentences(report, named)))
    if "written" in report:
        yield from ("", f"Written at {report['written']} by {_code(report['run'])}.")


def _finding(finding: Finding) -> Iterator[str]:
    details = ""
    if finding["details"]:
        details = f": {_first_few(finding['details'])}"
    evidence = finding["evidence"]
    if finding["source"]:
        evidence = f"[{evidence}]({finding['source']})"

    yield f"- **{finding['row']}**: The program {finding['use']}{details}. AWS: {finding['at-aws']} ({evidence})."
    yield f"  - {finding['remedy']}."
    yield from _places(finding)
    if finding["refusals"]:
        yield f"  - {how_to_expect(finding)}"


def _settled(title: str, findings: Sequence[Finding]) -> Iterator[str]:
    if findings:
        yield from ("", f"#### {title}", "")
    for finding in findings[:_MAX_SETTLED]:
        yield f"- **{finding['row']}**: {_code(why_settled(finding))}"
        yield from _places(finding)
    if len(findings) > _MAX_SETTLED:
        yield f"- and {len(findings) - _MAX_SETTLED} more"


def _blind_spots(report: Report, verbose: bool) -> Iterator[str]:
    if failures := report["blind-spots"]["failures"]:
        shown = failures if verbose else failures[:MAX_FAILURES]
        yield from ("", f"#### {FAILURES}", "")
        for each in shown:
            yield f"- {_code(describe_failure(each))}"
            yield from (f"  - {_code(message)}" for message in messages_of(each, report))
        if len(failures) > len(shown):
            yield f"- and {len(failures) - len(shown)} more"

    if clues := shown_clues(report, verbose=verbose):
        yield from ("", f"#### {CLUES}", "")
        for clue in clues if verbose else clues[:MAX_FAILURES]:
            yield f"- {_code(describe_clue(clue))}"
            yield from [f"  - At {_code(clue['place'])}"] if clue["place"] else []

    if phrases := list(not_shown(report)):
        yield from ("", f"#### {BLIND_SPOTS}", "")
        yield from (f"- {printable(phrase)}" for phrase in phrases)


def _places(finding: Finding) -> Iterator[str]:
    if finding["places"]:
        yield f"  - At {_first_few(finding['places'])}"


def _closing_sentences(report: Report, named: Sequence[str]) -> Iterator[str]:
    if report["verdict"] == "passes":
        yield printable(coverage(report))
    yield f"Production needs {needed_cluster(report)}."
    if report["rate"] is not None:
        yield rate_sentence(report)
    if named:
        yield f"Other findings: {', '.join(named)}."
    if report["deprecated"]:
        yield f"Deprecated at AWS: {', '.join(each['row'] for each in report['deprecated'])}."


def _first_few(texts: Sequence[str]) -> str:
    listed = ", ".join(map(_code, texts[:_MAX_SHOWN]))
    if len(texts) > _MAX_SHOWN:
        return f"{listed} and {len(texts) - _MAX_SHOWN} more"
    return listed


def _code(text: str) -> str:
    """Return users' text as a code span. Backslashes would not do: the sites also link addresses and @names."""
    line = printable(shorten(text))
    longest = max(map(len, re.findall("`+", line)), default=0)
    fence = "`" * (longest + 1)
    if longest:
        return f"{fence} {line} {fence}"
    return f"{fence}{line}{fence}"
