"""What a team declares about findings, with its reasons.

A declaration becomes a part of the observations. So it travels with the counts, and applies only to what happened
while it was in force.
"""

from __future__ import annotations

import difflib
import re
from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Declared, Observation
from bridge.engine.findings.rules.table import FINDINGS, RETIRED
from bridge.engine.findings.scopes import SCOPE, name_of, subjects_at

Reasons = Mapping[str, str]
"""The reason for each subject; see :mod:`bridge.engine.findings.scopes`."""

ACCEPTED = "accepted"
EXPECTED = "expected"
REJECTED = "rejected"

VERBS = {ACCEPTED: "accept", REJECTED: "reject", EXPECTED: "expect"}
"""How hsmbridge.properties spells each kind."""

LINE = "line"
"""The name of the observation for a line of hsmbridge.properties that was in force."""

TOO_FEW_HSMS = "too-few-hsms"
TESTED_ALGORITHM = "tested-algorithm"

_CONCLUDED = frozenset({TOO_FEW_HSMS, TESTED_ALGORITHM})
"""Nobody observes these findings, so a declaration of one is an observation of its own, with the outcome ACCEPTED."""

_MAX_NAME_LENGTH = 64  # of an unknown finding in a message
_MEMBER_OF_CLASS = re.compile(r"(?:^|\.)[A-Z]\w*\.[a-z]\w*$")  # a method, or the extension of a file


class Declarations(NamedTuple):
    """The findings that do no harm, the refusals that the program is meant to meet, and the notes that must not occur.

    Attributes:
        lines: those of hsmbridge.properties that accept or expect, without their reasons.
    """

    accepted: Reasons = MappingProxyType({})
    expected: Reasons = MappingProxyType({})
    rejected: Reasons = MappingProxyType({})
    lines: frozenset[Declared] = frozenset()

    @classmethod
    def of_file(cls, accepted: Reasons, expected: Reasons, rejected: Reasons = MappingProxyType({})) -> Declarations:
        """Return those of hsmbridge.properties."""
        lines = {Declared(ACCEPTED, each) for each in accepted} | {Declared(EXPECTED, each) for each in expected}
        return cls(accepted, expected, rejected, frozenset(lines))

    def applied_to(self, observations: Mapping[Observation, int]) -> Counter[Observation]:
        """Return the observations, each with the declaration that covers it."""
        marked = Counter[Observation]()
        for observation, count in observations.items():
            marked[self._marked(observation)] += count
        if not observations:
            return marked

        for kind, reasons in ((ACCEPTED, self.accepted), (REJECTED, self.rejected)):  # they have no refusal to expect
            for subject in (each for each in reasons if name_of(each) in _CONCLUDED):
                declared = Declared(kind, subject, reasons[subject])
                marked[Observation(name_of(subject), outcome=ACCEPTED, declared=declared)] = 1
        for line in self.lines:
            marked[Observation(LINE, declared=line)] = 1
        return marked

    def _marked(self, observation: Observation) -> Observation:
        """Accepting wins over rejecting, and that over expecting. An earlier declaration of the same kind stays."""
        if observation.name not in FINDINGS or observation.outcome == ACCEPTED:
            return observation

        for kind, reasons in ((ACCEPTED, self.accepted), (REJECTED, self.rejected), (EXPECTED, self.expected)):
            if observation.declared and observation.declared.kind == kind:
                break
            for subject in subjects_at(observation.name, observation.place) if reasons else ():
                if subject in reasons:
                    return observation._replace(declared=Declared(kind, subject, reasons[subject]))
        return observation


def checked_reasons(reasons: Mapping[str, object]) -> dict[str, str]:
    """Return the reasons, each on one line and by its :func:`checked_subject`, without those of retired findings.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a blank reason, and as :func:`checked_subject`.
    """
    checked = {}
    for written, reason in reasons.items():
        if name_of(str(written)) in RETIRED:
            continue
        subject = checked_subject(str(written))
        if not isinstance(reason, str) or not reason.strip():
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The finding {subject} is accepted or expected without a reason: say why it does no harm.",
            )
        checked[subject] = " ".join(reason.split())
    return checked


def checked_subject(written: str) -> str:
    """Return a subject in its one spelling.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown finding, and for a scope that is no class or package.
    """
    name, has_scope, scope = (part.strip() for part in written.partition("@"))
    if name not in FINDINGS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, _unknown_finding(name))
    if not has_scope:
        return name

    scope = scope.removesuffix(".*").replace("$", ".")
    if not SCOPE.fullmatch(scope) or _MEMBER_OF_CLASS.search(scope):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"After {name}@ comes one package or class, as in {name}@com.example.Signer: no method, file or line.",
        )
    return f"{name}@{scope}"


def parse_reasons(texts: Iterable[str]) -> dict[str, str]:
    """Parse texts of the form ``SUBJECT=REASON``.

    Raises:
        HsmError: as :func:`checked_reasons`.
    """
    reasons = {}
    for text in texts:
        subject, _, reason = text.partition("=")
        reasons[subject.strip()] = reason
    return checked_reasons(reasons)


def _unknown_finding(name: str) -> str:
    name = name[:_MAX_NAME_LENGTH]
    sentences = [f"There is no finding {name!r} to accept or expect."]
    if (start := name.partition(".")[0]) in FINDINGS:
        sentences.append(f"For one class or package, write {start}@com.example.Signer.")
    elif nearest := difflib.get_close_matches(name.lower(), FINDINGS, n=1):
        sentences.append(f"Did you mean {nearest[0]}?")
    sentences.append("`hsmbridge report --table` lists all names.")
    return " ".join(sentences)
