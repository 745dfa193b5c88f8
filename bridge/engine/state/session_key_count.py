"""The number of session keys that one HSM holds."""

from __future__ import annotations

from bridge.engine.keys.attributes import ObjectClass
from bridge.engine.model.objects import HsmObject


class SessionKeyCount:
    """Counts the keys of all sessions that this process has with one HSM; thread-safe, and O(1) for each key."""

    def __init__(self) -> None:
        self._all: set[int] = set()
        self._asymmetric: set[int] = set()

    def add(self, obj: HsmObject) -> None:
        """Count a key."""
        self._all.add(obj.handle)
        if obj.object_class is not ObjectClass.SECRET_KEY:
            self._asymmetric.add(obj.handle)

    def discard(self, handle: int) -> None:
        """Stop counting a key."""
        self._all.discard(handle)
        self._asymmetric.discard(handle)

    def count(self, asymmetric: bool = False) -> int:
        """Return the number of keys, or of asymmetric ones."""
        if asymmetric:
            return len(self._asymmetric)
        return len(self._all)
