"""Limits, their results, and the rule for a miss.

Each round gives one ratio, and a result is their median. Its confidence interval is that of the sign test, which
assumes no distribution: each ratio is as likely to lie below the true median as above it.
"""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from enum import StrEnum
from typing import NamedTuple

from benchmarks.tasks import Task

# One wrong miss among some sixty limits fails a whole run, so a miss needs more evidence.
_RISK_OF_WRONG_MISS = 1 / 1000  # needs ten rounds or more
_RISK_OF_WRONG_MET = 1 / 32  # needs five


class Limit(NamedTuple):
    """A bound for the ratio of two tasks: a maximum for times if ``of_time``, otherwise a minimum for rates.

    Without a bound, the ratio is only shown. With ``in_seconds``, JSON has our time as the value, not the ratio.
    """

    ours: Task
    theirs: Task
    bound: float | None = None
    of_time: bool = True
    in_seconds: bool = False

    def allows(self, ratio: float) -> bool:
        """Return whether a ratio is within the bound."""
        if self.bound is None:
            return True
        if self.of_time:
            return ratio <= self.bound
        return ratio >= self.bound


def time_at_most(bound: float, ours: Task, theirs: Task) -> Limit:
    """Limit our time divided by theirs."""
    return Limit(ours, theirs, bound)


def rate_at_least(bound: float, ours: Task, theirs: Task) -> Limit:
    """Limit our rate divided by theirs."""
    return Limit(ours, theirs, bound, of_time=False)


class Verdict(StrEnum):
    """What a run shows about a limit."""

    MET = "met"
    MISSED = "missed"
    TOO_NOISY = "too noisy"
    NO_LIMIT = "without a limit"
    NOT_MEASURED = "not measured"


class Row(NamedTuple):
    """The result for a limit: our seconds and theirs in each round. If there is no round, ``note`` says why."""

    limit: Limit
    rounds: Sequence[Sequence[float]] = ()
    note: str = ""

    @property
    def ratios(self) -> list[float]:
        """Each round's ratio, of times or of rates as the limit has it."""
        if self.limit.of_time:
            return [ours / theirs for ours, theirs in self.rounds]
        return [theirs / ours for ours, theirs in self.rounds]

    @property
    def value(self) -> float:
        """The median ratio."""
        return statistics.median(self.ratios)

    @property
    def seconds(self) -> float:
        """Our median time."""
        return statistics.median(ours for ours, _ in self.rounds)

    @property
    def interval(self) -> tuple[float, float]:
        """The confidence interval that must lie within the bound."""
        return median_interval(self.ratios, _RISK_OF_WRONG_MET)

    @property
    def verdict(self) -> Verdict:
        """Met or missed only if the distance from the bound is larger than the noise."""
        if not self.rounds:
            return Verdict.NOT_MEASURED
        if self.limit.bound is None:
            return Verdict.NO_LIMIT

        if all(map(self.limit.allows, self.interval)):
            return Verdict.MET
        if not any(map(self.limit.allows, median_interval(self.ratios, _RISK_OF_WRONG_MISS))):
            return Verdict.MISSED
        return Verdict.TOO_NOISY


def median_interval(ratios: Sequence[float], risk: float) -> tuple[float, float]:
    """Return bounds for the true median, of which each is wrong with at most this probability.

    With too few ratios, they are 0 and infinity.
    """
    count = len(ratios)
    rank = 0
    outcomes = 1  # in which at most `rank` ratios lie below the true median
    while outcomes / 2**count <= risk:
        rank += 1
        outcomes += math.comb(count, rank)

    ordered = [0.0, *sorted(ratios), math.inf]
    return ordered[rank], ordered[-1 - rank]
