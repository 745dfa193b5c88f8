"""Format the report as text; the report itself is JSON already."""

from __future__ import annotations

import re
import textwrap
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.table import ABOUT_FAILED_CALLS
from bridge.production import report_words as words
from bridge.production.judge import HANDLED, SETTLED_SECTIONS, Finding
from bridge.production.report import Report
from bridge.production.report_errors import Errors, describe_clue
from bridge.production.report_words import MAX_FAILURES, MAX_SHOWN, OF_COMMAND, Spelling
from bridge.production.sizing import SOURCE
from bridge.quoting import printable

VERBOSE = "HSMBRIDGE_REPORT_VERBOSE"

_MAX_KINDS = 4
_NO_WORK = ("login", "random")

_SPEEDS = {
    Evidence.DOCUMENTED: "by the speed that AWS publishes",
    Evidence.INFERRED: "by a speed that we infer",
}


def lines(
    report: Report, *, verbose: bool = False, spelling: Spelling = OF_COMMAND, explained: Collection[str] = ()
) -> Iterator[str]:
    """Return the report as lines of text.

    Unless ``verbose``, a pass with three notes has at most fourteen, apart from calls that failed or were refused,
    accepted findings, and the line that qualifies the verdict.

    Args:
        explained: the findings whose remedy the reader has seen in a failed test.
    """
    return map(printable, _Text(report, Errors(report), verbose, spelling, explained).lines())


def lines_of_test(report: Report) -> list[str]:
    """Return a line for each finding and note of one test, for the runner's XML report."""
    findings = [each for group in words.groups(report, verbose=False) for each in group.findings]
    return [
        printable(f"{each['row']}: {words.brief(each)}{_first_place(each)}")
        for each in findings
        if each["section"] not in SETTLED_SECTIONS
    ]


def _first_place(finding: Finding) -> str:
    if not finding["places"]:
        return "."
    first, *others = finding["places"]
    return f", at {first} and {_more_places(len(others))}" if others else f", at {first}"


def failure_lines(findings: Sequence[Finding], test: str) -> Iterator[str]:
    """Describe the findings that fail a test. The first line can stand alone: CI pages show no more."""
    return map(printable, _failure_lines(findings, test))


def _failure_lines(findings: Sequence[Finding], test: str) -> Iterator[str]:
    yield _failure_summary(findings)

    for finding in findings:
        yield ""
        yield f"{finding['row']} ({words.heading_of(finding)})"
        yield f"  {words.use_sentence(finding)}"
        yield f"  {words.aws_sentence(finding)}"
        yield from (f"  {sentence}" for sentence in words.rejection(finding))
        yield f"  Remedy: {finding['remedy']}."
        yield from (f"  {line}" for line in _source_lines(finding))

        # Not "at": IDEs and Surefire take such a line of a message for a frame of the stack trace.
        places = finding["places"] or [test]
        yield from (f"  Place: {place}" for place in places[:MAX_SHOWN] if place)
        if len(places) > MAX_SHOWN:
            yield f"  There are {len(places) - MAX_SHOWN} more places."


def _failure_summary(findings: Sequence[Finding]) -> str:
    first, *others = findings
    summary = f"{words.verdict_sentence(first)} The program {first['use']} ({first['row']})."
    if others:
        names = [finding["row"] for finding in others]
        summary += f" Also: {words.first_few(names)}."
    return summary


def _source_lines(finding: Finding) -> Iterator[str]:
    if finding["source"]:
        yield f"{words.how_we_know(finding)}: {finding['source']}"
    elif finding["evidence"] != Evidence.UNKNOWN:
        yield f"{words.how_we_know(finding)}."


