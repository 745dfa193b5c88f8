"""Read the records of an HSM, and verify each one's seal and that none is missing."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from pathlib import Path
from sqlite3 import Connection
from typing import Any, override

from bridge.engine.model.objects import HsmObject
from bridge.engine.model.users import Role
from bridge.engine.state.storage import Changes, Encoded, StoredKey
from bridge.store.database.audit_log import AUDIT_NAME, head_version
from bridge.store.database.ledger import HsmRow, Ledger, Versions, read_hsm
from bridge.store.disk.errors import tampering_error
from bridge.store.formats import records as record_format
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.records import (
    CERTIFICATE,
    CHECKPOINTS_NAME,
    CLUSTER_NAME,
    KEY,
    MEMBERSHIP_NAME,
    SERIAL_NAME,
    SETTINGS_NAME,
    TOKEN,
    USER,
)
from bridge.store.formats.sealer import SealBroken, Sealer

_RECORDS = "SELECT name, generation, readable, sealed FROM records"
_ALL = f"{_RECORDS} WHERE sealed IS NOT NULL"
# The settings decide about permissions, so they are verified on every read.
_NEWER = f"{_RECORDS} WHERE generation > ? OR name = ?"
_DELETED = "SELECT name FROM records WHERE sealed IS NULL AND readable IS NULL AND name BETWEEN ? AND ?"

# A value of the wrong type counts as a broken seal.
_BROKEN = (SealBroken, TypeError, AttributeError, OverflowError, ValueError)

_NOT_COPIED = frozenset({CHECKPOINTS_NAME, CLUSTER_NAME, MEMBERSHIP_NAME, SERIAL_NAME})

Row = tuple[bytes, int, Any, Any]
"""A record's name, generation, readable part and sealed part. A tombstone has no sealed part.

