"""Limit the number of threads that do one kind of heavy work; other kinds do not wait for it."""

from __future__ import annotations

import os
import sys
import threading

_semaphores: dict[str, threading.Semaphore] = {}


def processor_count() -> int:
    """Return the number of processors that this process may use."""
    if sys.platform == "linux":
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


def semaphore(kind: str, size: int) -> threading.Semaphore:
    """Return the semaphore for a kind of work."""
    return _semaphores.setdefault(kind, threading.Semaphore(size))


# A fork does not have the threads that held a semaphore.
os.register_at_fork(after_in_child=_semaphores.clear)
