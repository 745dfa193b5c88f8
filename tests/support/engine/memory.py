"""An HSM whose state is in the memory of one test: the engine's decisions need no disk."""

import copy
import itertools
import secrets
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple, Self

from bridge.engine import Hsm
from bridge.engine.model.audit import Event
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import Token
from bridge.engine.model.settings import Settings
from bridge.engine.model.users import Actor, Role, User
from bridge.engine.state.session import Presence
from bridge.engine.state.storage import Changes, Record, Storage, Transaction
from bridge.store.formats.masked_objects import MaskingKey
from support.users import PASSWORDS


class MemoryKey(NamedTuple):
    """A token key in memory; see :class:`bridge.engine.state.storage.StoredKey`."""

    key: HsmObject
    label_and_class: tuple[str, int]
    version: int
    is_intact: bool = True

    def has_label(self, label: str) -> bool:
        return self.label_and_class[0] == label


class Memory(Storage, Transaction):
    """The storage of one HSM in one process, which forgets the audit log."""

    read_only = False
    _masker = MaskingKey.new()

    def __init__(self) -> None:
        self._identity = secrets.token_bytes(16)
        self._generation = 1
        self._records: Mapping[object, Record] = {}
        self._numbers = itertools.count(0x40000)

    def copy(self) -> Self:
        """Return a storage that begins with the same records; no handle is given in both."""
        return copy.copy(self)

    def is_current(self, generation: int) -> bool:
        return generation == self._generation

    def changes_since(self, generation: int) -> Changes:
        records = self._records.values()
        settings = next((record for record in records if isinstance(record, Settings)), Settings())
        if generation == self._generation:
            return Changes(generation, False, settings, self._identity, self._masker)
        return Changes(
            self._generation,
            complete=True,
            settings=settings,
            identity=self._identity,
            masker=self._masker,
            keys={
                record.handle: MemoryKey(record, (record.label, record.object_class), record.version)
                for record in records
                if isinstance(record, HsmObject)
            },
            users={(record.role, record.name): record for record in records if isinstance(record, User)},
            tokens={record.number: record for record in records if isinstance(record, Token)},
            certificates={record.handle: record for record in records if isinstance(record, Certificate)},
        )

    def allocate_handles(self) -> range:
        number = next(self._numbers)
        return range(number, number + 1)

    @contextmanager
    def transaction(self) -> Iterator[Transaction]:
        before = self._records
        try:
            yield self
        except BaseException:
            self._records = before
            raise
        self._generation += self._records is not before

    def put(self, record: Record) -> None:
        self._records = {**self._records, _name(record): record}

    def delete(self, record: Record) -> None:
        self._records = {name: kept for name, kept in self._records.items() if name != _name(record)}

    def audit(self, events: Event | Sequence[Event]) -> None:
        pass

    def close(self) -> None:
        pass


def _name(record: Record) -> object:
    match record:
        case HsmObject() | Certificate():
            return record.handle
        case User():
            return record.role, record.name
        case Token():
            return Token, record.number
        case Settings():
            return Settings


class Logins(Presence):
    """The logins to the HSM of one process."""

    def __init__(self) -> None:
        self._count: Counter[tuple[Role, str]] = Counter()

    def enter(self, user: Actor) -> None:
        self._count[user[:2]] += 1

    def leave(self, user: Actor) -> None:
        self._count[user[:2]] -= 1

    def is_revoked(self, user: Actor) -> bool:
        return False

    def has_other_login(self, user: Actor, asking: Actor | None) -> bool:
        return self._count[user[:2]] > (asking is not None and asking[:2] == user[:2])

    def close(self) -> None:
        self._count.clear()


def in_memory(storage: Memory) -> Hsm:
    """Return the HSM of a storage."""
    return Hsm(storage, Logins(), time.time)


def initialized(mode: Mode | None = None, hsm_type: HsmType = HsmType.HSM2M_MEDIUM) -> Hsm:
    """Return a new HSM with the admin and alice."""
    hsm = in_memory(Memory())
    hsm.initialize(PASSWORDS["admin"], "alice", PASSWORDS["alice"], mode, hsm_type)
    return hsm
