"""Observe the session keys that a program generates in place of a key that it has not found. Not thread-safe."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from bridge.engine.findings.callers import Recent
from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import Place

_FINDING = "data-under-session-key"

_WITH_CIPHERTEXTS = frozenset({"encrypt", "wrap", "decrypt", "unwrap"})
"""Others encrypt for a key pair, so the HSM sees only that it decrypts."""


@dataclass(slots=True)
class _Substitute:
    """A secret or private session key, where it was generated, and how often its use was observed."""

    handle: int
    place: Place
    times_observed: int = 0


class MissingKeys:
    """The labels that one program has not found, and the session keys that have them now."""

    def __init__(self, observations: ObservationCounts) -> None:
        self._observations = observations
        self._substitutes = Recent[int, _Substitute]()
        self.begin_round()

    def begin_round(self) -> None:
        """Forget the searches, which are those of another test. Tests use the session keys of the start-up code."""
        self._labels = Recent[int, None]()  # hashes, because a search may have a label of any length

    def not_found(self, label: str) -> None:
        """Note a search for a label that has found nothing."""
        self._labels.keep(hash(label), None)

    def has_labels(self) -> bool:
        """Return whether :meth:`generated` has anything to do. This needs no lock."""
        return bool(self._labels)

    def generated(self, handle: int, labels: Mapping[int, str], place: Place) -> None:
        """Note a secret or private session key. ``labels`` has its label by its handle, and that of its public key."""
        if any(hash(label) in self._labels for label in labels.values()):
            substitute = _Substitute(handle, place)
            for each in labels:
                self._substitutes.keep(each, substitute)

    def locate(self, handle: int, place: Place) -> None:
        """Note where the program has generated a key."""
        substitute = self._substitutes.get(handle)
        if substitute is not None and not substitute.place.frames:
            substitute.place = place

    def used(self, operation: str, handle: int) -> None:
        """Observe that data depend on a key."""
        substitute = self._substitutes.get(handle)
        if substitute is not None and operation in _WITH_CIPHERTEXTS:
            substitute.times_observed += 1
            self._observations.add(Observation(_FINDING, "", substitute.place))

    def stored(self, handle: int) -> None:
        """Observe that a session key has become persistent."""
        substitute = self._substitutes.get(handle)
        if substitute is None or substitute.handle != handle:
            return

        for half in [half for half, each in self._substitutes.items() if each is substitute]:
            del self._substitutes[half]
        self._observations.add(Observation(_FINDING, "", substitute.place, Outcome.STORED), substitute.times_observed)
