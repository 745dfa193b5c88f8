"""AWS's resources as records in a database, apart by account and region.

A record's content is the structure that AWS's answers have, so that describing is reading. Members whose names begin
with an underscore are the service's own. One of them is ``_due``: the time at which the record changes by itself.
"""

from __future__ import annotations

import json
import math
import sqlite3
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from bridge.store.errors import translate_errors
from bridge.store.files import require_private, write_new
from bridge.store.sqlite import close_on_error

Record = dict[str, Any]

_SETTINGS = ("PRAGMA journal_mode = WAL", "PRAGMA synchronous = FULL", "PRAGMA fullfsync = ON")
_TABLE = """
CREATE TABLE IF NOT EXISTS records (
  kind TEXT NOT NULL, account TEXT NOT NULL, region TEXT NOT NULL, name TEXT NOT NULL, content TEXT NOT NULL,
  PRIMARY KEY (kind, account, region, name)
) WITHOUT ROWID
"""

_MOST_READ = 10_000
"""Records that are kept in memory."""

_DUE = "json_extract(content, '$._due')"
_DUE_BY = f"SELECT account, region, name, content FROM records WHERE kind=? AND {_DUE} <= ? ORDER BY {_DUE}"  # noqa: S608
_FIRST_DUE = f"SELECT min({_DUE}) FROM records WHERE kind=? AND {_DUE} IS NOT NULL"  # noqa: S608
_BY_TIME = f"CREATE INDEX IF NOT EXISTS due ON records (kind, {_DUE}) WHERE {_DUE} IS NOT NULL"

_KEY = "json_extract(content, '$.KeyId')"
_BY_KEY = f"CREATE INDEX IF NOT EXISTS key ON records (kind, account, region, {_KEY})"
_OF_PLACE = "FROM records WHERE kind=? AND account=? AND region=?"
_ONE = f"{_OF_PLACE} AND name=?"


class Place(NamedTuple):
    """Whose resources they are, and where."""

    account: str
    region: str

    def arn(self, service: str, resource: str) -> str:
        """Return the Amazon resource name of something there."""
        partition = "aws-us-gov" if "-gov-" in self.region else "aws"
        return f"arn:{partition}:{service}:{self.region}:{self.account}:{resource}"


def connect(file: Path, *statements: str) -> sqlite3.Connection:
    """Open a database for all threads, and execute the statements that prepare it."""
    with close_on_error(sqlite3.connect(file, isolation_level=None, check_same_thread=False, timeout=30)) as connection:
        for statement in statements:
            connection.execute(statement)
    return connection


def public_fields(content: Any) -> Any:
    """Return what answers have of a record."""
    if isinstance(content, dict):
        return {name: public_fields(value) for name, value in content.items() if not name.startswith("_")}
    return [public_fields(each) for each in content] if isinstance(content, list) else content


