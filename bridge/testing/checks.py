"""Judge each test by its own observations, so that a finding fails the test that caused it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import ALWAYS_REFUSED_IF_STRICT
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.production.declarations import Declarations, Reasons
from bridge.production.judge import FailOn, Finding, judge
from bridge.production.report_file import Rows, observations_as_json
from bridge.production.report_formats import failure_lines
from bridge.quoting import printable
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import home_strictness
from bridge.store.home.accepted_findings import set_accepted
from bridge.testing.run_report import of_test


@dataclass(frozen=True)
class Failure:
    """The findings that fail a test.

    Attributes:
        text: one line of summary, then each finding with its remedy. The caller adds how to accept one.
        names: the gravest first.
        refusals: those of them whose refusal the program has met, which the test can expect.
        places: in the user's program, as the doors have recorded them. Some findings have none.
    """

    text: str
    names: Sequence[str]
    refusals: Sequence[str]
    places: Sequence[str]

    def as_answer(self) -> dict[str, str]:
        """Return the failure for a test in another language, with a line for each item of a list."""
        return {
            "text": self.text,
            "names": "\n".join(self.names),
            "refusals": "\n".join(self.refusals),
            "places": "\n".join(map(printable, self.places)),
        }


class Checks:
    """Checks the tests that use a home, one after another. Not thread-safe.

    A check takes the counts out of the home, so that nothing that a later test does can change them, and each process
    starts its search for habits anew. From then on, only :meth:`rows` has all uses.
    """

    def __init__(self, home: Path) -> None:
        self._home = home
        self.declarations = Declarations()
        self._unchecked = Counter[Observation]()
        self._checked = Counter[Observation]()

    def declare(self, declarations: Declarations) -> None:
        """Replace the declarations, for what happens from now on. The strict mode lets accepted findings pass.

        Raises:
            HsmError: as :func:`require_passable`. Nothing has changed then.
        """
        if declarations == self.declarations:
            return
        require_passable(declarations.accepted, home_strictness(self._home))

        self._take_uses()
        with translate_errors(self._home):
            set_accepted(self._home, declarations.accepted)
        self.declarations = declarations

    def check(self, test: str, fail_on: FailOn) -> Failure | None:
        """Judge the uses since the previous check; ``test`` becomes the place of those that have none.

        Returns:
            None if the test passes.

        Raises:
            HsmError: if the home cannot be read.
        """
        return failure_of(judge(self.take(test)).failing(fail_on), test)

    def take(self, test: str) -> Counter[Observation]:
        """Return the uses since the previous check, for a caller that judges them; otherwise as :meth:`check`."""
        self._take_uses()
        uses = self._unchecked
        self._unchecked = Counter()
        self._checked.update(of_test(test, uses))
        return uses

    def rows(self) -> Rows:
        """Return all uses so far, for the report of the run."""
        unchecked = self._unchecked + self.declarations.applied_to(collect(self._home))

        # The test's name is in a file, because an older command would reject it in a request.
        file = self._home / "test"
        test = ""
        if file.exists():
            test = file.read_text("utf-8", "replace")
        return observations_as_json(self._checked + of_test(test, unchecked))

    def _take_uses(self) -> None:
        taken = collect(self._home, take=True)
        self._unchecked.update(self.declarations.applied_to(taken))


def parse_fail_on(text: str) -> FailOn:
    """Parse the level of a request.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown one.
    """
    if text not in list(FailOn):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A check fails on {', '.join(FailOn)}; not on {text!r}.")
    return FailOn(text)


def require_passable(reasons: Reasons, strictness: Strictness) -> None:
    """Refuse to accept a finding that the strict mode cannot let pass.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for such a finding, unless the strict mode is off.
    """
    for name in reasons:
        if name in ALWAYS_REFUSED_IF_STRICT and strictness is not Strictness.OFF:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The strict mode cannot let {name} pass, because it changes what the PKCS#11 module offers. "
                "To accept this finding, turn the strict mode off for the test.",
            )


def failure_of(findings: Sequence[Finding], test: str) -> Failure | None:
    """Describe the findings that fail a test; None if there are none."""
    if not findings:
        return None

    places = dict.fromkeys(place for finding in findings for place in finding["places"])
    return Failure(
        text="\n".join(failure_lines(findings, test)),
        names=[finding["row"] for finding in findings],
        refusals=[finding["row"] for finding in findings if finding["refusals"]],
        places=list(places),
    )
