"""A counter of changes that all processes of a home share, so that a use of a key need not ask the database.

The database's generation grows by one with each transaction. A writer announces the generation that it is about to
commit here, while it holds the database's write lock and before it commits. So the announced number is never behind
the committed one, and a reader whose state has the announced generation has the newest state. If a writer dies in
between, the announced number is ahead: readers then ask the database until the next transaction closes the gap.
"""

from __future__ import annotations

import os
import sys
import time
from contextlib import closing
from pathlib import Path

from bridge.store.files import is_alone, open_shared

_BYTES = 8
LOOK_SECONDS = 0.02
"""How often a process looks whether the file was removed."""


class ChangeCounter:
    """The announced generation of one home, its count of changes."""

    def __init__(self, path: Path) -> None:
        """Open or create the file; raises OSError."""
        self._descriptor = open_shared(path, os.O_CREAT)
        self._looked = 0.0

    def is_first(self) -> bool:
        """Tell whether this is the only process that has the file open; the caller holds the database's write lock.

        From then on this process, and those that it forks, count as having it open until they close it or end.
        """
        return is_alone(self._descriptor)

    @property
    def removed(self) -> bool:
        """Whether somebody removed or emptied the file, so that processes that come later share another."""
        status = os.fstat(self._descriptor)
        return status.st_nlink == 0 or status.st_size < _BYTES

    def is_newest(self, generation: int) -> bool:
        """Tell whether no process commits, or has committed, after a generation; False if that cannot be known.

        Whether the file was removed is looked at now and then: a process that makes another waits that long before it
        commits.
        """
        now = time.monotonic()
        if now - self._looked > LOOK_SECONDS:
            if self.removed:
                return False
            self._looked = now
        return os.pread(self._descriptor, _BYTES, 0) == generation.to_bytes(_BYTES, sys.byteorder)

    def get(self) -> int:
        """Return the newest generation that any process is committing or has committed."""
        return int.from_bytes(os.pread(self._descriptor, _BYTES, 0), sys.byteorder)

    def set(self, generation: int) -> None:
        """Announce a generation; the caller holds the database's write lock."""
        os.pwrite(self._descriptor, generation.to_bytes(_BYTES, sys.byteorder), 0)

    def close(self) -> None:
        """Close the file."""
        os.close(self._descriptor)


def in_use(path: Path) -> bool:
    """Tell whether a process has the file of a home open; the caller holds the database's write lock."""
    if not path.exists():
        return False
    with closing(ChangeCounter(path)) as announced:
        return not announced.is_first()
