"""Users, settings and token keys in a database, sealed; implements :class:`bridge.engine.storage.Storage`."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from sqlite3 import Connection

from bridge.engine.audit import Event
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.engine.storage import Changes, Encoded, Record, Storage, Transaction
from bridge.overriding import override
from bridge.store.audit import AUDIT_NAME, AuditLog
from bridge.store.change_counter import LOOK_SECONDS, ChangeCounter
from bridge.store.codec import SETTINGS_NAME, encode
from bridge.store.database import Database
from bridge.store.errors import translate_errors
from bridge.store.home import GENERATION
from bridge.store.ledger import read_hsm, resealed, update_hsm
from bridge.store.records import Records
from bridge.store.schema import INSERT
from bridge.store.seal import Sealer

_HANDLES_AT_ONCE = 1024


class SqlTransaction(Transaction):
    """The changes of one transaction, which the connection has begun.

    ``generation`` is that of the state after it. ``versions`` has the new generation of each record that it changed, or
    None if it removed it. ``events`` go to the audit log.
    """

    def __init__(self, sealer: Sealer, connection: Connection, generation: int) -> None:
        """Begin changes that make the state of a generation."""
        self._sealer = sealer
        self.connection = connection
        self.generation = generation
        self.versions: dict[bytes, int | None] = {}
        self.events: list[Event] = []

    @override
    def put(self, record: Record) -> None:
        self.put_encoded(*encode(record))

    def put_encoded(self, name: bytes, readable: bytes, secret: bytes) -> None:
        """Add a record that was encoded before."""
        sealed = self._sealer.seal(name, self.generation, readable, secret)
        self.connection.execute(INSERT, (name, self.generation, readable, sealed))
        self.versions[name] = self.generation

    @override
    def delete(self, record: Record) -> None:
        name, *_ = encode(record)
        self.connection.execute(INSERT, (name, self.generation, None, None))
        self.versions[name] = None

    @override
    def audit(self, event: Event) -> None:
        self.events.append(event)


class SqlStorage(Storage, Locking):
    """The storage of one home; one HSM in one process uses it."""

    read_only = False

    def __init__(self, home: Path, database: Database, light: Database, sealer: Sealer) -> None:
        """Take over a home's database; ``light`` is the same one, with commits that do not wait for the disk."""
        self._home = home
        self._database = database
        self._light = light
        self._log = AuditLog(home, sealer)
        # Threads of one process wait for each other here, since SQLite would have them sleep and try again.
        renew_locks_in_forks(self)
        self._closed = False
        self._sealer = sealer
        self._records = Records(home, sealer)
        self._left_behind: list[ChangeCounter] = []
        with translate_errors(home):
            self._announced = ChangeCounter(home / GENERATION)
        with self._writing() as connection:
            # After a power loss the announced number may be behind; here nobody else is committing.
            hsm = read_hsm(connection, home)
            self._announced.set(max(self._announced.get(), hsm.generation))
            if self._log.begin(connection, hsm.generation):
                update_hsm(connection, resealed(home, sealer, hsm, record=AUDIT_NAME))

    @override
    def renew_locks(self) -> None:
        self.turn = threading.RLock()

    def switch_on(self) -> None:
        """Count in the audit log that the HSM is in use again, if no other process has it open."""
        with self._writing(self._light) as connection:
            self._log.opened(connection, first=self._announced.is_first())

    @override
    def audit(self, events: Sequence[Event]) -> None:
        with self._writing(self._light) as connection:
            self._log.append(connection, events)

    @override
    def is_current(self, generation: int) -> bool:
        try:
            if not self._closed and self._announced.is_newest(generation):
                return True
        except (ValueError, OSError):
            # Its file and memory are gone if another thread has closed the home just now.
            self._require_open()
            raise
        with self._reading() as connection:
            return read_hsm(connection, self._home).generation == generation

    @override
    def changes_since(self, generation: int) -> Changes:
        with self._reading() as connection:
            return self._records.changes(connection, generation)

    @override
    def destroyed_handles(self) -> set[int]:
        with self._reading() as connection:
            return self._records.destroyed_handles(connection)

    @override
    def encoded(self) -> list[Encoded]:
        with self._reading() as connection:
            return self._records.encoded(connection)

    @override
    def allocate_handles(self) -> range:
        with self._writing() as connection:
            hsm = read_hsm(connection, self._home)
            update_hsm(connection, resealed(self._home, self._sealer, hsm, handles=_HANDLES_AT_ONCE))
        return range(hsm.next_handle, hsm.next_handle + _HANDLES_AT_ONCE)

    @override
    @contextmanager
    def transaction(self) -> Iterator[SqlTransaction]:
        with self._writing() as connection:
            generation = read_hsm(connection, self._home).generation + 1
            transaction = SqlTransaction(self._sealer, connection, generation)
            yield transaction
            changed = bool(transaction.versions)
            self._log.append(connection, transaction.events, generation if changed else None)
            if changed:
                transaction.versions[AUDIT_NAME] = generation
                self._finish(transaction)
        if SETTINGS_NAME in transaction.versions:
            # They are in clear, and the old ones stay on the disk until the log is written back: when nobody is
            # connected any more.
            self._database.disconnect()
            self._light.disconnect()

    @override
    def close(self) -> None:
        if not self._closed:
            self._closed = True
            # Who is writing may end that first.
            with self.turn:
                self._light.close()
                self._database.close()
            for announced in (self._announced, *self._left_behind):
                announced.close()

    def _finish(self, transaction: SqlTransaction) -> None:
        """Write and announce the new generation and ledger, last before the commit."""
        hsm = read_hsm(transaction.connection, self._home)
        ledger = self._records.ledger.seal(transaction.generation, hsm.next_handle, transaction.versions)
        update_hsm(transaction.connection, hsm._replace(generation=transaction.generation, ledger=ledger))
        self._follow_removal()
        self._announced.set(transaction.generation)

    def _follow_removal(self) -> None:
        """Share the file that other processes share, after somebody removed the one that is open."""
        if self._announced.removed:
            # Other threads may be reading the old one.
            self._left_behind.append(self._announced)
            self._announced = ChangeCounter(self._home / GENERATION)
            # By then all processes have seen that the old one is gone.
            time.sleep(LOOK_SECONDS)

    @contextmanager
    def _reading(self) -> Iterator[Connection]:
        self._require_open()
        with translate_errors(self._home), self._database.reading() as connection:
            yield connection

    @contextmanager
    def _writing(self, database: Database | None = None) -> Iterator[Connection]:
        with translate_errors(self._home), self.turn:
            self._require_open()
            with (database or self._database).writing() as connection:
                yield connection

    def _require_open(self) -> None:
        if self._closed:
            raise HsmError(
                ReturnCode.SESSION_CLOSED, f"The HSM of {self._home} was closed in this process; open it again."
            )
