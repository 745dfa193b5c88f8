"""Measure contenders in turns, so that a slow moment of the machine hits them all, and lay the results out."""

from __future__ import annotations

import functools
import statistics
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from bridge.speed.contenders import Contender
from bridge.speed.operations import BUFFER, MIB, OPERATIONS, TRANSPORTS, Case

FEWEST_ROUNDS = 5
_WARM_UP_BATCHES = 3
_WARM_UP_CALLS = 10_000
"""How often a JVM must run something before it has compiled it as well as it can."""
_WARM_UP_ROUNDS = 2
"""How many times as long as it is measured a contender may take to warm up."""


class Result(NamedTuple):
    """The rates of a case: how often a second each contender did it, round by round, and who is ``unable`` to."""

    case: Case
    rates: dict[str, list[float]]
    unable: tuple[str, ...] = ()

    def rate(self, name: str) -> float:
        """Return a contender's median rate."""
        return statistics.median(self.rates[name])

    def spread(self, name: str) -> float:
        """Return by how much of the median a contender's best round differs from its worst."""
        return spread(self.rates[name])

    def time_ratio(self, ours: str, theirs: str) -> Ratio:
        """Return the ratio of the times that one operation takes; that of the rates is the reverse one."""
        return ratio(self.rates[theirs], self.rates[ours])


class Ratio(NamedTuple):
    """The ratio of two contenders' medians, and the :func:`spread` of the rounds' ratios."""

    value: float
    spread: float


def ratio(some: Sequence[float], others: Sequence[float]) -> Ratio:
    """Compare what was measured of two contenders, round by round."""
    rounds = [one / other for one, other in zip(some, others, strict=True)]
    return Ratio(statistics.median(some) / statistics.median(others), spread(rounds))


def spread(values: Sequence[float]) -> float:
    """Return by how much of their median the largest of some values differs from the smallest."""
    return (max(values) - min(values)) / statistics.median(values)


class Effort(NamedTuple):
    """The length of a measurement: how many turns each contender has, and the seconds of each."""

    rounds: int = FEWEST_ROUNDS
    seconds: float = 1.0


Progress = Callable[[str, int, int], None]
"""Told what is measured now, how many turns are over, and how many there are."""


def measure(cases: Sequence[Case], contenders: Sequence[Contender], effort: Effort, progress: Progress) -> list[Result]:
    """Let the contenders take turns at each case; return for each the rates of those that do it."""
    # Everything once, so that a refusal comes before the long measurement.
    for case in cases:
        for contender in contenders:
            if contender.warms_up and contender.does(case):
                contender.rate(case, 0)
    results = []
    for number, case in enumerate(cases):
        able = [contender for contender in contenders if contender.does(case)]
        progress(str(case), number, len(cases))
        for contender in able:
            if contender.warms_up:
                warm_up(functools.partial(contender.rate, case, effort.seconds), case, effort)
        rates: dict[str, list[float]] = {contender.name: [] for contender in able}
        for turn in range(effort.rounds if able else 0):
            first = turn % len(able)
            for contender in [*able[first:], *able[:first]]:
                rates[contender.name].append(contender.rate(case, effort.seconds))
        results.append(Result(case, rates, tuple(each.name for each in contenders if each not in able)))
    return results


def warm_up(turn: Callable[[], float], case: Case, effort: Effort) -> None:
    """Let a JVM get quick at a case; ``turn`` runs one turn, and returns its rate."""
    streams = OPERATIONS[case.operation].sizes[0] >= MIB
    pieces = max(1, case.size // BUFFER) if streams else 1
    calls = 0.0
    for batch in range(_WARM_UP_ROUNDS * effort.rounds):
        if batch >= _WARM_UP_BATCHES and calls >= _WARM_UP_CALLS:
            return
        calls += turn() * effort.seconds * pieces


def table(results: Sequence[Result]) -> str:
    """Lay results out: a block a case, a line a contender, and what our times are of its."""
    return "\n\n".join(_block(result) for result in results)


def _block(result: Result) -> str:
    ours = [name for name in TRANSPORTS if name in result.rates]
    peers = [name for name in result.rates if name not in TRANSPORTS]
    compared = ours if peers else []
    lines = [f"{result.case}: {OPERATIONS[result.case.operation].title}"]
    heads = "".join(f"{f'{each} / it':>17}" for each in compared)
    lines.append(f"  {'':<14}{'time':>12}{'a second':>14}{'spread':>9}{heads}")
    for name in [*ours, *peers]:
        ratios = (f"{result.time_ratio(each, name).value:.2f}" if name in peers else "" for each in compared)
        lines.append(
            f"  {name:<14}{_time(result, name):>12}{_rate(result, name):>14}{f'±{result.spread(name) / 2:.0%}':>9}"
            + "".join(f"{ratio:>17}" for ratio in ratios)
        )
    lines += [f"  {name:<14}does not do this" for name in result.unable]
    return "\n".join(line.rstrip() for line in lines)


def _time(result: Result, name: str) -> str:
    """Return what one operation takes: with several threads, of all of them together."""
    microseconds = 1e6 / result.rate(name)
    return f"{microseconds / 1000:,.1f} ms" if microseconds >= 10_000 else f"{microseconds:,.1f} µs"


def _rate(result: Result, name: str) -> str:
    rate = result.rate(name)
    if result.case.size >= MIB:
        return f"{rate * result.case.size / MIB:,.0f} MiB"
    return f"{rate:,.0f}"


def as_json(results: Sequence[Result]) -> list[dict[str, Any]]:
    """Return results as JSON holds them; rates are operations a second, ``time_ratios`` ours to theirs."""
    return [
        {
            "operation": result.case.operation,
            "size": result.case.size,
            "threads": result.case.threads,
            "contenders": {
                name: {"rate": result.rate(name), "spread": result.spread(name), "rates": rates}
                for name, rates in result.rates.items()
            },
            "unable": list(result.unable),
            "time_ratios": {
                ours: {name: result.time_ratio(ours, name).value for name in result.rates if name not in TRANSPORTS}
                for ours in TRANSPORTS
                if ours in result.rates
            },
        }
        for result in results
    ]