It is SQLite's own tuple, because opening a home reads one for each key.
"""

NEVER_HERE = b"never here"
"""The readable part of a tombstone that does not count as a destroyed key, so that other HSMs keep their copies."""


class SealedKey(StoredKey):
    """The record of a token key."""

    def __init__(self, sealer: Sealer, handle: int, row: Row) -> None:
        self._sealer = sealer
        self._handle = handle
        self._row = row
        _, _, self._readable, _ = row

    @cached_property
    def label_and_class(self) -> tuple[str, int]:
        """See :class:`StoredKey`."""
        try:
            return record_format.label_and_class(self._readable)
        except _BROKEN:
            return "", 0  # the seal is broken too

    @override
    def has_label(self, label: str) -> bool:
        # Searching the bytes first is ten times as fast.
        if not isinstance(self._readable, bytes) or record_format.label_marker(label) not in self._readable:
            return False
        return super().has_label(label)

    @cached_property
    def version(self) -> int:
        """See :class:`StoredKey`."""
        return record_format.version_of(self._readable)

    @cached_property
    def _material(self) -> bytes | None:
        try:
            return self._sealer.open(*self._row)
        except _BROKEN:
            return None

    @property
    @override
    def is_intact(self) -> bool:
        return self._material is not None

    @cached_property
    def key(self) -> HsmObject:
        """See :class:`StoredKey`."""
        if self._material is None:
            raise AssertionError("it is not intact")
        return record_format.decode_object(self._handle, self._readable, self._material)


class Records:
    """The records of one HSM, and the ledger of those read so far."""

    def __init__(self, home: Path, sealer: Sealer) -> None:
        self._home = home
        self._sealer = sealer
        self.ledger = Ledger(sealer)
        self._generation = 0
        # Defaults for old homes, which have no records of these.
        self._masking_key = MaskingKey.of_home(sealer)
        self._serial = sealer.home_id

    def changes(self, connection: Connection, since: int) -> Changes:
        """Return the changes after a generation, or everything for 0; the connection is in a transaction.

        Raises:
            HsmError: ``DEVICE_ERROR`` if a record is missing or was changed. A changed key raises when it is used.
        """
        hsm = read_hsm(connection, self._home)
        complete = since == 0 or since != self._generation
        if complete:
            rows = connection.execute(_ALL).fetchall()
        else:
            rows = connection.execute(_NEWER, (since, SETTINGS_NAME)).fetchall()

        changes = Changes(hsm.generation, complete, record_format.decode_settings(), self._serial, self._masking_key)
        try:
            for row in rows:
                self._read(row, changes)
            intact = self._update_ledger(complete, hsm, rows, head_version(connection))
        except _BROKEN:
            intact = False

        if not intact:
            self._generation = 0
            raise tampering_error(
                self._home, f"a record was removed, or replaced by an older one{_broken_keys_clause(changes)}"
            )
        self._generation = hsm.generation
        return changes

    def _update_ledger(self, complete: bool, hsm: HsmRow, rows: Sequence[Row], audit_head: Versions) -> bool:
        """Apply the new generations, and return whether the ledger matches."""
        if complete:
            self.ledger = Ledger(self._sealer)

        # These two are read every time, so they count as deleted unless they are found.
        versions: dict[bytes, int | None] = {SETTINGS_NAME: None, AUDIT_NAME: None}
        for name, generation, _, sealed in rows:
            versions[name] = None if sealed is None else generation
        versions.update(audit_head)

        self.ledger.record(versions)
        return self.ledger.matches(hsm)

    def destroyed_handles(self, connection: Connection) -> set[int]:
        """Return the handles of deleted keys and certificates; handles are never reused."""
        keys = {int.from_bytes(name, "big") for name in _deleted_names(connection, KEY)}
        certificates = {int(name) for name in _deleted_names(connection, CERTIFICATE)}
        return keys | certificates

    def encoded(self, connection: Connection) -> list[Encoded]:
        """Return the records for a copy of the HSM: its keys, certificates, users and settings."""
        records = []
        for row in connection.execute(_ALL).fetchall():
            name = row[0]
            if name not in _NOT_COPIED and not name.startswith(TOKEN):
                records.append(self.unseal(row))
        return records

    def unseal(self, row: Row) -> Encoded:
        """Return the record in a row.

        Raises:
            HsmError: ``DEVICE_ERROR`` if it was changed.
        """
        name, _, readable, _ = row
        return name, readable, self._open(row, "a record")

    @staticmethod
    def rows_since(connection: Connection, generation: int) -> list[Row]:
        """Return the rows that were written after a generation, tombstones too, without verifying them."""
        return connection.execute(f"{_RECORDS} WHERE generation > ?", (generation,)).fetchall()

    def _read(self, row: Row, changes: Changes) -> None:
        """Open a record and add it to the changes; ignore kinds that only a newer hsmbridge has."""
        name, _, _, sealed = row
        if name.startswith(KEY):
            handle = int.from_bytes(name.removeprefix(KEY), "big")
            if sealed is None:
                changes.keys[handle] = None
            else:
                changes.keys[handle] = SealedKey(self._sealer, handle, row)
        elif name.startswith(USER):
            role, user = name.removeprefix(USER).decode().split(" ")
            changes.users[Role(role), user] = self._decode(row, f"the record of {role} {user!r}")
        elif name.startswith(TOKEN):
            token = self._decode(row, "the record of a quorum token")
            changes.tokens[int(name.removeprefix(TOKEN))] = token
        elif name.startswith(CERTIFICATE):
            certificate = self._decode(row, "the record of a certificate")
            changes.certificates[int(name.removeprefix(CERTIFICATE))] = certificate
        else:
            self._read_single(row, changes)

    def _read_single(self, row: Row, changes: Changes) -> None:
        """Open a record of a kind that an HSM has only once, and add it to the changes."""
        name, _, readable, _ = row
        if name == SETTINGS_NAME:
            secret = self._open(row, "the record of its settings")
            changes.settings = record_format.decode_settings(readable, secret)
        elif name == MEMBERSHIP_NAME:
            self._open(row, "the record of its cluster")
            changes.membership = record_format.decode_membership(readable)
        elif name == CHECKPOINTS_NAME:
            self._open(row, "the record of its checkpoints")
            changes.checkpoints = record_format.decode_checkpoints(readable)
        elif name == CLUSTER_NAME:
            secret = self._open(row, "the record of its cluster")
            self._masking_key = MaskingKey(secret, readable)
            changes.masker = self._masking_key
        elif name == SERIAL_NAME:
            self._open(row, "the record of its serial number")
            self._serial = readable
            changes.identity = readable

    def _decode(self, row: Row, description: str) -> Any:
        name, _, readable, sealed = row
        if sealed is None:
            return None
        return record_format.decode(name, readable, self._open(row, description))

    def _open(self, row: Row, description: str) -> bytes:
        try:
            return self._sealer.open(*row)
        except _BROKEN:
            raise tampering_error(self._home, f"{description} fails its integrity check") from None


def _deleted_names(connection: Connection, prefix: bytes) -> list[bytes]:
    """Return the names of the deleted records of one kind, without their prefix."""
    rows = connection.execute(_DELETED, (prefix, prefix + b"\xff" * 20))
    return [name.removeprefix(prefix) for (name,) in rows]


def _broken_keys_clause(changes: Changes) -> str:
    """Name the broken keys, whose handles may themselves be the change, at the end of a message."""
    handles = [handle for handle, key in changes.keys.items() if key is not None and not key.is_intact]
    if not handles:
        return ""

    names = ", ".join(f"0x{handle:016x}" for handle in handles)
    return f", and the record of key {names} is not what was written"
