"""TLS listeners at the IP addresses of a cluster's HSMs."""

from __future__ import annotations

import logging
import socket
from pathlib import Path

from bridge.cluster.identifiers import devices
from bridge.engine import HsmError
from bridge.engine.state.membership import Power
from bridge.locate.hsm_address import reachable_address
from bridge.locate.rules import RULES
from bridge.server.listeners import Address, tcp_listener
from bridge.store.disk.layout import CERTIFICATE, IDENTITY
from bridge.system.path_checks import exists

PORT = int(RULES["server.default_port"])

_log = logging.getLogger(__name__)


def hsm_addresses(home: Path, *, skip_unreadable: bool = False) -> dict[Address, str]:
    """Return the addresses of a cluster's running HSMs, by the place where each must listen on this machine.

    Raises:
        HsmError: as :func:`devices`.
        OSError: as :func:`reachable_address`.
    """
    hsms = devices(home, skip_unreadable=skip_unreadable)
    running = [each.membership.address for each in hsms if each.membership.power is Power.ON]
    return {Address(*reachable_address(address, PORT)): address for address in running}


class HsmListeners:
    """Keeps a listener at the address of each running HSM, if their cluster has a certificate.

    Only the process that serves may call :meth:`update`. A copy of a listener in its supervisor would keep a stopped
    HSM's port open, and only Linux can shut a listener down for all processes.
    """

    def __init__(self, home: Path, listeners: list[socket.socket], disabled: bool) -> None:
        """Prepare to add the HSMs' listeners to the daemon's list, unless ``disabled``."""
        self._home = home
        self._disabled = disabled
        self._listeners = listeners
        self._open: dict[Address, socket.socket] = {}
        self._missing: set[Address] = set()  # those that should have a listener and do not

    def update(self) -> bool:
        """Listen at the HSMs' current addresses; return whether the listeners changed."""
        try:
            wanted = self._wanted()
        except HsmError, OSError:
            return False  # the listeners stay until the home can be read again

        before = list(self._listeners)
        for place in self._open.keys() - wanted.keys():
            listener = self._open.pop(place)
            self._listeners.remove(listener)
            listener.close()

        for place in wanted.keys() - self._open.keys():
            self._listen(place, wanted[place])

        self._missing = wanted.keys() - self._open.keys()
        return before != self._listeners

    def _wanted(self) -> dict[Address, str]:
        if self._disabled or not exists(self._home / IDENTITY / CERTIFICATE):
            return {}

        try:
            return hsm_addresses(self._home)
        except HsmError:
            # A damaged HSM must not silence the others. The error may pass, so no listener is closed meanwhile.
            return dict.fromkeys(self._open, "") | hsm_addresses(self._home, skip_unreadable=True)

    def _listen(self, place: Address, address: str) -> None:
        try:
            listener = tcp_listener(place)
        except HsmError as error:
            # Log once: the previous owner of the address may still be running.
            if place not in self._missing:
                remedy = "End the program that has the port, or replace the HSM: a new one gets another address."
                details = {"address": address, "reason": f"{error.message} {remedy}"}
                _log.error("an HSM cannot be reached at its address", extra=details)
            return

        self._open[place] = listener
        self._listeners.append(listener)
