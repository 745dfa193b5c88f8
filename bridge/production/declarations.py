"""What a team declares about findings, with its reasons.

A declaration becomes a part of the observations. So it travels with the counts, and applies only to what happened
while it was in force.
"""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FINDINGS, RETIRED

Reasons = Mapping[str, str]
"""The reason for each finding."""

ACCEPTED = "accepted"
EXPECTED = "expected"

TOO_FEW_HSMS = "too-few-hsms"
TESTED_ALGORITHM = "tested-algorithm"

_CONCLUDED = frozenset({TOO_FEW_HSMS, TESTED_ALGORITHM})
"""Nobody observes these findings, so accepting one is an observation of its own."""

_MAX_NAME_LENGTH = 64  # of an unknown finding in a message


class Declarations(NamedTuple):
    """The findings that do no harm, and the refusals that the program is meant to meet."""

    accepted: Reasons = MappingProxyType({})
    expected: Reasons = MappingProxyType({})

    def applied_to(self, observations: Mapping[Observation, int]) -> Counter[Observation]:
        """Return the observations, with ``KIND: REASON`` on those of the declared findings."""
        marked = Counter[Observation]()
        for observation, count in observations.items():
            marked[self._marked(observation)] += count
        if observations:
            for name in _CONCLUDED & self.accepted.keys():
                marked[self._marked(Observation(name, outcome=ACCEPTED))] = 1
        return marked

    def _marked(self, observation: Observation) -> Observation:
        name = observation.name
        if name in self.accepted and not observation.declared.startswith(ACCEPTED):
            return observation._replace(declared=f"{ACCEPTED}: {self.accepted[name]}")
        if name in self.expected and not observation.declared:
            return observation._replace(declared=f"{EXPECTED}: {self.expected[name]}")
        return observation


def checked_reasons(reasons: Mapping[str, object]) -> dict[str, str]:
    """Return the reasons, each on one line, without those of retired findings.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown finding or a blank reason.
    """
    checked = {}
    for name, reason in reasons.items():
        if name in RETIRED:
            continue
        if name not in FINDINGS:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, _unknown_finding(str(name)))
        if not isinstance(reason, str) or not reason.strip():
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The finding {name} is accepted or expected without a reason: say why it does no harm.",
            )
        checked[name] = " ".join(reason.split())
    return checked


def parse_reasons(texts: Iterable[str]) -> dict[str, str]:
    """Parse texts of the form ``NAME=REASON``.

    Raises:
        HsmError: as :func:`checked_reasons`.
    """
    reasons = {}
    for text in texts:
        name, _, reason = text.partition("=")
        reasons[name.strip()] = reason
    return checked_reasons(reasons)


def _unknown_finding(name: str) -> str:
    name = name[:_MAX_NAME_LENGTH]
    sentences = [f"There is no finding {name!r} to accept or expect."]
    if nearest := difflib.get_close_matches(name.lower(), FINDINGS, n=1):
        sentences.append(f"Did you mean {nearest[0]}?")
    sentences.append("`hsmbridge report --table` lists all names.")
    return " ".join(sentences)
