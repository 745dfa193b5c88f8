"""Format the report as text; the report itself is JSON already."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence

from bridge.engine.findings.rules.table import (
    ABOUT_FAILED_CALLS,
    ABOUT_THE_SET_UP,
)
from bridge.production.clues import Clue
from bridge.production.judge import SECTIONS, SETTLED_SECTIONS, Finding
from bridge.production.report import Report
from bridge.production.report_words import (
    BLIND_SPOTS,
    CLUES,
    FAILURES,
    MAX_FAILURES,
    MAX_SHOWN,
    OF_COMMAND,
    VERDICTS,
    Spelling,
    coverage,
    describe_clue,
    describe_failure,
    doubt,
    first_few,
    headline,
    how_to_expect,
    is_inferred_note,
    messages_of,
    needed_cluster,
    not_shown,
    number_of_hsms,
    rate_sentence,
    shown_clues,
    shown_findings,
    use_sentence,
    why_settled,
)
from bridge.production.sizing import SOURCE
from bridge.quoting import printable

VERBOSE = "HSMBRIDGE_REPORT_VERBOSE"
_MAX_KINDS = 4


def lines(
    report: Report, *, verbose: bool = False, spelling: Spelling = OF_COMMAND, explained: Collection[str] = ()
) -> Iterator[str]:
    """Return the report as lines of text: at most ten if the program has no finding or failure, unless ``verbose``.

    Args:
        explained: the findings whose remedy the reader has seen in a failed test.
    """
    return map(printable, _lines(report, verbose, spelling, explained))


def failure_lines(findings: Sequence[Finding], test: str) -> Iterator[str]:
    """Describe the findings that fail a test. The first line can stand alone: CI pages show no more."""
    return map(printable, _failure_lines(findings, test))


def _failure_summary(findings: Sequence[Finding]) -> str:
    first, *others = findings
    summary = f"{VERDICTS[first['verdict']]} The program {first['use']} ({first['row']})."
    if others:
        names = [finding["row"] for finding in others]
        summary += f" Also: {first_few(names)}."
    return summary


def _failure_lines(findings: Sequence[Finding], test: str) -> Iterator[str]:
    yield _failure_summary(findings)

    for finding in findings:
        yield ""
        yield f"{finding['row']} ({SECTIONS[finding['section']]})"
        yield f"  {use_sentence(finding)}"
        yield f"  AWS: {finding['at-aws']}."
        yield f"  Remedy: {finding['remedy']}."
        yield f"  Source: {finding['source'] or 'none'} ({finding['evidence']})"

        # Not "at": IDEs and Surefire take such a line of a message for a frame of the stack trace.
        places = finding["places"] or [test]
        yield from (f"  Place: {place}" for place in places[:MAX_SHOWN] if place)
        if len(places) > MAX_SHOWN:
            yield f"  There are {len(places) - MAX_SHOWN} more places."


def _lines(report: Report, verbose: bool, spelling: Spelling, explained: Collection[str]) -> Iterator[str]:
    yield f"hsmbridge: {headline(report)}"

    if sentence := doubt(report):
        yield f"  {sentence}"
    if report["verdict"] == "passes":
        yield f"  {coverage(report)}"

    shown = shown_findings(report, verbose=verbose)
    if verbose or any(report[section] for section in ("deprecated", *SETTLED_SECTIONS)) or any(shown.values()):
        yield from _findings(report, shown, spelling, explained, verbose)
        yield from _operations(report, spelling)
        for block in _unjudged(report, verbose):
            yield from ("", *block)
        yield ""
    else:
        yield from _summary(report)
        for block in _unjudged(report, verbose):
            yield from (f"  {line}" for line in block)
        if report["verdict"] in ("empty", "unfinished"):
            return

    if verbose:
        yield "`hsmbridge report --table` prints all that hsmbridge can find."
    elif set_up := [each["row"] for each in report["notes"] if each["row"] in ABOUT_THE_SET_UP]:
        yield f"  Use {spelling.verbose} for more notes, such as {', '.join(set_up)}."
    elif len(shown_clues(report, verbose=True)) > len(shown_clues(report, verbose=False)):
        yield f"  Use {spelling.verbose} for more notes, and for what else the HSM saw."
    else:
        yield f"  Use {spelling.verbose} for more notes."


def _unjudged(report: Report, verbose: bool) -> Iterator[list[str]]:
    """Yield the lines about failed calls, those about other clues, and then those about the other blind spots."""
    if failures := report["blind-spots"]["failures"]:
        shown = failures if verbose else failures[:MAX_FAILURES]
        block = [FAILURES]
        for each in shown:
            block.append(f"  {describe_failure(each)}")
            block += [line for message in messages_of(each, report) for line in _wrap(message)]
        if len(failures) > len(shown):
            block.append(f"  and {len(failures) - len(shown):,} more, which the verbose report lists")
        yield block

    if clues := shown_clues(report, verbose=verbose):
        yield [CLUES, *_clue_lines(clues, verbose)]

    if phrases := list(not_shown(report)):
        yield [BLIND_SPOTS, *(f"  {phrase}" for phrase in phrases)]


def _clue_lines(clues: Sequence[Clue], verbose: bool) -> Iterator[str]:
    places = defaultdict[str, list[str]](list)
    for clue in clues:
        places[describe_clue(clue)] += filter(None, [clue["place"]])

    texts = list(places) if verbose else list(places)[:MAX_FAILURES]
    for text in texts:
        yield from _wrap(text, "  ")
        yield from _at(places[text], None if verbose else MAX_SHOWN)
    if len(places) > len(texts):
        yield f"  and {len(places) - len(texts):,} more, which the verbose report lists"


def _summary(report: Report) -> Iterator[str]:
    if headline(report) == VERDICTS["empty"]:
        yield "  Either no program has run, or it has ended before it used a key of this HSM."
    if report["verdict"] in ("empty", "unfinished"):
        return

    kinds = [f"{each['count']:,} {each['operation']} {each['key']}".rstrip() for each in report["operations"]]
    yield f"  Operations: {first_few(kinds, _MAX_KINDS)}."
    yield f"  Production needs {needed_cluster(report)}."
    if report["rate"] is not None:
        yield f"  {rate_sentence(report)}"


def _findings(
    report: Report, shown: dict[str, list[Finding]], spelling: Spelling, explained: Collection[str], verbose: bool
) -> Iterator[str]:
    for section, title in SECTIONS.items():
        if shown[section] or section == "needs":
            yield from ("", title)
        if section == "needs":
            yield f"  {needed_cluster(report)}"
        for finding in shown[section]:
            if finding["row"] in explained and section != "notes":
                yield f"  {finding['row']}: the failed test has the remedy."
                yield from _place_lines(finding, verbose)
            else:
                yield from _finding_lines(finding, spelling, verbose)

    for section, title in SETTLED_SECTIONS.items():
        if report[section]:
            yield from ("", title)
        for finding in report[section]:
            yield from _wrap(f"{finding['row']}: {why_settled(finding)}", "  ")
            yield from _place_lines(finding, verbose)

    if report["deprecated"]:
        yield from ("", "Deprecated at AWS")
        for each in report["deprecated"]:
            yield f"  {each['row']}: {each['what']}."


def _finding_lines(finding: Finding, spelling: Spelling, verbose: bool) -> Iterator[str]:
    evidence = finding["evidence"]
    if finding["source"]:
        evidence += f": {finding['source']}"

    yield f"  {finding['row']} ({evidence})"
    aws = "AWS, as we infer" if is_inferred_note(finding) else "AWS"
    yield from _wrap(f"{use_sentence(finding)} {aws}: {finding['at-aws']}. {spelling.reword(finding['remedy'])}.")
    yield from _place_lines(finding, verbose)
    if finding["refusals"]:
        yield f"    {how_to_expect(finding, spelling)}"


def _place_lines(finding: Finding, verbose: bool) -> Iterator[str]:
    has_failed = finding["refusals"] or finding["row"] in ABOUT_FAILED_CALLS
    most = MAX_FAILURES if has_failed else MAX_SHOWN
    return _at(finding["places"], None if verbose else most)


def _at(places: Sequence[str], most: int | None) -> Iterator[str]:
    shown = places[:most]
    yield from (f"    at {place}" for place in shown)
    if len(places) > len(shown):
        yield f"    and at {len(places) - len(shown)} more places"


def _operations(report: Report, spelling: Spelling) -> Iterator[str]:
    if not report["operations"]:
        return

    yield from ("", "Operations")
    for each in report["operations"]:
        line = f"  {each['count']:>11,}  {each['operation']:10}{each['key']:18}"
        if "hsms" in each:
            line += f"{number_of_hsms(each['hsms'])} ({each['evidence']})"
        yield line.rstrip()
    yield from _wrap(_size_advice(report, spelling), "  ")


def _size_advice(report: Report, spelling: Spelling) -> str:
    if report["rate"] is None:
        return f"Give production's requests per second ({spelling.rate}) to learn how many HSMs you need."
    if report["hsms"] is None:
        return rate_sentence(report)

    assumption = "This assumes that each request does the slowest of these once"
    if searches := report["searches-per-request"]:
        assumption += f", with {searches:g} searches on average"
    return (
        f"{rate_sentence(report)} {assumption}. "
        "AWS publishes the speed of signatures with RSA 2048, secp256r1 and ML-DSA-44 only, "
        f"and longer keys take more HSMs: {SOURCE}"
    )


def _wrap(text: str, indent: str = "    ") -> list[str]:
    """Wrap text, but never inside an address."""
    return textwrap.wrap(
        text, 100, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False
    )
