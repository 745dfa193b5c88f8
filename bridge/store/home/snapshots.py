"""Remember the records of an HSM, and write them back later, in time proportional to what has changed.

Going back is a transaction like any other: the generation grows, the ledger follows, and the audit log and the next
free handle stay as they are.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.engine.model.users import Role
from bridge.engine.state.checkpoints import CheckpointStack
from bridge.engine.state.membership import Membership
from bridge.engine.state.storage import Record
from bridge.store.database.audit_log import Head
from bridge.store.database.records import NEVER_HERE, Row
from bridge.store.database.storage import SqlTransaction
from bridge.store.formats.records import CHECKPOINTS_NAME, KEY, MEMBERSHIP_NAME, handle_in
from bridge.store.home.opening import open_storage
from bridge.system.closing import close_on_error

_NOT_REWOUND = frozenset({CHECKPOINTS_NAME, MEMBERSHIP_NAME})
"""Records with numbers that must only grow."""


class Snapshot(NamedTuple):
    """An HSM at a generation. ``rows`` has its records, still sealed, and the tombstones of deleted ones, by name."""

    generation: int
    rows: Mapping[bytes, Row]
    membership: Membership
    audit_head: Head


class Snapshots:
    """Takes the snapshots of the HSM in a folder. Its writes do not wait for the disk. Not thread-safe.

    Attributes:
        membership: as of the last call.
        stack: the stored checkpoints, as of the last call.
        users: their roles and names, as of the last call.
    """

    def __init__(self, folder: Path, master_key: bytes) -> None:
        """Open the HSM; this and all methods raise as :func:`bridge.store.open_home`."""
        self._storage = open_storage(folder, master_key, durable=False)
        self._generation = 0
        self.membership = Membership()
        self.stack = CheckpointStack()
        self.users: set[tuple[Role, str]] = set()

        # The rows that the HSM had, or had again, at a generation. Snapshots share them.
        self._rows: Mapping[bytes, Row] = {}
        self._rows_generation = 0

        with close_on_error(self._storage):
            self._catch_up()

    def refresh(self) -> None:
        """Read the changes of other processes."""
        if not self._storage.is_current(self._generation):
            self._catch_up()

    def take(self) -> Snapshot:
        """Return the HSM as it is now."""
        self.refresh()
        if self._rows_generation != self._generation:
            changed = self._rows_since(self._rows_generation)
            if changed:
                rows = {**self._rows, **changed}
                self._rows = {name: row for name, row in rows.items() if not _was_never_here(row)}

        self._rows_generation = self._generation
        return Snapshot(self._generation, self._rows, self.membership, self._storage.audit_head())

    def rewind(self, snapshot: Snapshot) -> set[int]:
        """Give the HSM the keys, certificates, users, quorum tokens and settings of a snapshot.

        Returns:
            The handles of the keys that this removes.
        """
        self.refresh()
        if self._rows is snapshot.rows:
            last_equal = self._rows_generation
        else:
            last_equal = snapshot.generation
        if last_equal == self._generation:
            return set()

        with self._storage.transaction() as transaction:
            self.refresh()
            changed = self._rows_since(last_equal)
            for name, row in changed.items():
                self._write_back(transaction, name, snapshot.rows.get(name), row)

        self._rows = snapshot.rows
        if transaction.versions:
            self._rows_generation = transaction.generation
        else:
            self._rows_generation = self._generation
        self.refresh()
        return {handle_in(name) for name, row in changed.items() if _is_key(row) and name not in snapshot.rows}

    def _write_back(self, transaction: SqlTransaction, name: bytes, old: Row | None, new: Row) -> None:
        if old is None:
            if not _was_never_here(new):
                transaction.delete_named(name, NEVER_HERE)
            return

        _, _, old_readable, old_sealed = old
        _, _, new_readable, new_sealed = new
        if old_sealed is None:  # a tombstone
            if new_sealed is not None or new_readable != old_readable:
                transaction.delete_named(name)
            return

        record = self._storage.unseal(old)
        if new_sealed is None or self._storage.unseal(new) != record:
            transaction.put_encoded(*record)

    def rewind_audit(self, snapshot: Snapshot) -> None:
        """Remove the audit records that came after a snapshot."""
        if self._storage.audit_head().length != snapshot.audit_head.length:
            self._storage.rewind_audit(snapshot.audit_head)

    def put(self, record: Record) -> None:
        """Write a stack of checkpoints, or a membership."""
        with self._storage.transaction() as transaction:
            self.refresh()
            transaction.put(record)

        if self._rows_generation == self._generation:
            self._rows_generation = transaction.generation
        self._catch_up()

    def change_membership(self, membership: Membership, last: int) -> None:
        """Write a membership with the next revision, which makes programs reload the cluster."""
        self.put(replace(membership, revision=self.membership.revision + 1, last=last))

    def close(self) -> None:
        """Close the HSM's files."""
        self._storage.close()

    def _rows_since(self, generation: int) -> dict[bytes, Row]:
        return {row[0]: row for row in self._storage.rows_since(generation) if row[0] not in _NOT_REWOUND}

    def _catch_up(self) -> None:
        changes = self._storage.changes_since(self._generation)
        self._generation = changes.generation
        self.membership = changes.membership or self.membership
        self.stack = changes.checkpoints or self.stack

        users = {name for name, user in changes.users.items() if user is not None}
        if not changes.complete:
            users |= self.users - changes.users.keys()
        self.users = users


def _is_key(row: Row) -> bool:
    name, _, _, sealed = row
    return bool(name.startswith(KEY)) and sealed is not None


def _was_never_here(row: Row) -> bool:
    _, _, readable, _ = row
    return bool(readable == NEVER_HERE)
