"""Read and verify the audit log of a home."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from sqlite3 import Connection
from typing import Any

from bridge.engine.errors import HsmError
from bridge.engine.model.audit import Record
from bridge.store.database.audit_log import FIRST_LINK, AuditLog, decode_record, wrong_record_error
from bridge.store.database.read_only import open_for_reading, retry_if_modified
from bridge.store.database.schema import migrate
from bridge.store.disk.errors import tampering_error, translate_errors
from bridge.store.disk.layout import Passphrase, require_home
from bridge.store.disk.private_files import draft_of, make_folder, write_new
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.sealer import Sealer
from bridge.store.home.hsms import hsm_folders
from bridge.store.home.opening import open_read_only, read_master_key
from bridge.system.files import replace

_BATCH = 1000
_SELECT_BATCH = "SELECT sequence, content FROM audit WHERE sequence >= ? ORDER BY sequence LIMIT ?"
_SELECT_LENGTH = "SELECT coalesce(max(sequence) + 1, 0) FROM audit"
_SELECT_ALL = "SELECT sequence, content, link FROM audit ORDER BY sequence"
_SELECT_ANY = "SELECT sequence FROM audit UNION SELECT length FROM audit_head"


def read_audit(
    home: Path, since: int = 0, pause: Callable[[], object] | None = None, folder: Path | None = None
) -> Iterator[Record]:
    """Read the log of an HSM without verifying it; see :class:`AuditReader`.

    Args:
        since: the first sequence number.
        pause: is called at the end of the log, to wait for more; None to stop there.
        folder: the HSM's folder; None for the home's first HSM.

    Raises:
        HsmError: ``DEVICE_ERROR`` for an unreadable record; and as :func:`bridge.store.open_home`.
    """
    require_home(home)
    with closing(AuditReader(folder or home)) as reader:
        while True:
            rows = reader.query(_SELECT_BATCH, since, _BATCH)
            for sequence, content in rows:
                yield decode_record(reader.folder, sequence, content)
                since = sequence + 1

            if len(rows) < _BATCH:
                if pause is None:
                    return
                pause()
                # In a read-only home, a connection may see only the data that was there when it was opened.
                reader.database.disconnect()


class AuditReader:
    """Reads the log of the HSM in a folder. It needs neither a login nor the passphrase, and verifies nothing."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.database = open_for_reading(folder / DATABASE)

    def length(self) -> int:
        """Return the number of records."""
        return int(self.query(_SELECT_LENGTH)[0][0])

    def read(self, first: int, limit: int) -> list[Record]:
        """Return records from a sequence number on."""
        return [decode_record(self.folder, *row) for row in self.query(_SELECT_BATCH, first, limit)]

    def query(self, query: str, *values: int) -> list[Any]:
        """Run a query, and return its rows."""

        def read() -> list[Any]:
            with self.database.read_transaction() as connection:
                return connection.execute(query, values).fetchall()

        with translate_errors(self.folder):
            return retry_if_modified(self.folder / DATABASE, read)

    def close(self) -> None:
        """Close the file."""
        self.database.close()


def copy_audit(folder: Path, target: Path) -> None:
    """Copy only the log of an HSM to another folder, for :class:`AuditReader`."""
    with translate_errors(folder):
        make_folder(target)
        draft = draft_of(target / DATABASE)
        write_new(draft, b"")

        try:
            with closing(open_for_reading(folder / DATABASE)) as database, closing(sqlite3.connect(draft)) as copy:
                migrate(copy, target)
                with database.read_transaction() as connection:
                    copy.executemany("INSERT INTO audit VALUES (?, ?, ?)", connection.execute(_SELECT_ALL))
                copy.commit()
            replace(draft, target / DATABASE)
        finally:
            draft.unlink(missing_ok=True)


def verify_audit(home: Path, passphrase: Passphrase) -> int:
    """Verify the logs of all HSMs of a home, which may be in use, and return the number of records.

    Raises:
        HsmError: ``DEVICE_ERROR`` for the first wrong record or a wrong head; and as :func:`bridge.store.open_home`.
    """
    with translate_errors(home):
        require_home(home)
        key = read_master_key(home, passphrase)

        count = 0
        for folder in hsm_folders(home):
            count += retry_if_modified(folder / DATABASE, partial(_verify, folder, key))
        return count


def _verify(home: Path, key: bytes) -> int:
    with closing(open_read_only(home, key)) as storage, closing(open_for_reading(home / DATABASE)) as database:
        count = 0
        with database.read_transaction() as connection:
            # Homes that are older than the log have none.
            if connection.execute(_SELECT_ANY).fetchone():
                count = _verify_chain(connection, home, storage.sealer)

        # Reading the whole state checks the ledger, which detects an older or a missing head.
        storage.changes_since(0)
    return count


def _verify_chain(connection: Connection, home: Path, sealer: Sealer) -> int:
    """Follow the chain from the first record to the head, and return the number of records."""
    problem: HsmError | None = None
    length = None
    last = FIRST_LINK
    try:
        head = AuditLog(home, sealer).head(connection)
        length = head.length
        last = head.link
    except HsmError as error:
        # Report a wrong record first, if there is one: that is more useful.
        problem = error

    expected = 0
    link = FIRST_LINK
    # Close the cursor, or an early exit would keep a snapshot of the database.
    with closing(connection.execute(_SELECT_ALL)) as rows:
        for sequence, content, stored in rows:
            if sequence != expected:
                raise wrong_record_error(home, expected, "is missing")
            if length is not None and expected >= length:
                raise wrong_record_error(home, expected, "was not written by the HSM")

            try:
                link = sealer.link(link, sequence, content)
            except TypeError, ValueError, OverflowError:
                link = FIRST_LINK
            if link != stored:
                raise wrong_record_error(home, expected, "is not what was written, or one was put in its place")
            expected += 1

    if problem is not None:
        raise problem
    if length is not None and expected < length:
        raise wrong_record_error(home, expected, "is missing, as are those after it")
    if link != last:
        raise tampering_error(home, "the head of its audit log belongs to other records")
    return expected
