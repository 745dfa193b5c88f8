"""The pool of connections: one per transaction, reused afterwards, and never shared with a fork."""

import sqlite3
import subprocess
import sys
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path

import pytest

from bridge.store.database.database import _GATES, Database, _ForkGate
from store.database.connections import COUNT, INSERT, Connections
from support.engine.samples import in_threads
from support.waiting import PATIENCE


def count(connection: sqlite3.Connection) -> int:
    return connection.execute(COUNT).fetchone()[0]


@pytest.fixture
def connections() -> Connections:
    return Connections()


@pytest.fixture
def path(tmp_path: Path) -> Path:
    (tmp_path / "numbers.db").touch()
    return tmp_path / "numbers.db"


@pytest.fixture
def database(path: Path, connections: Connections) -> Iterator[Database]:
    """A database with an empty table of numbers."""
    database = Database(path, connections)
    with database.write_transaction() as connection:
        connection.execute("CREATE TABLE numbers (number BIGINT NOT NULL)")
    yield database
    database.close()
    assert connections.still_open() == []


def test_reader_sees_one_snapshot(database):
    with database.read_transaction() as reader:
        assert count(reader) == 0
        with database.write_transaction() as writer:
            writer.execute(INSERT, (1,))
        assert count(reader) == 0
    with database.read_transaction() as reader:
        assert count(reader) == 1


@pytest.mark.parametrize("error", [RuntimeError, KeyboardInterrupt, sqlite3.OperationalError])
def test_error_rolls_back_and_keeps_the_connection(database, connections, error):
    for _ in range(3):
        with suppress(error), database.write_transaction() as connection:
            connection.execute(INSERT, (1,))
            raise error
    with database.read_transaction() as connection:
        assert count(connection) == 0
    assert len(connections.opened) == 1


def test_failed_connect_leaves_the_pool_usable(tmp_path):
    database = Database(tmp_path / "numbers.db")
    (tmp_path / "numbers.db").write_bytes(b"text" * 1000)
    for _ in range(3):
        with pytest.raises(sqlite3.DatabaseError, match="not a database"), database.read_transaction():
            pass
    (tmp_path / "numbers.db").write_bytes(b"")
    with database.read_transaction() as connection:
        assert connection.execute("SELECT 1").fetchall() == [(1,)]
    database.close()


def test_threads_have_a_connection_each_and_few_are_kept(database, connections):
    barrier = threading.Barrier(20, timeout=PATIENCE)

    def read() -> None:
        with database.read_transaction():
            barrier.wait()

    in_threads(*[read] * 20)
    assert len(connections.opened) == 20
    assert 1 <= len(connections.still_open()) <= 5


def test_close_lets_running_transactions_finish(database, connections):
    with database.read_transaction() as reader, database.write_transaction() as writer:
        database.disconnect()
        database.close()
        writer.execute(INSERT, (1,))
        assert count(reader) == 0
        assert len(connections.still_open()) == 2
    assert connections.still_open() == []
    with database.read_transaction() as connection:
        assert count(connection) == 1
    assert connections.still_open() == []


def test_relative_path_survives_a_change_of_directory(path, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    database = Database(Path(path.name))
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")
    with database.write_transaction() as connection:
        connection.execute("CREATE TABLE numbers (number BIGINT NOT NULL)")
    database.close()
    assert list((tmp_path / "elsewhere").iterdir()) == []


_FORKER = """
import gc, os, sys, threading
from pathlib import Path

# Simulate another thread that holds the lock at the fork: these hooks run last before it, and first after it.
os.register_at_fork(before=lambda: database._lock.acquire(), after_in_parent=lambda: database._lock.release())

from store.database.connections import COUNT, INSERT, Connections
import bridge.store.database.database
from bridge.store.database.database import Database

# The fork does not wait for the other thread's transaction.
bridge.store.database.database._FORK_WAIT_SECONDS = 0.1
connections = Connections()
database = Database(Path(sys.argv[1]), connections)
with database.write_transaction() as connection:
    connection.execute("CREATE TABLE numbers (number BIGINT NOT NULL)")
begun, forked = threading.Event(), threading.Event()

def write():
    with database.write_transaction() as connection:
        connection.execute(INSERT, (1,))
        begun.set()
        forked.wait()
        connection.execute(INSERT, (2,))

with database.read_transaction():
    pass  # one connection is kept
writer = threading.Thread(target=write)
with database.read_transaction() as mine:
    mine.execute(COUNT).fetchall()
    writer.start()
    begun.wait()
    child = os.fork()
    if child == 0:
        theirs = list(connections.opened)
        gc.collect()
        with database.read_transaction() as connection:
            assert connection not in theirs
            assert connection.execute(COUNT).fetchone() == (0,)
        gc.collect()
        # The two in use are as they were at the fork.
        assert [one for one in connections.still_open() if one.in_transaction] == theirs, connections.still_open()
        os._exit(0)
_, status = os.waitpid(child, 0)
forked.set()
writer.join()
with database.read_transaction() as connection:
    assert connection.execute(COUNT).fetchone() == (2,)
child = os.fork()
if child == 0:
    with database.write_transaction() as connection:
        connection.execute(INSERT, (3,))
    os._exit(0)
_, second = os.waitpid(child, 0)
with database.read_transaction() as connection:
    print(status, second, *connection.execute(COUNT).fetchone())
"""


def test_fork_neither_uses_nor_closes_its_parents_connections(path):
    command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", _FORKER, str(path)]
    tests = Path(__file__).parents[2]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE, cwd=tests)
    assert done.stdout == "0 0 3\n"
    assert done.stderr == ""


def test_garbage_collector_may_close_a_database_while_a_transaction_ends(database, monkeypatch):
    """An HSM that its cluster dropped may be collected at any moment, even between two steps of a dictionary."""

    class Interrupted(Counter[int]):
        def __contains__(self, thread: object) -> bool:
            found = super().__contains__(thread)
            self.pop(thread, None)
            return found

    monkeypatch.setattr(_GATES[-1], "_inside", Interrupted())
    for _ in range(2):
        with database.read_transaction() as connection:
            assert count(connection) == 0


def test_removed_log_loses_no_later_change(database, path):
    for number in (1, 2):
        with database.write_transaction() as connection:
            connection.execute(INSERT, (number,))
        with closing(sqlite3.connect(path)) as other:
            other.execute("PRAGMA wal_checkpoint").fetchall()
        for end in ("-wal", "-shm"):
            Path(f"{path}{end}").unlink()
    with closing(sqlite3.connect(path)) as other:
        assert count(other) == 2


def test_garbage_collector_may_close_a_database_during_a_fork():
    gate = _ForkGate()
    gate.close()
    gate.enter()
    gate.leave()
    gate.open()
