"""Tell a program's habits from its start-up: requests that it repeats for each operation, and keys that it piles up.

A *path* is a number that stands for the calls which led a program to a request. Two tests reach the same line by
different paths, and a loop reaches it by the same one. The state has a fixed size, or that of the session's keys.
It starts anew with each round of the tally, so that no habit spans two tests.
"""

from __future__ import annotations

import threading
from collections import OrderedDict
from dataclasses import dataclass
from enum import StrEnum
from typing import TypeVar
from weakref import WeakSet

from bridge.engine.findings.strict_mode import withdraw
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.typing_override import override

REPEATS = 20
"""A request becomes a habit when one path has repeated it so often."""

OPERATIONS_PER_REQUEST = 10
"""A program whose requests have each served more operations than this caches their result."""

SERVED = "served-operations"
"""The name of the counter of the operations that a habit's requests have served. The report compares the two."""

ANY_KEY = 0
"""Stands for the key of requests that serve all operations, such as a login."""

SESSION_KEYS = 50
"""One path may have fewer session keys than this at once."""

_MAX_PROGRAMS = 1024
_MAX_PATHS = 4096
_MAX_SUBJECTS = 16_384
_MAX_WATCHED_KEYS = 1024

_Key = TypeVar("_Key")
_Value = TypeVar("_Value")


class Request(StrEnum):
    """What a program has asked its client for; the values are words of the protocol."""

    CONNECTION = "connection"
    LOGIN = "login"
    SEARCH = "search"
    ATTRIBUTES = "attributes"
    SESSION_KEY = "session-key"
    ABANDONED_KEY = "abandoned-key"  # the client is about to destroy a session key that the program has left behind


class Program:
    """One process that uses a cluster, through any number of sessions.

    Attributes:
        operations: the number of its operations with keys.
        watched: by key, the :data:`SERVED` counters of the habits that it seems to have. Usually there are none.
    """

    __slots__ = ("__weakref__", "operations", "watched")

    def __init__(self) -> None:
        self.operations = 0
        self.watched: dict[int, dict[tuple[str, str], memoryview]] = {}

    def watch(self, key: int, habit: str, place: str, served: memoryview) -> None:
        """Count the further operations with a key, or with :data:`ANY_KEY`, for a habit at a place."""
        if key not in self.watched and len(self.watched) >= _MAX_WATCHED_KEYS:
            return

        counters = self.watched.get(key, {})
        if (habit, place) not in counters and len(counters) < _MAX_WATCHED_KEYS:
            # A new dictionary, because other threads may be reading the old one.
            self.watched[key] = {**counters, (habit, place): served}

    def count_served(self, key: int) -> None:
        """Count an operation for the habits that watch its key."""
        for watched in (key, ANY_KEY):
            for served in self.watched.get(watched, {}).values():
                served[0] += 1

    def stop_watching(self) -> None:
        """Forget the habits of an earlier round, and the operations that were counted for them since."""
        watched = self.watched
        self.watched = {}
        for counters in watched.values():
            for served in counters.values():
                served[0] = 0


_Path = tuple[Program, Request, int]


class Programs(Locking):
    """The programs that use a cluster, and their latest requests; thread-safe."""

    def __init__(self) -> None:
        self._programs = OrderedDict[str, Program]()
        self._watching = WeakSet[Program]()
        self._repeats = OrderedDict[_Path, int]()
        self._subjects = OrderedDict[tuple[_Path, int], int]()
        self._round = 0
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

    def enter_round(self, number: int) -> None:
        """Forget all requests if they belong to an earlier round."""
        with self._lock:
            if number <= self._round:
                return

            self._round = number
            self._repeats.clear()
            self._subjects.clear()
            for program in self._watching:
                program.stop_watching()
            self._watching.clear()

    def watch(self, program: Program, key: int, habit: str, place: str, served: memoryview) -> None:
        """Call :meth:`Program.watch`, for the rest of this round."""
        with self._lock:
            self._watching.add(program)
            program.watch(key, habit, place, served)

    def named(self, name: str) -> Program:
        """Return the program that its client calls so."""
        with self._lock:
            program = self._programs.get(name) or Program()
            _keep(self._programs, name, program, _MAX_PROGRAMS)
        return program

    def is_repeated(self, program: Program, request: Request, subject: int, path: int) -> bool:
        """Note a request about a subject, such as a key, and return whether the path keeps repeating such requests.

        It is a repeat if the path had asked about the subject before an earlier operation. So it is none to search each
        key once, or to ask first for the length of an attribute and then for its value.
        """
        now = program.operations
        whole_path = (program, request, path)
        with self._lock:
            is_repeat = self._subjects.get((whole_path, subject), now) < now
            repeats = self._repeats.get(whole_path, 0)
            if is_repeat:
                repeats += 1

            _keep(self._repeats, whole_path, repeats, _MAX_PATHS)
            _keep(self._subjects, (whole_path, subject), now, _MAX_SUBJECTS)
        return is_repeat and repeats >= REPEATS


def _keep(latest: OrderedDict[_Key, _Value], key: _Key, value: _Value, most: int) -> None:
    """Store a value, and forget the one that was stored longest ago if there are too many."""
    latest[key] = value
    latest.move_to_end(key)
    if len(latest) > most:
        latest.popitem(last=False)


@dataclass(slots=True)
class Pile:
    """The session keys that one path has made; ``finding`` is the counter that names them in the report."""

    path: int
    keys: int = 0
    finding: memoryview | None = None


class Piles:
    """A session's keys, by the path that made them in one round. Not thread-safe."""

    def __init__(self, tally_round: int = 0) -> None:
        self.round = tally_round
        self._by_path: dict[int, Pile] = {}
        self._by_handle: dict[int, Pile] = {}

    def add(self, handle: int, path: int) -> Pile:
        """Add a key, unless it is there already, and return its pile."""
        if handle not in self._by_handle:
            pile = self._by_path.setdefault(path, Pile(path))
            pile.keys += 1
            self._by_handle[handle] = pile
        return self._by_handle[handle]

    def remove(self, handle: int, *, by_program: bool) -> None:
        """Remove a key, if it is there. A program that clears its pile itself has no habit."""
        pile = self._by_handle.pop(handle, None)
        if pile is None:
            return

        pile.keys -= 1
        if not pile.keys:
            del self._by_path[pile.path]
        if by_program and pile.keys < SESSION_KEYS and pile.finding is not None:
            withdraw(pile.finding)
            pile.finding = None
