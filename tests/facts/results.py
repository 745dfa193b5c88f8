"""What a run has shown, and its JSON file, which has the format of the probe's."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from bridge.engine.model.profiles import Mode
from bridge.twin.probe_results import FORMAT, MARK, CheckOutcome
from facts.fact import Door, Fact

Classes = Mapping[str, Sequence[str]]
"""The lists of the probe's comparison of classes."""

_ERROR = re.compile(r"\bCKR_[A-Z_]+|\b[A-Z][A-Za-z]+Exception\b")


@dataclass(frozen=True)
class Result:
    """A fact, and the output of its program or the reason why it is not settled.

    Attributes:
        is_refused: whether the cluster refuses the fact's finding; None if that is not known.
    """

    fact: Fact
    outcome: CheckOutcome
    seen: str = ""
    is_refused: bool | None = None


@dataclass(frozen=True)
class Run:
    """The results of one door, and any reason why it has stopped the run."""

    door: Door
    with_what: str
    results: Sequence[Result] = ()
    failure: str = ""
    version: str = ""
    is_emulated: bool = False

    def count(self, outcome: CheckOutcome) -> int:
        return sum(result.outcome is outcome for result in self.results)


def as_json(runs: Sequence[Run], fips: bool, classes: Classes | None) -> str:
    """Return the result for a twin's folder."""
    content = {
        MARK: FORMAT,
        "date": datetime.now(UTC).date().isoformat(),
        "emulated": is_emulated(runs),
        "mode": _mode(runs, fips),
        "clients": {run.door: run.version or "unknown" for run in runs if run.results},
        "checks": [_entry(run.door, result) for run in runs for result in run.results],
        "classes": classes,
    }
    return json.dumps(content, indent=2) + "\n"


def is_emulated(runs: Sequence[Run]) -> bool:
    """Return whether a result was measured against hsmbridge. Java decides if it has run: it alone settles findings."""
    deciding = [run for run in runs if run.door is Door.JAVA] or runs
    return any(run.is_emulated for run in deciding)


def is_other_mode(runs: Sequence[Run], fips: bool) -> bool:
    """Return whether most answers that depend on the mode are those of the other one."""
    votes = [
        result.fact.holds(result.seen, not fips)
        for run in runs
        for result in run.results
        if result.fact.prints != result.fact.in_fips and result.outcome in (CheckOutcome.SAME, CheckOutcome.DIFFERENT)
    ]
    return sum(votes) > len(votes) / 2


def _mode(runs: Sequence[Run], fips: bool) -> Mode | None:
    if all(run.door is Door.AWS for run in runs):
        return None
    if is_other_mode(runs, fips):
        fips = not fips
    return Mode.FIPS if fips else Mode.NON_FIPS


def _entry(door: Door, result: Result) -> dict[str, Any]:
    """Describe a check. Only the probe keeps messages out of what it has seen, so the others keep only errors."""
    seen = result.seen if door is Door.JAVA else ", ".join(_ERROR.findall(result.seen))
    entry: dict[str, Any] = {"interface": door, "name": result.fact.name, "outcome": result.outcome, "seen": seen}
    if result.fact.finding:
        entry["finding"] = result.fact.finding
    if result.is_refused is not None:
        entry["refused"] = result.is_refused
    return entry
