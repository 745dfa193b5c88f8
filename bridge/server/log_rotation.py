"""A log file that is rotated by size, for the daemon's log and CloudTrail's."""

from __future__ import annotations

import errno
import logging
import os
import threading
from itertools import pairwise
from pathlib import Path

from bridge.system.files import open_file, replace
from bridge.system.locks import lock_for_process, unlock_for_process
from bridge.system.path_checks import exists


def open_for_appending(path: Path) -> int:
    """Open or create a private log file without following links; return its descriptor."""
    return open_file(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT)


class SharedFile(logging.Handler):
    """Appends to a private file that several processes may write at once.

    Each line is one write, so lines do not mix. The process that finds the file too long rotates it to ``NAME.1``,
    ``NAME.2`` and so on; the others notice and open the new file.
    """

    max_bytes = 10 * 1024 * 1024
    backups = 3
    lock: threading.RLock  # the handler's own, which is never None here

    def __init__(self, path: Path) -> None:
        """Open the file.

        Raises:
            OSError: if it cannot be written.
        """
        super().__init__()
        self._path = path
        self._descriptor = open_for_appending(path)

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record; if the disk is full, skip it."""
        try:
            self.append(self.format(record).encode("utf-8", "backslashreplace"))
        except OSError, ValueError, TypeError:
            self.handleError(record)

    def append(self, text: bytes) -> None:
        """Write a line completely or not at all.

        Raises:
            OSError: if it was not written.
        """
        line = text + b"\n"
        with self.lock:
            self._reopen_if_replaced()
            size = os.fstat(self._descriptor).st_size
            if size > 0 and size + len(line) > self.max_bytes:
                self._rotate()

            written = os.write(self._descriptor, line)
            if written < len(line):
                # The next line would be joined to this part of one.
                end = os.lseek(self._descriptor, 0, os.SEEK_CUR)
                os.ftruncate(self._descriptor, end - written)
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(self._path))

    def close(self) -> None:
        """Close the file."""
        with self.lock:
            if self._descriptor >= 0:
                os.close(self._descriptor)
                self._descriptor = -1
        super().close()

    def _reopen_if_replaced(self) -> None:
        """Reopen the path if the file was rotated or removed; if the whole folder moved, keep the open file."""
        if not self._is_current() and exists(self._path.parent):
            new = open_for_appending(self._path)
            os.close(self._descriptor)
            self._descriptor = new

    def _is_current(self) -> bool:
        try:
            return os.path.samestat(os.fstat(self._descriptor), self._path.stat())
        except FileNotFoundError:
            return False

    def _rotate(self) -> None:
        # Only one process may rotate the file. Forked processes would share another kind of lock.
        lock_for_process(self._descriptor)
        try:
            if self._is_current():
                backups = [Path(f"{self._path}.{number}") for number in range(1, self.backups + 1)]
                for older, newer in pairwise(reversed([self._path, *backups])):
                    if exists(newer):
                        replace(newer, older)
        finally:
            unlock_for_process(self._descriptor)
        self._reopen_if_replaced()
