"""Run the facts of each door, in a way that is safe beside a cluster's programs."""

from __future__ import annotations

import re
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from bridge.twin.probe_results import CheckOutcome
from facts import doors
from facts.fact import Door, Fact, facts_of
from facts.probe import run_probe
from facts.results import Result, Run
from facts.targets import Target
from facts.worker import NOT_REMOVED, NOT_SETTLED, NotStarted, Worker

_TIMEOUT = 60.0
_HAS_KEYS = "This user has keys. Leave out --persistent-keys, or log in as a crypto user who has none."


@dataclass(frozen=True)
class Runner:
    """The settings of a run.

    Attributes:
        prefix: begins the names of all resources but the probe's.
        persistent: whether the facts with persistent keys run.
        pause: the seconds before each fact.
        left: a line for each resource that could not be removed.
    """

    prefix: str
    fips: bool
    persistent: bool
    pause: float
    left: list[str] = field(default_factory=list)

    def runs(self, fact: Fact) -> bool:
        """Return whether a fact is run, and not skipped."""
        return (self.persistent or not fact.is_persistent) and not (self.fips and fact.needs_non_fips)

    def run_all(self, targets: Sequence[Target], facts: Mapping[Door, Sequence[Fact]]) -> list[Run]:
        """Run the doors until one fails. Each logs in by itself, so the next would try a wrong password again."""
        runs = []
        for target in targets:
            run_door = self._run_probe if target.door is Door.JAVA else self._run_worker
            try:
                runs.append(run_door(target, facts[target.door]))
            except NotStarted as failure:
                runs.append(Run(target.door, target.shown, failure=target.printable(str(failure))))
            if runs[-1].failure:
                break
        return runs

    def _run_probe(self, target: Target, facts: Sequence[Fact]) -> Run:
        options = ["--mode", "fips" if self.fips else "non-fips", "--pause", f"{self.pause:.3f}"]
        if self.persistent:
            options.append("--persistent-keys")
        options += ["--only", *(fact.name for fact in facts if self.runs(fact))]
        content = run_probe(target.what, options, target.environment, self.left)

        by_name = {fact.name: fact for fact in facts_of(Door.JAVA)}
        results = [
            Result(by_name[each["name"]], CheckOutcome(each["outcome"]), each["seen"], each.get("refused"))
            for each in content["checks"]
        ]
        failure = f"The probe has stopped, because {content['stopped']}." if "stopped" in content else ""
        return Run(Door.JAVA, target.shown, results, failure, content["clients"]["java"], content["emulated"])

    def _run_worker(self, target: Target, facts: Sequence[Fact]) -> Run:
        chosen = list(filter(self.runs, facts))
        with tempfile.TemporaryDirectory(prefix="facts-") as folder:
            worker = self._worker(target, chosen, Path(folder))
            try:
                outputs = worker.run([fact.name for fact in chosen], _TIMEOUT)
            finally:
                self.left.extend(worker.left)
                # A worker that was killed could not look for them.
                may_remain = [fact for fact in chosen if fact.is_persistent or target.door is Door.AWS]
                self.left.extend(
                    f"{NOT_REMOVED}anything that begins with {self.prefix}{fact.name}, if it exists."
                    for fact in may_remain
                    if fact.name in worker.crashed
                )

        results = [self._result(target, fact, outputs.get(fact.name)) for fact in facts]
        version = "".join(re.findall(r"\d+(?:\.\d+)+", worker.client)[:1])
        is_emulated = target.is_emulated or "hsmbridge" in worker.client
        return Run(target.door, target.shown, results, target.printable(worker.failure), version, is_emulated)

    def _worker(self, target: Target, facts: Sequence[Fact], folder: Path) -> Worker:
        environment = {
            **target.environment,
            "FACTS_PAUSE": f"{self.pause:.3f}",
            "FACTS_PERSISTENT": _HAS_KEYS if any(fact.is_persistent for fact in facts) else "",
        }
        if target.door is Door.PKCS11:
            return doors.pkcs11(facts, target.what, environment, self.prefix, folder)
        if target.door is Door.CLI:
            return doors.cli(target.what, environment, self.prefix, folder)
        return doors.aws(sys.executable, environment, self.prefix)

    def _result(self, target: Target, fact: Fact, output: str | None) -> Result:
        if output is None:
            return Result(fact, CheckOutcome.SKIPPED)
        _, mark, reason = output.partition(NOT_SETTLED.strip())  # the reason may be empty
        if mark:
            return Result(fact, CheckOutcome.NOT_SETTLED, target.printable(reason.strip()))

        outcome = CheckOutcome.SAME if fact.holds(output, self.fips) else CheckOutcome.DIFFERENT
        return Result(fact, outcome, target.printable(output))
