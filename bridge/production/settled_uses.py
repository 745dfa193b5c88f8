"""Settle what a folder's counts mean, where that shows only when a run is over."""

from __future__ import annotations

from collections import Counter
from contextlib import closing
from pathlib import Path

from bridge.engine.findings.programs import OPERATIONS_PER_REQUEST, SERVED
from bridge.engine.findings.strict_mode import COMPLETE
from bridge.production.twin_cluster import judged_by_twin
from bridge.store.home.use_counts import Observation, Uses, read_uses, take_uses

_FORMER_ROWS = {"fips-weak-hash": "ecdsa-weak-hash", "large-cipher": None}
"""The rows that a folder may have from before version 0.4.0, with the row that replaces each, if any."""


def settled_uses(folder: Path, *, take: bool = False) -> Counter[Observation]:
    """Return a folder's uses as the report needs them, and with ``take`` clear them.

    Raises:
        OSError: if the disk fails.
    """
    if take:
        uses = take_uses(folder)
    else:
        uses = read_uses(folder)

    replace_former_rows(uses)
    _drop_cached_requests(uses)
    _notice_older_writers(uses)
    return uses + judged_by_twin(folder, uses)


def record_twin(folder: Path) -> None:
    """Add what a twin's cluster decides to its counts, which outlast the folder.

    Raises:
        OSError: if the disk fails.
    """
    judged = judged_by_twin(folder, read_uses(folder))
    with closing(Uses(folder)) as uses:
        for use, count in judged.items():
            uses.counter(*use)[0] += count


def replace_former_rows(uses: Counter[Observation]) -> None:
    """Give the uses that an older release has counted the names of today."""
    for former in [use for use in uses if use.name in _FORMER_ROWS]:
        count = uses.pop(former)
        successor = _FORMER_ROWS[former.name]
        if successor is not None:
            uses[former._replace(name=successor)] += count


def _drop_cached_requests(uses: Counter[Observation]) -> None:
    """Drop the habits whose requests have each served many operations, as when each of many threads caches a key."""
    for served in [use for use in uses if use.name == SERVED]:
        habit = Observation(served.detail, "", served.place)
        operations = uses.pop(served)
        if operations > OPERATIONS_PER_REQUEST * uses[habit]:
            uses.pop(habit, None)


def _notice_older_writers(uses: Counter[Observation]) -> None:
    """Find the logins that an older engine has counted, which did not record all that followed."""
    if Observation("login") in uses:
        uses[Observation("older-daemon")] += 1
    if logins := uses.pop(Observation("login", "", COMPLETE), 0):
        uses[Observation("login")] += logins
