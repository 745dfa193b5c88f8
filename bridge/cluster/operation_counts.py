"""Count an HSM's operations in a file that all processes share."""

from __future__ import annotations

import struct
from pathlib import Path
from typing import NamedTuple

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import OWNER_ONLY

COUNT_FILES = ("faults-", "rate-")
"""The names of the files in a home that count an HSM's operations, without the HSM's number at their end."""


class _Counts(NamedTuple):
    """The counts since an order: operations of the failing kind, and the seconds of ``load`` left at ``time``."""

    order: int
    operations: int = 0
    load: float = 0.0
    time: float = 0.0


_COUNTS = struct.Struct("<QQdd")
_MAX_LOAD = 1 + 1e-9  # an HSM queues one second of work; the rest allows for rounding


def count_operation(path: Path, order: int, now: float, rate: int, failing: int) -> int | None:
    """Count an operation; return the number of earlier ones of the failing kind, or None if it exceeds the rate.

    ``rate`` is per second, or 0 for no limit. ``failing`` is 1 for an operation of the failing kind, else 0.
    """
    with translate_errors(path.parent):
        path.touch(OWNER_ONLY)
        # Truncating the file would make some file systems wait for the disk.
        with InterProcessLock(path), path.open("r+b", buffering=0) as file:
            content = file.read()
            counts = _Counts(*_COUNTS.unpack(content)) if len(content) == _COUNTS.size else _Counts(0)
            if counts.order != order:
                counts = _Counts(order)
            load = max(0.0, counts.load - max(0.0, now - counts.time)) + (1 / rate if rate else 0)
            if load > _MAX_LOAD:
                return None
            file.seek(0)
            file.write(_COUNTS.pack(order, counts.operations + failing, load, now))
    return counts.operations


def failing_operations(path: Path, order: int) -> int:
    """Return the number of operations of the failing kind since an order."""
    try:
        counts = _Counts(*_COUNTS.unpack(path.read_bytes()))
    except (FileNotFoundError, struct.error):
        return 0
    if counts.order != order:
        return 0
    return counts.operations
