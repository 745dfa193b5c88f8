"""Count observations in a home, for the report.

The counts are in memory-mapped files, which costs no system call and survives a killed process. Each process has its
own file, which a later one reuses, a second one for its operations with keys, and a third for clues. It has three more
for each named run, whose names end with a dot and the run's digest.

A file is a row of slots: a count of 8 bytes, then name, detail, place and any outcome in UTF-8, separated by tabs and
padded with zeros. The place is its fields in JSON, or for an operation its key. The last slot has no count,
and ends with the number of times that the file was cleared.

A text that is too long for its slot ends there with a checksum. After the slots, each of them has room for that whole
text.
"""

from __future__ import annotations

import errno
import itertools
import json
import mmap
import os
import sys
import threading
import zlib
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, closing, suppress
from functools import lru_cache
from pathlib import Path
from typing import BinaryIO, NamedTuple, override

from bridge.engine.findings.clues import CLUE
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import LOST, LOST_PLACES, Observation, ObservationCounts, Outcome, new_counter
from bridge.engine.findings.places import NOWHERE, Place, place_as_text, place_from_fields
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.scopes import subjects_at
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.locate.runs import KEPT_RUNS, run_digest
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.free_space import has_spare_room
from bridge.store.disk.private_files import make_folder, open_shared
from bridge.store.home.accepted_findings import read_accepted
from bridge.store.home.probed_findings import read_probed
from bridge.system.files import is_removed, make_private_folder, read_at, remove_open_file, write_at
from bridge.system.locks import try_lock
from bridge.system.path_checks import entries_of, exists, is_dir

FOLDER = "uses"

_SLOT = 256
_COUNT = 8
_SIZE = 256 * 1024  # files from before version 0.4.0 have half of it, and grow when they are used
_CLEARED_AT = _SIZE - _COUNT
_MAX_COUNT = 2**56  # only a damaged file has such a count

_FREE_AFTER_CLEARING = 896
"""With fewer free slots, a process whose counts were cleared starts with empty slots again."""

_FREE_FOR_PLACES = 512
_FREE_FOR_KEYS = 128
"""With fewer free slots, observations lose their place, and with half as many their detail: names need room."""

_FREE_FOR_REFUSALS = 256
_FREE_FOR_FIRST_PLACES = 64
"""Two kinds of observations keep their place for longer: what AWS refuses, and the first one of each finding."""

_OUTCOME_BYTES = 16
_TEXT_BYTES = _SLOT - _COUNT - _OUTCOME_BYTES
_WHOLE_BYTES = 1024
_MAX_DETAIL = 64  # in a slot, so that the place has room too


class _Content(NamedTuple):
    """What a file counts, with the parts of its name around its number, and the free slots that places must leave."""

    prefix: str
    suffix: str
    reserve: int


_FINDINGS = _Content("", "", _FREE_FOR_PLACES)
_KEYS = _Content("", "-keys", _FREE_FOR_KEYS)
_CLUES = _Content("clues-", "", _FREE_FOR_PLACES)


