"""The time by which resources change, which users can move for the rules that speak of days."""

from __future__ import annotations

import time

from bridge.aws.records import Place, Records
from bridge.engine.errors import HsmError, ReturnCode

_KIND, _NOWHERE, _NAME = "clock", Place("", ""), "clock"
_MOST_YEARS = 100
"""That it can be ahead; Python's dates end with the year 9999."""


class Clock:
    """The real time, and as much ahead of it as somebody has moved it, for good."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def now(self) -> float:
        """Return seconds since 1970."""
        return time.time() + self.ahead()

    def ahead(self) -> float:
        """Return by how many seconds it was moved."""
        found = self._records.get(_KIND, _NOWHERE, _NAME)
        return float(found["ahead"]) if found else 0.0

    def move(self, seconds: float) -> None:
        """Move it forward; raises HsmError if that is too far."""
        with self._records.transaction():
            ahead = self.ahead() + seconds
            if ahead > _MOST_YEARS * 365 * 86400:
                raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The clock can be at most {_MOST_YEARS} years ahead.")
            self._records.put(_KIND, _NOWHERE, _NAME, {"ahead": ahead})
