"""How long tests wait for something that must happen."""

import time
from collections.abc import Callable

PATIENCE = 180.0
"""Seconds after which a wait counts as a hang. It is no claim of speed, so it suits an overloaded machine."""


def until(condition: Callable[[], bool], what: str, seconds: float = PATIENCE) -> None:
    """Wait for a condition; ``what`` describes it in the failure."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"not within {seconds} s: {what}"
        time.sleep(0.02)