class StoredCounts(ObservationCounts, Locking):
    """The counters of this process in a home; in a read-only home, or on a nearly full disk, they are not saved."""

    def __init__(self, home: Path, suffix: str = "", content: _Content = _FINDINGS) -> None:
        self._home = home
        self._content = content
        self._suffix = content.suffix + suffix
        self._reserve = content.reserve
        others = (_KEYS, _CLUES) if content is _FINDINGS else ()
        self._others: dict[_Content, StoredCounts] = {each: StoredCounts(home, suffix, each) for each in others}
        self._runs: dict[str, StoredCounts] = {}
        self._round = 0
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        # A fork takes a file of its own.
        self._lock = threading.Lock()
        self._drop_file()

    def _drop_file(self) -> None:
        self._memory: mmap.mmap | None = None
        self._path: Path | None = None
        self._counters: dict[bytes, memoryview] = {}
        self._subjects = set[Observation]()  # those that have a slot for some outcome
        self._with_place = set[str]()  # their names
        self._free: list[int] = []
        self._times_cleared = new_counter()
        self._times_seen = 0

    @override
    def accepts(self, name: str, place: Place) -> bool:
        return not read_accepted(self._home).isdisjoint(subjects_at(name, place))

    @override
    def cluster_refuses(self, name: str) -> bool | None:
        with translate_errors(self._home):
            return read_probed(self._home).get(name)

    @override
    def of_run(self, run: str) -> StoredCounts:
        if not run:
            return self

        with self._lock:
            observations = self._runs.pop(run, None) or StoredCounts(self._home, _suffix_of(run))
            self._runs[run] = observations
            if len(self._runs) > KEPT_RUNS:
                self._runs.pop(next(iter(self._runs)))._release_files()
            return observations

    def _release_files(self) -> None:
        """Free the files once nobody holds a counter. A later count takes files again."""
        with self._lock:
            self._drop_file()
        for other in self._others.values():
            other._release_files()

    @override
    def round(self) -> int:
        if self._times_cleared[0] == self._times_seen:
            return self._round
        with self._lock:
            if self._times_cleared[0] != self._times_seen:
                self._begin_round()
            return self._round

    @override
    def clearings(self) -> memoryview:
        with self._lock:
            if self._memory is None:
                self._open()
            return self._times_cleared

    def _begin_round(self) -> None:
        self._round += 1
        self._times_seen = self._times_cleared[0]
        if len(self._free) < _FREE_AFTER_CLEARING:
            # A slot cannot get another name while anybody holds its counter. The file stays locked just as long.
            self._drop_file()
            self._open()

    @override
    def key_counter(self, observation: Observation) -> memoryview:
        return self._others.get(_KEYS, self).counter(observation)

    @override
    def counter(self, observation: Observation) -> memoryview:
        if observation.name == CLUE and self._others:
            return self._others[_CLUES].counter(observation)

        with self._lock:
            if self._times_cleared[0] != self._times_seen:
                self._begin_round()
            memory = self._memory
            if memory is None:
                memory = self._open()

            if (known := self._counters.get(_slot_key(observation))) is not None:
                return known
            if self._content is _CLUES and len(self._free) <= self._reserve:
                return new_counter()  # no verdict depends on a clue

            fitting = self._what_fits(observation)
            if observation.place and not fitting.place:
                self._slot(memory, Observation(LOST_PLACES))[0] += 1
            return self._slot(memory, fitting)

    def _slot(self, memory: mmap.mmap, observation: Observation) -> memoryview:
        key = _slot_key(observation)
        if key not in self._counters:
            if not self._free:  # closed, or a damaged file
                return new_counter()
            at = self._free.pop()
            self._save_whole_text(at, observation)
            memory[at : at + _SLOT] = bytes(_COUNT) + key
            self._counters[key] = memoryview(memory)[at : at + _COUNT].cast("Q")
        return self._counters[key]

    def _save_whole_text(self, at: int, observation: Observation) -> None:
        """Save what a slot has no room for. If that fails, readers get the beginning."""
        whole = _whole_text(observation)
        if self._path is not None and whole != _short_text(observation):
            with suppress(OSError), open(open_shared(self._path), "r+b") as file:
                write_at(file.fileno(), whole.ljust(_WHOLE_BYTES, b"\0"), _whole_text_at(at))

    def _what_fits(self, observation: Observation) -> Observation:
        """Return as much of an observation as has room. The outcomes of one subject stay together."""
        if len(self._free) <= 2:  # for this, and for LOST_PLACES
            return Observation(LOST)

        subject = observation._replace(outcome="")
        if subject not in self._subjects and len(self._free) <= self._reserve_for(observation):
            subject = subject._replace(place=NOWHERE, key="")
            if subject not in self._subjects and len(self._free) <= self._reserve // 2:
                subject = subject._replace(detail="")
        self._add_subject(subject)
        return subject._replace(outcome=observation.outcome)

    def _reserve_for(self, observation: Observation) -> int:
        """Return the number of free slots that an observation must leave to keep its place."""
        if observation.name not in FINDINGS or not observation.place:
            return self._reserve
        if observation.name not in self._with_place:
            return _FREE_FOR_FIRST_PLACES
        is_grave = FINDINGS[observation.name].effect in (Effect.REFUSE, Effect.LOSS)
        return _FREE_FOR_REFUSALS if is_grave or observation.outcome == Outcome.REFUSED else self._reserve

    def _add_subject(self, subject: Observation) -> None:
        self._subjects.add(subject)
        if subject.place:
            self._with_place.add(subject.name)

    def _open(self) -> mmap.mmap:
        try:
            memory, self._path = _map_free_file(self._home / FOLDER, self._content.prefix, self._suffix)
        except OSError:
            memory = mmap.mmap(-1, _SIZE)

        used = _used_slots(memory)
        for at in reversed(used):
            key = memory[at + _COUNT : at + _SLOT]
            self._counters[key] = memoryview(memory)[at : at + _COUNT].cast("Q")
        for observation in _read([self._path] if self._path and used else []):
            self._add_subject(observation._replace(outcome=""))
        slots = set(range(0, _SIZE - _SLOT, _SLOT))
        self._free = sorted(slots.difference(used), reverse=True)

        self._memory = memory
        self._times_cleared = memoryview(memory)[_CLEARED_AT:].cast("Q")
        self._times_seen = self._times_cleared[0]
        return memory

    def close(self) -> None:
        """Stop counting. Other threads may still hold counters: the file is free when the last one is gone."""
        with self._lock:
            self._drop_file()
            self._memory = mmap.mmap(-1, _SLOT)
        for other in (*self._others.values(), *self._runs.values()):
            other.close()


