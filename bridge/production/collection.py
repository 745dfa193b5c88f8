"""Collect the observations of a home, and clear them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from bridge.engine.findings.ivs import UNREAD_IV
from bridge.engine.findings.observations import LOST, Observation, Outcome
from bridge.production.earlier_releases import upgraded
from bridge.production.home_declarations import declared_in
from bridge.production.twin_cluster import with_twin
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import CLUSTERS, SERVICE, clusters_in
from bridge.store.home.accepted_findings import declaring_folders
from bridge.store.home.retired_uses import retired_folders
from bridge.store.home.stored_counts import add_uses, can_record, read_uses, take_uses, uses_by_suffix
from bridge.system import real_time

_LOOKS = 100
_PAUSE_SECONDS = 0.002


def folders_of(home: Path) -> list[Path]:
    """Return the folders with a home's counts: its own, its clusters', also deleted ones', and that of AWS's API."""
    return [home, *clusters_in(home).values(), *retired_folders(home), home / SERVICE]


def folders_of_cluster(home: Path) -> list[Path]:
    """Return those of one cluster. That of ``hsmbridge init`` has the other clusters and AWS's API in its folder."""
    return folders_of(home) if home.parent.name == CLUSTERS else [home]


def collect(home: Path, run: str = "", *, take: bool = False, only: Sequence[Path] = ()) -> Counter[Observation]:
    """Return the observations in all :func:`folders_of` a home, and with ``take`` count anew from here.

    A named ``run`` gets its own, and those of programs that name no run. ``only`` selects some of the folders.

    Raises:
        HsmError: if the disk fails.
    """
    observations = Counter[Observation]()
    with translate_errors(home):
        for folder in only or folders_of(home):
            stored = _stored(folder, run, take=take)
            for each, count in with_twin(folder, upgraded(stored)).items():
                observations[each.without_key()] += count

        if not can_record(home):
            observations[Observation(LOST)] = 1

    for folder in declaring_folders(home):
        observations = declared_in(folder).applied_to(observations)
    return observations


def _stored(folder: Path, run: str, *, take: bool) -> Counter[Observation]:
    """Return a folder's counts. A running program may be about to read an IV, so look at an unread one for a while."""
    stored = read_uses(folder, run)
    unread = _unread_ivs(stored)
    for _ in range(_LOOKS):
        if unread:
            real_time.sleep(_PAUSE_SECONDS)
            unread &= _unread_ivs(read_uses(folder, run))

    if take:
        stored = take_uses(folder, run)
    return stored + (_unread_ivs(stored) - unread)


def _unread_ivs(stored: Counter[Observation]) -> Counter[Observation]:
    """Return the reads that are missing."""
    made = {each: count for each, count in stored.items() if each.name == UNREAD_IV.name and not each.outcome}
    withdrawn = {each: stored[each._replace(outcome=Outcome.WITHDRAWN)] for each in made}
    return Counter({each._replace(outcome=Outcome.IV_READ): made[each] - withdrawn[each] for each in made}) - stored


def record_twin(folder: Path) -> None:
    """Add what is known about a twin's cluster to its counts, which outlast the folder.

    Raises:
        OSError: if the disk fails.
    """
    runs = uses_by_suffix(folder)
    take_uses(folder)
    for suffix, counts in runs.items():
        add_uses(folder, with_twin(folder, counts), suffix)
