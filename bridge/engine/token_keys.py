"""The token keys of an HSM, found by handle and by label."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from bridge.engine.attributes import ObjectClass
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.objects import HsmObject, describe
from bridge.engine.storage import Changes, StoredKey


class TokenKeys:
    """The token keys as the storage last told.

    One thread applies changes at a time. Reading one key needs no lock; who reads several keeps changes away.
    """

    def __init__(self) -> None:
        self._stored: dict[int, StoredKey] = {}
        self._labels: dict[str, set[int]] = defaultdict(set)
        self._was_searched = False
        self._asymmetric: set[int] = set()
        self._damaged: set[int] = set()
        self._digest = 0
        # Most programs need neither the index nor the check of all keys.
        self._unindexed: set[int] = set()
        self._unchecked: set[int] = set()

    def count(self, asymmetric: bool) -> int:
        """Return how many there are, or how many asymmetric ones, damaged ones among them."""
        if not asymmetric:
            return len(self._stored)
        self._index()
        return len(self._asymmetric)

    def get(self, handle: int) -> HsmObject | None:
        """Return a key; raises ``DEVICE_ERROR`` if what is stored of it was tampered with."""
        stored = self._stored.get(handle)
        if stored is None:
            return None
        if not stored.is_intact:
            raise _damage([handle])
        return stored.key

    def all(self) -> Sequence[HsmObject]:
        """Return all keys.

        Raises ``DEVICE_ERROR`` if any stored key was tampered with: its label may be any that is looked for.
        """
        self._require_intact()
        return [stored.key for stored in self._stored.values()]

    def keys_with_label(self, label: str) -> Sequence[HsmObject]:
        """Return the keys of a label; raises as :meth:`get`, and as :meth:`all` if there are none."""
        if self._was_searched:
            self._index()
            handles = list(self._labels.get(label, ()))
        else:
            # Most commands look for one label: an index would take them longer.
            handles = [handle for handle, stored in self._stored.items() if stored.has_label(label)]
            self._was_searched = True
        found = [self.get(handle) for handle in handles]
        if not found:
            self._require_intact()
        return [key for key in found if key is not None]

    def intact(self) -> dict[int, StoredKey]:
        """Return those that were not tampered with, by handle."""
        self._check()
        return {handle: stored for handle, stored in self._stored.items() if handle not in self._damaged}

    def summary(self) -> tuple[int, int]:
        """Return how many were not tampered with, and a digest of their handles and versions."""
        self._check()
        return len(self._stored) - len(self._damaged), self._digest

    def version(self, handle: int) -> int:
        """Return the version of a key; -1 if it is not here, or not intact."""
        stored = self._stored.get(handle)
        return -1 if stored is None or not stored.is_intact else stored.version

    def apply(self, changes: Changes) -> None:
        """Take note of changes."""
        keys = {**dict.fromkeys(self._stored), **changes.keys} if changes.complete else changes.keys
        for handle, stored in keys.items():
            if handle in self._stored:
                self._forget(handle)
            if stored is None:
                self._stored.pop(handle, None)
            else:
                # Others read while this goes on: a key that changes is there at every moment.
                self._stored[handle] = stored
        present = {handle for handle, stored in keys.items() if stored is not None}
        self._unindexed |= present
        self._unchecked |= present

    def _forget(self, handle: int) -> None:
        if handle not in self._unchecked:
            self._digest ^= hash((handle, self.version(handle)))
        if handle not in self._unindexed:
            label, _ = self._stored[handle].label_and_class
            handles = self._labels[label]
            handles.discard(handle)
            if not handles:
                del self._labels[label]
        for known in (self._asymmetric, self._damaged, self._unindexed, self._unchecked):
            known.discard(handle)

    def _index(self) -> None:
        """Note by what keys are found and counted."""
        for handle in self._unindexed:
            label, kind = self._stored[handle].label_and_class
            self._labels[label].add(handle)
            if kind != ObjectClass.SECRET_KEY:
                self._asymmetric.add(handle)
        self._unindexed.clear()

    def _check(self) -> None:
        """Find out which keys are damaged."""
        for handle in self._unchecked:
            self._digest ^= hash((handle, version := self.version(handle)))
            if version < 0:
                self._damaged.add(handle)
        self._unchecked.clear()

    def _require_intact(self) -> None:
        self._check()
        if self._damaged:
            raise _damage(sorted(self._damaged))


def _damage(handles: Sequence[int]) -> HsmError:
    names = ", ".join(describe(handle, "") for handle in handles)
    return HsmError(
        ReturnCode.DEVICE_ERROR,
        f"The stored record of {names} fails its integrity check: it was changed outside the HSM. "
        "Restore the home from a copy that is intact.",
    )
