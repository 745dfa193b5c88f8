"""A relay for C programs whose HSM is elsewhere: a socket here, and TLS to a daemon there.

The module for C programs has no TLS; everything that it says goes on unread.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import os
import socket
import ssl
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from bridge.privacy import forget_secrets
from bridge.server.background import run_in_background
from bridge.server.endpoint import client_contexts
from bridge.server.hsm_listeners import PORT
from bridge.server.listeners import Address
from bridge.server.timeouts import IDLE_SECONDS

_PIECE = 64 * 1024
_CONNECT_SECONDS = 10.0


def servers_of(cluster: Mapping[str, Any]) -> list[Address]:
    """Return the servers that a configuration file has for a cluster; raises ValueError if all are switched off."""
    servers = cluster.get("servers", [])
    found = [Address(each["hostname"], each.get("port", PORT)) for each in servers if each.get("enable", True)]
    if servers and not found:
        raise ValueError('has a cluster whose servers all have "enable": false')
    return found


def relay_for(home: Path, cluster: Mapping[str, Any], folder: Path) -> Path:
    """Return the socket, in a home, of the relay to a cluster; start the relay if it does not run.

    The cluster is as a configuration file describes it, whose relative paths begin at ``folder``. Raises HsmError as
    :func:`run_in_background`, and if the certificates cannot be used.
    """
    given = json.dumps([cluster, str(folder)], sort_keys=True)
    path = home / f"relay-{hashlib.sha256(given.encode()).hexdigest()[:12]}.sock"
    if not _answers(path):
        relay = _Relay(path, cluster, folder)
        run_in_background(home, lambda ready, _: relay.run(ready))
    return path


def _answers(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        try:
            probe.connect(str(path))
        except OSError:
            return False
        return True


class _Relay:
    """Relays until nobody has come for five minutes, or the socket is removed."""

    def __init__(self, path: Path, cluster: Mapping[str, Any], folder: Path) -> None:
        def file(*names: str) -> Path | None:
            named = next((cluster[name] for name in names if cluster.get(name)), None)
            return None if named is None else folder / named

        self._path = path
        self._servers = servers_of(cluster)
        self._contexts = client_contexts(
            file("hsm_ca_file"),
            file("client_cert_hsm_tls_path", "client_cert_path"),
            file("client_key_hsm_tls_path", "client_key_path"),
        )
        self._open = 0
        self._idle_since = time.monotonic()

    def run(self, ready: Callable[[], None]) -> None:
        forget_secrets()  # the passwords of programs go through its memory
        asyncio.run(self._listen(ready))

    async def _listen(self, ready: Callable[[], None]) -> None:
        before = os.umask(0o177)
        try:
            self._path.unlink(missing_ok=True)
            server = await asyncio.start_unix_server(self._serve, self._path)
        finally:
            os.umask(before)
        ready()
        async with server:
            # Who removes the folder wants no relay any more.
            while self._path.exists() and (self._open or time.monotonic() - self._idle_since < IDLE_SECONDS):
                await asyncio.sleep(1)
        self._path.unlink(missing_ok=True)

    async def _connected(self, host: str, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        first, second = self._contexts
        async with asyncio.timeout(_CONNECT_SECONDS):
            try:
                return await asyncio.open_connection(host, port, ssl=first, server_hostname=host)
            except ssl.SSLCertVerificationError:
                return await asyncio.open_connection(host, port, ssl=second, server_hostname=host)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._open += 1
        try:
            for host, port in self._servers:
                with contextlib.suppress(OSError, TimeoutError):
                    there, back = await self._connected(host, port)
                    await asyncio.wait(
                        [asyncio.ensure_future(_copy(reader, back)), asyncio.ensure_future(_copy(there, writer))],
                        return_when=asyncio.FIRST_COMPLETED,
                    )
                    back.close()
                    break
        finally:
            writer.close()
            self._open -= 1
            self._idle_since = time.monotonic()


async def _copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await source.read(_PIECE):
            target.write(data)
            await target.drain()
