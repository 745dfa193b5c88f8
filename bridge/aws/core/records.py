"""The database of AWS's resources: JSON records by kind, account and region.

A record has the structure of AWS's responses. Members that begin with an underscore are internal. ``_due`` is the time
at which the record changes by itself.
"""

from __future__ import annotations

import json
import math
import sqlite3
import threading
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple, TypedDict

from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import require_private, write_new
from bridge.store.disk.throwaway import is_throwaway
from bridge.system.closing import close_on_error
from bridge.system.path_checks import exists

Record = dict[str, Any]
"""A request or response, or a part of one. AWS's model lists its fields."""


_SETTINGS = ("PRAGMA journal_mode = WAL", "PRAGMA synchronous = FULL", "PRAGMA fullfsync = ON")
_SETTINGS_IN_TESTS = ("PRAGMA synchronous = OFF", "PRAGMA journal_mode = WAL")
_TABLE = """
CREATE TABLE IF NOT EXISTS records (
  kind TEXT NOT NULL, account TEXT NOT NULL, region TEXT NOT NULL, name TEXT NOT NULL, content TEXT NOT NULL,
  PRIMARY KEY (kind, account, region, name)
) WITHOUT ROWID
"""
_MAX_CACHED = 10_000

_DUE = "json_extract(content, '$._due')"
_DUE_BY = f"SELECT account, region, name, content FROM records WHERE kind=? AND {_DUE} <= ? ORDER BY {_DUE}"  # noqa: S608
_FIRST_DUE = f"SELECT min({_DUE}) FROM records WHERE kind=? AND {_DUE} IS NOT NULL"  # noqa: S608
_BY_TIME = f"CREATE INDEX IF NOT EXISTS due ON records (kind, {_DUE}) WHERE {_DUE} IS NOT NULL"

_KEY = "json_extract(content, '$.KeyId')"
_BY_KEY = f"CREATE INDEX IF NOT EXISTS key ON records (kind, account, region, {_KEY})"
_OF_PLACE = "FROM records WHERE kind=? AND account=? AND region=?"
_ONE = f"{_OF_PLACE} AND name=?"


class RecordKind[R: Mapping[str, object]](str):
    """The name under which records are stored, with the ``TypedDict`` that lists their fields."""


class Place(NamedTuple):
    """The account and region of a resource."""

    account: str
    region: str

    def arn(self, service: str, resource: str) -> str:
        """Return the ARN of a resource in this place."""
        partition = "aws-us-gov" if "-gov-" in self.region else "aws"
        return f"arn:{partition}:{service}:{self.region}:{self.account}:{resource}"


GLOBAL = Place("", "")  # of records that belong to no account


def connect(file: Path, *statements: str) -> sqlite3.Connection:
    """Open a database for use by any thread, and run the statements that set it up."""
    with close_on_error(sqlite3.connect(file, isolation_level=None, check_same_thread=False, timeout=30)) as connection:
        for statement in statements:
            connection.execute(statement)
    return connection


def public_fields(content: Any) -> Any:
    """Return a record without its internal members."""
    if isinstance(content, dict):
        return {name: public_fields(value) for name, value in content.items() if not name.startswith("_")}
    if isinstance(content, list):
        return [public_fields(each) for each in content]
    return content


class Tag(TypedDict):
    """An item of AWS's list of tags."""

    Key: str
    Value: str


def tag_dict(tags: Iterable[Mapping[str, Any]] | None) -> dict[str, str]:
    """Convert AWS's list of tags to a dict."""
    return {tag["Key"]: tag.get("Value") or "" for tag in tags or ()}


def tag_list(tags: Mapping[str, str]) -> list[Tag]:
    """Convert a dict to AWS's list of tags."""
    return [{"Key": key, "Value": value} for key, value in tags.items()]