@dataclass(frozen=True)
class _Text:
    report: Report
    errors: Errors
    verbose: bool
    spelling: Spelling
    explained: Collection[str]

    def lines(self) -> Iterator[str]:
        verdict = self.report["verdict"]
        blocks = [block for block in map(list, self._blocks()) if block]

        yield f"hsmbridge: {words.headline(self.report)}"
        yield from (f"  {remark}" for remark in words.remarks(self.report))

        if verdict == "passes":
            yield from self._summary()
        elif not blocks:
            if verdict == "empty":
                yield "  Either no program has run, or it has ended before it used a key of this HSM."
            return
        elif verdict != "empty" and (summary := list(self._summary())):
            # It comes last, so that nobody takes what production needs for the cause of the verdict.
            blocks.append(["Summary", *summary])

        gap = [] if verdict == "passes" and not self.verbose else [""]
        for block in (*blocks, [self._last_line()]):
            yield from (*gap, *block)

    def _summary(self) -> Iterator[str]:
        """Yield what the run has done, needs and has not shown, in a line each."""
        report = self.report
        done = words.coverage(report) if report["verdict"] == "passes" else ""
        work = [each for each in report["operations"] if each["operation"] not in _NO_WORK]
        if work and not self.verbose:
            kinds = [f"{each['count']:,} {each['operation']} {each['key']}".rstrip() for each in work]
            done += f" Operations: {words.first_few(kinds, _MAX_KINDS)}."
        if done:
            yield f"  {done.lstrip()}"

        if cluster := words.cluster_sentences(report, verbose=self.verbose):
            yield f"  {cluster}"
        if self.verbose:
            return

        if deprecated := words.deprecated(report, verbose=False):
            yield f"  {words.DEPRECATED}: {'; '.join(each['what'] for each in deprecated)}."
        if not_shown := words.not_shown_sentence(report):
            yield f"  {not_shown}"

    def _blocks(self) -> Iterator[Iterator[str]]:
        """Yield the lines of each heading; none if nothing stands under it."""
        for group in words.groups(self.report, verbose=self.verbose):
            yield self._group(group)
        yield self._failures()
        yield self._clues()
        yield self._unused_lines()

        if self.verbose:
            yield self._deprecated()
            yield self._operations()
            yield self._not_shown()

    def _last_line(self) -> str:
        if self.verbose:
            return "`hsmbridge report --table` prints all that hsmbridge can find."

        more = "details"
        if notes := words.other_notes(self.report):
            more += f", and for more notes, such as {', '.join(notes)}"
        elif self.errors.clues != words.shown_clues(self.report, self.errors, verbose=False):
            more += ", and for what else the HSM saw"
        return f"Use {self.spelling.verbose} for {more}."

    def _group(self, group: words.Group) -> Iterator[str]:
        needs = [each for each in group.findings if each["section"] == "needs"]
        only_named = [] if self.verbose or len(needs) <= MAX_SHOWN else needs[MAX_SHOWN - 1 :]

        yield group.heading
        for finding in group.findings:
            if finding not in only_named:
                yield from self._finding(finding)
        if only_named:
            yield f"  Production has more needs: {', '.join(each['row'] for each in only_named)}."

    def _finding(self, finding: Finding) -> Iterator[str]:
        name = finding["row"]
        if name in self.explained and finding["verdict"] != "passes":
            yield f"  {name}: the failed test has the remedy."
            yield from self._places(finding)
            yield from self._messages(finding)
        elif finding["section"] == HANDLED and not self.verbose:
            yield from self._note(finding)
        elif finding["section"] in SETTLED_SECTIONS:
            yield from _wrap(f"{name}: {words.brief(finding)}", "  ")
            yield from self._places(finding)
            yield from self._messages(finding) if self.verbose else ()
        elif self.verbose or words.needs_explaining(finding, self.report):
            yield from self._explanation(finding)
        else:
            yield from self._note(finding)

    def _explanation(self, finding: Finding) -> Iterator[str]:
        yield f"  {finding['row']}"
        yield from _wrap(words.use_sentence(finding))
        yield from self._places(finding)
        yield from self._messages(finding)
        for sentence in (words.aws_sentence(finding), *words.rejection(finding)):
            yield from _wrap(sentence)
        yield from _wrap(f"Remedy: {self.spelling.reword(finding['remedy'])}.")
        if finding["refusals"]:
            yield f"    {words.how_to_expect(finding, self.spelling)}"
        yield from (f"    {line}" for line in _source_lines(finding))

    def _note(self, finding: Finding) -> Iterator[str]:
        """Yield one line. Only a note about failed calls has more, because no other list has their places."""
        line = f"  {finding['row']}: {words.brief(finding)}"
        if finding["row"] in ABOUT_FAILED_CALLS and finding["places"]:
            yield f"{line}, at {finding['places'][0]}"
            yield from _at(finding["places"][1:], MAX_FAILURES)
            yield from self._messages(finding)
        else:
            yield f"{line}{_first_place(finding)}"

    def _messages(self, finding: Finding) -> Iterator[str]:
        for message in self.errors.messages_of(finding):
            yield from _wrap(message)

    def _places(self, finding: Finding) -> Iterator[str]:
        has_failed = finding["refusals"] or finding["row"] in ABOUT_FAILED_CALLS
        most = MAX_FAILURES if has_failed else MAX_SHOWN
        return _at(finding["places"], None if self.verbose else most)

    def _failures(self) -> Iterator[str]:
        failures = self.errors.failures
        if not failures:
            return

        shown = failures if self.verbose else failures[:MAX_FAILURES]
        yield words.FAILURES
        for failure in shown:
            yield f"  {words.describe_failure(failure.call)}"
            for message in failure.messages:
                yield from _wrap(message)
        yield from _rest(len(failures) - len(shown))

    def _clues(self) -> Iterator[str]:
        places = defaultdict[str, list[str]](list)
        for clue in words.shown_clues(self.report, self.errors, verbose=self.verbose):
            places[describe_clue(clue)] += filter(None, [clue["place"]])
        if not places:
            return

        texts = list(places) if self.verbose else list(places)[:MAX_FAILURES]
        yield words.CLUES
        for text in texts:
            yield from _wrap(text, "  ")
            yield from _at(places[text], None if self.verbose else MAX_SHOWN)
        yield from _rest(len(places) - len(texts))

    def _unused_lines(self) -> Iterator[str]:
        if unused := self.report["unused-lines"]:
            yield words.UNUSED_LINES
            yield from (f"  {line}" for line in unused)

    def _deprecated(self) -> Iterator[str]:
        if deprecated := words.deprecated(self.report, verbose=True):
            yield words.DEPRECATED
            yield from (f"  {each['row']}: {each['what']}." for each in deprecated)

    def _not_shown(self) -> Iterator[str]:
        if spots := list(words.not_shown(self.report)):
            yield words.BLIND_SPOTS
        for spot in spots:
            yield from _wrap(f"{spot.phrase}. {spot.advice}.", "  ")

    def _operations(self) -> Iterator[str]:
        if not self.report["operations"]:
            return

        yield "Operations"
        for each in self.report["operations"]:
            line = f"  {each['count']:>11,}  {each['operation']:10}{each['key']:18}"
            if "hsms" in each:
                line += f"{words.number_of_hsms(each['hsms'])}, {_SPEEDS[each['evidence']]}"
            yield line.rstrip()
        yield from _wrap(self._size_advice(), "  ")

    def _size_advice(self) -> str:
        if self.report["rate"] is None:
            return f"Give production's requests per second ({self.spelling.rate}) to learn how many HSMs you need."
        if self.report["hsms"] is None:
            return ""

        assumption = "The estimate assumes that each request does the slowest of these once"
        if searches := self.report["searches-per-request"]:
            assumption += f", with {searches:g} searches on average"
        return (
            f"{assumption}. AWS publishes the speed of signatures with RSA 2048, secp256r1 and ML-DSA-44 only, "
            f"and longer keys take more HSMs: {SOURCE}"
        )


def _at(places: Sequence[str], most: int | None) -> Iterator[str]:
    shown = places[:most]
    yield from (f"    at {place}" for place in shown)
    if len(places) > len(shown):
        yield f"    and at {_more_places(len(places) - len(shown))}"


def _more_places(count: int) -> str:
    return "1 more place" if count == 1 else f"{count} more places"


def _rest(count: int) -> Iterator[str]:
    if count:
        yield f"  and {count:,} more, which the verbose report lists"


def _wrap(text: str, indent: str = "    ") -> list[str]:
    """Wrap text, but never inside an address, or inside a command that users copy."""
    unbroken = re.sub(r"`[^`]*`", lambda code: code[0].replace(" ", "\0"), text)
    wrapped = textwrap.wrap(
        unbroken, 100, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False
    )
    return [line.replace("\0", " ") for line in wrapped]
