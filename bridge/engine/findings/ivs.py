"""Observe the IVs that the HSM makes for AES-GCM, and whether the program reads them."""

from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import NOWHERE, Place

UNREAD_IV = Observation("gcm-iv-not-read")
"""Each encryption is counted as this at once, because the program may end at any time."""

HAS_NO_IV = "it has passed none either"
"""The detail of an encryption by a program that has no other IV to mistake for the HSM's."""


def read_iv(observations: ObservationCounts, detail: str = "", place: Place = NOWHERE) -> None:
    """Observe that an encryption no longer waits for the program, unless it was before the last clearing."""
    made = observations.counter(Observation(UNREAD_IV.name, detail, place))
    read = observations.counter(Observation(UNREAD_IV.name, detail, place, Outcome.IV_READ))
    # No call between comparing and counting: at a call, Python may switch to another thread.
    if read[0] < made[0]:
        read[0] += 1


def locate_iv(observations: ObservationCounts, detail: str, place: Place) -> None:
    """Count an encryption at the place that its client has found, instead of without one."""
    read_iv(observations)
    observations.add(Observation(UNREAD_IV.name, detail, place))
