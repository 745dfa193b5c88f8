"""Opening a connection with the settings that durability and privacy need."""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.rules import RULES

DATABASE = RULES["file.database"]
"""The database in a home."""

_WAIT_SECONDS = 30

_LONG = 1000
"""Pages; SQLite's own limit before it brings a log into the database."""

_FULL = 2
"""The level of ``synchronous``."""

_LOG_HEADER, _PAGE_HEADER = 32, 24

_PRAGMAS = (
    "PRAGMA journal_mode = WAL",
    # Database.writing sees to it.
    "PRAGMA wal_autocheckpoint = 0",
    # A commit that returned is on disk, power loss included; without the second one not on macOS.
    "PRAGMA synchronous = FULL",
    "PRAGMA fullfsync = ON",
    "PRAGMA secure_delete = ON",
    "PRAGMA trusted_schema = OFF",
)


def connect(path: Path) -> sqlite3.Connection:
    """Connect to a database that exists; a transaction begins when the caller says ``BEGIN``.

    Any thread may use the connection, one at a time. If the file is read-only, it only reads. Raises sqlite3.Error if
    the file cannot be opened or is no database, and as :func:`_reading_mode`.
    """
    if is_read_only(path):
        return _connect(f"{path.absolute().as_uri()}?{_reading_mode(path)}")
    with close_on_error(_connect(f"{path.absolute().as_uri()}?mode=rw")) as connection:
        for pragma in _PRAGMAS:
            connection.execute(pragma)
    return connection


def connect_without_sync(path: Path) -> sqlite3.Connection:
    """Open a connection whose commits do not wait for the disk, for what is written often; raises as :func:`connect`.

    A commit goes to the operating system, and stays if this process is killed in the next moment. If the machine itself
    fails, the last commits may be lost, but nothing else, and not in part: a commit that follows and does wait for the
    disk, as every change of keys and users does, brings all before it there too.
    """
    with close_on_error(connect(path)) as connection:
        (level,) = connection.execute("PRAGMA synchronous").fetchone()
        if level == _FULL:
            connection.execute("PRAGMA synchronous = NORMAL")
    return connection


@contextmanager
def close_on_error(connection: sqlite3.Connection) -> Iterator[sqlite3.Connection]:
    """Close a new connection if the block fails."""
    try:
        yield connection
    except BaseException:
        connection.close()
        raise


def _connect(uri: str) -> sqlite3.Connection:
    return sqlite3.connect(uri, timeout=_WAIT_SECONDS, isolation_level=None, check_same_thread=False, uri=True)


def is_read_only(path: Path) -> bool:
    """Tell whether a database can be read and not written, for which SQLite makes files beside it."""
    return os.access(path, os.R_OK) and not (os.access(path, os.W_OK) and os.access(path.resolve().parent, os.W_OK))


def _reading_mode(path: Path) -> str:
    """Return how SQLite reads a database that it cannot write: https://sqlite.org/wal.html#readonly.

    Raises ``TOKEN_WRITE_PROTECTED`` if the last changes are in its log, where only a writer finds them.
    """
    log = log_of(path)
    if not log.exists():
        return "immutable=1"
    if log.with_name(f"{path.resolve().name}-shm").exists():
        return "mode=ro"
    if not log.stat().st_size:
        return "immutable=1"
    raise HsmError(
        ReturnCode.TOKEN_WRITE_PROTECTED,
        f"The last changes of the home {path.parent} are still in {log.name}, and cannot be read where nothing can be "
        "written: run `hsmbridge keys` once with a copy of the home that can be written, and use that.",
    )


def log_of(path: Path) -> Path:
    """Return the path of a database's log; SQLite puts it beside the file itself, not beside a link."""
    return Path(f"{path.resolve()}-wal")


def log_number(path: Path) -> int | None:
    """Return the number of the file of a database's log; None if there is none."""
    try:
        return os.stat(f"{path}-wal").st_ino
    except FileNotFoundError:
        return None


def has_long_log(path: Path) -> bool:
    """Tell whether a database's log is due to be brought into the database; raises OSError if it is unreadable.

    SQLite begins a log anew without shortening its file. Pages left of the old one differ from the header in their
    salt: https://sqlite.org/fileformat2.html#walformat The caller's connection has the write lock.
    """
    file = log_of(path)
    if path.exists() and not file.exists():
        return False  # there is no room for it, as the next statement finds out
    with file.open("rb", buffering=0) as log:
        header = log.read(_LOG_HEADER)
        page_size = int.from_bytes(header[8:12])
        log.seek(_LOG_HEADER + (_LONG - 1) * (_PAGE_HEADER + page_size))
        page = log.read(_PAGE_HEADER)
    return len(page) == _PAGE_HEADER and page[8:16] == header[16:24]
