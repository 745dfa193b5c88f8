"""Counters of a daemon, in a file that it maps into memory, so that others can read them at any time.

Counting takes no system call: a microsecond a request, where prometheus_client's files for several processes take five.
A process that takes the place of a dead one goes on from the numbers that it finds.

The file is a page with a header in JSON, then unsigned 64-bit numbers in the machine's order: one for each Scalar, then
for each method: failed, nanoseconds, requests by duration (BUCKETS).
"""

from __future__ import annotations

import json
import logging
import mmap
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.files import OWNER_ONLY, replace_file

_log = logging.getLogger(__name__)

FILE = "serve.metrics"
"""The name of the file in a home."""

SESSIONS = "serve.sessions"
"""That of another, with the sessions and session keys of each cluster of a daemon, for CloudWatch's metrics."""

_HEADER = 4096
_FORMAT = "hsmbridge metrics 1"
_WORD = 8

_SHORTEST, _LONGEST = 12, 34
BOUNDS = tuple((1 << bits) / 1e9 for bits in range(_SHORTEST, _LONGEST + 1))
"""Upper bounds of the buckets in seconds, from 4 µs to 17 s; one bucket more, without a bound, follows."""

BUCKETS = len(BOUNDS) + 1

_BUCKET_OF_BITS = tuple(min(max(bits - _SHORTEST, 0), BUCKETS - 1) for bits in range(65))
"""By the number of bits of a duration in nanoseconds."""


class Scalar(IntEnum):
    """The numbers that belong to no method. Those of what there is now go up and down, all others only up."""

    CONNECTIONS = 0
    """Connections that are open now."""
    ACCEPTED = 1
    """Connections that were accepted, those refused afterwards included."""
    REFUSED = 2
    """Connections that were refused: too many, TLS without a good certificate, no or a wrong ``hello``."""
    MALFORMED = 3
    """Connections that were ended because of a frame that is none."""
    BUSY = 4
    """How often the system refused a thread, so that requests had to wait."""
    BYTES_IN = 5
    BYTES_OUT = 6
    SESSIONS = 7
    """Sessions that are open now."""
    SESSION_KEYS = 8
    """Session keys that there are now."""
    TLS_CONNECTIONS = 9
    """Connections over TLS that are open now."""


_BYTES_IN, _BYTES_OUT = int(Scalar.BYTES_IN), int(Scalar.BYTES_OUT)
_FAILED, _NANOSECONDS, _FIRST_BUCKET = 0, 1, 2
_METHOD = _FIRST_BUCKET + BUCKETS


class Counters:
    """The numbers of a daemon. Any thread may count: Python changes threads at calls and loops, not within ``+=``."""

    def __init__(self, path: Path, methods: Sequence[str]) -> None:
        """Put a file of mode 0600, with all numbers at zero, in the place of the one that may be there.

        Who still has the old one mapped is not disturbed. Raises OSError if it cannot be written, and ValueError if the
        names of the methods are too long for the header.
        """
        header = json.dumps({"format": _FORMAT, "slots": 1, "methods": list(methods)}).encode()
        if len(header) > _HEADER:
            raise ValueError(f"the names of {len(methods)} methods do not fit into a header of {_HEADER} bytes")
        replace_file(path, header.ljust(_HEADER, b"\0") + bytes(_WORD * (len(Scalar) + len(methods) * _METHOD)))
        with path.open("r+b") as file:
            self._words = memoryview(mmap.mmap(file.fileno(), 0))[_HEADER:].cast("Q")
        self._methods = {name: len(Scalar) + number * _METHOD for number, name in enumerate(methods)}

    def put(self, **scalars: int) -> None:
        """Set numbers of what there is now, by their names in lower case."""
        for name, value in scalars.items():
            self._words[Scalar[name.upper()]] = value

    def add(self, scalar: Scalar, count: int = 1) -> None:
        """Add to a number that only grows."""
        self._words[scalar] += count

    def traffic(self) -> int:
        """Return the bytes of all requests and answers."""
        return self._words[_BYTES_IN] + self._words[_BYTES_OUT]

    def count(self, method: str, failed: bool, nanoseconds: int, received: int, sent: int) -> None:
        """Count one request that was answered, or refused, with its bytes and those of the answer.

        The nanoseconds are from its last byte's arrival to the answer; 0 or more.
        """
        words, at = self._words, self._methods[method]
        words[_BYTES_IN] += received
        words[_BYTES_OUT] += sent
        if failed:
            words[at + _FAILED] += 1
        words[at + _NANOSECONDS] += nanoseconds
        words[at + _FIRST_BUCKET + _BUCKET_OF_BITS[nanoseconds.bit_length()]] += 1


