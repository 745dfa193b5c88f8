"""The token keys of an HSM, found by handle, by label and by ID."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, ObjectClass, Value
from bridge.engine.model.objects import HsmObject, describe
from bridge.engine.state.storage import Changes, StoredKey

NO_VERSION = -1
"""The version of a key that is not here, or not intact."""


class Summary(NamedTuple):
    """The number of intact keys, and a digest of their handles and versions."""

    intact: int
    digest: int


class TokenKeys:
    """The cached token keys; one thread applies changes at a time, and only reading one key needs no lock."""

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
        self._ids: dict[Value, set[int]] = defaultdict(set)
        self._id_of: dict[int, Value] = {}
        self._id_unknown: set[int] = set()

    def count(self, asymmetric: bool) -> int:
        """Return the number of keys, or of asymmetric ones, including damaged ones."""
        if not asymmetric:
            return len(self._stored)
        self._index()
        return len(self._asymmetric)

    def get(self, handle: int) -> HsmObject | None:
        """Return a key.

        Raises:
            HsmError: ``DEVICE_ERROR`` if it was tampered with.
        """
        stored = self._stored.get(handle)
        if stored is None:
            return None
        if not stored.is_intact:
            raise _damage_error([handle])
        return stored.key

    def all(self) -> Sequence[HsmObject]:
        """Return all keys.

        Raises:
            HsmError: ``DEVICE_ERROR`` if any was tampered with, since it might be the one searched for.
        """
        self._require_intact()
        return [stored.key for stored in self._stored.values()]

    def keys_with_label(self, label: str) -> Sequence[HsmObject]:
        """Return the keys of a label.

        Raises:
            HsmError: ``DEVICE_ERROR`` if one of them was tampered with; if there are none, as :meth:`all`.
        """
        found = [self.get(handle) for handle in self._handles_with_label(label)]
        if not found:
            self._require_intact()
        return [key for key in found if key is not None]

    def has_key_with_label(self, label: str, matches: Callable[[HsmObject], bool]) -> bool:
        """Return whether an intact key of a label matches."""
        of_label = (self._stored[handle] for handle in self._handles_with_label(label))
        return any(stored.is_intact and matches(stored.key) for stored in of_label)

    def _handles_with_label(self, label: str) -> Iterable[int]:
        if self._was_searched:
            self._index()
            return self._labels.get(label, ())

        # Most commands look for one label: an index would take them longer.
        self._was_searched = True
        return [handle for handle, stored in self._stored.items() if stored.has_label(label)]

    def handles_with_id(self, identifier: Value) -> set[int]:
        """Return the intact private and secret keys of an ID; the first call reads all keys."""
        for handle in self._id_unknown:
            stored = self._stored[handle]
            if stored.is_intact and stored.key.object_class is not ObjectClass.PUBLIC_KEY:
                key_id = stored.key.attributes.get(Attribute.ID, b"")
                self._id_of[handle] = key_id
                self._ids[key_id].add(handle)
        self._id_unknown.clear()

        return set(self._ids.get(identifier, ()))

    def intact_keys(self) -> dict[int, StoredKey]:
        """Return the intact keys by handle."""
        self._check()
        return {handle: stored for handle, stored in self._stored.items() if handle not in self._damaged}

    def summary(self) -> Summary:
        """Return a value that is equal at HSMs with the same keys."""
        self._check()
        return Summary(len(self._stored) - len(self._damaged), self._digest)

    def version(self, handle: int) -> int:
        """Return the version of a key, or :data:`NO_VERSION`."""
        stored = self._stored.get(handle)
        if stored is None or not stored.is_intact:
            return NO_VERSION
        return stored.version

    def apply(self, changes: Changes) -> None:
        """Apply changes."""
        keys = changes.keys
        if changes.complete:
            # The keys that it does not list are deleted.
            keys = {**dict.fromkeys(self._stored), **changes.keys}

        for handle, stored in keys.items():
            if handle in self._stored:
                self._forget(handle)
            if stored is None:
                self._stored.pop(handle, None)
            else:
                # Other threads read meanwhile, so a changed key must never be absent.
                self._stored[handle] = stored

        present = {handle for handle, stored in keys.items() if stored is not None}
        self._unindexed |= present
        self._unchecked |= present
        self._id_unknown |= present

    def _forget(self, handle: int) -> None:
        if handle not in self._unchecked:
            self._digest ^= hash((handle, self.version(handle)))

        if handle not in self._unindexed:
            label, _ = self._stored[handle].label_and_class
            handles = self._labels[label]
            handles.discard(handle)
            if not handles:
                del self._labels[label]

        if handle in self._id_of:
            identifier = self._id_of.pop(handle)
            self._ids[identifier].discard(handle)
            if not self._ids[identifier]:
                del self._ids[identifier]

        for known in (self._asymmetric, self._damaged, self._unindexed, self._unchecked, self._id_unknown):
            known.discard(handle)

    def _index(self) -> None:
        """Index the new keys by label and class."""
        for handle in self._unindexed:
            label, kind = self._stored[handle].label_and_class
            self._labels[label].add(handle)
            if kind != ObjectClass.SECRET_KEY:
                self._asymmetric.add(handle)
        self._unindexed.clear()

    def _check(self) -> None:
        """Find the damaged keys among the new ones."""
        for handle in self._unchecked:
            version = self.version(handle)
            self._digest ^= hash((handle, version))
            if version == NO_VERSION:
                self._damaged.add(handle)
        self._unchecked.clear()

    def _require_intact(self) -> None:
        self._check()
        if self._damaged:
            raise _damage_error(sorted(self._damaged))


def _damage_error(handles: Sequence[int]) -> HsmError:
    names = ", ".join(describe(handle, "") for handle in handles)
    return HsmError(
        ReturnCode.DEVICE_ERROR,
        f"The stored record of {names} fails its integrity check: it was changed outside the HSM. "
        "Restore the home from a copy that is intact.",
    )
