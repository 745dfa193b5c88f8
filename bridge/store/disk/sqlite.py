"""Open SQLite connections with the settings for durability and privacy, and inspect the write-ahead log."""

from __future__ import annotations

import os
import sqlite3
from pathlib import Path
from urllib.parse import quote

from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.rules import RULES
from bridge.store.disk.throwaway import is_throwaway
from bridge.system.closing import close_on_error
from bridge.system.path_checks import exists

DATABASE = RULES["file.database"]

_WAIT_SECONDS = 30
_MAX_LOG_BYTES = 1000 * 4096  # SQLite's own threshold for a checkpoint, with its own size of pages
_SYNCHRONOUS_FULL = 2

# The header of the write-ahead log, and that of each page in it: their sizes in bytes, and their fields.
_LOG_HEADER = 32
_LOG_PAGE_SIZE = slice(8, 12)
_LOG_SALT = slice(16, 24)
_PAGE_HEADER = 24
_PAGE_SALT = slice(8, 16)

_PRAGMAS = (
    # Only a new database takes it. Each audit record writes two whole pages, which a checkpoint must flush to the disk.
    "PRAGMA page_size = 1024",
    "PRAGMA journal_mode = WAL",
    "PRAGMA wal_autocheckpoint = 0",  # Database makes the checkpoints
    "PRAGMA fullfsync = ON",  # on macOS too
    "PRAGMA secure_delete = ON",
    "PRAGMA trusted_schema = OFF",
)


def connect(path: Path) -> sqlite3.Connection:
    """Connect to an existing database, without implicit transactions, for one thread at a time.

    The connection to a read-only file only reads.

    Raises:
        sqlite3.Error: if the file cannot be opened.
        HsmError: ``TOKEN_WRITE_PROTECTED`` if it is read-only, and only a writer can recover its last changes.
    """
    # Not Path.as_uri, which imports an HTTP client: that took a tenth of a command's time.
    uri = f"file:{quote(os.fsencode(path.absolute()), safe='')}"
    if is_read_only(path):
        return _connect(f"{uri}?{_reading_mode(path)}")

    with close_on_error(_connect(f"{uri}?mode=rw")) as connection:
        # With FULL, a commit survives a power loss. It comes first, because the change to WAL is a commit too.
        level = "OFF" if is_throwaway(path) else "FULL"
        for pragma in (f"PRAGMA synchronous = {level}", *_PRAGMAS):
            connection.execute(pragma).fetchall()  # the change to WAL may still fail after it has returned its row
    return connection


def connect_without_sync(path: Path) -> sqlite3.Connection:
    """Open a connection whose commits do not wait for the disk, for frequent writes.

    Its commits survive a killed process. A crash of the machine may lose the last ones, but never part of one. The next
    synced commit, such as any change of keys or users, flushes them too.
    """
    with close_on_error(connect(path)) as connection:
        (level,) = connection.execute("PRAGMA synchronous").fetchone()
        if level == _SYNCHRONOUS_FULL:
            connection.execute("PRAGMA synchronous = NORMAL")
    return connection


def _connect(uri: str) -> sqlite3.Connection:
    return sqlite3.connect(uri, timeout=_WAIT_SECONDS, isolation_level=None, check_same_thread=False, uri=True)


def is_read_only(path: Path) -> bool:
    """Return whether a database is readable but not writable; SQLite needs to write its folder too."""
    return os.access(path, os.R_OK) and not (os.access(path, os.W_OK) and os.access(path.resolve().parent, os.W_OK))


def _reading_mode(path: Path) -> str:
    """Return the URI option for a read-only database: https://sqlite.org/wal.html#readonly.

    Raises:
        HsmError: ``TOKEN_WRITE_PROTECTED`` if the last changes are in a log that only a writer can recover.
    """
    log = log_of(path)
    if not exists(log):
        return "immutable=1"
    if exists(log.with_name(f"{path.resolve().name}-shm")):
        return "mode=ro"
    if not log.stat().st_size:
        return "immutable=1"

    raise HsmError(
        ReturnCode.TOKEN_WRITE_PROTECTED,
        f"The last changes of the home {path.parent} are still in {log.name}, "
        "and cannot be read where nothing can be written: "
        "run `hsmbridge keys` once with a copy of the home that can be written, and use that.",
    )


def log_of(path: Path) -> Path:
    """Return the path of a database's log; SQLite puts it beside the file itself, not beside a link."""
    return Path(f"{path.resolve()}-wal")


def log_number(path: Path) -> int | None:
    """Return the inode of a database's log; None if there is none."""
    try:
        return os.stat(f"{path}-wal").st_ino
    except FileNotFoundError:
        return None


def has_long_log(path: Path) -> bool:
    """Return whether a checkpoint is due; the caller holds the write lock.

    SQLite restarts a log without truncating the file. Old pages have another salt than the header:
    https://sqlite.org/fileformat2.html#walformat

    Raises:
        OSError: if the log cannot be read, or is gone with its database.
    """
    file = log_of(path)
    if exists(path) and not exists(file):
        return False  # the disk is full, which the next statement reports

    with file.open("rb", buffering=0) as log:
        header = log.read(_LOG_HEADER)
        page_size = int.from_bytes(header[_LOG_PAGE_SIZE])
        frame = _PAGE_HEADER + page_size
        log.seek(_LOG_HEADER + _MAX_LOG_BYTES // frame * frame)
        page = log.read(_PAGE_HEADER)
    return len(page) == _PAGE_HEADER and page[_PAGE_SALT] == header[_LOG_SALT]
