"""The tables, and how a database of an older schema becomes one of this schema.

The table ``records`` has whatever the HSM keeps: keys, users, quorum tokens, settings. A record that is gone leaves its
name and the generation in which it went, for processes that have read it. Schema 4 and those before it had a table for
each kind.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from sqlite3 import Connection

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.codec import SETTINGS_NAME, object_name, token_name, user_name
from bridge.store.errors import tampering_error

VERSION = 6
"""Schema 6 has the tables of 5, and records that an hsmbridge which knows no clusters would not heed."""

_ONE_TABLE = 5
"""The first schema with all records in one table."""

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
    """Bring a database to this version's schema, inside the caller's transaction; raises as :func:`version_of`."""
    version = version_of(connection, home)
    if version == VERSION:
        return
    for table in _TABLES:
        connection.execute(f"CREATE TABLE IF NOT EXISTS {table}")
    connection.execute("CREATE INDEX IF NOT EXISTS records_generation ON records (generation)")
    there = tables(connection)
    if 0 < version < _ONE_TABLE:
        try:
            connection.executemany(INSERT, _old_records(connection, there))
        except (TypeError, AttributeError, OverflowError, ValueError):
            raise tampering_error(home, "a record has a name that is none") from None
    for table in there.intersection(_OLD_TABLES):
        connection.execute(f"DROP TABLE {table}")
    connection.execute("DELETE FROM schema_version")
    connection.execute("INSERT INTO schema_version (version) VALUES (?)", (VERSION,))


def _old_records(connection: Connection, there: set[str]) -> Iterator[tuple[bytes, int, bytes, bytes]]:
    """Return the records of the schemas before this one, whose seals hold for their names and generations."""
    for handle, *rest in connection.execute("SELECT handle, generation, readable, sealed FROM objects"):
        yield object_name(handle), *rest
    for role, name, *rest in connection.execute("SELECT role, name, generation, x'', sealed FROM users"):
        yield user_name(role, name), *rest
    if "tokens" in there:
        for number, *rest in connection.execute("SELECT number, generation, readable, sealed FROM tokens"):
            yield token_name(number), *rest
    if "settings" in there:
        for rest in connection.execute("SELECT generation, readable, sealed FROM settings"):
            yield SETTINGS_NAME, *rest


def version_of(connection: Connection, home: Path) -> int:
    """Return a database's schema version; 0 for an empty one.

    Raises ``DEVICE_ERROR`` if it is no database of hsmbridge, and ``TOKEN_NOT_PRESENT`` if a newer one wrote it.
    """
    names = tables(connection)
    if not names:
        return 0
    if "schema_version" not in names:
        raise tampering_error(home, "its database has no schema version")
    row = connection.execute("SELECT version FROM schema_version").fetchone()
    version = row and row[0]
    if not isinstance(version, int) or version < 1:
        raise tampering_error(home, "its schema version is none")
    if version > VERSION:
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"The home {home} has schema version {version}; this hsmbridge knows versions up to {VERSION}. "
            "Use the hsmbridge that wrote it, or a newer one.",
        )
    return version


def tables(connection: Connection) -> set[str]:
    """Return the names of a database's tables."""
    names = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'"
    return {name for (name,) in connection.execute(names)}
