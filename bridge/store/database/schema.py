"""The database schema, and its migration.

The table ``records`` holds keys, users, quorum tokens and settings. A deleted record leaves a tombstone with its name
and generation, for processes that have read it.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from sqlite3 import Connection

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.disk.errors import tampering_error
from bridge.store.formats.records import SETTINGS_NAME, object_name, token_name, user_name

VERSION = 6  # the tables of 5, with records of clusters that older versions would ignore
_ONE_TABLE = 5  # older schemas have a table for each kind of record

_TABLES = (
    "hsm (home_id BLOB NOT NULL, generation INTEGER NOT NULL, next_handle INTEGER NOT NULL, ledger BLOB NOT NULL)",
    "records (name BLOB PRIMARY KEY, generation INTEGER NOT NULL, readable BLOB, sealed BLOB)",
    "audit (sequence INTEGER PRIMARY KEY, content BLOB NOT NULL, link BLOB NOT NULL)",
    "audit_head (length INTEGER NOT NULL, reboots INTEGER NOT NULL, generation INTEGER NOT NULL, sealed BLOB NOT NULL)",
    "schema_version (version INTEGER NOT NULL)",
)

_OLD_TABLES = ("objects", "destroyed", "users", "tokens", "settings")

INSERT = "INSERT OR REPLACE INTO records (name, generation, readable, sealed) VALUES (?, ?, ?, ?)"


def migrate(connection: Connection, home: Path) -> None:
    """Migrate a database inside the caller's transaction.

    Raises:
        HsmError: ``DEVICE_ERROR`` if an old record has an invalid name; and as :func:`version_of`.
    """
    version = version_of(connection, home)
    if version == VERSION:
        return

    for table in _TABLES:
        connection.execute(f"CREATE TABLE IF NOT EXISTS {table}")
    connection.execute("CREATE INDEX IF NOT EXISTS records_generation ON records (generation)")

    existing = _table_names(connection)
    if 0 < version < _ONE_TABLE:
        try:
            connection.executemany(INSERT, _old_records(connection, existing))
        except TypeError, AttributeError, OverflowError, ValueError:
            raise tampering_error(home, "a record has an invalid name") from None
    for table in existing.intersection(_OLD_TABLES):
        connection.execute(f"DROP TABLE {table}")

    connection.execute("DELETE FROM schema_version")
    connection.execute("INSERT INTO schema_version (version) VALUES (?)", (VERSION,))


def _old_records(connection: Connection, existing: set[str]) -> Iterator[tuple[object, ...]]:
    """Yield the records of the old tables; their seals stay valid, since names and generations do not change."""
    for handle, *rest in connection.execute("SELECT handle, generation, readable, sealed FROM objects"):
        yield object_name(handle), *rest
    for role, name, *rest in connection.execute("SELECT role, name, generation, x'', sealed FROM users"):
        yield user_name(role, name), *rest
    if "tokens" in existing:
        for number, *rest in connection.execute("SELECT number, generation, readable, sealed FROM tokens"):
            yield token_name(number), *rest
    if "settings" in existing:
        for rest in connection.execute("SELECT generation, readable, sealed FROM settings"):
            yield SETTINGS_NAME, *rest


def version_of(connection: Connection, home: Path) -> int:
    """Return the schema version; 0 for an empty database.

    Raises:
        HsmError: ``DEVICE_ERROR`` if it has no valid version; ``TOKEN_NOT_PRESENT`` if it has a newer one.
    """
    names = _table_names(connection)
    if not names:
        return 0
    if "schema_version" not in names:
        raise tampering_error(home, "its database has no schema version")

    row = connection.execute("SELECT version FROM schema_version").fetchone()
    version = row[0] if row else None
    if not isinstance(version, int) or version < 1:
        raise tampering_error(home, "its schema version is invalid")
    if version > VERSION:
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"The home {home} has schema version {version}; this hsmbridge knows versions up to {VERSION}. "
            "Use the hsmbridge that wrote it, or a newer one.",
        )
    return version


def _table_names(connection: Connection) -> set[str]:
    query = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'"
    return {name for (name,) in connection.execute(query)}
