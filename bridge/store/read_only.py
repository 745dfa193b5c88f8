"""A home that can only be read: on a read-only mount, or in a copy without the right to write."""

from __future__ import annotations

import sqlite3
import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from typing import TypeVar

from bridge.engine.audit import Event
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.storage import Changes, Encoded, Storage, Transaction
from bridge.overriding import override
from bridge.store.database import Database
from bridge.store.errors import translate_errors
from bridge.store.records import Records
from bridge.store.schema import VERSION, migrate, version_of
from bridge.store.seal import Sealer
from bridge.store.sqlite import DATABASE, close_on_error, connect, log_of

_Stamp = tuple[tuple[int, int, int], ...]
"""Of each file its number, its size and when it was written."""

_TICK_NS = 20_000_000
"""Linux before 6.13 gives all that is written within 10 ms the same time."""

_Read = TypeVar("_Read")


def retry_if_modified(file: Path, read: Callable[[], _Read], tries: int = 5) -> _Read:
    """Read from a database, and again if that fails while others write it.

    Where SQLite can write nothing, it may have no lock that keeps them away: https://sqlite.org/wal.html#readonly
    """
    files = file, log_of(file)
    before = _stamp(files)
    try:
        return read()
    except (HsmError, OSError, sqlite3.Error):
        if tries == 1 or _stamp(files) == before:
            raise
    return retry_if_modified(file, read, tries - 1)


def _stamp(files: Sequence[Path]) -> _Stamp:
    found = []
    for path in files:
        with suppress(OSError):
            status = path.stat()
            found.append((status.st_ino, status.st_size, status.st_mtime_ns))
    return tuple(found)


def open_for_reading(file: Path) -> Database:
    """Return a database to read from; what an older hsmbridge wrote is read in a copy in memory, of this schema."""
    return Database(file, _connect)


def _connect(file: Path) -> sqlite3.Connection:
    with close_on_error(connect(file)) as connection:
        if version_of(connection, file.parent) in (0, VERSION):
            return connection
        with close_on_error(sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)) as copy:
            connection.backup(copy)
            migrate(copy, file.parent)
    connection.close()
    return copy


class ReadOnlyStorage(Storage):
    """The storage of such a home.

    Others may be able to write it, such as the host of a container that has it mounted.
    """

    read_only = True

    def __init__(self, home: Path, sealer: Sealer) -> None:
        self.sealer = sealer
        self._home = home
        self._file = home / DATABASE
        self._database = open_for_reading(self._file)
        self._records = Records(home, sealer)
        self._files = self._file, log_of(self._file)
        self._seen: _Stamp = ()

    @override
    def is_current(self, generation: int) -> bool:
        return self._seen == _stamp(self._files)

    @override
    def changes_since(self, generation: int) -> Changes:
        return retry_if_modified(self._file, lambda: self._changes_since(generation))

    def _changes_since(self, generation: int) -> Changes:
        stamp = _stamp(self._files)
        try:
            with translate_errors(self._home), self._database.reading() as connection:
                changes = self._records.changes(connection, generation)
        finally:
            # How a connection reads depends on the files that there were when it was opened, and those of the same
            # process that write would get its memory, which cannot be written.
            self._database.disconnect()
        # What is written in the same tick would look the same.
        self._seen = stamp if time.time_ns() > max(written for _, _, written in stamp) + _TICK_NS else ()
        return changes

    @override
    def destroyed_handles(self) -> set[int]:
        return set()  # asked by who writes

    @override
    def encoded(self) -> list[Encoded]:
        with translate_errors(self._home), self._database.reading() as connection:
            return self._records.encoded(connection)

    @override
    def allocate_handles(self) -> range:
        raise self._refusal()

    @override
    def transaction(self) -> AbstractContextManager[Transaction]:
        raise self._refusal()

    @override
    def audit(self, events: Sequence[Event]) -> None:
        if events:
            raise self._refusal()

    @override
    def close(self) -> None:
        self._database.close()

    def _refusal(self) -> HsmError:
        return HsmError(
            ReturnCode.TOKEN_WRITE_PROTECTED,
            f"The home {self._home} is read-only here: changes, and whatever its audit log has to record, need one "
            "that can be written.",
        )
