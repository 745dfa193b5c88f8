"""Tell a program's habits from its start-up: requests that it repeats for each operation, and keys that it piles up.

A *path* is a number that stands for the calls which led a program to a request. Two tests reach the same line by
different paths, and a loop reaches it by the same one. The state has a fixed size, or that of the session's keys.
"""

from __future__ import annotations

import threading
from collections import OrderedDict
from dataclasses import dataclass
from enum import StrEnum
from typing import TypeVar

from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.strict_mode import withdraw
from bridge.typing_override import override

REPEATS = 20
"""A request becomes a habit when one path has repeated it so often."""

OPERATIONS_PER_REQUEST = 10
"""A program that does more operations between two requests caches their result."""

SESSION_KEYS = 50
"""One path may have fewer session keys than this at once."""

_MAX_PROGRAMS = 1024
_MAX_PATHS = 4096
_MAX_SUBJECTS = 16_384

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
    """One process that uses a cluster, through any number of sessions."""

    __slots__ = ("operations",)

    def __init__(self) -> None:
        self.operations = 0


_Path = tuple[Program, Request, int]


@dataclass(slots=True)
class _Repeats:
    """The requests of one path; ``latest`` is the program's number of operations at the last one."""

    latest: int
    count: int = 0


class Programs(Locking):
    """The programs that use a cluster, and their latest requests; thread-safe."""

    def __init__(self) -> None:
        self._programs = OrderedDict[str, Program]()
        self._paths = OrderedDict[_Path, _Repeats]()
        self._subjects = OrderedDict[tuple[_Path, int], int]()
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

    def named(self, name: str) -> Program:
        """Return the program that its client calls so."""
        with self._lock:
            program = self._programs.get(name) or Program()
            _keep(self._programs, name, program, _MAX_PROGRAMS)
        return program

    def is_habit(self, program: Program, request: Request, subject: int, path: int) -> bool:
        """Note a request about a subject, such as a key, and return whether the path makes it for each operation.

        It is a repeat if the path had asked about the subject before an earlier operation, and has done only a few
        operations since its last request. So neither a list of all keys nor a cache that expires is a habit.
        """
        now = program.operations
        whole_path = (program, request, path)
        with self._lock:
            repeats = self._paths.get(whole_path) or _Repeats(now)
            asked_at = self._subjects.get((whole_path, subject), now)
            is_repeat = asked_at < now and now - repeats.latest <= OPERATIONS_PER_REQUEST

            repeats.latest = now
            repeats.count += is_repeat
            _keep(self._paths, whole_path, repeats, _MAX_PATHS)
            _keep(self._subjects, (whole_path, subject), now, _MAX_SUBJECTS)
        return is_repeat and repeats.count >= REPEATS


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
    """A session's keys, by the path that made them. Not thread-safe."""

    def __init__(self) -> None:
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
