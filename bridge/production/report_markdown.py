"""Format the report as the summary of a job, for GitHub and GitLab."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from bridge.engine.findings.rules.table import ABOUT_FAILED_CALLS, FINDINGS
from bridge.production import report_words as words
from bridge.production.judge import SETTLED_SECTIONS, Finding
from bridge.production.report import Report
from bridge.production.report_errors import Errors, describe_clue
from bridge.production.report_words import MAX_FAILURES, MAX_SHOWN
from bridge.quoting import printable, shorten

_MAX_IN_GROUP = 50


def markdown_lines(report: Report, *, verbose: bool = False, warning: str = "") -> Iterator[str]:
    """Return the report as lines of Markdown, the verdict first; a ``warning`` takes the verdict's place."""
    if warning:
        yield from ("### hsmbridge: This report is outdated.", "", _code(warning))
    else:
        yield f"### hsmbridge: {words.headline(report)}"
        for sentence in words.remarks(report):
            yield from ("", sentence)

    errors = Errors(report)
    for heading, findings in words.groups(report, verbose=verbose):
        yield from ("", f"#### {heading}", "")
        for finding in findings[:_MAX_IN_GROUP]:
            is_explained = verbose or words.needs_explaining(finding, report)
            has_messages = is_explained or finding["row"] in ABOUT_FAILED_CALLS
            yield from _finding(finding, is_explained=is_explained)
            yield from _messages(errors.messages_of(finding) if has_messages else ())
        if len(findings) > _MAX_IN_GROUP:
            yield f"- and {len(findings) - _MAX_IN_GROUP} more"

    yield from _blind_spots(report, errors, verbose)
    if unused := report["unused-lines"]:
        yield from ("", f"#### {words.UNUSED_LINES}", "")
        yield from (f"- {_code(line)}" for line in unused)
    if report["verdict"] != "empty" and (closing := " ".join(_closing_sentences(report, verbose))):
        yield from ("", closing)
    if "written" in report:
        yield from ("", f"Written at {report['written']} by {_code(report['run'])}.")


def _finding(finding: Finding, *, is_explained: bool) -> Iterator[str]:
    name = f"**{finding['row']}**"
    details = f" ({_first_few(finding['details'])})" if finding["details"] else ""
    places = _first_few(finding["places"])

    if finding["section"] in SETTLED_SECTIONS:
        yield f"- {name}: {_code(words.brief(finding))}"
        yield from _places(places)
    elif is_explained:
        yield f"- {name}: The program {finding['use']}{details}. {words.aws_sentence(finding)}"
        yield from _places(places)
        yield from _messages(words.rejection(finding))
        yield f"  - {finding['remedy']}."
        if finding["refusals"]:
            yield f"  - {words.how_to_expect(finding)}"
        if finding["source"]:
            yield f"  - [{words.how_we_know(finding)}]({finding['source']})."
    else:
        at = f", at {places}" if places else ""
        yield f"- {name}: {FINDINGS[finding['row']].brief}{details}{at}."


def _places(listed: str) -> Iterator[str]:
    if listed:
        yield f"  - At {listed}"


def _messages(messages: Sequence[str]) -> Iterator[str]:
    return (f"  - {_code(message)}" for message in messages)


def _blind_spots(report: Report, errors: Errors, verbose: bool) -> Iterator[str]:
    if failures := errors.failures:
        shown = failures if verbose else failures[:MAX_FAILURES]
        yield from ("", f"#### {words.FAILURES}", "")
        for each in shown:
            yield f"- {_code(words.describe_failure(each.call))}"
            yield from _messages(each.messages)
        if len(failures) > len(shown):
            yield f"- and {len(failures) - len(shown)} more"

    if clues := words.shown_clues(report, errors, verbose=verbose):
        yield from ("", f"#### {words.CLUES}", "")
        for clue in clues if verbose else clues[:MAX_FAILURES]:
            yield f"- {_code(describe_clue(clue))}"
            yield from [f"  - At {_code(clue['place'])}"] if clue["place"] else []

    if verbose and (spots := list(words.not_shown(report))):
        yield from ("", f"#### {words.BLIND_SPOTS}", "")
        yield from (f"- {printable(spot.phrase)}. {spot.advice}." for spot in spots)


def _closing_sentences(report: Report, verbose: bool) -> Iterator[str]:
    if report["verdict"] == "passes" and (coverage := words.coverage(report)):
        yield printable(coverage)
    if cluster := words.cluster_sentences(report, verbose=verbose):
        yield cluster
    if not verbose and (not_shown := words.not_shown_sentence(report)):
        yield printable(not_shown)
    if deprecated := words.deprecated(report, verbose=verbose):
        yield f"{words.DEPRECATED}: {', '.join(each['row'] for each in deprecated)}."


def _first_few(texts: Sequence[str]) -> str:
    listed = ", ".join(map(_code, texts[:MAX_SHOWN]))
    if len(texts) > MAX_SHOWN:
        return f"{listed} and {len(texts) - MAX_SHOWN} more"
    return listed


def _code(text: str) -> str:
    """Return users' text as a code span. Backslashes would not do: the sites also link addresses and @names."""
    line = printable(shorten(text))
    longest = max(map(len, re.findall("`+", line)), default=0)
    fence = "`" * (longest + 1)
    if longest:
        return f"{fence} {line} {fence}"
    return f"{fence}{line}{fence}"
