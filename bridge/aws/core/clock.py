"""The clock of AWS's resources. Users can move it forward to test rules that take days."""

from __future__ import annotations

import time

from bridge.aws.core.records import GLOBAL, Records
from bridge.engine.errors import HsmError, ReturnCode

_RECORD = "clock", GLOBAL, "clock"
_MAX_YEARS_AHEAD = 100  # Python's dates end with the year 9999


class Clock:
    """The real time plus a stored offset."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def now(self) -> float:
        """Return seconds since 1970."""
        return time.time() + self.ahead()

    def ahead(self) -> float:
        """Return the offset in seconds."""
        record = self._records.get(*_RECORD)
        if record:
            return float(record["ahead"])
        return 0.0

    def move(self, seconds: float) -> None:
        """Move the clock forward permanently; raise HsmError if that is too far."""
        with self._records.transaction():
            ahead = self.ahead() + seconds
            if ahead > _MAX_YEARS_AHEAD * 365 * 86400:
                raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The clock can be at most {_MAX_YEARS_AHEAD} years ahead.")
            self._records.put(*_RECORD, {"ahead": ahead})
