"""Time limits of a daemon: for its clients, and without any."""

from __future__ import annotations

from dataclasses import dataclass

IDLE_SECONDS = 300.0
"""How long a daemon or a relay that a program started goes on without a client."""


@dataclass(frozen=True)
class Timeouts:
    """The seconds that a peer has.

    ``frame`` is for a frame to arrive whole, and for answers to be taken. ``hello`` is for the handshake of TLS, and
    again for ``hello``.
    """

    frame: float = 30.0
    hello: float = 10.0
