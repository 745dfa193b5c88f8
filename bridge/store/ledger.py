"""The HSM's own row, and in it the ledger, so that no record vanishes or goes back in time.

The ledger is one sealed number that stands for the whole set of records: the exclusive or of a keyed hash of every
record's name and generation. Each transaction updates it in time proportional to the change; who removes a record, or
puts an older version back, cannot make the number fit.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from sqlite3 import Connection
from typing import NamedTuple

from bridge.store.errors import tampering_error
from bridge.store.seal import SealBroken, Sealer

_NAME = b"ledger"

Versions = Mapping[bytes, int | None]
"""The generations of records by name; None for one that is gone."""


class HsmRow(NamedTuple):
    """The one row of the table ``hsm``, with the generation of the last change of the state.

    ``next_handle`` is the first that nobody has got. It is bound to the ``ledger``, which is sealed.
    """

    home_id: bytes
    generation: int
    next_handle: int
    ledger: bytes


def read_hsm(connection: Connection, home: Path) -> HsmRow:
    """Return the row of the HSM itself.

    Raises ``DEVICE_ERROR`` if there is not exactly one, or a column holds what was never written there.
    """
    rows = connection.execute("SELECT home_id, generation, next_handle, ledger FROM hsm").fetchall()
    if len(rows) == 1:
        row = HsmRow(*rows[0])
        numbers = (row.generation, row.next_handle)
        if (
            all(type(number) is int and number > 0 for number in numbers)
            and type(row.home_id) is type(row.ledger) is bytes
        ):
            return row
    raise tampering_error(home, "the record of the HSM itself is no such record")


def update_hsm(connection: Connection, row: HsmRow) -> None:
    """Replace the row, but for the home's identifier, which stays."""
    connection.execute("UPDATE hsm SET generation = ?, next_handle = ?, ledger = ?", row[1:])


class Ledger:
    """The set of records as last seen: the generation of each, and their number."""

    def __init__(self, sealer: Sealer) -> None:
        self._sealer = sealer
        self._versions: dict[bytes, int] = {}
        self._total = 0

    def record(self, changes: Versions) -> None:
        """Take note of records' new generations."""
        self._total = self._total_after(changes)
        for name, generation in changes.items():
            if generation is None:
                self._versions.pop(name, None)
            else:
                self._versions[name] = generation

    def _total_after(self, changes: Versions) -> int:
        total = self._total
        for name, generation in changes.items():
            old = self._versions.get(name)
            if old == generation:
                continue
            if old is not None:
                total ^= self._sealer.entry(name, old)
            if generation is not None:
                total ^= self._sealer.entry(name, generation)
        return total

    def seal(self, generation: int, next_handle: int, changes: Versions) -> bytes:
        """Return the sealed number for the state of a generation, which comes about by changes."""
        return _seal(self._sealer, generation, next_handle, self._total_after(changes))

    def matches(self, hsm: HsmRow) -> bool:
        """Tell whether the records seen are the ones that a stored number stands for.

        Raises SealBroken if the number itself, or what is bound to it, was changed.
        """
        return _open(self._sealer, hsm) == self._total


def resealed(home: Path, sealer: Sealer, hsm: HsmRow, *, handles: int = 0, record: bytes | None = None) -> HsmRow:
    """Return the row after so many handles were given out, or with one more record, of the present generation.

    Raises ``DEVICE_ERROR`` if the stored number, or what is bound to it, was changed.
    """
    try:
        total = _open(sealer, hsm) ^ (sealer.entry(record, hsm.generation) if record else 0)
    except SealBroken:
        raise tampering_error(home, "the record of the HSM itself fails its integrity check") from None
    next_handle = hsm.next_handle + handles
    return hsm._replace(next_handle=next_handle, ledger=_seal(sealer, hsm.generation, next_handle, total))


def _seal(sealer: Sealer, generation: int, next_handle: int, total: int) -> bytes:
    return sealer.seal(_NAME, generation, next_handle.to_bytes(8, "big"), total.to_bytes(32, "big"))


def _open(sealer: Sealer, hsm: HsmRow) -> int:
    opened = sealer.open(_NAME, hsm.generation, hsm.next_handle.to_bytes(8, "big"), hsm.ledger)
    return int.from_bytes(opened, "big")
