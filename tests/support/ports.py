"""Ports for servers that a test starts later, or for an address where nobody answers."""

import random
import socket
from contextlib import suppress

_PORTS = range(20_000, 32_000)
"""Above those that the manual's pages take first, and below those that the system could give to another test."""


def free_port() -> int:
    """Return a free port whose successor is free too, as a server with two clusters needs."""
    while True:
        port = random.choice(_PORTS)
        with suppress(OSError), socket.create_server(("", port)), socket.create_server(("", port + 1)):
            return port
