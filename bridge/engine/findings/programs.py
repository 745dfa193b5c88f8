"""What the engine remembers about a running program, to observe how one of its calls relates to earlier ones."""

from __future__ import annotations

import threading
from enum import StrEnum
from typing import Self, override

from bridge.engine.findings.callers import Recent
from bridge.engine.findings.fallbacks import Fallbacks, Work, fingerprint
from bridge.engine.findings.habits import Repeats, Repetitions, SessionKeys
from bridge.engine.findings.missing_keys import MissingKeys
from bridge.engine.findings.new_keys import NewKeys
from bridge.engine.findings.observations import Observation, ObservationCounts
from bridge.engine.findings.rules.ways import JDK_TOOLS
from bridge.engine.fork_safety import Locking, renew_locks_in_forks

_TOOLS = JDK_TOOLS | {"openssl", "p11tool", "pkcs11-tool"}
"""Their users have no code that a test could repeat."""


class Request(StrEnum):
    """What a client notes about its program; the values are words of the protocol."""

    CONNECTION = "connection"
    LOGIN = "login"
    SEARCH = "search"
    FOUND_NO_KEY = "found-no-key"  # a search for one key, in vain
    ATTRIBUTES = "attributes"
    SESSION_KEY = "session-key"
    NEW_KEY = "new-key"  # any other: a persistent key, or the copy of a key in software
    ABANDONED_KEY = "abandoned-key"  # the client is about to destroy a session key that the program has left behind
    ALGORITHM = "algorithm"  # the program uses an algorithm; the subject is its family
    REFUSED_MESSAGE = "refused-message"  # the subject is the fingerprint of the thread's failed message
    MESSAGE = "message"  # or of the message of the thread's next call
    NEW_ENTRY = "new-entry"  # a keystore has got a session key, at this place
    SETTLED_ENTRY = "settled-entry"  # that key is now stored or destroyed; with the same place
    NEW_IV = "new-iv"  # the HSM has just made an IV, for this place; the subject is 1 if the program has no other
    IV = "iv"  # the program reads that IV; with the same subject and place


class Program(Locking):
    """One process that uses a cluster, through any number of sessions.

    Use its parts in a ``with`` block, which locks them. They start anew with each round of counting, so that nothing
    that one test does follows what another has done.

    Attributes:
        operations: the number of its operations with keys.
        missing_keys: the only part that outlasts a round, because tests use the keys of the start-up code.
        causes: for a thread, the finding that explains why its latest call fails.
        errors: for a thread, the finding and the place of its latest error, until the client sends its message.
        is_watched: false if :meth:`used_on` has nothing to do, as in most programs.
    """

    def __init__(self, observations: ObservationCounts, *, counts_repetitions: bool = False) -> None:
        self.observations = observations
        self.missing_keys = MissingKeys(observations)
        self._counts_repetitions = counts_repetitions
        self.operations = 0
        self.is_watched = False
        self._begin(observations.round())
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

    def _begin(self, counting_round: int) -> None:
        self._round = counting_round
        self.missing_keys.begin_round()
        self.fallbacks = Fallbacks(self.observations)
        self.repeats = Repeats(self.observations)
        self.repetitions = Repetitions(self.observations, is_counting=self._counts_repetitions)
        self.causes = Recent[int, str]()
        self.errors = Recent[int, Observation]()
        self.session_keys = SessionKeys(self.observations)
        self.new_keys = NewKeys(self.observations)

    def __enter__(self) -> Self:
        counting_round = self.observations.round()
        self._lock.acquire()
        if counting_round > self._round:
            self._begin(counting_round)
        return self

    def __exit__(self, *_: object) -> None:
        fallbacks = self.fallbacks
        self.is_watched = bool(fallbacks.threads or fallbacks.messages or self.repeats.threads or self.repeats.keys)
        self.is_watched |= self.session_keys.has_many() or self.repetitions.is_counting
        self._lock.release()

    def forget_requests(self) -> None:
        """Count no earlier request as repeated: a drill makes the program begin anew. This takes the lock itself."""
        with self:
            self.repeats = Repeats(self.observations)

    def used_on(self, operation: str, key: int, data: bytes) -> None:
        """Note that the calling thread has signed, verified, encrypted or decrypted. This takes the lock itself."""
        if self.fallbacks.is_waiting():
            with self:
                self.fallbacks.succeeded(Work(operation, key, fingerprint(data)), data)
        self.used(operation, key)

    def used(self, operation: str, key: int) -> None:
        """Note any operation of the calling thread with a key. This takes the lock itself."""
        if self.repetitions.is_counting:
            with self:
                self.repetitions.count(operation)

        if self.repeats.awaits_use(key):
            with self:
                self.repeats.used(key)

        if self.session_keys.awaits_reuse(key):
            with self:
                self.session_keys.used(key)


class Programs(Locking):
    """The programs that use a cluster; thread-safe."""

    def __init__(self) -> None:
        self._programs = Recent[tuple[str, ObservationCounts], Program]()
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()

    def named(self, name: str | None, observations: ObservationCounts) -> Program:
        """Return the program that its client calls so; without a name, a new one."""
        if name is None:
            return Program(observations)

        is_tool = name.partition(" ")[2] in _TOOLS
        with self._lock:
            program = self._programs.get((name, observations)) or Program(observations, counts_repetitions=not is_tool)
            return self._programs.keep((name, observations), program)
