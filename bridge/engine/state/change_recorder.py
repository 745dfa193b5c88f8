"""Record the changes of one HSM, to copy them to the rest of its cluster."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import override

from bridge.engine.model.audit import Event
from bridge.engine.model.objects import HsmObject
from bridge.engine.state.key_index import NO_VERSION
from bridge.engine.state.storage import Record, Transaction


class ChangeRecorder(Transaction):
    """A transaction that remembers its changes."""

    def __init__(self, transaction: Transaction, version: Callable[[int], int], now_us: int = 0) -> None:
        """Wrap a transaction.

        Args:
            version: returns the previous version of the token key with a handle, or ``NO_VERSION``.
            now_us: the time, by which two HSMs that cannot reach each other give their changes different versions. HSMs
                that make the same change in turn omit it, so that their versions stay equal.
        """
        self._transaction = transaction
        self._version = version
        self._now_us = now_us
        self.put_records: list[Record] = []
        self.deleted: list[Record] = []

    @override
    def put(self, record: Record) -> None:
        if isinstance(record, HsmObject):
            before = self._version(record.handle)
            if before != NO_VERSION:
                record = replace(record, version=max(before + 1, self._now_us))

        self.put_records.append(record)
        self._transaction.put(record)

    @override
    def delete(self, record: Record) -> None:
        self.deleted.append(record)
        self._transaction.delete(record)

    @override
    def audit(self, event: Event) -> None:
        self._transaction.audit(event)
