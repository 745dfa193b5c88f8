"""What is recorded about programs. An observation is never taken back: what came of it is a further one."""

from __future__ import annotations

import hmac
from collections.abc import Iterator
from enum import StrEnum
from typing import NamedTuple, override

from bridge.engine.findings.places import NOWHERE, Place

AVAILABILITY_CHECK = "availability-check"
"""The name for token keys that were created or found while the key availability check was on."""

TESTED = "tested"
"""The name for work of an HSM whose type and mode are the detail."""

SET_UP = "set up"
"""The name of the operations that change a cluster or its users."""

PROBED = "probed"
"""The name for a finding, which is the detail, that the probe has seen refused on a twin's cluster."""

FAILED = "failed"
"""The name for a call that has failed. The detail is the operation, and after a colon the error."""

DRILL = "drill"
"""The name for a drill that has run, which is the detail."""

INPUT = "input"
"""The name for the maximum of bytes in one operation. The detail is the algorithm, and after a space its limit."""

REPETITIONS = "repetitions"
"""The name for the maximum of times that a team's Java or C program has done one operation, in one round."""

LOST = "lost-observations"
"""The finding for observations that had no room."""

LOST_PLACES = "lost-places"
"""The name for findings and failures whose place had no room."""

_MAX_PENDING = 64


class Outcome(StrEnum):
    """What has happened. The values are stored in the folder ``uses`` and in the files of runs."""

    DONE = ""
    REFUSED = "refused"
    FELL_BACK = "fell-back"  # After a refusal, the program has done the same work in another way.
    LOCATED = "located"  # A refusal that was counted without a place has been counted again, with its place.
    ASKED = "asked"  # The program has got an algorithm from the provider, and may never use it.
    WENT_ON = "went-on"  # After asking, the program has used an algorithm for the same kind of key.
    IV_READ = "iv-read"  # The program has read the IV that the HSM generated.
    STORED = "stored"  # The program has made the key persistent, or has destroyed that of a keystore entry.
    MAXIMUM = "maximum"  # Only in the folder: see ObservationCounts.reach.
    # A use has been counted again with its place. In counts that earlier releases have stored, it also stands for
    # a late login, a fallback or a read IV.
    WITHDRAWN = "withdrawn"

    # The next three are about a call path that makes a request, such as a search. The detail names the path.
    REPEATED = "repeated"  # The path has made its request again, and an operation has followed.
    KEPT = "kept"  # One request has served more than ten operations, or more than two of other threads alone.
    IDLE = "idle"  # The path asks for other threads, and is more than ten requests ahead of their operations.

    # The others are about a call path that makes session keys.
    MADE = "made"  # The path has made a key.
    PEAK = "peak"  # With that key, more of the path's keys exist at once than ever before.
    DESTROYED = "destroyed"  # The program has destroyed one of the path's keys.
    REUSED = "reused"  # The program has come back to a key three times, after making more than ten others.
    REPLACED = "replaced"  # The program destroys old keys, and the path has made a key without a new peak.
    GREW = "grew"  # The program destroys old keys, but the path has reached a new peak all the same.


class Declared(NamedTuple):
    """What a team has declared about a subject; see :mod:`bridge.production.declarations`."""

    kind: str
    subject: str
    reason: str = ""


class Observation(NamedTuple):
    """Something that a program has done; equal ones are counted.

    Attributes:
        name: a finding's, or an operation's.
        detail: for example an algorithm, or the kind of an operation's key; never a secret or a label.
        place: where in the user's program it happened.
        outcome: an :class:`Outcome`.
        declared: what the team had declared about the finding then.
        key: for an operation, the :func:`label_digest` of its key, and after a space the handle of a token key.
    """

    name: str
    detail: str = ""
    place: Place = NOWHERE
    outcome: str = ""
    declared: Declared | None = None
    key: str = ""

    def without_key(self) -> Observation:
        """Return an operation without the digest of its key, and any other observation as it is."""
        return self._replace(key="") if self.key else self


def label_digest(masking_key: bytes, label: str) -> str:
    """Return a name for a key that does not reveal its label to anybody who cannot open the cluster."""
    message = f"label {label}".encode(errors="replace")
    # Not hmac.digest: it lets other threads run, and so fork, while OpenSSL holds a lock.
    return f"#{hmac.new(masking_key, message, 'sha256').hexdigest()[:16]}"


def new_counter() -> memoryview:
    """Return a counter that is not saved."""
    return memoryview(bytearray(8)).cast("Q")


class ObservationCounts:
    """Counts observations; this base class discards them, and the store's saves them."""

    def counter(self, observation: Observation) -> memoryview:
        """Return a counter, which ``counter[0] += 1`` increments without a call."""
        return new_counter()

    def key_counter(self, observation: Observation) -> memoryview:
        """Return the counter of an operation with one key. Many keys do not take the room of findings."""
        return new_counter()

    def add(self, observation: Observation, times: int = 1) -> None:
        """Count an observation."""
        self.counter(observation)[0] += times

    def reach(self, name: str, detail: str, number: int) -> None:
        """Keep the maximum of a number, in one counter.

        Maximums do not add up. So a reader gets each as one observation, whose detail ends with a space and the number.
        """
        counter = self.counter(Observation(name, detail, outcome=Outcome.MAXIMUM))
        if counter[0] < number:
            counter[0] = number

    def of_run(self, run: str) -> ObservationCounts:
        """Return the counts of a named run, which other named runs neither see nor clear; without a name, these."""
        return self

    def round(self) -> int:
        """Return a number that changes when the counts are cleared, as they are after each test."""
        return 0

    def clearings(self) -> memoryview:
        """Return a counter that changes when the counts are next cleared; it is much quicker than :meth:`round`."""
        return new_counter()

    def accepts(self, name: str, place: Place) -> bool:
        """Return whether a test has accepted a finding here. This may read a file, so ask only before a refusal."""
        return False

    def cluster_refuses(self, name: str) -> bool | None:
        """Return whether a twin's cluster refuses a finding; None unless the probe has settled it. It reads a file."""
        return None


NO_COUNTS = ObservationCounts()


class PendingCounts(ObservationCounts):
    """Holds a few observations until other counts take them."""

    def __init__(self) -> None:
        self._counters: dict[Observation, memoryview] = {}

    @override
    def counter(self, observation: Observation) -> memoryview:
        if observation not in self._counters and len(self._counters) >= _MAX_PENDING:
            observation = Observation(LOST)
        return self._counters.setdefault(observation, new_counter())

    def drain(self) -> Iterator[tuple[Observation, int]]:
        """Yield each observation with its count, and forget them."""
        while self._counters:
            observation, counter = self._counters.popitem()
            yield observation, counter[0]
