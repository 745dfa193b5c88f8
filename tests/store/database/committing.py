"""Commit numbers until killed, and print them: ``python -m store.database.committing DATABASE NAME``.

SQLite before 3.51.3 loses commits if another process restarts the log during the first instructions of a checkpoint.
This program stretches them to milliseconds.
"""

import _sqlite3
import ctypes
import os
import random
import sqlite3
import sys
import time
from pathlib import Path

import bridge.store.database.database
from bridge.store.database.database import Database
from bridge.store.disk import sqlite

_Unmap = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t)


class _FileSystem(ctypes.Structure):
    """``sqlite3_vfs``: three numbers, sixteen pointers, and the functions that set and get a system call."""

    _fields_ = [
        ("numbers", ctypes.c_int * 3),
        ("pointers", ctypes.c_void_p * 16),
        ("replace", ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p)),
        ("current", ctypes.CFUNCTYPE(ctypes.c_void_p, ctypes.c_void_p, ctypes.c_char_p)),
    ]


def slow_checkpoints(rng: random.Random) -> object:
    """Make checkpoints pause in ``munmap``, after they read the end of the log; keep the returned callback alive.

    It does nothing if this Python hides its SQLite.
    """
    library = ctypes.CDLL(getattr(_sqlite3, "__file__", None))
    if not hasattr(library, "sqlite3_vfs_find"):
        return None
    library.sqlite3_vfs_find.restype = ctypes.POINTER(_FileSystem)
    system = library.sqlite3_vfs_find(None)
    unmap = _Unmap(system.contents.current(system, b"munmap"))

    @_Unmap
    def unmap_later(address: int, size: int) -> int:
        time.sleep(rng.choice((0, 0, 0.003, 0.01)))
        return int(unmap(address, size))

    assert system.contents.replace(system, b"munmap", ctypes.cast(unmap_later, ctypes.c_void_p)) == 0
    return unmap_later


def connect(path: Path) -> sqlite3.Connection:
    connection = sqlite.connect(path)
    connection.execute("PRAGMA mmap_size = 100000000")
    connection.execute("PRAGMA synchronous = NORMAL")
    return connection


def commit(path: Path, name: int) -> None:
    rng = random.Random(name)
    _slow = slow_checkpoints(rng)
    sqlite._MAX_LOG_BYTES = 4 * 4096
    bridge.store.database.database._LOG_CHECK_INTERVAL = 1
    database = Database(path, connect)
    last = 0
    while True:
        first = last + 1
        last = last + rng.randrange(1, 8)
        with database.write_transaction() as connection:
            for number in range(first, last + 1):
                connection.execute("INSERT INTO numbers VALUES (?, ?, ?)", (name, number, rng.randbytes(300)))
        os.write(sys.stdout.fileno(), f"{name} {last}\n".encode())
        with database.write_transaction():
            pass  # now the log may be in the database, and not restarted for a while
        time.sleep(rng.choice((0, 0, 0.004, 0.02)))
        # Both connections map the database: one writes next, and the other may make a checkpoint.
        with database.read_transaction() as one, database.read_transaction() as other:
            for connection in (one, other):
                connection.execute("SELECT sum(length(filling)) FROM numbers WHERE name = ?", (name,)).fetchall()
        if rng.random() < 0.05:
            database.disconnect()


if __name__ == "__main__":
    commit(Path(sys.argv[1]), int(sys.argv[2]))
