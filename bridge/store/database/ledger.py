"""The ledger, which detects removed records and rollbacks, and the table row that holds it.

The ledger is one sealed number: the XOR of a keyed hash of each record's name and generation. A transaction updates it
in time proportional to the change. Without the key, nobody can adjust it to a removed or older record.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from sqlite3 import Connection
from typing import NamedTuple

from bridge.store.disk.errors import tampering_error
from bridge.store.formats.sealer import SealBroken, Sealer

_NAME = b"ledger"

Versions = Mapping[bytes, int | None]
"""The generations of records by name; None for a deleted one."""


class HsmRow(NamedTuple):
    """The only row of the table ``hsm``; the ledger's seal covers the generation and the next free handle."""

    home_id: bytes
    generation: int
    next_handle: int
    ledger: bytes


def read_hsm(connection: Connection, home: Path) -> HsmRow:
    """Return the HSM's row.

    Raises:
        HsmError: ``DEVICE_ERROR`` unless there is exactly one, with the right types.
    """
    rows = connection.execute("SELECT home_id, generation, next_handle, ledger FROM hsm").fetchall()
    if len(rows) == 1:
        row = HsmRow(*rows[0])
        has_numbers = all(type(number) is int and number > 0 for number in (row.generation, row.next_handle))
        if has_numbers and type(row.home_id) is bytes and type(row.ledger) is bytes:
            return row
    raise tampering_error(home, "the record of the HSM itself is invalid")


def update_hsm(connection: Connection, row: HsmRow) -> None:
    """Update the row, except for the home's identifier."""
    connection.execute(
        "UPDATE hsm SET generation = ?, next_handle = ?, ledger = ?", (row.generation, row.next_handle, row.ledger)
    )


class Ledger:
    """The generation of each known record, and the ledger's number for them."""

    def __init__(self, sealer: Sealer) -> None:
        self._sealer = sealer
        self._versions: dict[bytes, int] = {}
        self._total = 0

    def record(self, changes: Versions) -> None:
        """Apply new generations of records."""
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
        """Return the sealed number after the changes."""
        return _seal(self._sealer, generation, next_handle, self._total_after(changes))

    def matches(self, hsm: HsmRow) -> bool:
        """Return whether the known records match the stored number.

        Raises:
            SealBroken: if that number was changed.
        """
        return _open(self._sealer, hsm) == self._total


def reseal(home: Path, sealer: Sealer, hsm: HsmRow, *, handles: int = 0, record: bytes | None = None) -> HsmRow:
    """Return the row after allocating a number of ``handles``, or adding the ``record`` with this name.

    Raises:
        HsmError: ``DEVICE_ERROR`` if the row was changed outside the HSM.
    """
    try:
        total = _open(sealer, hsm)
    except SealBroken:
        raise tampering_error(home, "the record of the HSM itself fails its integrity check") from None

    if record:
        total ^= sealer.entry(record, hsm.generation)
    next_handle = hsm.next_handle + handles
    return hsm._replace(next_handle=next_handle, ledger=_seal(sealer, hsm.generation, next_handle, total))


def _seal(sealer: Sealer, generation: int, next_handle: int, total: int) -> bytes:
    return sealer.seal(_NAME, generation, next_handle.to_bytes(8, "big"), total.to_bytes(32, "big"))


def _open(sealer: Sealer, hsm: HsmRow) -> int:
    total = sealer.open(_NAME, hsm.generation, hsm.next_handle.to_bytes(8, "big"), hsm.ledger)
    return int.from_bytes(total, "big")
