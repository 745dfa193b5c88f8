"""A daemon's counters, in a memory-mapped file that other processes can read at any time.

Counting needs no system call: 1 µs per request, against 5 µs with prometheus_client's multiprocess files. A restarted
serving process continues from the stored numbers.

The file has a page with a JSON header, then unsigned 64-bit numbers in native byte order: one for each Scalar, then for
each method: failures, nanoseconds, requests by duration (BUCKETS).
"""

from __future__ import annotations

import json
import logging
import mmap
import os
from collections.abc import Mapping, Sequence
from enum import IntEnum
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.disk.private_files import replace_file
from bridge.system.files import open_file, replace

_log = logging.getLogger(__name__)

FILE = "serve.metrics"  # in the home
SESSIONS = "serve.sessions"  # sessions and session keys of each cluster, for CloudWatch's metrics
_HEADER_BYTES = 4096
_FORMAT = "hsmbridge metrics 1"
_WORD_BYTES = 8

_MIN_BITS = 12
_MAX_BITS = 34
BOUNDS = tuple((1 << bits) / 1e9 for bits in range(_MIN_BITS, _MAX_BITS + 1))  # upper bounds in seconds, 4 µs to 17 s
BUCKETS = len(BOUNDS) + 1  # the last bucket has no bound
_BUCKET_OF_BITS = tuple(min(max(bits - _MIN_BITS, 0), BUCKETS - 1) for bits in range(65))  # by bits of nanoseconds


class Scalar(IntEnum):
    """The numbers that belong to no method; all are totals, except the gauges."""

    CONNECTIONS = 0  # gauge
    ACCEPTED = 1  # connections, including those that were then refused
    REFUSED = 2  # connections: too many, a bad TLS certificate, a missing or wrong hello
    MALFORMED = 3  # connections that were ended for a malformed frame
    BUSY = 4  # times that requests had to wait, because the system refused a thread
    BYTES_IN = 5
    BYTES_OUT = 6
    SESSIONS = 7  # gauge
    SESSION_KEYS = 8  # gauge
    TLS_CONNECTIONS = 9  # gauge


_BYTES_IN = int(Scalar.BYTES_IN)
_BYTES_OUT = int(Scalar.BYTES_OUT)
_FAILED = 0
_NANOSECONDS = 1
_FIRST_BUCKET = 2
_METHOD_WORDS = _FIRST_BUCKET + BUCKETS


def _word_count(methods: Sequence[str]) -> int:
    return len(Scalar) + len(methods) * _METHOD_WORDS


class Counters:
    """A daemon's counters. Any thread may count: Python switches threads at calls and loops, not within ``+=``."""

    def __init__(self, path: Path, methods: Sequence[str]) -> None:
        """Replace the file by a private one with all zeros; a process that has mapped the old one can keep using it."""
        header = json.dumps({"format": _FORMAT, "slots": 1, "methods": list(methods)}).encode()
        if len(header) > _HEADER_BYTES:
            raise ValueError(f"the names of {len(methods)} methods do not fit into a header of {_HEADER_BYTES} bytes")

        zeros = bytes(_WORD_BYTES * _word_count(methods))
        replace_file(path, header.ljust(_HEADER_BYTES, b"\0") + zeros)

        with path.open("r+b") as file:
            self._map = mmap.mmap(file.fileno(), 0)
        self._words = memoryview(self._map)[_HEADER_BYTES:].cast("Q")
        self._methods = {name: len(Scalar) + number * _METHOD_WORDS for number, name in enumerate(methods)}

    def close(self) -> None:
        """Close the file; nothing can be counted afterwards."""
        self._words.release()
        self._map.close()

    def put(self, **scalars: int) -> None:
        """Set gauges, by their names in lower case."""
        for name, value in scalars.items():
            self._words[Scalar[name.upper()]] = value

    def add(self, scalar: Scalar, count: int = 1) -> None:
        """Add to a total."""
        self._words[scalar] += count

    def traffic(self) -> int:
        """Return the bytes of all requests and answers."""
        return self._words[_BYTES_IN] + self._words[_BYTES_OUT]

    def count(self, method: str, failed: bool, nanoseconds: int, received: int, sent: int) -> None:
        """Count one answered or refused request, with the time from its last byte to the answer, and its bytes."""
        words = self._words
        at = self._methods[method]
        words[_BYTES_IN] += received
        words[_BYTES_OUT] += sent

        if failed:
            words[at + _FAILED] += 1
        words[at + _NANOSECONDS] += nanoseconds
        words[at + _FIRST_BUCKET + _BUCKET_OF_BITS[nanoseconds.bit_length()]] += 1


