"""The Markdown report of a run, for attaching to an issue."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from facts.fact import Door, Fact
from facts.public_classes import Comparison

_PRIVATE = (
    (re.compile(r"\b\d{1,3}(?:\.\d{1,3}){3}\b"), "ADDRESS"),
    (re.compile(r"\b(?:[0-9a-fA-F]{1,4}:){3,7}:?[0-9a-fA-F]{1,4}\b"), "ADDRESS"),
    (re.compile(r"\b(?:AKIA|ASIA)[A-Z0-9]{16}\b"), "ACCESS-KEY"),
    (re.compile(r"(?<![0-9a-fA-F-])\d{12}(?![0-9a-fA-F-])"), "ACCOUNT"),
    (re.compile(r"(?<![^\s'\"(=])/(?:[^\s/:]+/)+"), ""),  # folders
)


@dataclass(frozen=True)
class Result:
    """A fact and the output of its program."""

    door: Door
    fact: Fact
    expected: str
    seen: str
    holds: bool


@dataclass(frozen=True)
class Run:
    """The results of one door, or the reason why nothing ran."""

    door: Door
    with_what: str
    results: Sequence[Result] = ()
    failure: str = ""


def without_secrets(text: str, secrets: Iterable[str]) -> str:
    """Remove the given secrets, addresses, access keys, account numbers and folders from a text."""
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        text = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", "SECRET", text)
    for pattern, name in _PRIVATE:
        text = pattern.sub(name, text)
    return text


def write(runs: Sequence[Run], fips: bool, classes: Comparison | None = None) -> str:
    """Return the report in Markdown."""
    lines = ["# Conformance checks of AWS CloudHSM and KMS", ""]
    lines += [f"HSM in {'FIPS' if fips else 'non-FIPS'} mode", ""] if any(r.door is not Door.AWS for r in runs) else []
    lines += ["| interface | run with | same | different |", "| --- | --- | --- | --- |"] if runs else []
    for run in runs:
        held = sum(result.holds for result in run.results)
        lines.append(f"| {run.door} | {run.with_what} | {held} | {len(run.results) - held} |")
    lines += [f"\nNo conformance check for {run.door} ran: {run.failure}" for run in runs if run.failure]
    results = [result for run in runs for result in run.results]
    if differing := [result for result in results if not result.holds]:
        lines += ["", "## Different", ""]
        for result in differing:
            fact = result.fact
            source = ", ".join(filter(None, [fact.source, fact.where]))
            lines += [f"### {result.door}/{fact.path.name}", "", f"{fact.summary} ({source})", ""]
            lines += [f"- expected: {_code(result.expected)}", f"- seen: {_code(result.seen)}", ""]
    if classes:
        lines += _class_section(classes)
    if holding := [result for result in results if result.holds]:
        lines += ["", "## The same", ""]
        lines += [f"- {result.door}/{result.fact.path.name}: {result.fact.summary}" for result in holding]
    return "\n".join(lines).rstrip() + "\n"


def _class_section(classes: Comparison) -> list[str]:
    lines = ["", "## Public classes", "", classes.summary]
    parts = {
        "Only AWS's jar has": classes.only_aws,
        "Only hsmbridge's jar has": classes.only_ours,
        "Classes of AWS's jar that could not be loaded": classes.unreadable,
    }
    for heading, names in parts.items():
        if names:
            lines += ["", f"### {heading}", "", *(f"- {_code(name)}" for name in names)]
    return lines


def _code(text: str) -> str:
    return f"`{text.replace('`', chr(39))}`" if text else "nothing"
