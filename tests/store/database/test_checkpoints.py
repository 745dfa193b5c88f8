"""Checkpoints keep SQLite's log short and lose nothing."""

import itertools
import os
import random
import sqlite3
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import BinaryIO

import pytest

from bridge.store.database.database import Database
from bridge.store.disk import sqlite
from store.processes import start
from support import forking


@pytest.fixture
def path(tmp_path: Path) -> Path:
    (tmp_path / "numbers.db").touch()
    with closing(Database(tmp_path / "numbers.db")) as database, database.write_transaction() as connection:
        connection.execute("CREATE TABLE numbers (name, number, filling, PRIMARY KEY (name, number))")
    return tmp_path / "numbers.db"


def test_log_stays_short_and_checkpoints_hold_the_write_lock(path):
    """SQLite before 3.51.3 can lose commits otherwise."""
    outcomes: list[str] = []

    def try_to_write(statement: str) -> None:
        if "checkpoint" in statement and "auto" not in statement:
            with closing(sqlite3.connect(path, timeout=0, isolation_level=None)) as other:
                try:
                    other.execute("BEGIN IMMEDIATE")
                    outcomes.append("not locked")
                except sqlite3.OperationalError as error:
                    outcomes.append(str(error))

    def connect(path: Path) -> sqlite3.Connection:
        connection = sqlite.connect(path)
        connection.set_trace_callback(try_to_write)
        return connection

    log = path.with_name("numbers.db-wal")
    with closing(Database(path, connect)) as database:
        for number in range(2500):
            with database.write_transaction() as connection:
                connection.execute("INSERT INTO numbers VALUES (1, ?, zeroblob(4000))", (number,))
        length = log.stat().st_size
    assert 1000 * 4096 < length < 2000 * 4096
    assert len(outcomes) >= 3
    assert set(outcomes) == {"database is locked"}


@pytest.mark.parametrize("kills", [12, pytest.param(1000, marks=pytest.mark.soak)])
def test_killed_writers_lose_no_commit(path, kills):
    seed = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
    rng = random.Random(seed)
    names = itertools.count(seed * 10_000)
    committed: dict[int, int] = {}
    with ExitStack() as stack:

        def start_writer() -> tuple[forking.Process, BinaryIO]:
            arguments = ["-m", "store.database.committing", str(path), str(next(names))]
            process, output = start(*arguments, cwd=Path(__file__).parents[2])
            stack.callback(process.kill)
            return process, stack.enter_context(output)

        processes = [start_writer() for _ in range(4)]
        for _ in range(kills):
            process, output = processes.pop(rng.randrange(4))
            processes.append(start_writer())
            first = output.readline()
            time.sleep(rng.uniform(0, 0.3 if kills > 100 else 0.1))
            process.kill()
            for line in (first, *output):
                name, number = map(int, line.split())
                committed[name] = number
            # A thousand writers would otherwise keep two thousand descriptors.
            output.close()
            process.wait()
    with closing(Database(path)) as database, database.read_transaction() as connection:
        assert connection.execute("PRAGMA integrity_check").fetchall() == [("ok",)], seed
        kept = "SELECT count(*) FROM numbers WHERE name = ? AND number <= ?"
        for expected in committed.items():
            assert connection.execute(kept, expected).fetchone() == expected[1:], seed
