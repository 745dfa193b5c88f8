"""The thread of a program for which the engine is working."""

from __future__ import annotations

import itertools
import threading
from collections import OrderedDict

_MAX_RECENT = 4096
_NUMBERS = itertools.count(1)


class _Caller(threading.local):
    def __init__(self) -> None:
        self.thread = next(_NUMBERS)


CALLER = _Caller()
"""``CALLER.thread`` is a number of this thread. A door replaces it, for each request, by that of its client's."""


class Recent[K, V](OrderedDict[K, V]):
    """A mapping of bounded size, for the state of callers whose end nobody announces."""

    def keep(self, key: K, value: V) -> V:
        """Store and return a value, and forget the one that was stored longest ago if there are too many."""
        self[key] = value
        self.move_to_end(key)
        if len(self) > _MAX_RECENT:
            self.popitem(last=False)
        return value
