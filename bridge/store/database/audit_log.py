"""Write the audit log: a hash chain of records, and a sealed head with its length and last link.

A record's link is a keyed hash of the previous link, its sequence number and its content. So a changed, removed,
inserted or moved record is detected, and so is a truncated log. Each change of the HSM's state binds the head to the
ledger, so an older head does not fit the home. Two rollbacks are not detected: of the log alone while the state has not
changed, and of the whole home.

Every function takes a connection inside a transaction. Appending holds the write lock, so sequence numbers have no
gaps.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from sqlite3 import Connection
from typing import Any, NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.audit import Event, Opcode, Record
from bridge.engine.model.users import Actor, Role
from bridge.store.disk.errors import tampering_error
from bridge.store.formats.sealer import SealBroken, Sealer

AUDIT_NAME = b"audit log"  # the head's name in the ledger
FIRST_LINK = bytes(32)  # precedes the link of the first record

_READ_HEAD = "SELECT length, reboots, generation, sealed FROM audit_head"
_INSERT_HEAD = "INSERT INTO audit_head (length, reboots, generation, sealed) VALUES (?, ?, ?, ?)"
_UPDATE_HEAD = "UPDATE audit_head SET length = ?, reboots = ?, generation = ?, sealed = ?"
_DELETE_FROM = "DELETE FROM audit WHERE sequence >= ?"
_INSERT_RECORD = "INSERT INTO audit (sequence, content, link) VALUES (?, ?, ?)"

_to_json = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode


class Head(NamedTuple):
    """The end of the log: number of records and of starts, generation of the last state change, and last link."""

    length: int
    reboots: int
    generation: int
    link: bytes


class AuditLog:
    """The audit log of one HSM."""

    def __init__(self, home: Path, sealer: Sealer) -> None:
        self._home = home
        self._sealer = sealer
        # The last row that this process wrote, with its head. Seals are random, so no other row equals it.
        self._cached: tuple[tuple[object, ...], Head] | None = None

    def create_head(self, connection: Connection, generation: int) -> bool:
        """Create the head if there is none, and return whether it did; the caller adds it to the ledger."""
        if connection.execute(_READ_HEAD).fetchone() is not None:
            return False
        connection.execute(_INSERT_HEAD, self._row(Head(0, 0, generation, FIRST_LINK)))
        return True

    def check_head(self, connection: Connection, *, first: bool) -> None:
        """Verify the head; count a start of the HSM if this is the ``first`` process that has it open."""
        head = self.head(connection)
        if first:
            self._put(connection, head._replace(reboots=head.reboots + 1))

    def append(self, connection: Connection, events: Sequence[Event], generation: int | None = None) -> None:
        """Append records; ``generation`` is that of the new state, or None if only the log changes."""
        if not events and generation is None:
            return

        head = self.head(connection)
        link = head.link
        for sequence, event in enumerate(events, head.length):
            content = encode_event(event, head.reboots)
            link = self._sealer.link(link, sequence, content)
            connection.execute(_INSERT_RECORD, (sequence, content, link))

        if generation is None:
            generation = head.generation
        self._put(connection, Head(head.length + len(events), head.reboots, generation, link))

    def rewind(self, connection: Connection, earlier: Head) -> None:
        """Remove the records after an earlier head. Only the checkpoints of a test's HSM do that."""
        connection.execute(_DELETE_FROM, (earlier.length,))
        self._put(connection, self.head(connection)._replace(length=earlier.length, link=earlier.link))

    def head(self, connection: Connection) -> Head:
        """Return the end of the log.

        Raises:
            HsmError: ``DEVICE_ERROR`` unless there is exactly one intact head.
        """
        rows = connection.execute(_READ_HEAD).fetchall()
        if self._cached is not None:
            cached_row, cached_head = self._cached
            if rows == [cached_row]:
                return cached_head

        try:
            ((length, reboots, generation, sealed),) = rows
            head = Head(length, reboots, generation, b"")
            link = self._sealer.open(AUDIT_NAME, length, _authenticated_part(head), sealed)
            return head._replace(link=link)
        except SealBroken, TypeError, AttributeError, OverflowError, ValueError:
            raise tampering_error(self._home, "the head of its audit log fails its integrity check") from None

    def _put(self, connection: Connection, head: Head) -> None:
        row = self._row(head)
        self._cached = row, head
        connection.execute(_UPDATE_HEAD, row)

    def _row(self, head: Head) -> tuple[object, ...]:
        sealed = self._sealer.seal(AUDIT_NAME, head.length, _authenticated_part(head), head.link)
        return head.length, head.reboots, head.generation, sealed


def _authenticated_part(head: Head) -> bytes:
    return head.length.to_bytes(8) + head.reboots.to_bytes(8) + head.generation.to_bytes(8)


def head_version(connection: Connection) -> dict[bytes, int | None]:
    """Return the head's entry for the ledger."""
    rows = connection.execute("SELECT generation FROM audit_head").fetchall()
    if len(rows) != 1:
        return {}
    return {AUDIT_NAME: rows[0][0]}


def encode_event(event: Event, reboots: int) -> bytes:
    """Encode an event as the content of a record."""
    content: dict[str, object] = {
        "opcode": int(event.opcode),
        "time": event.time,
        "reboots": reboots,
        "session": event.session,
        "response": int(event.response),
    }
    if event.actor:
        content["actor"] = [event.actor.role, event.actor.name]
    if event.key:
        content["key"] = event.key
    if event.public_key:
        content["public_key"] = event.public_key
    if event.by:
        content["by"] = event.by
    if event.user:
        content["user"] = [event.user.role, event.user.name]

    return _to_json(content).encode()


def decode_record(home: Path, sequence: int, content: bytes) -> Record:
    """Decode a record without verifying it.

    Raises:
        HsmError: ``DEVICE_ERROR`` if it is unreadable.
    """
    try:
        fields: dict[str, Any] = json.loads(content)
        for name in {"actor", "user"}.intersection(fields):
            role, user = fields[name]
            fields[name] = Actor(Role(role), user)

        response = fields["response"]
        fields["response"] = ReturnCode(response) if response else 0
        fields["opcode"] = Opcode(fields["opcode"])
        reboots = fields.pop("reboots")
        return Record(sequence, reboots, Event(**fields))
    except ValueError, KeyError, TypeError, AttributeError:
        raise wrong_record_error(home, sequence, "is not what was written") from None


def wrong_record_error(home: Path, sequence: int, problem: str) -> HsmError:
    """Return the error for a log that was tampered with; ``problem`` ends the sentence."""
    return HsmError(
        ReturnCode.DEVICE_ERROR,
        f"The audit log of {home} was changed outside the HSM: record {sequence} (0x{sequence:x}) {problem}.",
    )
