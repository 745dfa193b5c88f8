"""Create and open homes, change them behind the HSM's back, and check that it notices."""

import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bridge.engine import Attribute, Hsm, MechanismType, ReturnCode, Role, Session
from bridge.store import create_home, open_home
from bridge.store.formats.records import object_name
from support.engine.samples import code_of, new_aes, new_pair, refused
from support.users import PASSWORDS, log_in

DIGEST = bytes(range(32))
WRONG_VALUES = ("text", "", 0, -1, 10**12, -(2**63), 1.5, b"\xff")
"""SQLite stores any type in any column."""


def new_home(home: Path, **options: Any) -> Path:
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], **options)
    return home


def opened(home: Path) -> closing[Hsm]:
    return closing(open_home(home))


def guess_password(hsm: Hsm, times: int = 1, name: str = "alice") -> None:
    for _ in range(times):
        with refused(ReturnCode.PIN_INCORRECT):
            hsm.open_session().login(Role.CRYPTO_USER, name, b"wrong-password")


def flip_bit(content: bytes, at: int) -> bytes:
    return content[:at] + bytes([content[at] ^ (1 << at % 8)]) + content[at + 1 :]


def execute(home: Path, statement: str, values: Sequence[object] = ()) -> list[tuple[Any, ...]]:
    """Run one SQL statement on a home's database."""
    with closing(sqlite3.connect(home / "hsm.db")) as connection, connection:
        connection.execute("PRAGMA synchronous = OFF")
        return connection.execute(statement, tuple(values)).fetchall()


@contextmanager
def tampered(home: Path, statement: str, values: Sequence[object] = ()) -> Iterator[None]:
    """Run a statement, and restore the database afterwards."""
    content = (home / "hsm.db").read_bytes()
    execute(home, statement, values)
    yield
    for name in ("hsm.db-wal", "hsm.db-shm"):
        (home / name).unlink(missing_ok=True)
    (home / "hsm.db").write_bytes(content)


@dataclass(frozen=True)
class Stock:
    """A closed home with alice's EC private keys ``victim`` and ``bystander``, and the victim's public key."""

    home: Path
    victim: int
    public: int
    bystander: int

    def row(self, handle: int) -> tuple[Any, ...]:
        return execute(self.home, "SELECT * FROM records WHERE name = ?", [object_name(handle)])[0]

    def break_record(self, handle: int, change: str = "readable = x'00'") -> None:
        execute(self.home, f"UPDATE records SET {change} WHERE name = ?", [object_name(handle)])


def stock(home: Path) -> Stock:
    """Create keys in a home."""
    with opened(home) as hsm:
        session = log_in(hsm, "alice")
        public, victim = new_pair(session, TOKEN=True, LABEL="victim")
        _, bystander = new_pair(session, TOKEN=True, LABEL="bystander")
        new_aes(session, TOKEN=True, LABEL="more")
    return Stock(home, victim, public, bystander)


def assert_unusable(session: Session, handle: int, is_named: bool = True) -> None:
    """Expect every use of a private key to be refused; by default with DEVICE_ERROR and its handle."""
    for use in (
        lambda: session.sign(handle, MechanismType.ECDSA, DIGEST),
        lambda: session.attributes(handle),
        lambda: session.set_attributes(handle, {Attribute.LABEL: "x"}),
        lambda: session.destroy(handle),
    ):
        if is_named:
            with refused(ReturnCode.DEVICE_ERROR, f"0x{handle:016x}"):
                use()
        else:
            assert code_of(use) is not None


def assert_home_is_refused(home: Path, *texts: str) -> None:
    with refused(ReturnCode.DEVICE_ERROR, str(home), *texts):
        open_home(home)


def assert_every_byte_is_protected(home: Path, table: str, column: str, where: str, *texts: str) -> None:
    """Change each byte of a value in turn; only the first change reopens the home, which is ten times as slow."""
    update = f"UPDATE {table} SET {column} = ? {where}"
    ((original,),) = execute(home, f"SELECT {column} FROM {table} {where}")
    with tampered(home, update, [flip_bit(original, 0)]):
        assert_home_is_refused(home, *texts)
    with opened(home) as hsm, closing(sqlite3.connect(home / "hsm.db", isolation_level=None)) as connection:
        connection.execute("PRAGMA synchronous = OFF")
        for at in range(len(original)):
            connection.execute(update, [flip_bit(original, at)])
            with refused(ReturnCode.DEVICE_ERROR, str(home), *texts):
                hsm._storage.changes_since(0)
        connection.execute(update, [original])
        assert hsm._storage.changes_since(0).users
