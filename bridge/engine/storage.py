"""The interface of the engine's storage; :mod:`bridge.store` implements it on disk."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Protocol

from bridge.engine.audit import Event
from bridge.engine.membership import Membership
from bridge.engine.objects import Certificate, HsmObject
from bridge.engine.quorum import Token
from bridge.engine.settings import Settings
from bridge.engine.users import Role, User

Record = HsmObject | User | Token | Settings | Certificate | Membership
"""What a storage keeps; each replaces the one before it of the same handle, role and name, or number."""


Encoded = tuple[bytes, bytes, bytes]
"""A record as it is stored: its name, its readable part, and its secret part."""


class StoredKey(Protocol):
    """A token key as it is stored. Most are never used, so each is read when it is."""

    @property
    def label_and_class(self) -> tuple[str, int]:
        """Its label, and the number of its class; anything if it is not intact."""

    def has_label(self, label: str) -> bool:
        """Tell whether it has a label; anything if it is not intact."""
        return self.label_and_class[0] == label

    @property
    def is_intact(self) -> bool:
        """Whether the record is what was written."""

    @property
    def key(self) -> HsmObject:
        """The key of an intact record; the same object each time."""

    @property
    def version(self) -> int:
        """The version of the key of an intact record."""


@dataclass
class Changes:
    """The changes since a generation; None stands for what is gone.

    Attributes:
        generation: the state's number after these changes.
        complete: whether this is everything there is, so that all else is gone.
        settings: the HSM's, whether changed or not; the next two likewise.
        identity: the serial number, 16 bytes.
        masker: encrypts what goes to the clones of the HSM.
        keys: token keys by handle.
        membership: of the HSM in its cluster; None if it did not change.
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


class Transaction(Protocol):
    """A set of changes that happens as a whole or not at all; nobody else changes anything meanwhile."""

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
        """16 bytes that are equal exactly where the keys are, so that one can open what the other made."""

    @property
    def key(self) -> bytes:
        """32 bytes, for new HSMs of the cluster and for its backups."""

    def mask(self, what: HsmObject | User, /) -> bytes:
        """Return a key or a user, everything of it, encrypted."""

    def unmask(self, blob: bytes, /) -> HsmObject | User:
        """Return the key or the user that was masked, as it was where it comes from.

        Raises ``ACTION_PROHIBITED`` if it comes from an HSM that shares no key with this one, and
        ``ENCRYPTED_DATA_INVALID`` if it was changed or is nothing of that sort.
        """


class Storage(Protocol):
    """Keeps users, settings, quorum tokens and token keys; several processes may share one.

    Every method raises HsmError: ``DEVICE_MEMORY`` if the disk is full, ``TOKEN_WRITE_PROTECTED`` if it may not be
    written, ``DEVICE_ERROR`` if what is stored is not what was written, ``FUNCTION_FAILED`` if others hold it.
    """

    @property
    def read_only(self) -> bool:
        """Whether nothing can be changed or recorded, for good; whatever tries to is ``TOKEN_WRITE_PROTECTED``."""

    def is_current(self, generation: int) -> bool:
        """Tell whether a state of that generation is still the newest; quick enough to ask at each use."""

    def changes_since(self, generation: int) -> Changes:
        """Return what happened after a generation; 0 for everything."""

    def destroyed_handles(self) -> set[int]:
        """Return the handles of all token keys that there were and that are gone."""

    def encoded(self) -> list[Encoded]:
        """Return everything that another HSM of the cluster, or a backup, has too."""

    def allocate_handles(self) -> range:
        """Return handles that nobody else has got or will get."""

    def transaction(self) -> AbstractContextManager[Transaction]:
        """Begin a transaction; it is durable when the block is left, and undone if the block raises."""

    def audit(self, events: Sequence[Event]) -> None:
        """Append to the audit log what changes nothing of the state.

        It outlives this process when the method returns; a failing machine may lose the last ones.
        """

    def close(self) -> None:
        """Close the files; the storage cannot be used afterwards."""
