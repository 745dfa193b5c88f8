"""Read the results of the probe and of ``tests/facts/run.py``; docs/development/formats.md has their format."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import date
from enum import StrEnum
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.model.profiles import Mode
from bridge.spellings import member_of
from bridge.twin.differences import Differences
from bridge.twin.nodes import Node

MARK = "hsmbridge-probe"
"""The field by which a result is recognised. Its value is the number of the format."""

FORMAT = 1

_NAME = re.compile(r"[\w.+-]{1,64}", re.ASCII)
_RUN_AGAIN = "Run the probe again, and do not edit its result"


class CheckOutcome(StrEnum):
    """How a check has ended. The first two compare the cluster with hsmbridge's strict mode."""

    SAME = "same"
    DIFFERENT = "different"
    NOT_SETTLED = "not-settled"
    SKIPPED = "skipped"


class _Check(NamedTuple):
    """An entry of a result; ``is_refused`` is None unless it has settled whether the cluster refuses its finding."""

    name: str
    outcome: CheckOutcome
    finding: str
    is_refused: bool | None


class Probed(NamedTuple):
    """What a twin takes from its results.

    Attributes:
        sources: the date and the clients of each result that counts.
        refused: whether the cluster refuses each finding that they settle.
    """

    sources: Sequence[str]
    refused: Mapping[str, bool]


NOT_PROBED = Probed((), MappingProxyType({}))


def probed_by(results: Iterable[Node], mode: Mode, differences: Differences, *, is_mode_known: bool) -> Probed:
    """Return what results settle for a cluster; ``mode`` is production's, or else only the twin's.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the place, for a result that is incomplete, or has another format.
    """
    sources = []
    answers = defaultdict[str, set[bool]](set)
    for result in results:
        _require_format(result)
        source = _source(result)
        checks = [_check(each) for each in result.children("checks")]
        measured = _mode(result) or mode
        if reason := _why_it_settles_nothing(result, is_other_mode=is_mode_known and measured is not mode):
            differences.add(f"a probe's result settles nothing, because {reason}", result.start.file.name)
            continue

        if measured is not mode:
            differences.add(f"the mode is {mode.name}, but the probe has measured {measured.name}: see `--mode`")
        sources.append(source)
        settled = _settled(checks, differences)
        _add_other_differences(result, [check for check in checks if check.finding not in settled], differences)
        for name, is_refused in settled.items():
            answers[name].add(is_refused)

    refused = {}
    for name, seen in sorted(answers.items()):
        if len(seen) == 1:
            refused[name] = seen.pop()
        else:
            differences.add("findings stay as they are if results disagree, so keep only the newest", name)
    return Probed(tuple(sources), refused)


def _require_format(result: Node) -> None:
    if result.number(MARK) != FORMAT:
        raise result.error_at(
            "This result is from a probe of another version of hsmbridge: "
            "update hsmbridge, or run the probe that `hsmbridge jar --probe` prints.",
            MARK,
        )
    for name in ("date", "emulated", "clients", "checks"):
        if result.get(name) is None:
            raise result.error_at(f"This result of the probe lacks {name!r}. {_RUN_AGAIN}.")


def _source(result: Node) -> str:
    try:
        day = date.fromisoformat(result.text("date"))
    except ValueError:
        raise result.error_at(f"'date' takes a day, such as 2026-12-31. {_RUN_AGAIN}.", "date") from None

    clients = result.child("clients")
    versions = sorted({_name(clients, interface) for interface in clients})
    return f"{day}, client {' and '.join(versions) or 'unknown'}"


def _check(entry: Node) -> _Check:
    outcome = member_of(CheckOutcome, entry.text("outcome"))
    if outcome is None:
        raise entry.error_at(f"'outcome' takes {', '.join(CheckOutcome)}. {_RUN_AGAIN}.", "outcome")

    finding = entry.text("finding")
    is_refused = None
    if finding and outcome in (CheckOutcome.SAME, CheckOutcome.DIFFERENT):
        is_refused = _flag(entry, "refused")
    return _Check(_name(entry, "name"), outcome, finding, is_refused)


def _name(node: Node, field: str) -> str:
    if not _NAME.fullmatch(node.text(field)):
        raise node.error_at(f"{field!r} takes one short word. {_RUN_AGAIN}.", field)
    return node.text(field)


def _flag(node: Node, field: str) -> bool:
    value = node.get(field)
    if not isinstance(value, bool):
        raise node.error_at(f"{field!r} takes true or false. {_RUN_AGAIN}.", field)
    return value


def _mode(result: Node) -> Mode | None:
    mode = member_of(Mode, result.text("mode"))
    if result.text("mode") and mode is None:
        raise result.error_at(f"'mode' takes {' or '.join(Mode)}. {_RUN_AGAIN}.", "mode")
    return mode


def _why_it_settles_nothing(result: Node, *, is_other_mode: bool) -> str:
    if _flag(result, "emulated"):
        return "it was measured against hsmbridge itself, not against a real cluster"
    if is_other_mode:
        return "it was measured in another mode than that of your cluster's file"
    return ""


def _settled(checks: Iterable[_Check], differences: Differences) -> dict[str, bool]:
    """Return whether each finding is refused. All its checks must have run, and agree."""
    answers = defaultdict[str, set[bool | None]](set)
    for check in checks:
        if _can_be_settled(check.finding):
            answers[check.finding].add(check.is_refused)
        elif check.finding:
            differences.add("findings that this version cannot settle are left out", check.finding[:64])
    return {name: True in seen for name, seen in answers.items() if seen in ({True}, {False})}


def _add_other_differences(result: Node, checks: Iterable[_Check], differences: Differences) -> None:
    for check in checks:
        if check.outcome is CheckOutcome.DIFFERENT:
            differences.add("no verdict changes for other checks in which your cluster differs", check.name)

    if result.child("classes").get("do-not-link"):
        differences.add(
            "code that is compiled against AWS's jar may meet NoSuchMethodError: see 'do-not-link' in the result",
            result.start.file.name,
        )


def _can_be_settled(name: str) -> bool:
    rule = FINDINGS.get(name)
    return rule is not None and bool(rule.fact) and rule.effect in (Effect.REFUSE, Effect.TELL)
