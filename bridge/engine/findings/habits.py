"""Observe the requests that a program repeats, and the session keys that it keeps.

A *path* is a number that stands for the calls which led a program to a request. Two tests reach the same line by
different paths, and a loop reaches it by the same one. Nothing here is thread-safe.
"""

from __future__ import annotations

import secrets
from collections import Counter
from dataclasses import dataclass

from bridge.engine.findings.callers import CALLER, Recent
from bridge.engine.findings.observations import REPETITIONS, Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import Place

FEW = 10
"""The resolution of these observations: so few repeats, keys or operations are not told from none."""

LOOP = 100
"""The length of the loop that the manual advises. More repetitions are not told from these."""

_HANDED_OVER = 2
_REUSES = 3


class Repetitions:
    """How often one program has done its most frequent operation."""

    def __init__(self, observations: ObservationCounts, *, is_counting: bool) -> None:
        self.is_counting = is_counting
        self._observations = observations
        self._counts = Counter[str]()

    def count(self, operation: str) -> None:
        """Observe an operation with a key."""
        if self.is_counting:
            self._counts[operation] += 1
            self._observations.reach(REPETITIONS, "", self._counts[operation])
            self.is_counting = self._counts[operation] < LOOP


class _Path:
    """The counts of one path. They are stored once it has more than a few repeats, or keys at once."""

    def __init__(self, observations: ObservationCounts, habit: str, place: Place) -> None:
        self.counts = Counter[Outcome]()
        self.keys = 0
        self.evicts = False
        self.hands_over = False  # the latest of its repeats that served an operation served another thread's
        self.backlog = 0  # requests for other threads that no operation has followed yet, as in a queue
        self.is_waiting = False  # no operation has followed its latest repeats
        self._observations = observations
        self._observation = Observation(habit, secrets.token_hex(4), place)
        self._unsaved = Counter[Outcome]()

    def count(self, outcome: Outcome) -> None:
        self.counts[outcome] += 1
        self._unsaved[outcome] += 1
        while self._unsaved and self.counts[Outcome.REPEATED] + self.counts[Outcome.PEAK] > FEW:
            unsaved, times = self._unsaved.popitem()
            self._observations.add(self._observation._replace(outcome=unsaved), times)


@dataclass(slots=True)
class _Repeat:
    """A repeated request, with the operations that its thread has done since, and those that have used its key."""

    path: _Path
    operations: int = 0
    with_key: int = 0
    is_counted: bool = False
    is_kept: bool = False

    def count(self) -> None:
        if not self.is_counted:
            self.is_counted = True
            self.path.is_waiting = False
            self.path.count(Outcome.REPEATED)

    def keep(self) -> None:
        if self.is_counted and not self.is_kept:
            self.is_kept = True
            self.path.count(Outcome.KEPT)


