"""The engine's :class:`bridge.engine.state.storage.Storage` in SQLite, with sealed records."""

from __future__ import annotations

import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from sqlite3 import Connection
from typing import override

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.engine.model.audit import Event
from bridge.engine.state.storage import Changes, Encoded, Record, Storage, Transaction
from bridge.store.database.audit_log import AUDIT_NAME, AuditLog, Head
from bridge.store.database.change_counter import REMOVAL_CHECK_SECONDS, ChangeCounter
from bridge.store.database.database import Database
from bridge.store.database.ledger import read_hsm, reseal, update_hsm
from bridge.store.database.records import Records, Row
from bridge.store.database.schema import INSERT
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import GENERATION
from bridge.store.formats.records import SETTINGS_NAME, encode
from bridge.store.formats.sealer import Sealer
from bridge.system import real_time

_HANDLE_BATCH = 1024


class SqlTransaction(Transaction):
    """The changes that lead to a generation; ``versions`` has them for the ledger, ``events`` for the audit log."""

    def __init__(self, sealer: Sealer, connection: Connection, generation: int) -> None:
        self._sealer = sealer
        self.connection = connection
        self.generation = generation
        self.versions: dict[bytes, int | None] = {}
        self.events: list[Event] = []

    @override
    def put(self, record: Record) -> None:
        self.put_encoded(*encode(record))

    def put_encoded(self, name: bytes, readable: bytes, secret: bytes) -> None:
        """Add a record that is encoded already."""
        sealed = self._sealer.seal(name, self.generation, readable, secret)
        self.connection.execute(INSERT, (name, self.generation, readable, sealed))
        self.versions[name] = self.generation

    @override
    def delete(self, record: Record) -> None:
        name, *_ = encode(record)
        self.delete_named(name)

    def delete_named(self, name: bytes, remark: bytes | None = None) -> None:
        """Replace a record with a tombstone, whose readable part is the remark."""
        self.connection.execute(INSERT, (name, self.generation, remark, None))
        self.versions[name] = None

    @override
    def audit(self, event: Event) -> None:
        self.events.append(event)


