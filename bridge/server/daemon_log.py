"""The daemon's log: one JSON object a line, to standard error or to a file that several processes write.

    {"ts": "2026-03-01T12:00:00.123Z", "level": "INFO", "message": "worker started", "pid": 17, "worker": 18}

Fields come from the ``extra`` of a call: ``log.info("worker started", extra={"worker": 18})``.
"""

from __future__ import annotations

import json
import logging
import os
import sys
from contextlib import closing, suppress
from contextvars import ContextVar
from datetime import UTC, datetime
from pathlib import Path

from bridge.quoting import printable
from bridge.server.home_lock import LOG
from bridge.server.log_rotation import SharedFile
from bridge.system.streams import ATOMIC_WRITE_BYTES, is_writable_now

SERVED_HOME = ContextVar[Path | None]("served_home", default=None)
"""The home that the current thread serves, in a process that may serve several."""

_STANDARD_FIELDS = {*vars(logging.makeLogRecord({})), "message", "asctime", "taskName"}


class JsonLines(logging.Formatter):
    """Formats a record as JSON: ``ts`` (UTC, milliseconds), ``level``, ``message``, ``pid``, then its extras."""

    def format(self, record: logging.LogRecord) -> str:
        """Return a single line without a line break, whatever the message contains."""
        created = datetime.fromtimestamp(record.created, UTC)
        fields: dict[str, object] = {
            "ts": created.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
            "level": record.levelname,
            "message": record.getMessage(),
            "pid": record.process,
        }

        for name, value in vars(record).items():
            if name in _STANDARD_FIELDS:
                continue
            if name in fields:
                name += "_"  # an extra field must not hide one of ours
            fields[name] = value

        if record.exc_info:
            fields["exception"] = self.formatException(record.exc_info)
        return printable(json.dumps(fields, ensure_ascii=False, default=str))


class RateLimit(logging.Filter):
    """Limits repeated warnings, which clients can trigger at will without logging in.

    The first warning after a pause reports the number of dropped ones in ``left_out``.
    """

    def __init__(self, max_count: int = 50, seconds: float = 10.0) -> None:
        super().__init__()
        self._max_count = max_count
        self._seconds = seconds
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
            began = record.created
            count = 0

        self._windows[text] = began, count + 1
        return count < self._max_count


class StandardError(logging.Handler):
    """Writes to standard error without waiting for its reader: lines that do not fit are counted and dropped."""

    _dropped = 0

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record, if that does not block."""
        try:
            line = self.format(record).encode("utf-8", "backslashreplace")[: ATOMIC_WRITE_BYTES - 1] + b"\n"
            if self._dropped:
                line = b'{"level": "WARNING", "message": "lines were dropped", "count": %d}\n' % self._dropped + line

            if is_writable_now(sys.stderr.fileno()):
                os.write(sys.stderr.fileno(), line)
                self._dropped = 0
            else:
                self._dropped += 1
        except OSError, ValueError, TypeError:
            self.handleError(record)


class HomeLogs(logging.Handler):
    """Writes the records of each daemon's threads into its home. It keeps no file open, so homes can be removed."""

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record. Other threads' warnings go to standard error, as without a handler."""
        home = SERVED_HOME.get()
        if home is not None:
            with suppress(OSError), closing(SharedFile(home / LOG)) as file:  # the home is gone, or its disk is full
                file.append(self.format(record).encode("utf-8", "backslashreplace"))
        elif logging.lastResort and record.levelno >= logging.WARNING:
            logging.lastResort.handle(record)


def start_log(path: Path | None = None, level: int = logging.INFO) -> None:
    """Send this process's log to a file, or to standard error if ``path`` is None.

    Raises:
        OSError: if the file cannot be written.
    """
    _use(SharedFile(path) if path else StandardError(), level)


def log_into_homes() -> None:
    """Send the log of each daemon in this process to its home; see :data:`SERVED_HOME`."""
    _use(HomeLogs(), logging.INFO)


def _use(handler: logging.Handler, level: int) -> None:
    handler.setFormatter(JsonLines())
    handler.addFilter(RateLimit())
    logging.basicConfig(level=level, handlers=[handler], force=True)
    logging.captureWarnings(True)
