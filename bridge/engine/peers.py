"""The interface between an HSM and the others of its cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from typing import Protocol

from bridge.engine.objects import HsmObject
from bridge.engine.storage import Record


class Moved(Exception):
    """The membership of an HSM has changed since a session with its cluster began to use it; nothing is done."""


class Peers(Protocol):
    """The other HSMs of a cluster, as one of them sees them."""

    def taking(self, owner: str) -> int:
        """Return how many that can be reached take new token keys of a crypto user."""

    def copies(self, keys: Sequence[HsmObject], least: int) -> Mapping[int, int]:
        """Return by handle how many running HSMs have each key that is left, after copying those on too few."""

    def changing(self) -> AbstractContextManager[object]:
        """Keep everybody else from changing token keys anywhere in the cluster during a block."""

    def copy(self, put: Sequence[Record], deleted: Sequence[Record]) -> None:
        """Do the same at the others that can be reached, inside such a block."""


_apart = ContextVar("apart", default=False)


@contextmanager
def apart() -> Iterator[None]:
    """Change one HSM in a block, and leave the others of its cluster as they are."""
    before = _apart.set(True)
    try:
        yield
    finally:
        _apart.reset(before)


def is_apart() -> bool:
    """Tell whether this thread is in such a block."""
    return _apart.get()
