"""Judge each test by its own observations, so that a finding fails the test that caused it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import ALWAYS_REFUSED_IF_STRICT, FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.declarations import Reasons
from bridge.production.judge import FailOn, Finding, judge
from bridge.production.report_text import failure_lines
from bridge.quoting import printable
from bridge.testing.failure_clues import failure_clues

Source = Callable[[], Counter[Observation]]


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

    def advice(self, declaration: Callable[[str, Sequence[str]], str]) -> list[str]:
        """Say how to make the test pass. ``declaration`` spells ``accept`` or ``expect`` for some names."""
        lines = []
        if self.refusals:
            lines.append(f"If you expect this error, add: {declaration('expect', self.refusals)}")
        if self._acceptable():
            lines.append(f"If it does no harm, accept it: {declaration('accept', self._acceptable())}")
        return lines

    def _acceptable(self) -> list[str]:
        """Return the names that a team may want to accept. A loss of data is never harmless."""
        return [name for name in self.names if not FINDINGS[name].loses_data]

    def as_answer(self) -> dict[str, str]:
        """Return the failure for a test in another language, with a line for each item of a list."""
        return {
            "text": self.text,
            "names": "\n".join(self.names),
            "acceptable": "\n".join(self._acceptable()),
            "refusals": "\n".join(self.refusals),
            "places": "\n".join(map(printable, self.places)),
        }


class Check:
    """Judges one test, however often it is asked.

    Attributes:
        sources: each returns what the test has done somewhere so far, with the declarations that apply.
    """

    def __init__(self, test: str, fail_on: FailOn, sources: Iterable[Source] = ()) -> None:
        """``test`` becomes the place of the findings that have none."""
        self.fail_on = fail_on
        self.sources = list(sources)
        self._test = test
        self._reported: list[Finding] = []

    def new_failure(self) -> Failure | None:
        """Return the findings that fail the test, and that no earlier call has returned; None if there are none.

        Raises:
            HsmError: if a source cannot be read.
        """
        failing = judge(self._observations()).failing(self.fail_on)
        findings = [finding for finding in failing if finding not in self._reported]
        self._reported = failing
        if not findings:
            return None

        places = dict.fromkeys(place for finding in findings for place in finding["places"])
        return Failure(
            text="\n".join(failure_lines(findings, self._test)),
            names=[finding["row"] for finding in findings],
            refusals=[finding["row"] for finding in findings if finding["refusals"]],
            places=list(places),
        )

    def clues(self, failure: str) -> str:
        """Describe what else may explain the test's own error; empty if there is nothing."""
        try:
            return failure_clues(failure, self._observations(), [finding["row"] for finding in self._reported])
        except HsmError:  # the test must keep its own failure, and its teardown reports this one
            return ""

    def _observations(self) -> Counter[Observation]:
        return sum((source() for source in self.sources), Counter[Observation]())


def report_at_close(failure: Failure | None, thrown: BaseException | None) -> None:
    """Raise the findings of something that a Python program has closed, or add them to the error that ends its block.

    Raises:
        AssertionError: with the findings, unless there is such an error.
    """
    if failure is None:
        return

    text = "\n".join([failure.text, "", *failure.advice(_as_argument)])
    if not isinstance(thrown, Exception):
        raise AssertionError(text)
    thrown.add_note(text)


def _as_argument(verb: str, names: Sequence[str]) -> str:
    return f"{verb}={dict.fromkeys(names, 'REASON')}"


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
