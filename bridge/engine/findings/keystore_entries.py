"""Observe the session keys that a program puts into a keystore, and whether it stores them."""

from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import Place

_NEVER_STORED = "keystore-never-stored"


def add_entry(observations: ObservationCounts, place: Place) -> None:
    """Count a key as never stored at once, because the program may end at any time."""
    observations.add(Observation(_NEVER_STORED, "", place))


def settle_entry(observations: ObservationCounts, place: Place) -> None:
    """Observe that a key is stored or destroyed, unless it was added before the last clearing."""
    added = observations.counter(Observation(_NEVER_STORED, "", place))
    settled = observations.counter(Observation(_NEVER_STORED, "", place, Outcome.STORED))
    if settled[0] < added[0]:
        settled[0] += 1
