"""The relay of a home: it speaks TLS for the PKCS#11 module, which finds it in the home as it finds a daemon."""

from __future__ import annotations

import os
import secrets
import socket
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, override

from bridge.client.carrier import Carrier
from bridge.client.route import Route
from bridge.engine.errors import HsmError
from bridge.locate.config_check import Entry
from bridge.locate.config_file import ConfigFile, tls_files
from bridge.locate.rules import RULES
from bridge.server.background import run_in_background
from bridge.server.endpoint import CA_DATA, client_contexts, client_files
from bridge.server.listeners import Address
from bridge.server.local_access import LocalListeners, LocalPort, connect_locally, port_file_of
from bridge.server.timeouts import IDLE_SECONDS
from bridge.system.process_privacy import forget_secrets

_CONFIGURE = "hsmbridge configure --pkcs11"
_NAME_DIGITS = 12
_CHECK_SECONDS = 1.0
_SECRET_SECONDS = 10.0


def relay_for(home: Path, cluster: Entry, file: ConfigFile) -> Path:
    """Start the relay to a cluster of a configuration file, unless it runs, and return its socket's path.

    If that path is too long for a socket, a port file stands in for it.

    Each route has its own relay, so a program never gets the addresses or the variables of an earlier one.

    Raises:
        HsmError: as :func:`client_files` and :func:`run_in_background`.
    """
    servers = tuple(Address(host, port) for host, port in file.servers(cluster))
    route = _HomeRoute(file.path, servers, *client_files(*tls_files(cluster, file.path.parent)))
    path = home / f"relay-{route.digest()[:_NAME_DIGITS]}.sock"

    if not _is_listening(path):
        relay = _Relay(path, route)
        run_in_background(home, lambda ready, _: relay.run(ready))
    return path


def _is_listening(path: Path) -> bool:
    try:
        connect_locally(path, _SECRET_SECONDS).close()
    except HsmError, OSError:
        return False
    return True


class _HomeRoute(Route):
    """A route whose client key must be private, as for every command."""

    @override
    def _contexts(self) -> Sequence[ssl.SSLContext]:
        return client_contexts(self.ca, self.certificate, self.key)

    @override
    def _config_advice(self, error: str) -> str:
        return RULES[f"error.{error}"] % (self.file, _CONFIGURE) + "."

    @override
    def _ca_advice(self, error: str) -> str:
        if isinstance(self.ca, bytes):
            return RULES["error.old_login"] % (self.servers[0], CA_DATA) + "."
        return RULES[f"error.{error}"] % (self.ca, _CONFIGURE) + "."


class _Relay:
    """Listens until no server has been in use for five minutes, or its file is removed; open connections go on."""

    def __init__(self, path: Path, route: Route) -> None:
        self._path = path
        self._route = route
        self._carrier = Carrier()

    def run(self, ready: Callable[[], None]) -> None:
        forget_secrets()  # the passwords of programs pass through its memory

        entrance = _open_entrance(self._path)
        with entrance.listener as listener:
            listener.settimeout(_CHECK_SECONDS)
            ready()
            while entrance.is_in_place():
                if self._carrier.idle_seconds() >= IDLE_SECONDS:
                    entrance.file.unlink(missing_ok=True)
                self._accept(entrance)

        for thread in set(threading.enumerate()) - {threading.current_thread()}:
            thread.join()

    def _accept(self, entrance: _Entrance) -> None:
        try:
            library, _ = entrance.listener.accept()
        except TimeoutError:
            return
        except OSError:
            time.sleep(_CHECK_SECONDS)  # there is no free descriptor until a connection ends
            return

        threading.Thread(target=self._serve, args=(library, entrance.port)).start()

    def _serve(self, library: socket.socket, port: LocalPort | None) -> None:
        # After an OSError one side is gone or has the wrong secret, and the other sees its connection end.
        with library, suppress(OSError):
            if port is not None:
                library.settimeout(_SECRET_SECONDS)
                port.admit(library, bytearray())
                library.settimeout(None)
            self._carrier.carry(library, self._route)


class _Entrance(NamedTuple):
    """A relay's listener, and the file at which programs find it: its socket, or else the file of its port."""

    listener: socket.socket
    port: LocalPort | None
    file: Path
    identity: os.stat_result

    def is_in_place(self) -> bool:
        try:
            return os.path.samestat(self.file.stat(), self.identity)
        except OSError:
            return False


def _open_entrance(path: Path) -> _Entrance:
    """Listen, and put the file in its place in one step, because programs may start relays at the same time."""
    # The draft's name is as long as the final one, so that both fit into a socket's address, or neither does.
    draft = path.with_stem(f".draft{secrets.token_hex(_NAME_DIGITS // 2)}")
    local = LocalListeners(draft)

    if local.unix is None:
        entrance = _Entrance(local.sockets[0], local.port, port_file_of(path), local.files[port_file_of(draft)])
        port_file_of(draft).replace(entrance.file)
        return entrance

    if local.tcp is not None:  # only Java needs both
        local.tcp.close()
        port_file_of(draft).unlink()
    draft.replace(path)
    return _Entrance(local.unix, None, path, local.files[draft])
