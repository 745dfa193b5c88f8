"""Measure the rates of contenders, and format them."""

from __future__ import annotations

import functools
import statistics
from collections.abc import Callable, Sequence
from itertools import islice
from typing import Any, NamedTuple

from bridge.speed.contenders import Contender
from bridge.speed.operations import BUFFER, MIB, OPERATIONS, TRANSPORTS, Case
from bridge.speed.turns import Turn, take_turns

_WARM_UP_BATCHES = 3
_WARM_UP_CALLS = 10_000  # After this many calls, a JVM has fully compiled the code.
_MAX_WARM_UP_FACTOR = 2  # The warm-up takes at most this many times as long as the measurement.


class Result(NamedTuple):
    """Operations per second by contender and round. ``unable`` lists the contenders that do not support the case."""

    case: Case
    rates: dict[str, list[float]]
    unable: tuple[str, ...] = ()

    def rate(self, name: str) -> float:
        """Return a contender's median rate."""
        return statistics.median(self.rates[name])

    def time_ratio(self, ours: str, theirs: str) -> float:
        """Return our time per operation divided by theirs."""
        return self.rate(theirs) / self.rate(ours)


def spread(values: Sequence[float]) -> float:
    """Return the range of the values as a fraction of their median."""
    return (max(values) - min(values)) / statistics.median(values)


class Effort(NamedTuple):
    """The length of a measurement: the number of rounds, and the seconds per contender in each round."""

    rounds: int
    seconds: float


Progress = Callable[[str, int, int], None]  # current task, steps done, total steps


def measure(cases: Sequence[Case], contenders: Sequence[Contender], effort: Effort, progress: Progress) -> list[Result]:
    """Measure each case with all contenders that support it."""
    # Run everything once, so that an error comes before the long measurement.
    for case in cases:
        for contender in contenders:
            if contender.warms_up and contender.supports(case):
                contender.rate(case, 0)

    results = []
    for number, case in enumerate(cases):
        capable = [contender for contender in contenders if contender.supports(case)]
        progress(str(case), number, len(cases))
        rates = _rates_in_turns(case, capable, effort)
        unable = tuple(contender.name for contender in contenders if contender not in capable)
        results.append(Result(case, rates, unable))
    return results


def _rates_in_turns(case: Case, contenders: Sequence[Contender], effort: Effort) -> dict[str, list[float]]:
    """Return the rate of each contender in each round."""
    turns = [functools.partial(contender.rate, case, effort.seconds) for contender in contenders]
    for contender, turn in zip(contenders, turns, strict=True):
        if contender.warms_up:
            warm_up(turn, case, effort)

    rounds = list(islice(take_turns(turns), effort.rounds))
    return {contender.name: [rates[place] for rates in rounds] for place, contender in enumerate(contenders)}


def warm_up(turn: Turn, case: Case, effort: Effort) -> None:
    """Run a case until the JVM has compiled it. ``turn`` runs one turn and returns its rate."""
    pieces = 1
    is_stream = OPERATIONS[case.operation].sizes[0] >= MIB
    if is_stream:
        pieces = max(1, case.size // BUFFER)

    calls = 0.0
    for batch in range(_MAX_WARM_UP_FACTOR * effort.rounds):
        if batch >= _WARM_UP_BATCHES and calls >= _WARM_UP_CALLS:
            return
        calls += turn() * effort.seconds * pieces


def table(results: Sequence[Result]) -> str:
    """Format results with one block per case and one line per contender."""
    return "\n\n".join(_format_result(result) for result in results)


def _format_result(result: Result) -> str:
    ours = [name for name in TRANSPORTS if name in result.rates]
    peers = [name for name in result.rates if name not in TRANSPORTS]

    heading = f"  {'':<14}{'time':>12}{'a second':>14}{'spread':>9}"
    if peers:
        heading += "".join(f"{each} / it".rjust(17) for each in ours)
    lines = [f"{result.case}: {OPERATIONS[result.case.operation].title}", heading]

    for name in [*ours, *peers]:
        deviation = f"±{spread(result.rates[name]) / 2:.0%}"
        line = f"  {name:<14}{time_text(1 / result.rate(name)):>12}{_rate_text(result, name):>14}{deviation:>9}"
        if name in peers:
            line += "".join(f"{result.time_ratio(each, name):>17.2f}" for each in ours)
        lines.append(line)

    lines += [f"  {name:<14}does not support this" for name in result.unable]
    return "\n".join(line.rstrip() for line in lines)


def time_text(seconds: float) -> str:
    """Format the time per operation; with several threads, the inverse of their total rate."""
    microseconds = 1e6 * seconds
    if microseconds >= 10_000:
        return f"{microseconds / 1000:,.1f} ms"
    return f"{microseconds:,.1f} µs"


def _rate_text(result: Result, name: str) -> str:
    rate = result.rate(name)
    if result.case.size >= MIB:
        return f"{rate * result.case.size / MIB:,.0f} MiB"
    return f"{rate:,.0f}"


def as_json(results: Sequence[Result]) -> list[dict[str, Any]]:
    """Return results for ``--json``. Rates are operations per second, and ``time_ratios`` are ours to theirs."""
    return [_result_as_json(result) for result in results]


def _result_as_json(result: Result) -> dict[str, object]:
    contenders = {
        name: {"rate": result.rate(name), "spread": spread(rates), "rates": rates}
        for name, rates in result.rates.items()
    }

    peers = [name for name in result.rates if name not in TRANSPORTS]
    time_ratios = {}
    for ours in TRANSPORTS:
        if ours in result.rates:
            time_ratios[ours] = {peer: result.time_ratio(ours, peer) for peer in peers}

    return {
        "operation": result.case.operation,
        "size": result.case.size,
        "threads": result.case.threads,
        "contenders": contenders,
        "unable": list(result.unable),
        "time_ratios": time_ratios,
    }
