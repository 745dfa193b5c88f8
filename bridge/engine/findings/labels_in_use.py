"""Observe the persistent keys that a program gives the label of another key. Not thread-safe."""

from __future__ import annotations

from bridge.engine.findings.callers import Recent
from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome

_FINDING = "label-in-use"


class LabelsInUse:
    """Counts each such key at once, and again with a better place if the program's client knows one."""

    def __init__(self, observations: ObservationCounts) -> None:
        self._observations = observations
        self._first_places = Recent[int, str]()

    def given(self, handle: int, place: str = "") -> None:
        """Observe that a key has got a label that exists."""
        self._observations.add(Observation(_FINDING, "", place))
        self._first_places.keep(handle, place)

    def locate(self, handle: int, place: str) -> None:
        """Note where the program has made a persistent key, of any label."""
        if handle in self._first_places:
            first_place = self._first_places.pop(handle)
            self._observations.add(Observation(_FINDING, "", place))
            self._observations.add(Observation(_FINDING, "", first_place, Outcome.WITHDRAWN))