class SqlStorage(Storage, Locking):
    """The storage of one HSM in one process."""

    read_only = False

    def __init__(self, home: Path, database: Database, unsynced: Database, sealer: Sealer) -> None:
        """Take over a database; ``unsynced`` is the same file, with commits that do not wait for the disk."""
        self._home = home
        self._database = database
        self._unsynced = unsynced
        self._log = AuditLog(home, sealer)
        renew_locks_in_forks(self)
        self._closed = False
        self._sealer = sealer
        self._records = Records(home, sealer)

        self._old_counters: list[ChangeCounter] = []
        with translate_errors(home):
            self._counter = ChangeCounter(home / GENERATION)

        with self._write_transaction() as connection:
            # After a power loss the counter may be behind. No other process can commit now.
            hsm = read_hsm(connection, home)
            self._counter.set(max(self._counter.get(), hsm.generation))
            if self._log.create_head(connection, hsm.generation):
                update_hsm(connection, reseal(home, sealer, hsm, record=AUDIT_NAME))

    @override
    def renew_locks(self) -> None:
        # Threads wait for each other here, because SQLite would make them sleep and retry.
        self._write_lock = threading.RLock()

    def count_start(self) -> None:
        """Count a start of the HSM in the audit log, if no other process has it open."""
        with self._write_transaction(self._unsynced) as connection:
            is_first = self._counter.is_first()
            self._log.check_head(connection, first=is_first)

    @override
    def audit(self, events: Sequence[Event]) -> None:
        with self._write_transaction(self._unsynced) as connection:
            self._log.append(connection, events)

    def audit_head(self) -> Head:
        """Return the end of the audit log."""
        with self._read_transaction() as connection:
            return self._log.head(connection)

    def rewind_audit(self, earlier: Head) -> None:
        """See :meth:`AuditLog.rewind`."""
        with self._write_transaction(self._unsynced) as connection:
            self._log.rewind(connection, earlier)

    @override
    def is_current(self, generation: int) -> bool:
        try:
            if not self._closed and self._counter.is_newest(generation):
                return True
        except ValueError, OSError:
            # Another thread may have closed the counter just now.
            self._require_open()
            raise

        with self._read_transaction() as connection:
            return read_hsm(connection, self._home).generation == generation

    @override
    def changes_since(self, generation: int) -> Changes:
        with self._read_transaction() as connection:
            return self._records.changes(connection, generation)

    @override
    def destroyed_handles(self) -> set[int]:
        with self._read_transaction() as connection:
            return self._records.destroyed_handles(connection)

    @override
    def encoded_records(self) -> list[Encoded]:
        with self._read_transaction() as connection:
            return self._records.encoded(connection)

    def rows_since(self, generation: int) -> list[Row]:
        """See :meth:`Records.rows_since`."""
        with self._read_transaction() as connection:
            return self._records.rows_since(connection, generation)

    def unseal(self, row: Row) -> Encoded:
        """See :meth:`Records.unseal`."""
        return self._records.unseal(row)

    @override
    def allocate_handles(self) -> range:
        with self._write_transaction() as connection:
            hsm = read_hsm(connection, self._home)
            update_hsm(connection, reseal(self._home, self._sealer, hsm, handles=_HANDLE_BATCH))
        return range(hsm.next_handle, hsm.next_handle + _HANDLE_BATCH)

    @override
    @contextmanager
    def transaction(self) -> Iterator[SqlTransaction]:
        with self._write_transaction() as connection:
            generation = read_hsm(connection, self._home).generation + 1
            transaction = SqlTransaction(self._sealer, connection, generation)
            yield transaction

            if transaction.versions:
                self._log.append(connection, transaction.events, generation)
                transaction.versions[AUDIT_NAME] = generation
                self._finish(transaction)
            else:
                self._log.append(connection, transaction.events)

        if SETTINGS_NAME in transaction.versions:
            # Settings are in clear, and the old ones stay on disk until the checkpoint that follows the last
            # disconnect.
            self._database.disconnect()
            self._unsynced.disconnect()

    @override
    def close(self) -> None:
        if self._closed:
            return
        self._closed = True

        # Wait for a write in progress.
        with self._write_lock:
            self._unsynced.close()
            self._database.close()
        for counter in (self._counter, *self._old_counters):
            counter.close()

    def _finish(self, transaction: SqlTransaction) -> None:
        """Write the new generation and ledger, and announce it; this is the last step before the commit."""
        hsm = read_hsm(transaction.connection, self._home)
        ledger = self._records.ledger.seal(transaction.generation, hsm.next_handle, transaction.versions)
        update_hsm(transaction.connection, hsm._replace(generation=transaction.generation, ledger=ledger))

        self._replace_removed_counter()
        self._counter.set(transaction.generation)

    def _replace_removed_counter(self) -> None:
        if self._counter.is_removed:
            # Other threads may be reading the old one.
            self._old_counters.append(self._counter)
            self._counter = ChangeCounter(self._home / GENERATION)
            # Give all processes the time to notice that the old file is gone.
            real_time.sleep(REMOVAL_CHECK_SECONDS)

    @contextmanager
    def _read_transaction(self) -> Iterator[Connection]:
        self._require_open()
        with translate_errors(self._home), self._database.read_transaction() as connection:
            yield connection

    @contextmanager
    def _write_transaction(self, database: Database | None = None) -> Iterator[Connection]:
        if database is None:
            database = self._database

        with translate_errors(self._home), self._write_lock:
            self._require_open()
            with database.write_transaction() as connection:
                yield connection

    def _require_open(self) -> None:
        if self._closed:
            raise HsmError(
                ReturnCode.SESSION_CLOSED, f"The HSM of {self._home} was closed in this process; open it again."
            )
