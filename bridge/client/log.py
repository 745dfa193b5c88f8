"""The log of a tree's component. The C libraries write the same lines, and the provider names its files alike."""

from __future__ import annotations

import os
import sys
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from bridge.client.tree import Component
from bridge.quoting import printable
from bridge.system import real_time
from bridge.system.files import OWNER_ONLY

_SUFFIXES = {"never": "", "hourly": ".%Y-%m-%d-%H", "daily": ".%Y-%m-%d", "weekly": ".%Y-%m-%d"}


@dataclass(frozen=True)
class Log:
    """A log. ``file`` is None for standard error; ``interval`` decides which date its name ends with."""

    component: Component
    file: Path | None
    interval: str

    def refusal(self, call: str, reason: str) -> None:
        """Log a refused call; to standard error if the file cannot be written, as AWS's client does."""
        now = real_time.now()
        time = now.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        line = f"{time} ERROR [{os.getpid()}] {call}: {printable(reason)}\n"

        if self.file is not None:
            # All users can write to run/. Only a name without a date may be a link, such as /dev/stdout.
            flags = 0 if self.interval == "never" else os.O_NOFOLLOW
            try:
                _append(self._dated(self.file, now), line, flags)
                return
            except OSError:
                line = f"{self.component.advice('log', self.file)}\n{line}"
        sys.stderr.write(line)

    def _dated(self, file: Path, now: datetime) -> Path:
        start = now
        if self.interval == "weekly":
            start -= timedelta(days=now.weekday())
        return Path(f"{file}{start.strftime(_SUFFIXES[self.interval])}")


def _append(file: Path, line: str, flags: int) -> None:
    """Write a line with one call, so that the lines of several programs do not mix."""
    descriptor = os.open(file, os.O_WRONLY | os.O_APPEND | os.O_CREAT | flags, OWNER_ONLY)
    try:
        os.write(descriptor, line.encode(errors="replace"))
    finally:
        os.close(descriptor)
