"""Database transactions and their pool of connections, safe for threads and forks."""

from __future__ import annotations

import sqlite3
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from itertools import count
from pathlib import Path
from weakref import WeakSet

from bridge.store.disk import sqlite
from bridge.system.forks import on_fork
from bridge.system.path_checks import exists

_MAX_IDLE = 5
_FORK_WAIT_SECONDS = 30.0
_LOG_CHECK_INTERVAL = 100  # in write transactions: opening the log costs as much as several of them


class Database:
    """An existing SQLite file, for any number of threads and forks.

    Each transaction has its own connection, which is reused afterwards. A fork waits for the transactions of other
    threads, opens its own connections, and leaves its parent's alone. Do not fork inside a transaction.
    """

    def __init__(self, path: Path, connect: Callable[[Path], sqlite3.Connection] = sqlite.connect) -> None:
        self._path = path.absolute()
        self._connect = connect
        self._lock = threading.Lock()
        self._idle: list[sqlite3.Connection] = []
        self._in_use: set[sqlite3.Connection] = set()
        self._closed = False
        self._log: int | None = None  # the inode of the log that the connections have open
        self._write_count = count()
        _DATABASES.add(self)

    def read_transaction(self) -> AbstractContextManager[sqlite3.Connection]:
        """Begin a transaction that sees one snapshot of the database."""
        return self._connection(_begin_reading)

    def write_transaction(self) -> AbstractContextManager[sqlite3.Connection]:
        """Begin a transaction with the write lock; checkpoint first if the log is long.

        Raises:
            OSError: if the database and its log are gone.
            sqlite3.Error: if the lock cannot be had, or the commit fails.
        """
        return self._connection(self._begin_writing)

    def disconnect(self) -> None:
        """Close the idle connections; the next use opens new ones."""
        with self._lock:
            idle = self._idle
            self._idle = []
        for connection in idle:
            connection.close()

    def close(self) -> None:
        """Close the connections; those in use are closed when their transactions end."""
        self._closed = True
        _GATES[-1].enter()
        try:
            self.disconnect()
        finally:
            _GATES[-1].leave()

    def _begin_writing(self, connection: sqlite3.Connection) -> None:
        connection.execute("BEGIN IMMEDIATE")
        earlier_writes = next(self._write_count)
        if earlier_writes % _LOG_CHECK_INTERVAL == 0 and sqlite.has_long_log(self._path):
            self._checkpoint()
            # Only a transaction that begins after the checkpoint can restart the log.
            connection.execute("ROLLBACK")
            connection.execute("BEGIN IMMEDIATE")

    def _checkpoint(self) -> None:
        """Copy the log into the database, while this thread holds the write lock on another connection.

        SQLite before 3.51.3 can lose commits if a writer restarts the log while a checkpoint starts
        (https://sqlite.org/wal.html#walresetbug); the lock prevents that. The checkpoint on closing the last connection
        is safe.
        """
        # If this fails, as on a full disk, a later transaction tries again.
        with suppress(sqlite3.Error), self._connection() as connection:
            connection.execute("PRAGMA wal_checkpoint").fetchall()

    @contextmanager
    def _connection(self, begin: Callable[[sqlite3.Connection], None] | None = None) -> Iterator[sqlite3.Connection]:
        """Lend a connection. If ``begin`` starts a transaction, commit it, or roll it back after an error."""
        gate = _GATES[-1]
        gate.enter()

        connection = None
        try:
            connection = self._acquire()
            if begin is not None:
                begin(connection)
            yield connection
            if begin is not None:
                connection.execute("COMMIT")
        except BaseException:
            if connection is not None and connection.in_transaction:
                # The first error is more useful, and closing the connection rolls back too.
                with suppress(sqlite3.Error):
                    connection.execute("ROLLBACK")
            raise
        finally:
            # In a fork, both belong to the parent.
            if gate is _GATES[-1]:
                try:
                    if connection is not None:
                        self._release(connection)
                finally:
                    gate.leave()

    def _acquire(self) -> sqlite3.Connection:
        log = sqlite.log_number(self._path)
        if self._log not in (log, None) and exists(self._path):
            # The log was removed while in use, by hand or because locks failed. Further writes to it would be lost:
            # https://sqlite.org/howtocorrupt.html, section 2.3
            self.disconnect()
        self._log = log

        with self._lock:
            if self._idle:
                connection = self._idle.pop()
                self._in_use.add(connection)
                return connection

        connection = self._connect(self._path)
        with self._lock:
            self._in_use.add(connection)
            self._log = sqlite.log_number(self._path)
        return connection

    def _release(self, connection: sqlite3.Connection) -> None:
        with self._lock:
            self._in_use.remove(connection)
            keep = not (self._closed or connection.in_transaction or len(self._idle) >= _MAX_IDLE)
            if keep:
                self._idle.append(connection)
        if not keep:
            connection.close()

    def _reset(self) -> None:
        """Start over in a fork: threads of the parent may have held connections or the lock."""
        self._lock = threading.Lock()
        _INHERITED.extend(self._idle)
        _INHERITED.extend(self._in_use)
        self._idle = []
        self._in_use = set()


