"""Observe what a program does after a refusal."""

from __future__ import annotations

import zlib
from collections import Counter
from dataclasses import dataclass, field
from typing import NamedTuple

from bridge.engine.findings.callers import CALLER, Recent
from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import Place

GET_INSTANCE = "getInstance"
GET_SERVICE = "getService"
"""These two ask for an algorithm. Their key is a number that is equal for algorithms for the same kind of key.

A client also uses the first, with a number of its own, for other calls whose fallback only it can recognise.
"""

GENERATE = "generate"
GENERATE_PAIR = "generate_pair"
IMPORT = "import"
"""The data of the first two is the new key's label, and that of an import is the key's value."""

_MAKING_KEYS = (GENERATE, GENERATE_PAIR)
_PREPARING = (*_MAKING_KEYS, IMPORT, "wrap", "unwrap", "derive")
"""Another way to treat some data may need another key first."""

_READING = ("decrypt", "verify", "unwrap")
"""Their data dictate the mechanism, so another mechanism is likely to be for other data."""

_MAX_OPEN = 256
_CRC_BITS = 32
_SENT_BY_CLIENTS = 1 << 19  # of longer data, the engine sees only this beginning


class Work(NamedTuple):
    """What a call was meant to do, whatever its mechanism.

    Attributes:
        operation: such as ``encrypt``.
        key: the handle of the key that it uses; 0 if there is none.
        data: the :func:`fingerprint` of its data; 0 if that is not known.
    """

    operation: str
    key: int = 0
    data: int = 0

    def is_same(self, other: Work) -> bool:
        """Compare the operations and their data, or without data the keys with which they write."""
        if self.data and other.data:
            return (self.operation, self.data) == (other.operation, other.data)
        return (self.operation, self.key) == (other.operation, other.key) and self.operation not in _READING


def fingerprint(data: bytes | memoryview, before: int = 1 << _CRC_BITS) -> int:
    """Return the length of data plus one, followed by their CRC-32; ``before`` is that of the earlier pieces."""
    length, crc = divmod(before, 1 << _CRC_BITS)
    return (length + len(data)) << _CRC_BITS | zlib.crc32(data, crc)


_NO_DATA = fingerprint(b"")


@dataclass
class _Refused:
    """A thread's refused work, the ways that were refused, and the fingerprint of the pieces that it has done since."""

    work: Work
    refusals: list[Observation] = field(default_factory=list)
    pieces: int = _NO_DATA
    has_message: bool = False

    def keeps_waiting_after(self, operation: str) -> bool:
        """Return whether an operation may be a step of a fallback: making its key, or work between two pieces."""
        if operation == self.work.operation or not self.work.data or self.work.operation in _MAKING_KEYS:
            return False
        return operation in _PREPARING or self.pieces != _NO_DATA


class Fallbacks:
    """The refusals of one program that something may still follow. Not thread-safe.

    Attributes:
        threads: the latest refused work of each thread, until the thread does other work.
        messages: for a thread, the fingerprint of the message whose digest it is about to send.
    """

    def __init__(self, observations: ObservationCounts) -> None:
        self.threads = Recent[int, _Refused]()
        self.messages = Recent[int, int]()
        self._observations = observations
        self._requests = Counter[tuple[int, Observation]]()

    def is_waiting(self) -> bool:
        """Return whether :meth:`succeeded` has anything to do for the calling thread. This needs no lock."""
        return CALLER.thread in self.threads or CALLER.thread in self.messages

    def asked(self, family: int, request: Observation) -> None:
        """Note a request for an algorithm that AWS lacks, whether it was refused or not."""
        if len(self._requests) < _MAX_OPEN or (family, request) in self._requests:
            self._requests[family, request] += 1

    def used_algorithm(self, family: int, observations: ObservationCounts) -> None:
        """Observe that an algorithm has followed the requests of its family, in any thread."""
        for request in [request for each, request in self._requests if each == family]:
            outcome = Outcome.FELL_BACK if request.outcome == Outcome.REFUSED else Outcome.WENT_ON
            observations.add(request._replace(outcome=outcome), self._requests.pop((family, request)))

    def refused(self, refusal: Observation, work: Work) -> None:
        """Note a refusal of the calling thread."""
        work = self._with_message(work)
        refused = self.threads.get(CALLER.thread)
        if refused is None or not refused.work.is_same(work):
            refused = self.threads.keep(CALLER.thread, _Refused(work))

        # Without data, the same refusal again may be that of the next piece of work.
        if not work.data and refusal in refused.refusals:
            refused.refusals.remove(refusal)
        refused.refusals = [*refused.refusals[-_MAX_OPEN:], refusal]
        if work.data:
            refused.work = work

    def locate(self, place: Place) -> Observation | None:
        """Observe the calling thread's latest refusal at a place and return it, unless it has one."""
        refusal = self.withdraw() if place else None
        if refusal is None:
            return None

        located = refusal._replace(place=place)
        self._observations.add(located)
        self.refused(located, self.threads[CALLER.thread].work)
        return located

    def withdraw(self) -> Observation | None:
        """Take back the calling thread's latest refusal and return it, unless it has a place."""
        refused = self.threads.get(CALLER.thread)
        if refused is None or not refused.refusals or refused.refusals[-1].place:
            return None

        refusal = refused.refusals.pop()
        self._observations.add(refusal._replace(outcome=Outcome.LOCATED))
        return refusal

    def refused_message(self, message: int) -> None:
        """Note the fingerprint of the message whose signature the calling thread was just refused."""
        refused = self.threads.get(CALLER.thread)
        if refused is not None and refused.work.operation == "sign" and not refused.has_message:
            refused.work = refused.work._replace(data=message)
            refused.has_message = True

    def succeeded(self, work: Work, data: bytes = b"") -> None:
        """Observe whether the calling thread's work is the one that was refused; ``data`` may be a piece of that."""
        if CALLER.thread in self.messages:
            data = b""  # it is only the digest
        work = self._with_message(work)
        refused = self.threads.get(CALLER.thread)
        if refused is None or refused.keeps_waiting_after(work.operation):
            return

        if data and work.operation == refused.work.operation:
            if refused.work.data >> _CRC_BITS == _SENT_BY_CLIENTS + 1:
                data = data[: _SENT_BY_CLIENTS + 1 - (refused.pieces >> _CRC_BITS)]
            refused.pieces = fingerprint(data, refused.pieces)
            if refused.pieces >> _CRC_BITS < refused.work.data >> _CRC_BITS:
                return
            work = work._replace(data=refused.pieces)

        del self.threads[CALLER.thread]
        if refused.work.is_same(work):
            for refusal in refused.refusals:
                self._observations.add(refusal._replace(outcome=Outcome.FELL_BACK))

    def _with_message(self, work: Work) -> Work:
        return work._replace(data=self.messages.pop(CALLER.thread, work.data))
