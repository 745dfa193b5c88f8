"""Judge each test by its own uses, so that a finding fails the test that caused it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.rules.table import ALWAYS_REFUSED_IF_STRICT
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.acceptance import Reasons, checked_reasons, with_reasons
from bridge.production.report import FailOn, collect, failing_findings
from bridge.production.report_formats import failure_lines
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import home_strictness
from bridge.store.home.accepted_rows import set_accepted
from bridge.store.home.use_counts import Observation
from bridge.testing.run_report import Rows, rows_of, uses_of, with_test_name

__all__ = ["FailOn", "Failure", "Judge"]


@dataclass(frozen=True)
class Failure:
    """The findings that fail a test.

    Attributes:
        text: one line of summary, then each finding with its remedy. The caller adds how to accept one.
        names: the rows, the gravest first.
        places: in the user's program, as the doors have recorded them. Some rows have none.
    """

    text: str
    names: Sequence[str]
    places: Sequence[str]


class Judge:
    """Judges the tests that use a home, one after another. Not thread-safe.

    A check takes the counts out of the home, so that nothing that a later test does can change them, and each process
    starts its search for habits anew. From then on, only :meth:`rows` has all uses.
    """

    def __init__(self, home: Path) -> None:
        self._home = home
        self._reasons: Reasons = {}
        self._unchecked = Counter[Observation]()
        self._checked = Counter[Observation]()

    def accept(self, reasons: Reasons) -> None:
        """Replace the accepted findings, for the uses from now on. The strict mode lets them pass.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown row, a blank reason, or a row that this strict HSM cannot let
                pass. Nothing has changed then.
        """
        reasons = checked_reasons(reasons)
        if reasons == self._reasons:
            return
        require_passable(reasons, home_strictness(self._home))

        self._take_uses()
        with translate_errors(self._home):
            set_accepted(self._home, reasons)
        self._reasons = reasons

    def check(self, test: str, fail_on: FailOn) -> Failure | None:
        """Judge the uses since the previous check; ``test`` becomes the place of those that have none.

        Returns:
            None if the test passes.

        Raises:
            HsmError: if the home cannot be read.
        """
        self._take_uses()
        uses = self._unchecked
        self._unchecked = Counter()
        self._checked.update(_placed_in(test, uses))
        return failure_of(uses, test, fail_on)

    def rows(self) -> Rows:
        """Return all uses so far, for the report of the run."""
        unchecked = self._unchecked + with_reasons(collect(self._home), self._reasons)

        # The test's name is in a file, because an older command would reject it in a request.
        file = self._home / "test"
        test = ""
        if file.exists():
            test = file.read_text("utf-8", "replace")
        return rows_of(self._checked + _placed_in(test, unchecked))

    def _take_uses(self) -> None:
        taken = collect(self._home, take=True)
        self._unchecked.update(with_reasons(taken, self._reasons))


def _placed_in(test: str, uses: Counter[Observation]) -> Counter[Observation]:
    rows = with_test_name(test, rows_of(uses))
    return uses_of(rows)


def require_passable(reasons: Reasons, strictness: Strictness) -> None:
    """Refuse to accept a row that the strict mode cannot let pass.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for such a row, unless the strict mode is off.
    """
    for name in reasons:
        if name in ALWAYS_REFUSED_IF_STRICT and strictness is not Strictness.OFF:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The strict mode cannot let {name} pass, because it changes what the PKCS#11 module offers. "
                "To accept this finding, turn the strict mode off for the test.",
            )


def failure_of(uses: Iterable[Observation], test: str, fail_on: FailOn) -> Failure | None:
    """Judge the uses of one test; None if it passes."""
    findings = failing_findings(list(uses), fail_on)
    if not findings:
        return None

    places = dict.fromkeys(place for finding in findings for place in finding["places"])
    return Failure(
        text="\n".join(failure_lines(findings, test)),
        names=[finding["row"] for finding in findings],
        places=list(places),
    )
