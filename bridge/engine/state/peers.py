"""The interface between an HSM and the other HSMs of its cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Protocol

from bridge.engine.model.objects import HsmObject
from bridge.engine.state.storage import Record


class MembershipChanged(Exception):
    """The HSM's membership changed after a cluster's session began to use it; the operation did nothing."""


class Peers(Protocol):
    """The other HSMs of a cluster, from the view of one of them."""

    def count_accepting(self, owner: str) -> int:
        """Return the number of reachable peers that accept new token keys of a crypto user."""

    def count_copies(self, keys: Sequence[HsmObject], minimum: int) -> Mapping[int, int]:
        """Copy the keys that too few HSMs have; return the number of copies of each remaining key, by handle."""

    def lock(self) -> AbstractContextManager[object]:
        """Block other changes of token keys in the whole cluster."""

    def replicate(self, put: Sequence[Record], deleted: Sequence[Record]) -> None:
        """Apply a change to the reachable peers; the caller holds :meth:`lock`."""
