"""The requests of a C program that the strict mode has refused, until the program goes on."""

from __future__ import annotations

import threading
from collections import Counter
from weakref import WeakKeyDictionary

from bridge.engine import Session

MAX_OPEN = 256
"""Further different requests stay in the report."""


class RefusedRequests:
    """The refusals of one program, which all its connections share; thread-safe.

    Each is recorded under its own row, because the program may die of it. ``open`` counts them by row and detail.
    """

    def __init__(self) -> None:
        self.open = Counter[tuple[str, str]]()
        self._lock = threading.Lock()

    def add(self, name: str, detail: str) -> None:
        """Keep a refusal that the engine has recorded."""
        with self._lock:
            if len(self.open) < MAX_OPEN or (name, detail) in self.open:
                self.open[name, detail] += 1

    def settle(self, session: Session) -> None:
        """Replace the refusals by notes in the report; call it when the program has begun to use a key or made one."""
        with self._lock:
            refusals = list(self.open.items())
            self.open.clear()

        for (name, detail), times in refusals:
            request = f"{name}: {detail}" if detail else name
            for _ in range(times):
                session.withdraw_addition(name, detail, "")
                session.record_finding("refused-request", request)


_PROGRAMS = WeakKeyDictionary[Session, RefusedRequests]()


def refusals_of(session: Session) -> RefusedRequests:
    """Return the refusals of the program that has this session of the HSM."""
    return _PROGRAMS.setdefault(session, RefusedRequests())