class Requests(NamedTuple):
    """The requests for one method."""

    succeeded: int
    failed: int
    seconds: float  # of all requests together
    buckets: tuple[int, ...]  # counts by duration, see BOUNDS; not cumulative

    def quantile(self, fraction: float) -> float:
        """Return the bound in seconds below which a fraction of the requests lies, exact to a factor of two."""
        wanted = fraction * sum(self.buckets)
        for bound, below in zip(BOUNDS, accumulate(self.buckets), strict=False):
            if below >= wanted:
                return bound
        return float("inf")


class Snapshot(NamedTuple):
    """The counters of a daemon at one moment; the requests are by method, in the file's order."""

    scalars: Mapping[Scalar, int]
    requests: Mapping[str, Requests]


def read_scalars(path: Path) -> Sequence[int]:
    """Return a daemon's numbers by :class:`Scalar`. They include each request that a client has an answer to.

    Raises:
        OSError: if the file cannot be read.
    """
    with path.open("rb", buffering=0) as file:
        file.seek(_HEADER_BYTES)
        return memoryview(file.read(_WORD_BYTES * len(Scalar))).cast("Q")


def read(path: Path) -> Snapshot:
    """Read a daemon's current counters.

    Raises:
        HsmError: ``FUNCTION_FAILED`` for another kind of file.
        OSError: if the file cannot be read.
    """
    content = path.read_bytes()
    try:
        header = json.loads(content[:_HEADER_BYTES].rstrip(b"\0"))
        words = memoryview(content)[_HEADER_BYTES:].cast("Q").tolist()
        methods = [str(name) for name in header["methods"]]
        if header["format"] != _FORMAT or header["slots"] != 1 or len(words) != _word_count(methods):
            raise ValueError
    except ValueError, KeyError, TypeError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"{path} is not a metrics file of this version: restart the daemon, which recreates it.",
        ) from None

    requests = {}
    for at, method in zip(range(len(Scalar), len(words), _METHOD_WORDS), methods, strict=True):
        failed, nanoseconds, *buckets = words[at : at + _METHOD_WORDS]
        # The daemon counts a failure a moment before its duration.
        succeeded = max(sum(buckets) - failed, 0)
        requests[method] = Requests(succeeded, failed, nanoseconds / 1e9, tuple(buckets))
    return Snapshot({scalar: words[scalar] for scalar in Scalar}, requests)


class SessionTotals(NamedTuple):
    """The sessions of one cluster's clients, and their session keys by the HSM's number in decimal."""

    sessions: int = 0
    keys: Mapping[str, int] = {}


def write_totals(home: Path, totals: Mapping[str, SessionTotals]) -> None:
    """Write the totals of a daemon's clusters, by their homes; the file need not survive a power failure."""
    draft = home / f"{SESSIONS}.new"
    try:
        descriptor = open_file(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        with os.fdopen(descriptor, "w") as file:
            json.dump(totals, file)
        replace(draft, home / SESSIONS)
    except OSError as error:
        _log.warning("the number of sessions cannot be written", extra={"reason": error.strerror})


def read_totals(daemon: Path, home: Path) -> SessionTotals:
    """Read the totals of the cluster in ``home``; they are zero if the daemon wrote none."""
    try:
        totals = json.loads((daemon / SESSIONS).read_bytes())
        return SessionTotals(*totals.get(str(home), ()))
    except OSError, ValueError, TypeError, AttributeError:
        return SessionTotals()
