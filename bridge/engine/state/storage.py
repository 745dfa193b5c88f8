"""The interface of the engine's storage; :mod:`bridge.store` implements it on disk."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Protocol

from bridge.engine.model.audit import Event
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.quorum import Token
from bridge.engine.model.settings import Settings
from bridge.engine.model.users import Role, User
from bridge.engine.state.checkpoints import CheckpointStack
from bridge.engine.state.membership import Membership

Record = HsmObject | User | Token | Settings | Certificate | Membership | CheckpointStack
"""A stored record; it replaces the one with the same handle, role and name, or number."""


Encoded = tuple[bytes, bytes, bytes]
"""A record as it is stored: its name, its readable part, and its secret part."""


class StoredKey(Protocol):
    """A stored token key. Most are never used, so each is decoded on demand."""

    @property
    def label_and_class(self) -> tuple[str, int]:
        """Its label and the number of its class; undefined if it is not intact."""

    def has_label(self, label: str) -> bool:
        """Return whether it has this label; undefined if it is not intact."""
        own_label, _ = self.label_and_class
        return own_label == label

    @property
    def is_intact(self) -> bool:
        """Whether the record is unchanged since it was written."""

    @property
    def key(self) -> HsmObject:
        """The key of an intact record; the same object each time."""

    @property
    def version(self) -> int:
        """The version of the key of an intact record."""


@dataclass
class Changes:
    """The changes since a generation; None marks a deletion.

    ``complete`` means that all other records are gone. Settings, identity and masker are always given, the membership
    and the checkpoints only if they changed.
    """

    generation: int
    complete: bool
    settings: Settings
    identity: bytes
    masker: Masker
    keys: dict[int, StoredKey | None] = field(default_factory=dict)
    users: dict[tuple[Role, str], User | None] = field(default_factory=dict)
    tokens: dict[int, Token | None] = field(default_factory=dict)
    certificates: dict[int, Certificate | None] = field(default_factory=dict)
    membership: Membership | None = None
    checkpoints: CheckpointStack | None = None


class Transaction(Protocol):
    """An atomic set of changes; nobody else changes anything meanwhile."""

    def put(self, record: Record) -> None:
        """Add a record, or replace the one before it."""

    def delete(self, record: Record) -> None:
        """Delete a record."""

    def audit(self, event: Event) -> None:
        """Append to the audit log, together with the changes or not at all."""


class Masker(Protocol):
    """Encrypts whole keys and users for the copies of an HSM, under a key that never leaves any of them."""

    @property
    def lineage(self) -> bytes:
        """16 public bytes that identify the masking key."""

    @property
    def key(self) -> bytes:
        """32 bytes, for new HSMs of the cluster and for its backups."""

    def mask(self, what: HsmObject | User, /) -> bytes:
        """Encrypt a whole key or user."""

    def unmask(self, blob: bytes, /) -> HsmObject | User:
        """Decrypt a key or user.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if it is of another lineage, ``ENCRYPTED_DATA_INVALID`` if it was changed.
        """


class Storage(Protocol):
    """Stores users, settings, quorum tokens and token keys; several processes may share one.

    Every method may raise ``DEVICE_MEMORY`` for a full disk, ``TOKEN_WRITE_PROTECTED`` for a read-only one,
    ``DEVICE_ERROR`` for tampered data, and ``FUNCTION_FAILED`` if others hold the lock.
    """

    @property
    def read_only(self) -> bool:
        """Whether nothing can ever be written."""

    def is_current(self, generation: int) -> bool:
        """Return whether a generation is still the newest; fast enough for every use of a key."""

    def changes_since(self, generation: int) -> Changes:
        """Return the changes after a generation; 0 for everything."""

    def destroyed_handles(self) -> set[int]:
        """Return the handles of all deleted token keys."""

    def encoded_records(self) -> list[Encoded]:
        """Return the records that other HSMs of the cluster, and backups, share."""

    def allocate_handles(self) -> range:
        """Reserve new handles."""

    def transaction(self) -> AbstractContextManager[Transaction]:
        """Begin a transaction; it is durable when the block is left, and undone if the block raises."""

    def audit(self, events: Sequence[Event]) -> None:
        """Append events that change no state; they survive this process, but maybe not a crash of the machine."""

    def close(self) -> None:
        """Close the files; the storage cannot be used afterwards."""
