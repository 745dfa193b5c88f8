"""Format the report as SARIF 2.1.0, with what GitHub's page "SARIF support for code scanning" requires."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import Any
from urllib.parse import quote

from bridge import __version__
from bridge.engine.findings.places import NOWHERE, Place, place_from_fields
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production import report_words as words
from bridge.production.judge import SETTLED_SECTIONS, Finding
from bridge.production.report import Report
from bridge.production.source_files import SourceFiles
from bridge.quoting import printable_json, shorten

_SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
_LEVELS = {"fails": "error", "may-fail": "warning", "passes": "note"}

_Json = dict[str, Any]


def sarif_text(
    report: Report, folder: Path, *, verbose: bool = False, modules: Mapping[Place, str] = MappingProxyType({})
) -> str:
    """Return a log with a result for each place of each finding. Its paths begin at the folder's repository.

    Accepted, expected and handled findings are left out, because GitHub ignores SARIF's suppressions.

    Args:
        modules: for a place, the folder in which its tests ran.
    """
    groups = words.groups(report, verbose=verbose)
    findings = [each for group in groups for each in group.findings if each["section"] not in SETTLED_SECTIONS]
    sources = SourceFiles(folder)

    run = {
        "tool": {"driver": {"name": "hsmbridge", "version": __version__, "rules": _rules(findings)}},
        "invocations": [_invocation(report)],
        "results": [result for finding in findings for result in _results(finding, sources, modules)],
        "properties": {"verdict": report["verdict"]},
    }
    return printable_json({"$schema": _SCHEMA, "version": "2.1.0", "runs": [run]}, indent=2)


def _rules(findings: list[Finding]) -> list[_Json]:
    """Describe each finding in general. GitHub keeps a rule's texts for all its results."""
    rules = []
    for name, finding in {each["row"]: each for each in findings}.items():
        rule = FINDINGS[name]
        described: _Json = {
            "id": name,
            "shortDescription": _message(f"The program {rule.use}."),
            "fullDescription": _message(f"The program {rule.use}. {words.aws_sentence(finding)}"),
            "help": _message(f"{rule.remedy}."),
        }
        rules.append(described | {"helpUri": rule.source} if rule.source else described)
    return rules


def _invocation(report: Report) -> _Json:
    is_whole = report["verdict"] != "unfinished" and not report.get("outdated")
    sentences = [report.get("outdated") or words.headline(report), *words.remarks(report)]
    if report["unused-lines"]:
        sentences.append(f"{words.UNUSED_LINES}: {', '.join(report['unused-lines'])}.")

    level = "note" if is_whole else "error"
    notifications = [{"level": level, "message": _message(sentence)} for sentence in sentences]
    return {"executionSuccessful": is_whole, "toolExecutionNotifications": notifications}


def _results(finding: Finding, sources: SourceFiles, modules: Mapping[Place, str]) -> Iterator[_Json]:
    """Yield one for each place. GitHub shows no result without a file, so each has one."""
    places = [
        (sentence, place_from_fields(location["place"]), location["details"])
        for sentence, location in zip(finding["places"], finding["locations"], strict=True)
    ]
    for sentence, place, details in places or [("", NOWHERE, finding["details"])]:
        path, line = sources.position_of(place, modules.get(place, ""))
        file = {"uri": quote(path, errors="surrogateescape"), "uriBaseId": "%SRCROOT%"}
        yield {
            "ruleId": finding["row"],
            "level": _LEVELS[finding["verdict"]],
            "message": _message(" ".join(_sentences(finding | {"details": details}, sentence))),
            "locations": [{"physicalLocation": {"artifactLocation": file, "region": {"startLine": line}}}],
            "properties": {"place": sentence, "remedy": finding["remedy"], "source": finding["source"]},
        }


def _sentences(finding: Finding, place: str) -> Iterator[str]:
    yield _as_text(words.use_sentence(finding))
    yield words.aws_sentence(finding)
    yield from map(_as_text, words.rejection(finding))
    yield f"Remedy: {finding['remedy']}."
    if place:
        yield _as_text(f"Place: {place}.")
    if finding["source"]:
        yield f"{words.how_we_know(finding)}: {finding['source']}"


def _as_text(sentence: str) -> str:
    """Keep users' text from forming an embedded link (section 3.11.6), and on one line."""
    return " ".join(shorten(sentence).split()).replace("](", "] (")


def _message(text: str) -> _Json:
    """A single brace would begin a placeholder (section 3.11.5)."""
    return {"text": text.replace("{", "{{").replace("}", "}}")}
