"""Observe the findings about a new key. Its client says only afterwards where the program has made it."""

from __future__ import annotations

from bridge.engine.findings.callers import CALLER, Recent
from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import Place

ABOUT_NEW_KEYS = frozenset(
    {
        "cbc-unwrap-zero-iv",
        "ecdh-plain-key",
        "fixed-attribute",
        "id-in-use",
        "label-in-use",
        "ml-dsa-import",
        "not-sensitive",
        "software-key-in-init",
        "unwrap-without-trust",
    }
)

_MAX_WAITING = 16  # of one thread; a pair has a few


class NewKeys:
    """Counts each such finding again with a better place, if the program's client knows one. Not thread-safe.

    The strict mode refuses a call before it knows the place. If the finding is accepted there, the client calls again.

    Attributes:
        threads: for a thread, the findings of its latest call that makes keys.
        refused: for a thread, the finding for which the strict mode has just refused such a call.
        allowed: for a thread and a finding, the place of the call that its client is about to repeat.
    """

    def __init__(self, observations: ObservationCounts) -> None:
        self.threads = Recent[int, list[Observation]]()
        self.refused = Recent[int, str]()
        self.allowed = Recent[tuple[int, str], Place]()
        self._observations = observations

    def found(self, observation: Observation) -> None:
        """Note a finding that was just counted."""
        earlier = self.threads.get(CALLER.thread, [])
        self.threads.keep(CALLER.thread, [*earlier[-_MAX_WAITING:], observation])

    def forget(self) -> None:
        """Note that the calling thread begins another call."""
        self.threads.pop(CALLER.thread, None)

    def locate(self, place: Place) -> None:
        """Note where the calling thread has made its key, or has tried to."""
        waiting = self.threads.pop(CALLER.thread, [])
        for observation in waiting if place else ():
            self._observations.add(observation._replace(place=place))
            self._observations.add(observation._replace(outcome=Outcome.WITHDRAWN))