class Requests(NamedTuple):
    """The requests for one method, and the seconds that all of them took together.

    ``buckets`` count those that took up to each of BOUNDS and longer than the one before; the last, longer than all.
    """

    succeeded: int
    failed: int
    seconds: float
    buckets: tuple[int, ...]

    def quantile(self, fraction: float) -> float:
        """Return the bound in seconds below which a fraction of the requests lies, exact to a factor of two."""
        wanted = fraction * sum(self.buckets)
        for bound, below in zip(BOUNDS, accumulate(self.buckets), strict=False):
            if below >= wanted:
                return bound
        return float("inf")


@dataclass(frozen=True)
class Snapshot:
    """The counters of a daemon at one moment; the requests are by method, in the file's order."""

    scalars: Mapping[Scalar, int]
    requests: Mapping[str, Requests]


def read(path: Path) -> Snapshot:
    """Return what has been counted so far; the daemon goes on meanwhile.

    Raises ``FUNCTION_FAILED`` for a file of another kind, and OSError if it cannot be read.
    """
    content = path.read_bytes()
    try:
        found = json.loads(content[:_HEADER].rstrip(b"\0"))
        words, methods = memoryview(content)[_HEADER:].cast("Q").tolist(), [*map(str, found["methods"])]
        if (found["format"], found["slots"], len(words)) != (_FORMAT, 1, len(Scalar) + len(methods) * _METHOD):
            raise ValueError
    except (ValueError, KeyError, TypeError):
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"{path} is no file with the numbers of a daemon of this version: restart the daemon, which makes it anew.",
        ) from None
    requests = {}
    for at, method in zip(range(len(Scalar), len(words), _METHOD), methods, strict=True):
        failed, nanoseconds, *buckets = words[at : at + _METHOD]
        # It may be between its writes: a refusal is counted a moment before its duration.
        requests[method] = Requests(max(sum(buckets) - failed, 0), failed, nanoseconds / 1e9, tuple(buckets))
    return Snapshot({scalar: words[scalar] for scalar in Scalar}, requests)


class Tally(NamedTuple):
    """The sessions of one cluster's clients, and their session keys by the HSM's number in decimal."""

    sessions: int = 0
    keys: Mapping[str, int] = {}


def write_tallies(home: Path, tallies: Mapping[str, Tally]) -> None:
    """Write what the clusters of a home's daemon have, by their homes; it need not survive the machine."""
    draft = home / f"{SESSIONS}.new"
    try:
        descriptor = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, OWNER_ONLY)
        with os.fdopen(descriptor, "w") as file:
            json.dump(tallies, file)
        draft.replace(home / SESSIONS)
    except OSError as error:
        _log.warning("the number of sessions cannot be written", extra={"reason": error.strerror})


def read_tally(daemon: Path, home: Path) -> Tally:
    """Return what the cluster in a home has in a daemon; nothing if the daemon wrote nothing of it."""
    try:
        return Tally(*json.loads((daemon / SESSIONS).read_bytes()).get(str(home), ()))
    except (OSError, ValueError, TypeError, AttributeError):
        return Tally()
