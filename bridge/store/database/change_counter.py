"""A change counter that all processes of a home share, so that using a key needs no database query.

The database's generation grows by one with each transaction. A writer announces the new generation here before it
commits, while it holds the write lock. So the counter is never behind the database, and a reader at that generation is
up to date. If a writer dies in between, the counter is ahead, and readers query the database until the next commit.
"""

from __future__ import annotations

import os
import sys
from contextlib import closing
from pathlib import Path

from bridge.store.disk.private_files import is_alone, open_shared
from bridge.system import real_time
from bridge.system.files import is_removed, read_at, write_at
from bridge.system.path_checks import exists

_BYTES = 8
REMOVAL_CHECK_SECONDS = 0.02


class ChangeCounter:
    """The file with the announced generation; it is created if it is missing."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._descriptor = open_shared(path, os.O_CREAT)
        self._last_check = 0.0

    def is_first(self) -> bool:
        """Return whether no other process has the file open; the caller holds the write lock.

        From then on, this process and its forks count as having it open, until they close it or end.
        """
        return is_alone(self._descriptor)

    @property
    def is_removed(self) -> bool:
        """Whether the file was removed or emptied, so that later processes share another one."""
        return is_removed(self._descriptor, self._path) or os.fstat(self._descriptor).st_size < _BYTES

    def is_newest(self, generation: int) -> bool:
        """Return whether no later generation was announced; False if that is unknown.

        Removal is checked only at intervals, so a process that creates a new file waits one interval before it commits.
        """
        now = real_time.monotonic()
        if now - self._last_check > REMOVAL_CHECK_SECONDS:
            if self.is_removed:
                return False
            self._last_check = now

        return read_at(self._descriptor, _BYTES, 0) == generation.to_bytes(_BYTES, sys.byteorder)

    def get(self) -> int:
        """Return the announced generation."""
        return int.from_bytes(read_at(self._descriptor, _BYTES, 0), sys.byteorder)

    def set(self, generation: int) -> None:
        """Announce a generation; the caller holds the database's write lock."""
        write_at(self._descriptor, generation.to_bytes(_BYTES, sys.byteorder), 0)

    def close(self) -> None:
        """Close the file."""
        os.close(self._descriptor)


def in_use(path: Path) -> bool:
    """Return whether any process has the counter open; the caller holds the write lock."""
    if not exists(path):
        return False
    with closing(ChangeCounter(path)) as counter:
        return not counter.is_first()
