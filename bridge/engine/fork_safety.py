"""Locks that are free after a fork, whichever thread of the parent held them."""

from __future__ import annotations

import os
from typing import Protocol
from weakref import WeakSet


class Locking(Protocol):
    """An object whose locks :func:`renew_locks_in_forks` manages."""

    def renew_locks(self) -> None:
        """Create new locks."""


_LOCKING: WeakSet[Locking] = WeakSet()


def renew_locks_in_forks(owner: Locking) -> None:
    """Create an object's locks now, and again in each fork, where only the forking thread survives."""
    owner.renew_locks()
    _LOCKING.add(owner)


def _renew() -> None:
    for owner in list(_LOCKING):
        owner.renew_locks()


os.register_at_fork(after_in_child=_renew)
