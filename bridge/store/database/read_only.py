"""Storage for a read-only home: on a read-only mount, or without write permission."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from typing import override

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.audit import Event
from bridge.engine.state.storage import Changes, Encoded, Storage, Transaction
from bridge.store.database.database import Database
from bridge.store.database.records import Records
from bridge.store.database.schema import VERSION, migrate, version_of
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.sqlite import DATABASE, connect, log_of
from bridge.store.formats.sealer import Sealer
from bridge.system import real_time
from bridge.system.closing import close_on_error

_Stamp = tuple[tuple[int, int, int], ...]  # the inode, size and modification time of each file

_TICK_NS = 20_000_000  # Linux before 6.13 gives all writes within 10 ms the same time


def retry_if_modified[T](file: Path, read: Callable[[], T], tries: int = 5) -> T:
    """Read from a database, and retry if that fails while another process writes it.

    Without write access SQLite may be unable to lock it: https://sqlite.org/wal.html#readonly
    """
    files = file, log_of(file)
    before = _stamp(files)
    try:
        return read()
    except HsmError, OSError, sqlite3.Error:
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
    """Open a database for reading; one with an older schema is migrated in a copy in memory."""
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
    """The storage of a read-only home. Others may still write it, such as the host of a container."""

    read_only = True

    def __init__(self, home: Path, sealer: Sealer) -> None:
        self.sealer = sealer
        self._home = home
        self._file = home / DATABASE
        self._database = open_for_reading(self._file)
        self._records = Records(home, sealer)
        self._files = self._file, log_of(self._file)
        self._last_stamp: _Stamp = ()

    @override
    def is_current(self, generation: int) -> bool:
        return self._last_stamp == _stamp(self._files)

    @override
    def changes_since(self, generation: int) -> Changes:
        return retry_if_modified(self._file, lambda: self._changes_since(generation))

    def _changes_since(self, generation: int) -> Changes:
        stamp = _stamp(self._files)
        try:
            with translate_errors(self._home), self._database.read_transaction() as connection:
                changes = self._records.changes(connection, generation)
        finally:
            # A connection's way of reading depends on the files that existed when it was opened. Also, writing
            # connections of this process would share its read-only memory.
            self._database.disconnect()

        # Another write within the same tick would leave the same stamp.
        last_write = max(written for _, _, written in stamp)
        if real_time.time_ns() > last_write + _TICK_NS:
            self._last_stamp = stamp
        else:
            self._last_stamp = ()
        return changes

    @override
    def destroyed_handles(self) -> set[int]:
        return set()  # only writers need it

    @override
    def encoded_records(self) -> list[Encoded]:
        with translate_errors(self._home), self._database.read_transaction() as connection:
            return self._records.encoded(connection)

    @override
    def allocate_handles(self) -> range:
        raise self._read_only_error()

    @override
    def transaction(self) -> AbstractContextManager[Transaction]:
        raise self._read_only_error()

    @override
    def audit(self, events: Sequence[Event]) -> None:
        if events:
            raise self._read_only_error()

    @override
    def close(self) -> None:
        self._database.close()

    def _read_only_error(self) -> HsmError:
        return HsmError(
            ReturnCode.TOKEN_WRITE_PROTECTED,
            f"The home {self._home} is read-only here: "
            "changes, and whatever its audit log has to record, need one that can be written.",
        )