class Records:
    """All records. Thread-safe; methods raise HsmError if the disk or the database fails.

    Reads are cached, because each query releases the GIL and gets it back late.
    """

    def __init__(self, file: Path) -> None:
        self._folder = file.parent
        self._lock = threading.RLock()
        self._observer_lock = threading.Lock()
        self._depth = 0
        self._cache: dict[tuple[str, Place, str], str] = {}
        self._first_due: dict[str, float] = {}
        self._version = 0

        with translate_errors(self._folder):
            if exists(file):
                require_private(file)
            else:
                write_new(file, b"")
            settings = _SETTINGS_IN_TESTS if is_throwaway(file.absolute()) else _SETTINGS
            self._database = connect(file, *settings, _TABLE, _BY_TIME, _BY_KEY)
            self._observer = connect(file)

    def refresh(self) -> None:
        """Pick up the changes of other processes."""
        # The observer connection sees only other connections' changes, and need not wait for a writing thread. One
        # thread uses it at a time: overlapping queries share a transaction, and would all get the first version.
        with self._observer_lock, translate_errors(self._folder):
            version = self._observer.execute("PRAGMA data_version").fetchone()[0]

        if version != self._version:
            with self._lock:
                self._cache.clear()
                self._first_due.clear()
                # Set this last: other threads trust the cache as soon as they see it.
                self._version = version

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Make a block's changes atomic. One thread runs a transaction at a time; blocks may be nested.

        The block first picks up the changes of other processes, so that it does not undo them.
        """
        with self._lock:
            if not self._depth:
                self._execute("BEGIN IMMEDIATE")

            self._depth += 1
            try:
                if self._depth == 1:
                    self.refresh()
                yield
                if self._depth == 1:
                    self._execute("COMMIT")
            except BaseException:
                if self._depth == 1 and self._database.in_transaction:
                    self._execute("ROLLBACK")
                self._first_due.clear()
                raise
            finally:
                self._depth -= 1

    def get[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place, name: str) -> R | None:
        """Return a copy of a record; None if there is none."""
        text = self._cache.get((kind, place, name))
        if text is None:
            with self._lock:
                row = self._execute(f"SELECT content {_ONE}", kind, *place, name)
                text = row[0][0] if row else "null"
                if len(self._cache) >= _MAX_CACHED:
                    self._cache.clear()
                if not self._depth:  # other threads must not see uncommitted data
                    self._cache[kind, place, name] = text

        record: R | None = json.loads(text)
        return record

    def all[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place) -> Mapping[str, R]:
        """Return all records of a kind in a place, by name."""
        rows = self._execute(f"SELECT name, content {_OF_PLACE}", kind, *place)
        return {name: json.loads(content) for name, content in rows}

    def page[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place, after: str, limit: int) -> Iterator[R]:
        """Return the records whose names follow ``after``, sorted by name."""
        return self._select("name>? ORDER BY name LIMIT ?", kind, *place, after, limit)

    def by_key_id[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place, key: str) -> Iterator[R]:
        """Return the records with this ``KeyId``, sorted by name."""
        return self._select(f"{_KEY}=? ORDER BY name", kind, *place, key)

    def _select(self, condition: str, *values: str | float) -> Iterator[Any]:
        for (content,) in self._execute(f"SELECT content {_OF_PLACE} AND {condition}", *values):
            yield json.loads(content)

    def scan[R: Mapping[str, object]](self, kind: RecordKind[R]) -> Iterator[tuple[Place, str, R]]:
        """Return the records of a kind in all accounts and regions."""
        yield from _with_places(self._execute("SELECT account, region, name, content FROM records WHERE kind=?", kind))

    def regions(self, kind: str, account: str) -> list[str]:
        """Return the regions in which an account has records of a kind."""
        rows = self._execute("SELECT DISTINCT region FROM records WHERE kind=? AND account=?", kind, account)
        return [region for (region,) in rows]

    def due[R: Mapping[str, object]](self, kind: RecordKind[R], now: float) -> Iterator[tuple[Place, str, R]]:
        """Return the records of a kind whose ``_due`` has come, in all accounts and regions."""
        if self._first_due.get(kind, now) > now:
            return

        with self._lock:
            self._first_due[kind] = self._execute(_FIRST_DUE, kind)[0][0] or math.inf
            rows = self._execute(_DUE_BY, kind, now)
        yield from _with_places(rows)

    def put[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place, name: str, content: R) -> None:
        """Add or replace a record."""
        self._write("INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?, ?)", kind, place, name, json.dumps(content))

    def delete[R: Mapping[str, object]](self, kind: RecordKind[R], place: Place, name: str) -> None:
        """Delete a record if it exists."""
        self._write(f"DELETE {_ONE}", kind, place, name)

    def _write(self, statement: str, kind: str, place: Place, name: str, *content: str) -> None:
        with self._lock:
            self._cache.pop((kind, place, name), None)
            self._first_due.pop(kind, None)
            self._execute(statement, kind, *place, name, *content)

    def _execute(self, statement: str, *values: str | float) -> list[Any]:
        with self._lock, translate_errors(self._folder):
            return self._database.execute(statement, values).fetchall()

    def close(self) -> None:
        """Close the database."""
        self._observer.close()
        self._database.close()


def _with_places(rows: list[Any]) -> Iterator[tuple[Place, str, Any]]:
    return ((Place(account, region), name, json.loads(content)) for account, region, name, content in rows)
