"""Limit how many threads do one kind of heavy work at a time. Other kinds do not wait for it."""

from __future__ import annotations

import os
import sys
import threading

_places: dict[str, threading.Semaphore] = {}


def processor_count() -> int:
    """Return how many processors this process may use."""
    return len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1


def semaphore(kind: str, places: int) -> threading.Semaphore:
    """Return what lets so many threads into a block at a time."""
    return _places.setdefault(kind, threading.Semaphore(places))


# A fork does not have the threads that were in such a block.
os.register_at_fork(after_in_child=_places.clear)
