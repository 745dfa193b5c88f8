"""Relay the bytes of a local socket to a remote daemon over TLS, which the PKCS#11 module does not speak."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import os
import socket
import ssl
import time
from collections.abc import Callable
from pathlib import Path

from bridge.locate.config_check import Entry
from bridge.locate.config_file import enabled_servers, tls_files
from bridge.process_privacy import forget_secrets
from bridge.server.background import run_in_background
from bridge.server.endpoint import client_contexts
from bridge.server.timeouts import IDLE_SECONDS

_CHUNK_BYTES = 64 * 1024
_CONNECT_SECONDS = 10.0


def relay_for(home: Path, cluster: Entry, folder: Path) -> Path:
    """Start the relay to a cluster of a configuration file in ``folder``, unless it runs, and return its socket."""
    description = json.dumps([cluster, str(folder)], sort_keys=True)
    digest = hashlib.sha256(description.encode()).hexdigest()
    path = home / f"relay-{digest[:12]}.sock"

    if not _is_listening(path):
        relay = _Relay(path, cluster, folder)
        run_in_background(home, lambda ready, _: relay.run(ready))
    return path


def _is_listening(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        with contextlib.suppress(OSError):
            probe.connect(str(path))
            return True
        return False


class _Relay:
    """Runs until it has been idle for five minutes, or its socket is removed."""

    def __init__(self, path: Path, cluster: Entry, folder: Path) -> None:
        self._path = path
        self._servers = enabled_servers(cluster)
        self._contexts = client_contexts(*tls_files(cluster, folder))
        self._open = 0
        self._idle_since = time.monotonic()

    def run(self, ready: Callable[[], None]) -> None:
        forget_secrets()  # the passwords of programs pass through its memory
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
            while self._path.exists() and not self._is_idle():
                await asyncio.sleep(1)
        self._path.unlink(missing_ok=True)

    def _is_idle(self) -> bool:
        return not self._open and time.monotonic() - self._idle_since >= IDLE_SECONDS

    async def _connect(self, host: str, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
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
                    server_reader, server_writer = await self._connect(host, port)
                    requests = asyncio.create_task(_copy(reader, server_writer))
                    answers = asyncio.create_task(_copy(server_reader, writer))
                    await asyncio.wait([requests, answers], return_when=asyncio.FIRST_COMPLETED)
                    server_writer.close()
                    break
        finally:
            writer.close()
            self._open -= 1
            self._idle_since = time.monotonic()


async def _copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await source.read(_CHUNK_BYTES):
            target.write(data)
            await target.drain()
