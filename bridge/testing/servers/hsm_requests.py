"""The requests that a test in another language sends about one HSM; ``hsmbridge temporary --help`` lists them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from threading import TIMEOUT_MAX
from typing import Any

from bridge.cluster import Cluster
from bridge.cluster.fault_settings import order
from bridge.engine.findings.observations import Observation
from bridge.production.declarations import Declarations, parse_reasons
from bridge.production.judge import FailOn
from bridge.testing.checkpoints import Checkpoints
from bridge.testing.checks import Check, parse_fail_on
from bridge.testing.failure_clues import ClueLog
from bridge.testing.fault_drills import FAULT_TIMEOUT, drill
from bridge.testing.key_operations import KeyOperations
from bridge.testing.run_report import build_report, report_lines
from bridge.testing.servers.backlog import Backlog

Parser = Callable[[Sequence[str]], Any]
Answer = Mapping[str, object]


class DrillStopped(BaseException):
    """The client has aborted the drill."""


class HsmRequests:
    """Answers the requests about the HSM or cluster in a folder."""

    def __init__(
        self,
        home: Path,
        checkpoints: Checkpoints,
        parse_faults: Parser,
        call_program: Callable[[], None],
        clues: ClueLog | None = None,
    ) -> None:
        """``call_program`` has the client call a drill's program once, and raises its error or DrillStopped.

        ``clues`` gets what each check takes.
        """
        self.home = home
        self._clues = clues
        self._checkpoints = checkpoints
        self._backlog = Backlog(home)
        self._operations = KeyOperations(home)
        self._parse_faults = parse_faults
        self._call_program = call_program

    def answer(self, request: Sequence[str]) -> Answer:
        """Carry out a request.

        Raises:
            HsmError, OSError, ValueError: for a wrong request, or if it fails.
            AssertionError: if the program of a drill never met the fault.
        """
        match request:
            case ["report"]:
                report = build_report(self.observations())
                return {"text": "\n".join(report_lines(report))}
            case ["drill", name]:
                return self._drill(name, FAULT_TIMEOUT)
            case ["drill", name, seconds]:
                return self._drill(name, float(seconds))
            case ["check", fail_on, test]:
                return self._check(parse_fail_on(fail_on), test)
            case ["accept", *reasons]:
                self.declare(self.declarations._replace(accepted=parse_reasons(reasons)))
            case ["expect", *reasons]:
                self.declare(self.declarations._replace(expected=parse_reasons(reasons)))
            case ["test", name]:
                self._backlog.test = name
            case ["operations", label]:
                return self._operations.with_label(label)
            case ["save"]:
                self._checkpoints.save()
            case ["restore"]:
                if removed := self._checkpoints.restore():
                    return {"removed": " ".join(map(str, sorted(removed)))}
            case ["reset"]:
                self._checkpoints.reset()
                self._operations.restart()
            case options:
                self._inject(options)
        return {}

    def declare(self, declarations: Declarations) -> None:
        """Replace the accepted and the expected findings; see :meth:`Backlog.declare`."""
        self._backlog.declare(declarations)

    @property
    def test(self) -> str:
        """The place of findings that have none, and that no check takes."""
        return self._backlog.test

    def observations(self) -> Counter[Observation]:
        """Return all so far, for the report of the run."""
        return self._backlog.observations()

    @property
    def declarations(self) -> Declarations:
        """The accepted and the expected findings."""
        return self._backlog.declarations

    def take(self, test: str) -> Counter[Observation]:
        """End a test, and return its observations; see :meth:`Backlog.take`."""
        observations = self._backlog.take(test)
        self._operations = KeyOperations(self.home)
        if self._clues is not None:
            self._clues.add(test, observations)
        return observations

    def waiting(self) -> Counter[Observation]:
        """Return the observations that no check has taken."""
        return self._backlog.waiting()

    def _drill(self, name: str, patience: float) -> Answer:
        if not patience > 0:
            raise ValueError(f"The patience of a drill is more than 0 seconds, not {patience:g}.")

        # Java names a drill by its constant, and advice must be in the caller's language.
        is_java = name.isupper()
        spelling = "drill(Drill.REFUSE_LOGIN, call, Duration.ofSeconds({}))" if is_java else "drill refuse-login {}"

        name = name.lower().replace("_", "-")
        try:
            with closing(Cluster(self.home)) as cluster:
                outcome = drill(cluster, name, self._call_program, min(patience, TIMEOUT_MAX), spelling)
        except DrillStopped:
            return {}
        return vars(outcome) | {"errors": list(map(str, outcome.errors)), "sentence": str(outcome)}

    def _check(self, fail_on: FailOn, test: str) -> Answer:
        return Check(test, fail_on, [self.take(test).copy]).answer()

    def _inject(self, options: Sequence[str]) -> None:
        faults = self._parse_faults(options)
        with closing(Cluster(self.home)) as cluster:
            order(cluster, **faults)