def _suffix_of(run: str) -> str:
    return f".{run_digest(run)}" if run else ""


def _count(slot: bytes) -> int:
    return int.from_bytes(slot[:_COUNT], sys.byteorder)


def _used_slots(content: bytes | mmap.mmap) -> list[int]:
    """Return the offsets of the slots with a count, unless it is so high that the file must be damaged."""
    end = len(content) - len(content) % _COUNT
    words = memoryview(content)[:end].cast("Q")
    counts = words[:: _SLOT // _COUNT].tolist()  # the first word of each slot
    counted = itertools.compress(itertools.count(), counts)  # most are empty, and each test looks several times
    return [number * _SLOT for number in counted if counts[number] < _MAX_COUNT]


def _whole_text(observation: Observation) -> bytes:
    """Return the text, with as much of the detail as leaves room for the place."""
    where = place_as_text(observation.place) if observation.place else observation.key
    parts = (observation.name, observation.detail, where)
    name, detail, place = (" ".join(part.split()).encode(errors="replace") for part in parts)
    room = _WHOLE_BYTES - len(b"\t\t" + name + place)
    return b"\t".join((name, detail[: max(room, _MAX_DETAIL)], place))[:_WHOLE_BYTES]


def _short_text(observation: Observation) -> bytes:
    return _whole_text(observation._replace(detail=observation.detail[:_MAX_DETAIL]))[:_TEXT_BYTES]


def _checksum(whole: bytes) -> bytes:
    return b"~%08x" % zlib.crc32(whole)


def _whole_text_at(slot: int) -> int:
    return _SIZE + slot // _SLOT * _WHOLE_BYTES


@lru_cache(maxsize=_SIZE // _SLOT)
def _slot_key(observation: Observation) -> bytes:
    key = _short_text(observation)
    whole = _whole_text(observation)
    if key != whole:
        checksum = _checksum(whole)
        key = key[: _TEXT_BYTES - len(checksum)] + checksum
    if observation.outcome:
        key += f"\t{observation.outcome}".encode()[:_OUTCOME_BYTES]
    return key.ljust(_SLOT - _COUNT, b"\0")


def _map_free_file(folder: Path, prefix: str, suffix: str) -> tuple[mmap.mmap, Path]:
    """Map the first file that no process has locked; the lock lasts as long as the mapping."""
    make_private_folder(folder, exist_ok=True)
    _remove_old_runs(folder)
    for number in itertools.count():
        path = folder / f"{prefix}{number}{suffix}"
        with open(open_shared(path, os.O_CREAT), "r+b") as file:
            descriptor = file.fileno()
            # Another process may have just removed it as an old run's.
            if try_lock(descriptor) and not is_removed(descriptor, path):
                _grow(folder, descriptor)
                return mmap.mmap(descriptor, _SIZE), path
    raise AssertionError("the numbers have no end")


def _remove_old_runs(folder: Path) -> None:
    """Remove the files of all but the latest named runs, unless a process counts in them."""
    with suppress(FileNotFoundError, PermissionError):  # another process removes them, or reads one on Windows
        files = sorted((path for path in _all_files(folder) if path.suffix), key=os.path.getmtime, reverse=True)
        for suffix in list(dict.fromkeys(path.suffix for path in files))[KEPT_RUNS:]:
            of_run = [path for path in files if path.suffix == suffix]
            with ExitStack() as stack:
                opened = [stack.enter_context(open(open_shared(path), "r+b")) for path in of_run]
                if all(try_lock(file.fileno()) for file in opened):
                    for path in of_run:
                        remove_open_file(path)


def _grow(folder: Path, descriptor: int) -> None:
    """Give a file its full size, or raise OSError and leave it as it was."""
    size = os.fstat(descriptor).st_size
    missing = _SIZE - size
    if missing <= 0:
        return

    try:
        written = 0
        if has_spare_room(folder, missing):
            # No holes: on a full disk, writing into one through the mapping would kill the process.
            written = write_at(descriptor, bytes(missing), size)
        if written < missing:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
    except OSError:
        os.ftruncate(descriptor, size)
        raise


def read_uses(home: Path, run: str = "") -> Counter[Observation]:
    """Return the counts of all processes in a home; for a named run, without those of other named runs.

    Raises:
        OSError: if one of their files cannot be read.
    """
    return _read(_files(home, run))


def uses_by_suffix(home: Path) -> dict[str, Counter[Observation]]:
    """Return the counts of each run that has any, by the suffix of its files, for :func:`add_uses`.

    Raises:
        OSError: as :func:`read_uses`.
    """
    files = _files(home, "")
    suffixes = {path.suffix for path in files}
    found = {suffix: _read(path for path in files if path.suffix == suffix) for suffix in suffixes}
    return {suffix: counts for suffix, counts in found.items() if counts}


def has_other_runs(home: Path, run: str) -> bool:
    """Return whether :func:`read_uses` leaves out counts for a run.

    Raises:
        OSError: as :func:`read_uses`.
    """
    return bool(_read(set(_files(home, "")) - set(_files(home, run))))


def _read(files: Iterable[Path]) -> Counter[Observation]:
    found = Counter[Observation]()
    for path in files:
        with suppress(FileNotFoundError), path.open("rb") as file:  # that of an old run may be gone by now
            for _, observation, count in _slots(file.read(_SIZE), file):
                found[observation] += count
    return found


def take_uses(home: Path, run: str = "") -> Counter[Observation]:
    """Return the same counts and set them to zero, in place, because processes keep counting there.

    Each of these processes begins a new :meth:`ObservationCounts.round`.

    Raises:
        OSError: if one of their files cannot be written.
    """
    found = Counter[Observation]()
    for path in _files(home, run):
        with suppress(FileNotFoundError), open(open_shared(path), "r+b", buffering=0) as file:
            content = file.read(_SIZE)
            # What follows an observation goes first, or a pair that is counted meanwhile would lose its second half.
            for at, observation, count in sorted(
                _slots(content, file), key=lambda slot: slot[1].outcome in ("", Outcome.REFUSED)
            ):
                write_at(file.fileno(), bytes(_COUNT), at)
                found[observation] += count

            if len(content) == _SIZE:
                times_cleared = (_count(content[_CLEARED_AT:]) + 1) % 2**64
                write_at(file.fileno(), times_cleared.to_bytes(_COUNT, sys.byteorder), _CLEARED_AT)
    return found


def add_uses(folder: Path, counts: Mapping[Observation, int], suffix: str = "") -> None:
    """Add counts to those of a folder, without the keys of operations.

    Raises:
        OSError: if the folder cannot be made.
    """
    make_folder(folder)
    with closing(StoredCounts(folder, suffix)) as observations:
        for observation, count in counts.items():
            observations.add(observation.without_key(), count)


def can_record(home: Path) -> bool:
    """Return whether another process could save its counters in a home, if that exists.

    Raises:
        OSError: if the home cannot be reached.
    """
    folder = home / FOLDER if exists(home / FOLDER) else home
    return not is_dir(home) or (is_dir(folder) and os.access(folder, os.W_OK) and has_spare_room(folder, _SIZE))


def clear_uses(home: Path) -> None:
    """Set all counts to zero, as :func:`take_uses` does."""
    take_uses(home)


def _all_files(folder: Path) -> Iterator[Path]:
    return (path for path in entries_of(folder) if path.name.removeprefix(_CLUES.prefix)[:1].isdecimal())


def _files(home: Path, run: str) -> list[Path]:
    return [path for path in _all_files(home / FOLDER) if not run or path.suffix in ("", _suffix_of(run))]


def _slots(content: bytes | mmap.mmap, file: BinaryIO | None = None) -> Iterator[tuple[int, Observation, int]]:
    """Yield the position, the observation and the count of each slot that has counted something.

    Long texts are whole only with the ``file``.
    """
    for at in _used_slots(content):
        key = content[at + _COUNT : at + _SLOT].rstrip(b"\0")
        observation = _parse(key)
        if file is not None and b"~" in key:
            whole = read_at(file.fileno(), _WHOLE_BYTES, _whole_text_at(at)).rstrip(b"\0")
            if _checksum(whole) in key:
                observation = _parse(whole)._replace(outcome=observation.outcome)

        count = _count(content[at : at + _COUNT])
        if observation.outcome == Outcome.MAXIMUM:
            yield at, Observation(observation.name, f"{observation.detail} {count}"), 1
        else:
            yield at, observation, count


@lru_cache(maxsize=_SIZE // _SLOT)
def _parse(text: bytes) -> Observation:
    name, detail, where, outcome, *_ = *text.decode(errors="ignore").split("\t"), "", "", ""
    if where.startswith("#"):
        return Observation(name, detail, outcome=outcome, key=where)
    return Observation(name, detail, _parse_place(where), outcome)


def _parse_place(text: str) -> Place:
    if not text.startswith("{"):
        return place_in(text)
    try:
        return place_from_fields(json.loads(text))
    except ValueError, TypeError:  # the disk had no room for the whole text
        return NOWHERE