def _begin_reading(connection: sqlite3.Connection) -> None:
    connection.execute("BEGIN")


class _ForkGate:
    """Keeps transactions and forks apart: SQLite in a fork would believe that it holds the transaction's lock."""

    def __init__(self) -> None:
        self._fork = threading.Lock()
        self._lock = threading.RLock()
        self._condition = threading.Condition(self._lock)
        self._inside: Counter[int] = Counter()
        self._closed = False

    def enter(self) -> None:
        """Begin a transaction; a thread that is in one may begin another even while a fork waits."""
        thread = threading.get_ident()
        with self._lock:
            while self._closed and not self._inside[thread]:
                self._condition.wait()
            self._inside[thread] += 1

    def leave(self) -> None:
        """End a transaction."""
        thread = threading.get_ident()
        with self._lock:
            self._inside[thread] -= 1
            if not self._inside[thread]:
                # The garbage collector may close another database here, which enters the gate in this thread too.
                self._inside.pop(thread, None)
                if self._closed:
                    self._condition.notify_all()

    def close(self) -> None:
        """Block new transactions and other forks, and wait for the transactions of other threads."""
        self._fork.acquire()
        own = {threading.get_ident()}
        with self._lock:
            self._closed = True
            self._condition.wait_for(lambda: not self._inside.keys() - own, _FORK_WAIT_SECONDS)
            # The garbage collector may close a database in this thread before the fork.
            self._inside[threading.get_ident()] += 1

    def open(self) -> None:
        """Allow transactions again."""
        self.leave()
        with self._lock:
            self._closed = False
            self._condition.notify_all()
        self._fork.release()


_GATES = [_ForkGate()]  # the last one counts: a fork adds one, because its parent's threads may have held the old one
_DATABASES: WeakSet[Database] = WeakSet()
_INHERITED: list[sqlite3.Connection] = []  # the parent's connections in a fork, kept so that they are never closed


def _all_databases() -> list[Database]:
    while True:
        try:
            return list(_DATABASES)
        except RuntimeError:  # another thread has opened one meanwhile
            continue


def _disconnect_all() -> None:
    """Close all connections before a fork.

    SQLite in the child would believe that it holds its parent's locks. Once the parent ends, nobody holds them, and the
    next process to close the database would remove the log that the child still writes.
    """
    _GATES[-1].close()
    for database in _all_databases():
        database.disconnect()


def _reset_all() -> None:
    _GATES.append(_ForkGate())
    for database in _all_databases():
        database._reset()


on_fork(before=_disconnect_all, after_in_parent=lambda: _GATES[-1].open(), after_in_child=_reset_all)