class Records:
    """All records; any thread may use them.

    Each method raises HsmError if the disk or the database fails. What was read stays in memory until it changes,
    because each question to the database lets another thread go first, and comes back late.
    """

    def __init__(self, file: Path) -> None:
        self._folder = file.parent
        self._lock = threading.RLock()
        self._observing = threading.Lock()
        self._depth = 0
        self._read: dict[tuple[str, Place, str], str] = {}
        self._first_due: dict[str, float] = {}
        self._version = 0
        with translate_errors(self._folder):
            if file.exists():
                require_private(file)
            else:
                write_new(file, b"")
            self._database = connect(file, *_SETTINGS, _TABLE, _BY_TIME, _BY_KEY)
            self._observer = connect(file)

    def refresh(self) -> None:
        """See what other processes have changed until now."""
        # The observer sees changes of other connections only, and need not wait for a thread that writes. One thread
        # asks it at a time: questions that overlap share a transaction, and all get the version of the first.
        with self._observing, translate_errors(self._folder):
            version = self._observer.execute("PRAGMA data_version").fetchone()[0]
        if version != self._version:
            with self._lock:
                self._read.clear()
                self._first_due.clear()
                # Last: from now on others take what they find there.
                self._version = version

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Make the changes of a block all or none; one thread does so at a time, and blocks may be nested.

        The block begins with what other processes have changed, so that it takes nothing of that back.
        """
        with self._lock:
            if not self._depth:
                self._ask("BEGIN IMMEDIATE")
            self._depth += 1
            try:
                if self._depth == 1:
                    self.refresh()
                yield
                if self._depth == 1:
                    self._ask("COMMIT")
            except BaseException:
                if self._depth == 1 and self._database.in_transaction:
                    self._ask("ROLLBACK")
                self._first_due.clear()
                raise
            finally:
                self._depth -= 1

    def get(self, kind: str, place: Place, name: str) -> Record | None:
        """Return a record."""
        text = self._read.get((kind, place, name))
        if text is None:
            with self._lock:
                row = self._ask(f"SELECT content {_ONE}", kind, *place, name)
                text = row[0][0] if row else "null"
                if len(self._read) >= _MOST_READ:
                    self._read.clear()
                if not self._depth:  # others must not see what may not come true
                    self._read[kind, place, name] = text
        found: Record | None = json.loads(text)
        return found

    def all(self, kind: str, place: Place) -> Mapping[str, Record]:
        """Return all records of a kind in a place, by name."""
        rows = self._ask(f"SELECT name, content {_OF_PLACE}", kind, *place)
        return {name: json.loads(content) for name, content in rows}

    def page(self, kind: str, place: Place, after: str, most: int) -> Iterator[Record]:
        """Return the records whose names come next after one, in their order."""
        for (content,) in self._ask(
            f"SELECT content {_OF_PLACE} AND name>? ORDER BY name LIMIT ?", kind, *place, after, most
        ):
            yield json.loads(content)

    def by_key_id(self, kind: str, place: Place, key: str) -> Iterator[Record]:
        """Return the records that have a ``KeyId``, in the order of their names."""
        for (content,) in self._ask(f"SELECT content {_OF_PLACE} AND {_KEY}=? ORDER BY name", kind, *place, key):
            yield json.loads(content)

    def scan(self, kind: str) -> Iterator[tuple[Place, str, Record]]:
        """Return the records of a kind of all accounts and regions."""
        for account, region, name, content in self._ask(
            "SELECT account, region, name, content FROM records WHERE kind=?", kind
        ):
            yield Place(account, region), name, json.loads(content)

    def due(self, kind: str, now: float) -> Iterator[tuple[Place, str, Record]]:
        """Return the records of a kind that change by themselves by now, of all accounts and regions."""
        if self._first_due.get(kind, now) > now:
            return
        with self._lock:
            self._first_due[kind] = self._ask(_FIRST_DUE, kind)[0][0] or math.inf
            rows = self._ask(_DUE_BY, kind, now)
        for account, region, name, content in rows:
            yield Place(account, region), name, json.loads(content)

    def put(self, kind: str, place: Place, name: str, content: Record) -> None:
        """Add or replace a record."""
        self._change("INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?, ?)", kind, place, name, json.dumps(content))

    def delete(self, kind: str, place: Place, name: str) -> None:
        """Delete a record, if it is there."""
        self._change(f"DELETE {_ONE}", kind, place, name)

    def _change(self, statement: str, kind: str, place: Place, name: str, *content: str) -> None:
        with self._lock:
            self._read.pop((kind, place, name), None)
            self._first_due.pop(kind, None)
            self._ask(statement, kind, *place, name, *content)

    def _ask(self, statement: str, *values: str | float) -> list[Any]:
        with self._lock, translate_errors(self._folder):
            return self._database.execute(statement, values).fetchall()

    def close(self) -> None:
        """Close the database."""
        self._observer.close()
        self._database.close()
