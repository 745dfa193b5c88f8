"""A new home in memory, from which tests get copies in a time that hardly depends on its keys.

A copy has its own passwords, masking key, serial numbers and identifiers, so no copy is a clone of another. All copies
share the master key, the values of the keys, and the first records of the audit log.
"""

from __future__ import annotations

import secrets
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.engine.model.passwords import PasswordHash
from bridge.engine.model.users import User
from bridge.engine.state.membership import Membership
from bridge.engine.state.storage import Encoded, Masker
from bridge.store.database.audit_log import Head
from bridge.store.database.database import Database
from bridge.store.database.ledger import read_hsm
from bridge.store.database.records import Row
from bridge.store.database.schema import INSERT
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import MASTER_KEY, TOKEN_SERIAL
from bridge.store.disk.private_files import make_folder, write_new
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.records import CLUSTER_NAME, SERIAL_NAME, encode
from bridge.store.formats.sealer import Sealer
from bridge.store.home.hsms import HSMS, hsm_folders
from bridge.store.home.opening import open_storage, read_master_key
from bridge.store.home.snapshots import Snapshot
from bridge.system.path_checks import is_file

Renaming = Callable[[Membership, bytes], Membership]
"""Returns a membership with a new identifier, given the HSM's new serial number."""

Passwords = Callable[[User], PasswordHash | None]
"""Returns the new password of a user; None keeps the old one."""


class _HsmImage(NamedTuple):
    database: bytes
    generation: int
    rows: dict[bytes, Row]
    users: list[User]
    membership: Membership | None
    audit_head: Head


class HomeImage:
    """The content of a home without a passphrase. ``size`` is in bytes."""

    def __init__(self, home: Path) -> None:
        """Read a home that no process has open.

        Raises:
            HsmError: as :func:`bridge.store.open_home`.
        """
        with translate_errors(home):
            self._master_key = read_master_key(home, lambda: None)
            self._hsms = [self._read_hsm(folder) for folder in hsm_folders(home)]
            files = (file for file in home.iterdir() if is_file(file) and file.name not in (DATABASE, TOKEN_SERIAL))
            self._files = {file.name: file.read_bytes() for file in files}
        self.size = sum(len(hsm.database) for hsm in self._hsms)

    def _read_hsm(self, folder: Path) -> _HsmImage:
        with closing(open_storage(folder, self._master_key)) as storage:
            content = storage.changes_since(0)
            rows = {row[0]: row for row in storage.rows_since(0)}
            audit_head = storage.audit_head()
        users = [user for user in content.users.values() if user is not None]

        # Closing the last connection has moved the write-ahead log into the file.
        database = (folder / DATABASE).read_bytes()
        return _HsmImage(database, content.generation, rows, users, content.membership, audit_head)

    def write(self, home: Path, passwords: Passwords, rename: Renaming) -> dict[Path, Snapshot]:
        """Write a copy into an existing folder, and return its HSMs.

        Raises:
            HsmError: as :func:`translate_errors`; the caller then removes the folder.
        """
        masking = MaskingKey.new()
        snapshots = {}
        with translate_errors(home):
            for number, hsm in enumerate(self._hsms):
                serial = secrets.token_bytes(16)
                membership = None
                folder = home
                if hsm.membership is not None:
                    membership = rename(hsm.membership, serial)
                    if number > 0:
                        folder = home / HSMS / membership.identifier

                make_folder(folder)
                write_new(folder / DATABASE, hsm.database)

                records = _own_records(hsm._replace(membership=membership), serial, masking, passwords)
                own_rows = self._overwrite(folder, records, hsm.rows)
                rows = ChainMap(own_rows, hsm.rows)
                snapshots[folder] = Snapshot(hsm.generation, rows, membership or Membership(), hsm.audit_head)

            # The master key makes it a home, so it comes last.
            for name in sorted(self._files, key=lambda name: name == MASTER_KEY):
                write_new(home / name, self._files[name])
        return snapshots

    def _overwrite(self, folder: Path, records: Iterator[Encoded], old: Mapping[bytes, Row]) -> dict[bytes, Row]:
        """Replace the content of records, and return their rows. Their generations stay, and so the ledger does."""
        rows = {}
        with closing(Database(folder / DATABASE)) as database, database.write_transaction() as connection:
            sealer = Sealer(self._master_key, read_hsm(connection, folder).home_id)
            for name, readable, secret in records:
                _, generation, _, _ = old[name]
                sealed = sealer.seal(name, generation, readable, secret)
                rows[name] = (name, generation, readable, sealed)
            connection.executemany(INSERT, rows.values())
        return rows


def _own_records(hsm: _HsmImage, serial: bytes, masking: Masker, passwords: Passwords) -> Iterator[Encoded]:
    yield SERIAL_NAME, serial, b""
    yield CLUSTER_NAME, masking.lineage, masking.key
    if hsm.membership is not None:
        yield encode(hsm.membership)
    for user in hsm.users:
        if password := passwords(user):
            yield encode(replace(user, password=password))
