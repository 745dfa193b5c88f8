"""Measure in turns, so that a slow moment of the machine affects all contenders."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Sequence

Turn = Callable[[], float]
"""Does some work for a moment, and returns what it measured."""


def take_turns(turns: Sequence[Turn]) -> Iterator[list[float]]:
    """Yield each round's results in the order of ``turns``, without end. Each round begins with the next contender."""
    places = range(len(turns))
    for first in itertools.cycle(places):
        results = {place: turns[place]() for place in [*places[first:], *places[:first]]}
        yield [results[place] for place in places]
