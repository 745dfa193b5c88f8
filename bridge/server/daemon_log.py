"""The daemon's log: one JSON object a line, to standard error or to a file that several processes write.

    {"ts": "2026-03-01T12:00:00.123Z", "level": "INFO", "message": "worker started", "pid": 17, "worker": 18}

Fields come from the ``extra`` of a call: ``log.info("worker started", extra={"worker": 18})``.
"""

from __future__ import annotations

import errno
import fcntl
import json
import logging
import os
import select
import sys
import threading
from datetime import UTC, datetime
from itertools import pairwise
from pathlib import Path

from bridge.quoting import printable
from bridge.store.private_files import OWNER_ONLY

_STANDARD_FIELDS = {*vars(logging.makeLogRecord({})), "message", "asctime", "taskName"}


class JsonLines(logging.Formatter):
    """Formats a record as JSON: ``ts`` (UTC, milliseconds), ``level``, ``message``, ``pid``, then its extras."""

    def format(self, record: logging.LogRecord) -> str:
        """Return a single line without a line break, whatever the message contains."""
        fields: dict[str, object] = {
            "ts": datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
            "level": record.levelname,
            "message": record.getMessage(),
            "pid": record.process,
        }
        for name, value in vars(record).items():
            if name not in _STANDARD_FIELDS:
                # An extra field must not hide one of ours.
                fields[f"{name}_" if name in fields else name] = value
        if record.exc_info:
            fields["exception"] = self.formatException(record.exc_info)
        return printable(json.dumps(fields, ensure_ascii=False, default=str))


def open_for_appending(path: Path) -> int:
    """Open or create a private log file without following links; return its descriptor."""
    return os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_NOFOLLOW, OWNER_ONLY)


class SharedFile(logging.Handler):
    """Appends to a private file that several processes may write at once.

    Each line is one write, so lines do not mix. The process that finds the file too long rotates it to ``NAME.1``,
    ``NAME.2`` and so on; the others notice and open the new file.
    """

    max_bytes = 10 * 1024 * 1024
    backups = 3
    lock: threading.RLock  # the handler's own, which is never None here

    def __init__(self, path: Path) -> None:
        """Open the file; raise OSError if it cannot be written."""
        super().__init__()
        self._path = path
        self._descriptor = open_for_appending(path)

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record; if the disk is full, skip it."""
        try:
            self.append(self.format(record).encode("utf-8", "backslashreplace"))
        except (OSError, ValueError, TypeError):
            self.handleError(record)

    def append(self, text: bytes) -> None:
        """Write a line completely or not at all; raises OSError on failure."""
        line = text + b"\n"
        with self.lock:
            self._reopen_if_replaced()
            if 0 < os.fstat(self._descriptor).st_size > self.max_bytes - len(line):
                self._rotate()
            if (written := os.write(self._descriptor, line)) < len(line):
                # The next line would be joined to this part of one.
                os.ftruncate(self._descriptor, os.lseek(self._descriptor, 0, os.SEEK_CUR) - written)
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
        if not self._is_current() and self._path.parent.exists():
            new = open_for_appending(self._path)
            os.close(self._descriptor)
            self._descriptor = new

    def _is_current(self) -> bool:
        try:
            return os.path.samestat(os.fstat(self._descriptor), self._path.stat())
        except FileNotFoundError:
            return False

    def _rotate(self) -> None:
        # Only one process may rotate the file. Use lockf, because forked processes would share a flock.
        fcntl.lockf(self._descriptor, fcntl.LOCK_EX)
        try:
            if self._is_current():
                names = [self._path, *(Path(f"{self._path}.{number}") for number in range(1, self.backups + 1))]
                for older, newer in pairwise(reversed(names)):
                    if newer.exists():
                        newer.replace(older)
        finally:
            fcntl.lockf(self._descriptor, fcntl.LOCK_UN)
        self._reopen_if_replaced()


class RateLimit(logging.Filter):
    """Limits repeated warnings, which clients can trigger at will without logging in.

    The first warning after a pause reports the number of dropped ones in ``left_out``.
    """

    def __init__(self, max_count: int = 50, seconds: float = 10.0) -> None:
        super().__init__()
        self._max_count, self._seconds = max_count, seconds
        self._windows: dict[str, tuple[float, int]] = {}

    def filter(self, record: logging.LogRecord) -> bool:
        """Return whether to write a record."""
        if record.levelno < logging.WARNING:
            return True
        text = str(record.msg)
        began, count = self._windows.get(text, (record.created, 0))
        if record.created - began >= self._seconds:
            if count > self._max_count:
                record.left_out = count - self._max_count
            began, count = record.created, 0
        self._windows[text] = began, count + 1
        return count < self._max_count


class StandardError(logging.Handler):
    """Writes to standard error without waiting for its reader: lines that do not fit are counted and dropped."""

    _dropped = 0

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record, if that does not block."""
        try:
            # Shorter lines are written whole or not at all (POSIX, write to a pipe).
            line = self.format(record).encode("utf-8", "backslashreplace")[: select.PIPE_BUF - 1] + b"\n"
            if self._dropped:
                line = b'{"level": "WARNING", "message": "lines were dropped", "count": %d}\n' % self._dropped + line
            if select.select([], [sys.stderr.fileno()], [], 0)[1]:
                os.write(sys.stderr.fileno(), line)
                self._dropped = 0
            else:
                self._dropped += 1
        except (OSError, ValueError, TypeError):
            self.handleError(record)


def start_log(path: Path | None = None, level: int = logging.INFO) -> None:
    """Send this process's log to a file or to standard error; raises OSError if the file cannot be written."""
    handler = SharedFile(path) if path else StandardError()
    handler.setFormatter(JsonLines())
    handler.addFilter(RateLimit())
    logging.basicConfig(level=level, handlers=[handler], force=True)
    logging.captureWarnings(True)
