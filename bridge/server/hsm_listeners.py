"""TLS listeners at the IP addresses of a cluster's HSMs."""

from __future__ import annotations

import logging
import socket
from contextlib import suppress
from pathlib import Path

from bridge.cluster.identifiers import devices
from bridge.engine import HsmError
from bridge.engine.state.membership import Power
from bridge.locate.rules import RULES
from bridge.server.listeners import Address, tcp_listener
from bridge.store.disk.layout import CERTIFICATE, IDENTITY

PORT = int(RULES["server.default_port"])

_log = logging.getLogger(__name__)


class HsmListeners:
    """Keeps a listener at the address of each running HSM, if their cluster has a certificate."""

    def __init__(self, home: Path, listeners: list[socket.socket], disabled: bool) -> None:
        """Add the HSMs' listeners to the daemon's list, unless ``disabled``."""
        self._home = home
        self._disabled = disabled
        self._listeners = listeners
        self._open: dict[str, socket.socket] = {}
        self._missing: set[str] = set()  # addresses that should have a listener and do not
        self.update()

    def update(self) -> bool:
        """Listen at the HSMs' current addresses; return whether the listeners changed."""
        before = list(self._listeners)
        wanted = self._addresses()

        for address, listener in list(self._open.items()):
            # An earlier serving process may have shut it down, which affects every process that shares it.
            if address not in wanted or not listener.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                del self._open[address]
                self._listeners.remove(listener)
                self._missing.add(address)
                with suppress(OSError):
                    listener.shutdown(socket.SHUT_RDWR)
                listener.close()

        for address in wanted - self._open.keys():
            try:
                listener = tcp_listener(Address(address, PORT))
                self._open[address] = listener
                self._listeners.append(listener)
            except HsmError as error:
                # Log once: the previous owner of the address may still be running.
                if address not in self._missing:
                    _log.error("an HSM cannot be reached at its address", extra={"reason": error.message})

        self._missing = wanted - self._open.keys()
        return before != self._listeners

    def _addresses(self) -> set[str]:
        if self._disabled or not (self._home / IDENTITY / CERTIFICATE).exists():
            return set()

        try:
            found = devices(self._home)
        except HsmError:
            return self._missing | self._open.keys()
        return {each.membership.address for each in found if each.membership.power is Power.ON}
