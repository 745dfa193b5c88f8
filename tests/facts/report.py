"""The Markdown report of a run, for attaching to an issue."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from bridge.twin.probe_results import CheckOutcome
from facts.fact import Door
from facts.results import Classes, Run

_PRIVATE = (
    (re.compile(r"\b\d{1,3}(?:\.\d{1,3}){3}\b"), "ADDRESS"),
    (re.compile(r"\b(?:[0-9a-fA-F]{1,4}:){3,7}:?[0-9a-fA-F]{1,4}\b"), "ADDRESS"),
    (re.compile(r"\b(?:AKIA|ASIA)[A-Z0-9]{16}\b"), "ACCESS-KEY"),
    (re.compile(r"(?<![0-9a-fA-F-])\d{12}(?![0-9a-fA-F-])"), "ACCOUNT"),
    (re.compile(r"(?<![^\s'\"(=])/(?:[^\s/:]+/)+"), ""),  # folders
)

_CLASS_LISTS = {
    "do-not-link": "Another signature, so that a call does not link",
    "only-aws": "Only AWS's jar has",
    "only-hsmbridge": "Only hsmbridge's jar has",
    "unreadable": "Classes of AWS's jar that could not be loaded",
}


def without_secrets(text: str, secrets: Iterable[str]) -> str:
    """Remove the given secrets, addresses, access keys, account numbers and folders from a text."""
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        text = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", "SECRET", text)
    for pattern, name in _PRIVATE:
        text = pattern.sub(name, text)
    return text


def write(runs: Sequence[Run], fips: bool, classes: Classes | None = None) -> str:
    """Return the report in Markdown."""
    lines = ["# Conformance checks of AWS CloudHSM and KMS", ""]
    if any(run.door is not Door.AWS for run in runs):
        lines += [f"HSM in {'FIPS' if fips else 'non-FIPS'} mode", ""]
    if runs:
        lines += ["| interface | run with | same | different | not settled | skipped |", "| --- " * 6 + "|"]
    for run in runs:
        counts = " | ".join(str(run.count(outcome)) for outcome in CheckOutcome)
        lines.append(f"| {run.door} | {run.with_what} | {counts} |")
    lines += [f"\nThe conformance checks for {run.door} have stopped: {run.failure}" for run in runs if run.failure]

    lines += _details("Different", runs, CheckOutcome.DIFFERENT, fips)
    lines += _details("Not settled", runs, CheckOutcome.NOT_SETTLED, fips)
    if classes:
        lines += _class_section(classes)

    same = [(run.door, each.fact) for run in runs for each in run.results if each.outcome is CheckOutcome.SAME]
    if same:
        lines += ["", "## The same", ""]
        lines += [f"- {door}/{fact.path.name}: {fact.summary}" for door, fact in same]
    return "\n".join(lines).rstrip() + "\n"


def class_summary(classes: Classes) -> str:
    """Return one sentence with the numbers."""
    return (
        f"Public classes and members: {len(classes['do-not-link'])} with another signature, "
        f"{len(classes['only-aws'])} only in AWS's jar, {len(classes['only-hsmbridge'])} only in hsmbridge's."
    )


def _details(heading: str, runs: Sequence[Run], outcome: CheckOutcome, fips: bool) -> list[str]:
    lines = []
    for run in runs:
        for result in (each for each in run.results if each.outcome is outcome):
            fact = result.fact
            source = ", ".join(filter(None, [fact.source, fact.where]))
            lines += [f"### {run.door}/{fact.path.name}", "", f"{fact.summary} ({source})", ""]
            lines += [f"- expected: {_code(fact.expected(fips))}", f"- seen: {_code(result.seen)}", ""]
    return ["", f"## {heading}", "", *lines] if lines else []


def _class_section(classes: Classes) -> list[str]:
    lines = ["", "## Public classes", "", class_summary(classes)]
    for field, heading in _CLASS_LISTS.items():
        if classes[field]:
            lines += ["", f"### {heading}", "", *(f"- {_code(name)}" for name in classes[field])]
    return lines


def _code(text: str) -> str:
    return f"`{text.replace('`', chr(39))}`" if text else "nothing"
