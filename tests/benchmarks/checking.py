"""Measure limits until each is met, missed, or has had enough turns."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from itertools import islice

from benchmarks.tasks import Setup
from benchmarks.verdicts import Limit, Row, Verdict
from bridge.speed.measured_hsm import NotInstalled
from bridge.speed.measurement import Effort
from bridge.speed.turns import take_turns

EFFORT = Effort(5, 0.1)  # Short turns lie close together, so the machine's speed changes little between them.

# An undecided limit gets this many rounds, and at least the time of this many short turns.
_UNDECIDED_ROUNDS = 12
_UNDECIDED_TURNS = 80
_FACTOR_FOR_LIKELY_MISS = 3


def check(limits: Iterable[Limit], effort: Effort, clock: Callable[[], float] = time.monotonic) -> Iterator[Row]:
    """Yield the result for each limit, after at least ``effort.rounds`` rounds. A miss needs :func:`confirm`."""
    with Setup(effort.seconds) as setup:
        for limit in limits:
            yield _measure(limit, setup, effort, clock)


def confirm(row: Row, effort: Effort) -> Row:
    """Measure a missed limit again, with new processes. Return any other result as it is.

    Call it at the end of a run. A JVM can be slow for all its life, and a shared machine for minutes, so the rounds of
    one measurement do not show that noise.
    """
    if row.verdict is not Verdict.MISSED:
        return row

    (second,) = check([row.limit], effort)
    return second


def _measure(limit: Limit, setup: Setup, effort: Effort, clock: Callable[[], float]) -> Row:
    try:
        theirs = limit.theirs.turn(setup)
        ours = limit.ours.turn(setup)
    except NotInstalled as missing:
        return Row(limit, note=missing.message)
    note = limit.ours.note(setup, *limit.ours.arguments)

    began = clock()
    rounds = take_turns([ours, theirs])
    row = Row(limit, list(islice(rounds, effort.rounds)), note)
    while _needs_another_round(row, (clock() - began) / effort.seconds):
        row = Row(limit, [*row.rounds, next(rounds)], note)
    return row


def _needs_another_round(row: Row, time_in_turns: float) -> bool:
    if row.verdict is not Verdict.TOO_NOISY:
        return False

    factor = 1 if row.limit.allows(row.value) else _FACTOR_FOR_LIKELY_MISS
    return len(row.rounds) < factor * _UNDECIDED_ROUNDS or time_in_turns < factor * _UNDECIDED_TURNS
