"""The addresses of a cluster's HSMs, at each of which its daemon serves TLS."""

from __future__ import annotations

import logging
import socket
from contextlib import suppress
from pathlib import Path

from bridge.cluster.identifiers import devices
from bridge.engine import HsmError
from bridge.engine.membership import Power
from bridge.server.listeners import Address, tcp_listener
from bridge.store.certificate_files import CERTIFICATE, IDENTITY

PORT = 2223

_log = logging.getLogger(__name__)


class HsmListeners:
    """Keeps a listener at the address of each running HSM, if their cluster has a certificate."""

    def __init__(self, home: Path, listeners: list[socket.socket], elsewhere: bool = False) -> None:
        """Add the HSMs' listeners to the daemon's; add none if clients are sent ``elsewhere``, to another address."""
        self._home = home
        self._elsewhere = elsewhere
        self._listeners = listeners
        self._open: dict[str, socket.socket] = {}
        self._missing: set[str] = set()
        """Addresses at which nobody listens, although somebody should."""
        self.follow()

    def follow(self) -> bool:
        """Listen at the addresses that there are now; tell whether other listeners are open than before."""
        before = list(self._listeners)
        wanted = self._wanted()
        for address, listener in list(self._open.items()):
            # A process before this one may have ended it, as this one does: for all that have it.
            if address not in wanted or not listener.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                self._listeners.remove(self._open.pop(address))
                self._missing.add(address)
                with suppress(OSError):
                    listener.shutdown(socket.SHUT_RDWR)
                listener.close()
        for address in wanted - self._open.keys():
            try:
                listener = self._open[address] = tcp_listener(Address(address, PORT))
                self._listeners.append(listener)
            except HsmError as error:
                # Whoever had the address before may not have ended yet.
                if address not in self._missing:
                    _log.error("an HSM cannot be reached at its address", extra={"reason": error.message})
        self._missing = wanted - self._open.keys()
        return before != self._listeners

    def _wanted(self) -> set[str]:
        if self._elsewhere or not (self._home / IDENTITY / CERTIFICATE).exists():
            return set()
        try:
            found = devices(self._home)
        except HsmError:
            return self._missing | self._open.keys()
        return {each.membership.address for each in found if each.membership.power is Power.ON}
