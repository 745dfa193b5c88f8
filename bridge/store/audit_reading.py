"""Reading a home's audit log, and finding out whether it is what the HSM wrote."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from sqlite3 import Connection
from typing import Any

from bridge.engine.audit import Record
from bridge.engine.errors import HsmError
from bridge.store.audit import FIRST_LINK, AuditLog, decode_record, wrong_record
from bridge.store.errors import tampering_error, translate_errors
from bridge.store.files import draft_of, make_folder, write_new
from bridge.store.home import Passphrase, require_home
from bridge.store.hsm_folders import hsm_folders
from bridge.store.opening import open_read_only, read_master_key
from bridge.store.read_only import open_for_reading, retry_if_modified
from bridge.store.schema import migrate
from bridge.store.seal import Sealer
from bridge.store.sqlite import DATABASE

_AT_ONCE = 1000

_PART = "SELECT sequence, content FROM audit WHERE sequence >= ? ORDER BY sequence LIMIT ?"
_LENGTH = "SELECT coalesce(max(sequence) + 1, 0) FROM audit"
_WHOLE = "SELECT sequence, content, link FROM audit ORDER BY sequence"

_ANY = "SELECT sequence FROM audit UNION SELECT length FROM audit_head"

_BROKEN = (TypeError, ValueError, OverflowError)


def read_audit(
    home: Path, since: int = 0, pause: Callable[[], object] | None = None, folder: Path | None = None
) -> Iterator[Record]:
    """Read the log of an HSM, which needs neither a login nor the passphrase; nothing is verified.

    It reads the HSM in ``folder``, or else the home's first, from the sequence number ``since`` on. At the end of the
    log it calls ``pause`` to wait for more, or ends if that is None. Raises ``DEVICE_ERROR`` for a record that cannot
    be read, and as :func:`bridge.store.open_home`.
    """
    require_home(home)
    with closing(AuditReader(folder or home)) as parts:
        while True:
            rows = parts.rows(_PART, since, _AT_ONCE)
            for sequence, content in rows:
                yield decode_record(parts.folder, sequence, content)
                since = sequence + 1
            if len(rows) == _AT_ONCE:
                continue
            if pause is None:
                return
            pause()
            # In a read-only home, a connection may see only what was there before it.
            parts.database.disconnect()


class AuditReader:
    """The log of one HSM, read in parts; it needs neither a login nor the passphrase, and nothing is verified.

    Each method raises HsmError as :func:`read_audit`.
    """

    def __init__(self, folder: Path) -> None:
        """Take the folder of the HSM, which is the home's or lies in it."""
        self.folder = folder
        self.database = open_for_reading(folder / DATABASE)

    def length(self) -> int:
        """Return how many records there are."""
        ((length,),) = self.rows(_LENGTH)
        return int(length)

    def read(self, first: int, most: int) -> list[Record]:
        """Return records from a sequence number on."""
        return [decode_record(self.folder, *row) for row in self.rows(_PART, first, most)]

    def rows(self, query: str, *values: int) -> list[Any]:
        """Return what the database answers."""

        def read() -> list[Any]:
            with self.database.reading() as connection:
                return connection.execute(query, values).fetchall()

        with translate_errors(self.folder):
            return retry_if_modified(self.folder / DATABASE, read)

    def close(self) -> None:
        """Close the file."""
        self.database.close()


def copy_audit(folder: Path, target: Path) -> None:
    """Write the log of an HSM, and nothing else of it, into another folder, for :class:`AuditReader` to read."""
    with translate_errors(folder):
        make_folder(target)
        draft = draft_of(target / DATABASE)
        write_new(draft, b"")
        try:
            with closing(open_for_reading(folder / DATABASE)) as database, closing(sqlite3.connect(draft)) as copy:
                migrate(copy, target)
                with database.reading() as connection:
                    copy.executemany("INSERT INTO audit VALUES (?, ?, ?)", connection.execute(_WHOLE))
                copy.commit()
            draft.replace(target / DATABASE)
        finally:
            draft.unlink(missing_ok=True)


def verify_audit(home: Path, passphrase: Passphrase) -> int:
    """Find out whether the log of each HSM of a home is what the HSM wrote, and return the number of records.

    Others may use the home meanwhile. The passphrase is asked for only if the master key is sealed. Raises
    ``DEVICE_ERROR`` for the first wrong record, or a head that is wrong or does not fit the rest of the home; and as
    :func:`bridge.store.open_home`.
    """
    with translate_errors(home):
        require_home(home)
        key = read_master_key(home, passphrase)
        return sum(retry_if_modified(folder / DATABASE, partial(_verify, folder, key)) for folder in hsm_folders(home))


def _verify(home: Path, key: bytes) -> int:
    with closing(open_read_only(home, key)) as storage, closing(open_for_reading(home / DATABASE)) as database:
        with database.reading() as connection:
            # Homes that are older than the log have none.
            count = _verify_chain(connection, home, storage.sealer) if connection.execute(_ANY).fetchone() else 0
        # An older head, or none, does not fit the ledger, which is checked with the whole state.
        storage.changes_since(0)
    return count


def _verify_chain(connection: Connection, home: Path, sealer: Sealer) -> int:
    """Follow the chain from the first record to the head, and return the number of records."""
    problem: HsmError | None = None
    length, last = None, FIRST_LINK
    try:
        head = AuditLog(home, sealer).head(connection)
        length, last = head.length, head.link
    except HsmError as error:
        # Which record is wrong, if any, is more useful to know.
        problem = error
    expected, link = 0, FIRST_LINK
    # Closed, so that no snapshot of the database is kept if this ends in the middle.
    with closing(connection.execute(_WHOLE)) as rows:
        for sequence, content, stored in rows:
            if sequence != expected:
                raise wrong_record(home, expected, "is missing")
            if length is not None and expected >= length:
                raise wrong_record(home, expected, "was not written by the HSM")
            try:
                link = sealer.link(link, sequence, content)
            except _BROKEN:
                link = FIRST_LINK
            if link != stored:
                raise wrong_record(home, expected, "is not what was written, or one was put in its place")
            expected += 1
    if problem is not None:
        raise problem
    if length is not None and expected < length:
        raise wrong_record(home, expected, "is missing, as are those after it")
    if link != last:
        raise tampering_error(home, "the head of its audit log belongs to other records")
    return expected
