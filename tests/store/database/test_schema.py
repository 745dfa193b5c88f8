"""The database schema, and homes of schema version 1."""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import Attribute
from bridge.engine.model.audit import Opcode
from bridge.engine.model.settings import Settings
from bridge.store import open_home, read_audit, verify_audit
from bridge.store.database import schema
from support.engine.samples import new_aes
from support.tampering import assert_home_is_refused, execute, opened, tampered
from support.users import log_in

OLD = Path(__file__).with_name("schema_1")
CATALOG = "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY rowid"
SETTINGS = "FROM records WHERE name = CAST('settings' AS BLOB)"

# A change needs a new schema version and a migration.
TABLES = [
    "hsm (home_id BLOB NOT NULL, generation INTEGER NOT NULL, next_handle INTEGER NOT NULL, ledger BLOB NOT NULL)",
    "records (name BLOB PRIMARY KEY, generation INTEGER NOT NULL, readable BLOB, sealed BLOB)",
    "audit (sequence INTEGER PRIMARY KEY, content BLOB NOT NULL, link BLOB NOT NULL)",
    "audit_head (length INTEGER NOT NULL, reboots INTEGER NOT NULL, generation INTEGER NOT NULL, sealed BLOB NOT NULL)",
    "schema_version (version INTEGER NOT NULL)",
]


@pytest.fixture
def old_home(tmp_path: Path) -> Path:
    """A home as the first release wrote it; alice gave one wrong password."""
    home = tmp_path / "old"
    home.mkdir(mode=0o700)
    with closing(sqlite3.connect(home / "hsm.db")) as connection:
        connection.executescript((OLD / "hsm.sql").read_text())
    shutil.copyfile(OLD / "key.json", home / "master.key").chmod(0o600)
    return home


def test_schema_is_stable(home):
    assert [sql for _, sql in execute(home, CATALOG)] == [f"CREATE TABLE {table}" for table in TABLES]
    assert execute(home, "SELECT * FROM schema_version") == [(schema.VERSION,)] == [(6,)]
    assert execute(home, "PRAGMA page_size") + execute(home, "PRAGMA encoding") == [(1024,), ("UTF-8",)]


def test_migration_keeps_the_keys_and_gives_default_settings(old_home):
    with opened(old_home) as hsm:
        assert hsm.settings == Settings()
        session = log_in(hsm, "alice")
        labels = {handle: session.attributes(handle)[Attribute.LABEL] for handle in session.find({})}
        assert labels == {0x40000: "ec", 0x40001: "ec", 0x40002: "rsa", 0x40003: "rsa", 0x40004: "aes"}
        assert session.attributes(0x40001)[Attribute.EXTRACTABLE] is False
    assert execute(old_home, "SELECT version FROM schema_version") == [(schema.VERSION,)]
    assert {name for name, _ in execute(old_home, CATALOG)} == {table.split()[0] for table in TABLES}


def test_migrated_home_gets_protected_settings_and_audit_log(old_home):
    assert list(read_audit(old_home)) == []
    assert verify_audit(old_home, lambda: None) == 0
    with opened(old_home) as hsm:
        hsm.configure(clear_extraction=True)
        key = new_aes(log_in(hsm, "alice"), TOKEN=True)
    assert [record.event.opcode for record in read_audit(old_home)] == [Opcode.LOGIN, Opcode.GENERATE_KEY]
    with opened(old_home) as hsm:
        assert hsm.settings == Settings(clear_extraction=True)
        assert key in log_in(hsm, "alice").find({})
    assert verify_audit(old_home, lambda: None) == 3
    for statement in (f"DELETE {SETTINGS}", "DELETE FROM audit_head"):
        with tampered(old_home, statement):
            assert_home_is_refused(old_home, "a record was removed")


def test_migrated_home_refuses_the_settings_of_another(old_home, home):
    open_home(old_home).close()
    execute(old_home, "INSERT INTO records VALUES (?, ?, ?, ?)", execute(home, f"SELECT * {SETTINGS}")[0])
    assert_home_is_refused(old_home, "settings")


@pytest.mark.parametrize("statement", ["UPDATE objects SET handle = 'text' WHERE handle = 262144", "DROP TABLE users"])
def test_tampered_home_is_not_migrated(old_home, statement):
    execute(old_home, statement)
    assert_home_is_refused(old_home)
    assert execute(old_home, "SELECT version FROM schema_version") == [(1,)]
