"""The clock of AWS's resources. Users can move it forward to test rules that take days."""

from __future__ import annotations

import time
from typing import TypedDict

from bridge.aws.core.records import GLOBAL, RecordKind, Records
from bridge.engine.errors import HsmError, ReturnCode

_MAX_YEARS_AHEAD = 100  # Python's dates end with the year 9999
_YEAR_SECONDS = 365 * 86400


class _Offset(TypedDict):
    """How far the clock was moved."""

    ahead: float  # seconds


_CLOCK = RecordKind[_Offset]("clock")
_NAME = "clock"  # of the only record


class Clock:
    """The real time plus a stored offset."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def now(self) -> float:
        """Return seconds since 1970."""
        return time.time() + self.ahead()

    def ahead(self) -> float:
        """Return the offset in seconds."""
        record = self._records.get(_CLOCK, GLOBAL, _NAME)
        if record:
            return float(record["ahead"])
        return 0.0

    def move(self, seconds: float) -> None:
        """Move the clock forward permanently.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if it would be more than 100 years ahead.
        """
        with self._records.transaction():
            ahead = self.ahead() + seconds
            if ahead > _MAX_YEARS_AHEAD * _YEAR_SECONDS:
                raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The clock can be at most {_MAX_YEARS_AHEAD} years ahead.")
            self._records.put(_CLOCK, GLOBAL, _NAME, _Offset(ahead=ahead))
