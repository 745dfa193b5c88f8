"""The relay of a home: it speaks TLS for the PKCS#11 module, which finds it at a socket in the home."""

from __future__ import annotations

import os
import socket
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from bridge.client.carrier import Carrier
from bridge.client.route import Route
from bridge.locate.config_check import Entry
from bridge.locate.config_file import enabled_servers, tls_files
from bridge.locate.rules import RULES
from bridge.process_privacy import forget_secrets
from bridge.server.background import run_in_background
from bridge.server.endpoint import CA_DATA, client_contexts, client_files
from bridge.server.listeners import Address
from bridge.server.timeouts import IDLE_SECONDS
from bridge.store.disk.private_files import draft_of
from bridge.typing_override import override

_CONFIGURE = "hsmbridge configure --pkcs11"
_NAME_DIGITS = 12
_CHECK_SECONDS = 1.0


def relay_for(home: Path, cluster: Entry, file: Path) -> Path:
    """Start the relay to a cluster of a configuration file, unless it runs, and return its socket.

    Each route has its own relay, so a program never gets the addresses or the variables of an earlier one.

    Raises:
        HsmError: as :func:`client_files` and :func:`run_in_background`.
    """
    servers = tuple(Address(host, port) for host, port in enabled_servers(cluster))
    route = _HomeRoute(file, servers, *client_files(*tls_files(cluster, file.parent)))
    path = home / f"relay-{route.digest()[:_NAME_DIGITS]}.sock"

    if not _is_listening(path):
        relay = _Relay(path, route)
        run_in_background(home, lambda ready, _: relay.run(ready))
    return path


def _is_listening(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        with suppress(OSError):
            probe.connect(str(path))
            return True
        return False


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
    """Listens until no server has been in use for five minutes, or its socket is removed; open connections go on."""

    def __init__(self, path: Path, route: Route) -> None:
        self._path = path
        self._route = route
        self._carrier = Carrier()

    def run(self, ready: Callable[[], None]) -> None:
        forget_secrets()  # the passwords of programs pass through its memory

        with socket.socket(socket.AF_UNIX) as listener:
            identity = self._listen(listener)
            ready()
            while self._has_socket(identity):
                if self._carrier.idle_seconds() >= IDLE_SECONDS:
                    self._path.unlink(missing_ok=True)
                self._accept(listener)

        for thread in set(threading.enumerate()) - {threading.current_thread()}:
            thread.join()

    def _listen(self, listener: socket.socket) -> os.stat_result:
        """Put the socket in its place in one step, because programs may start relays at the same time."""
        draft = draft_of(self._path)
        before = os.umask(0o177)
        try:
            listener.bind(str(draft))
        finally:
            os.umask(before)

        listener.listen()
        listener.settimeout(_CHECK_SECONDS)
        identity = draft.stat()
        draft.replace(self._path)
        return identity

    def _has_socket(self, identity: os.stat_result) -> bool:
        try:
            return os.path.samestat(self._path.stat(), identity)
        except OSError:
            return False

    def _accept(self, listener: socket.socket) -> None:
        try:
            library, _ = listener.accept()
        except TimeoutError:
            return
        except OSError:
            time.sleep(_CHECK_SECONDS)  # there is no free descriptor until a connection ends
            return

        threading.Thread(target=self._serve, args=(library,)).start()

    def _serve(self, library: socket.socket) -> None:
        # After an OSError one side is gone, and the other sees its connection end.
        with library, suppress(OSError):
            self._carrier.carry(library, self._route)
