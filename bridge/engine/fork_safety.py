"""Locks and semaphores that work after a fork, whichever thread of the parent held them."""

from __future__ import annotations

import threading
from typing import Protocol
from weakref import WeakSet

from bridge.system.forks import on_fork


class Locking(Protocol):
    """An object whose locks :func:`renew_locks_in_forks` manages."""

    def renew_locks(self) -> None:
        """Create new locks."""


_LOCKING: WeakSet[Locking] = WeakSet()
_semaphores: dict[str, threading.Semaphore] = {}


def renew_locks_in_forks(owner: Locking) -> None:
    """Create an object's locks now, and again in each fork, where only the forking thread survives."""
    owner.renew_locks()
    _LOCKING.add(owner)


def semaphore(kind: str, size: int) -> threading.Semaphore:
    """Return the semaphore that limits the threads of one kind of heavy work; other kinds do not wait for it."""
    return _semaphores.setdefault(kind, threading.Semaphore(size))


def _renew() -> None:
    for owner in list(_LOCKING):
        owner.renew_locks()


on_fork(after_in_child=_renew)
# A fork does not have the threads that held a semaphore.
on_fork(after_in_child=_semaphores.clear)