class Repeats:
    """The requests of one program.

    Attributes:
        threads: for a thread, the latest repeat of each path, during its next few operations.
        keys: for a key and a thread, or None for any, the latest repeat of each path, until it has served a few.
    """

    def __init__(self, observations: ObservationCounts) -> None:
        self.threads = Recent[int, Recent[_Path, _Repeat]]()
        self.keys = Recent[tuple[int, int | None], Recent[_Path, _Repeat]]()
        self._observations = observations
        self._paths = Recent[tuple[str, int], _Path]()
        self._asked = Recent[tuple[_Path, int], int]()

    def requested(self, habit: str, subject: int, number: int, place: Place, operations: int) -> None:
        """Note a request about a subject, such as a key, after so many operations of the program.

        It is a repeat if the path had asked about the subject before an earlier operation. So it is none to search each
        key once, or to ask first for the length of an attribute and then for its value.
        """
        path = self._paths.keep(
            (habit, number), self._paths.get((habit, number)) or _Path(self._observations, habit, place)
        )
        was_asked = (path, subject) in self._asked
        is_repeat = self._asked.get((path, subject), operations) < operations
        self._asked.keep((path, subject), operations)
        if not is_repeat:
            if path.hands_over and was_asked:
                path.backlog += 1
                if path.backlog > FEW:
                    path.count(Outcome.IDLE)
            return

        repeat = _Repeat(path)
        path.is_waiting = True
        self.threads.keep(CALLER.thread, self.threads.get(CALLER.thread, Recent())).keep(path, repeat)
        for user in ((subject, CALLER.thread), (subject, None)):
            self.keys.keep(user, self.keys.get(user, Recent())).keep(path, repeat)

    def awaits_use(self, key: int) -> bool:
        """Return whether :meth:`used` has anything to do for a key. This needs no lock."""
        thread = CALLER.thread
        return thread in self.threads or (key, thread) in self.keys or (key, None) in self.keys

    def used(self, key: int) -> None:
        """Count an operation of the calling thread for the requests that came before it."""
        user = (key, CALLER.thread) if (key, CALLER.thread) in self.keys else (key, None)
        for repeat in list(self.keys.get(user, Recent()).values()):
            repeat.with_key += 1
            # Its thread has handed the key over: to a worker for one request, or as a timer that refreshes a cache.
            is_handed_over = user[1] is None and not repeat.operations
            if is_handed_over and repeat.path.is_waiting:
                repeat.path.hands_over = True
                repeat.count()
            elif is_handed_over and repeat.path.backlog:
                repeat.path.backlog -= 1
            if repeat.with_key > (_HANDED_OVER if is_handed_over else FEW):
                repeat.keep()
                del self.keys[user][repeat.path]
        if not self.keys.get(user):
            self.keys.pop(user, None)

        for repeat in list(self.threads.get(CALLER.thread, Recent()).values()):
            repeat.operations += 1
            repeat.path.hands_over = False
            repeat.count()
            # A login, or a key that is used outside the HSM, serves any operation.
            if (repeat.with_key or repeat.operations) > FEW:
                repeat.keep()
            if repeat.operations > FEW:
                del self.threads[CALLER.thread][repeat.path]
        if not self.threads.get(CALLER.thread):
            self.threads.pop(CALLER.thread, None)


@dataclass(slots=True)
class _Key:
    """A session key, with the number of keys that its path had made, and its uses since it is old."""

    path: _Path
    made: int
    reuses: int = 0

    @property
    def is_old(self) -> bool:
        return self.path.counts[Outcome.MADE] - self.made > FEW


class SessionKeys:
    """The session keys of one program, by the path that made them."""

    def __init__(self, observations: ObservationCounts) -> None:
        self._observations = observations
        self._paths = Recent[int, _Path]()
        self._keys: dict[int, _Key] = {}

    def has_many(self) -> bool:
        """Return whether the program has enough keys for a cache or a leak."""
        return len(self._keys) > FEW

    def made(self, handle: int, number: int, place: Place) -> None:
        """Observe a new key, unless it is known."""
        if handle in self._keys:
            return

        path = self._paths.get(number) or _Path(self._observations, "session-keys-never-destroyed", place)
        self._paths.keep(number, path)
        path.keys += 1
        path.count(Outcome.MADE)
        self._keys[handle] = _Key(path, path.counts[Outcome.MADE])

        is_peak = path.keys > path.counts[Outcome.PEAK]
        if is_peak:
            path.count(Outcome.PEAK)
        if path.evicts:
            path.count(Outcome.GREW if is_peak else Outcome.REPLACED)

    def awaits_reuse(self, handle: int) -> bool:
        """Return whether :meth:`used` has anything to do for a key. This needs no lock."""
        key = self._keys.get(handle)
        return key is not None and key.reuses < _REUSES and key.is_old

    def used(self, handle: int) -> None:
        """Observe that the program keeps an old key in use, as a cache does."""
        if not self.awaits_reuse(handle):
            return

        key = self._keys[handle]
        key.reuses += 1
        if key.reuses == _REUSES:
            key.path.count(Outcome.REUSED)

    def ended(self, handle: int, *, by_program: bool) -> None:
        """Observe the end of a key, if it is known."""
        if handle not in self._keys:
            return

        key = self._keys.pop(handle)
        key.path.keys -= 1
        if by_program:
            key.path.evicts |= key.is_old
            if key.reuses < _REUSES:
                key.path.count(Outcome.DESTROYED)
