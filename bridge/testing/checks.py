"""Judge each test by its own observations, so that a finding fails the test that caused it."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.places import NOWHERE, Frame, place_from_fields
from bridge.engine.findings.rules.table import ABOUT_THE_MACHINE, ABOUT_THE_SET_UP, ALWAYS_REFUSED_IF_STRICT, FINDINGS
from bridge.engine.findings.scopes import name_of
from bridge.engine.findings.strict_mode import Strictness, names_strict_refusal
from bridge.production.declarations import Reasons
from bridge.production.judge import HANDLED, FailOn, Finding, judge
from bridge.production.report import report_of
from bridge.production.report_text import failure_lines, lines_of_test
from bridge.production.report_words import narrowest_subjects
from bridge.quoting import printable
from bridge.testing.failure_clues import failure_clues

Source = Callable[[], Counter[Observation]]


@dataclass(frozen=True)
class Failure:
    """The findings that fail a test, the gravest first.

    Attributes:
        text: one line of summary, then each finding with its remedy. The caller adds how to accept one.
    """

    text: str
    findings: Sequence[Finding]

    @property
    def names(self) -> list[str]:
        """Those of the findings."""
        return [finding["row"] for finding in self.findings]

    @property
    def refusals(self) -> list[str]:
        """The names of those whose refusal the program has met, which the test can expect."""
        return [finding["row"] for finding in self.findings if finding["refusals"]]

    def advice(self, declaration: Callable[[str, Sequence[str]], str], *, is_narrow: bool = False) -> list[str]:
        """Say how to make the test pass.

        Args:
            declaration: spells ``accept`` or ``expect`` for some subjects.
            is_narrow: whether those have scopes, as they should if the declaration is for more than one test.
        """
        lines = []
        for verb, condition, names in (
            ("expect", "If you expect this error, add", self.refusals),
            ("accept", "If it does no harm, accept it", self._acceptable()),
        ):
            if names:
                lines.append(f"{condition}: {declaration(verb, self._subjects(names) if is_narrow else names)}")
        return lines

    def lines_for_file(self, error: str) -> list[str]:
        """Return the narrowest lines of hsmbridge.properties, for the findings that name a class.

        Args:
            error: what has ended the test. If that is the strict mode's refusal, expecting it would not help.
        """
        scoped = [each["row"] for each in self.findings if each["scopes"] and each["row"] in self._acceptable()]
        caught = [name for name in self.refusals if not names_strict_refusal(error, name)]
        return [
            f"{'expect' if name_of(subject) in caught else 'accept'}.{subject} = REASON"
            for subject in self._subjects(scoped)
        ]

    def _subjects(self, names: Collection[str]) -> list[str]:
        findings = (each for each in self.findings if each["row"] in names)
        return list(dict.fromkeys(subject for each in findings for subject in narrowest_subjects(each)))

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
            "subjects": "\n".join(self._subjects(self.names)),
            "frames": "\n".join("\t".join(map(printable, frame)) for frame in self._frames()),
            **switches_by_tool(self.findings),
        }

    def _frames(self) -> list[Frame]:
        """Return the lines of the first place, as a stack trace."""
        places = (place_from_fields(each["place"]) for finding in self.findings for each in finding["locations"])
        return [frame for frame in next(places, NOWHERE).frames if frame.file]


def switches_by_tool(findings: Iterable[Finding]) -> dict[str, str]:
    """Return the switches that the remedies ask for, as lines of hsmbridge.properties have them."""
    switches = defaultdict[str, dict[str, None]](dict)
    for each in (switch for finding in findings for switch in finding["switches"]):
        switches[each["tool"]][each["switch"]] = None
    return {tool: " ".join(its) for tool, its in switches.items()}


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

        return Failure("\n".join(failure_lines(findings, self._test)), findings)

    def notes(self) -> list[str]:
        """Return a line for each finding and note, whether it fails the test or not."""
        observations = self._observations()
        return lines_of_test(report_of(observations)) if any(map(_is_about_program, observations)) else []

    def answer(self) -> dict[str, str]:
        """Return :meth:`new_failure` and :meth:`notes` for a test in another language."""
        failure = self.new_failure()
        notes = self.notes()
        return (failure.as_answer() if failure else {}) | ({"notes": "\n".join(notes)} if notes else {})

    def other_refusals(self) -> list[Finding]:
        """Return the refusals that the program has met and not handled, but that do not fail the test."""
        with suppress(HsmError):  # as in :meth:`clues`
            findings = judge(self._observations()).findings
            met = [each for each in findings if each["refusals"] and each["section"] != HANDLED]
            return [each for each in met if each not in self._reported]
        return []

    def clues(self, failure: str) -> str:
        """Describe what else may explain the test's own error; empty if there is nothing."""
        try:
            return failure_clues(failure, self._observations(), [finding["row"] for finding in self._reported])
        except HsmError:  # the test must keep its own failure, and its teardown reports this one
            return ""

    def _observations(self) -> Counter[Observation]:
        return sum((source() for source in self.sources), Counter[Observation]())


def _is_about_program(observation: Observation) -> bool:
    """Most tests have no such observation, and need no report."""
    return observation.name in FINDINGS and observation.name not in ABOUT_THE_MACHINE | ABOUT_THE_SET_UP


def report_at_close(failure: Failure | None, thrown: BaseException | None) -> None:
    """Raise the findings of something that a Python program has closed, or add them to the error that ends its block.

    Raises:
        AssertionError: with the findings, unless there is such an error.
    """
    if failure is None:
        return

    text = "\n".join([failure.text, "", *failure.advice(_as_argument, is_narrow=True)])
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
    for name in map(name_of, reasons):
        if name in ALWAYS_REFUSED_IF_STRICT and strictness is not Strictness.OFF:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The strict mode cannot let {name} pass, because it changes what the PKCS#11 module offers. "
                "To accept this finding, turn the strict mode off for the test.",
            )
