"""Locks that are free in a fork of this process, whichever thread of the parent held them."""

from __future__ import annotations

import os
from typing import Protocol
from weakref import WeakSet


class Locking(Protocol):
    """Something with locks of its own, which :func:`renew_locks_in_forks` looks after."""

    def renew_locks(self) -> None:
        """Make its locks: when it is made, and again in each fork."""


_LOCKING: WeakSet[Locking] = WeakSet()


def renew_locks_in_forks(owner: Locking) -> None:
    """Make an object's locks now, and again in each fork, where only the thread that forked goes on."""
    owner.renew_locks()
    _LOCKING.add(owner)


def _renew() -> None:
    for owner in list(_LOCKING):
        owner.renew_locks()


os.register_at_fork(after_in_child=_renew)
