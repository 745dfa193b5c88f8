"""Collect the observations of a home, and clear them."""

from __future__ import annotations

import hashlib
import os
import shutil
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path

from bridge.engine.findings.ivs import UNREAD_IV
from bridge.engine.findings.observations import COMPLETE, LOST, Observation, Outcome
from bridge.engine.findings.rules.table import FINDINGS
from bridge.locate.runs import KEPT_RUNS
from bridge.production.earlier_releases import upgraded
from bridge.production.twin_cluster import with_twin
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import SERVICE, clusters_in
from bridge.store.disk.private_files import make_folder
from bridge.store.home.retired_uses import retired_folders
from bridge.store.home.use_counts import FOLDER, add_uses, can_record, read_uses, take_uses

_RUNS = Path(FOLDER, "runs")
"""Has a folder for each named run that has judged or cleared the home, with what other runs have cleared since."""

_OTHER_RUNS = "others"
_HAS_JUDGED = "judged"

_LOOKS = 100
_PAUSE_SECONDS = 0.002


def folders_of(home: Path) -> list[Path]:
    """Return the folders with a home's counts: its own, its clusters', also deleted ones', and that of AWS's API."""
    return [home, *clusters_in(home).values(), *retired_folders(home), home / SERVICE]


def collect(home: Path, *, take: bool = False) -> Counter[Observation]:
    """Return the observations in all :func:`folders_of` a home, and with ``take`` count anew from here.

    Raises:
        HsmError: if the disk fails.
    """
    observations = Counter[Observation]()
    with translate_errors(home):
        for folder in folders_of(home):
            stored = _stored(folder, take=take)
            if Observation("login") in stored:  # not COMPLETE
                observations[Observation("older-daemon")] = 1
            for each, count in with_twin(folder, upgraded(stored)).items():
                observations[Observation("login") if each.place == COMPLETE else each.without_key()] += count

        if not can_record(home):
            observations[Observation(LOST)] = 1
    return observations


def _stored(folder: Path, *, take: bool) -> Counter[Observation]:
    """Return a folder's counts. A running program may be about to read an IV, so look at an unread one for a while."""
    stored = read_uses(folder)
    unread = _unread_ivs(stored)
    for _ in range(_LOOKS):
        if unread:
            time.sleep(_PAUSE_SECONDS)
            unread &= _unread_ivs(read_uses(folder))

    if take:
        stored = take_uses(folder)
    return stored + (_unread_ivs(stored) - unread)


def _unread_ivs(stored: Counter[Observation]) -> Counter[Observation]:
    """Return the reads that are missing."""
    made = {each: count for each, count in stored.items() if each.name == UNREAD_IV.name and not each.outcome}
    withdrawn = {each: stored[each._replace(outcome=Outcome.WITHDRAWN)] for each in made}
    return Counter({each._replace(outcome=Outcome.IV_READ): made[each] - withdrawn[each] for each in made}) - stored


def collect_for_run(home: Path, run: str, *, take: bool, judges: bool) -> Counter[Observation]:
    """Call :func:`collect` for a run, whose name may be empty. What a named run takes stays for the other named ones.

    A run that the home has not heard of yet gets the findings that were cleared before anybody had judged them.

    Raises:
        HsmError: if the disk fails.
    """
    observations = collect(home, take=take)
    runs = home / _RUNS
    if not run or not home.is_dir():
        if take:
            shutil.rmtree(runs, ignore_errors=True)
        return observations

    own = runs / hashlib.sha256(os.fsencode(run)).hexdigest()[:16]
    with translate_errors(home):
        cleared_by_others = read_uses(own if own.is_dir() else runs / _OTHER_RUNS)
        if take:
            if not judges and not (own / _HAS_JUDGED).exists():
                add_uses(runs / _OTHER_RUNS, {each: n for each, n in observations.items() if each.name in FINDINGS})
            shutil.rmtree(own, ignore_errors=True)
            for folder in runs.glob("[0-9a-f]*"):
                add_uses(folder, observations)

    with suppress(OSError):  # the home may be read-only
        if not own.is_dir():
            for folder in sorted(runs.glob("[0-9a-f]*"), key=os.path.getmtime)[:-KEPT_RUNS]:
                shutil.rmtree(folder)
            make_folder(own / FOLDER)
            add_uses(own, {} if take else cleared_by_others)
        if not take:
            (own / _HAS_JUDGED).touch(0o600)
    return observations + cleared_by_others


def record_twin(folder: Path) -> None:
    """Add what is known about a twin's cluster to its counts, which outlast the folder.

    Raises:
        OSError: if the disk fails.
    """
    add_uses(folder, with_twin(folder, take_uses(folder)))
