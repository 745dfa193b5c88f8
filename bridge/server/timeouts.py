"""A daemon's time-outs."""

from __future__ import annotations

from dataclasses import dataclass

IDLE_SECONDS = 300.0  # a daemon or relay that a program started exits after this long without a client


@dataclass(frozen=True)
class Timeouts:
    """A peer's time limits, in seconds."""

    frame: float = 30.0  # to send a whole frame, or to read an answer
    hello: float = 10.0  # for the TLS handshake, and again for hello
