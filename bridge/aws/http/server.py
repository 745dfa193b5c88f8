"""Start and stop the HTTP servers of ``hsmbridge aws`` and ``hsmbridge xks``, and manage their connections."""

from __future__ import annotations

import asyncio
import os
import signal
import socket
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol, override

import uvicorn
from anyio.to_thread import current_default_thread_limiter
from starlette.types import ASGIApp
from uvicorn.protocols.http.h11_impl import H11Protocol

from bridge.aws.http.server_files import ServerInfo, read_server_info
from bridge.engine import HsmError, ReturnCode
from bridge.server.background import open_log, run_in_background
from bridge.server.daemon_log import start_log
from bridge.server.home_lock import AlreadyServed
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import options_for_hsm

_GRACE_SECONDS = 5
_BYTES_PER_TURN = 4096  # read from one client before others get their turn
_IDLE_CHECK_SECONDS = 30.0  # a client has one to two such periods to send a request
_TICKS_PER_SECOND = 10  # of uvicorn's main loop


class Server(Protocol):
    """A server that holds its folder's lock and listens, but does not run yet."""

    def run(self, ready: Callable[[], None]) -> None:
        """Serve until told to stop, and clean up."""

    def close(self) -> None:
        """Release the lock and the socket. A background process that serves keeps its copies."""


@dataclass
class Launcher:
    """Starts a folder's server for the command ``name``. ``make`` raises :class:`AlreadyServed` if one runs."""

    name: str
    folder: Path
    make: Callable[[], Server]

    def start(self, *, reuse: bool = False) -> ServerInfo:
        """Start a background server and wait until it serves.

        Args:
            reuse: accept a server that runs already.

        Raises:
            HsmError: if the server cannot start; ``ACTION_PROHIBITED`` if one runs already, without ``reuse``.
        """
        try:
            with translate_errors(self.folder), closing(self.make()) as server:
                # Report an unwritable log now, while the user can see the error.
                log = open_log(self.folder)
                os.close(log)

                run_in_background(self.folder, lambda ready, _: server.run(ready))
        except AlreadyServed:
            if not reuse:
                raise self._already_running_error() from None

        return read_server_info(self.folder, self.name)

    def serve(self, ready: Callable[[ServerInfo], None]) -> None:
        """Serve in this process until told to stop, logging to standard error.

        Raises:
            HsmError: if the server cannot start; ``ACTION_PROHIBITED`` if one runs already.
        """
        start_log()
        try:
            with translate_errors(self.folder):
                server = self.make()
                server.run(lambda: ready(read_server_info(self.folder, self.name)))
        except AlreadyServed:
            raise self._already_running_error() from None

    def _already_running_error(self) -> HsmError:
        url = read_server_info(self.folder, self.name)["url"]
        stop = f"hsmbridge {self.name} --stop{options_for_hsm(self.folder.parent)}"
        return HsmError(ReturnCode.ACTION_PROHIBITED, f"A server runs already, at {url}: `{stop}` ends it.")


class Connection(H11Protocol):
    """A connection that closes when idle, and blocks neither other clients nor shutdown."""

    @override
    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self._buffer = bytearray()
        self._check_idle(self)

    @override
    def data_received(self, data: bytes) -> None:
        is_first = not self._buffer
        self._buffer += data
        if is_first:
            self._parse_part()

    def _parse_part(self) -> None:
        """Parse a part of the buffer, and the rest after others had their turn: it may be thousands of tiny chunks."""
        part = bytes(self._buffer[:_BYTES_PER_TURN])
        super().data_received(part)
        del self._buffer[: len(part)]

        if self.transport.is_closing():
            self._buffer.clear()
        elif self._buffer:
            self.transport.pause_reading()
            self.loop.call_soon(self._parse_part)
        elif not self.flow.read_paused:
            self.transport.resume_reading()

    def _check_idle(self, last: object) -> None:
        """Close the connection if it was idle since the last check, so that strangers cannot use up all sockets.

        Args:
            last: the request after which the last check found it idle; otherwise the connection itself.
        """
        idle = getattr(self.cycle, "response_complete", True)  # cycle is None before the first request
        if idle and self.cycle is last:
            self.transport.abort()
            return

        seen = self.cycle if idle else self
        self._idle_timer = self.loop.call_later(_IDLE_CHECK_SECONDS, self._check_idle, seen)

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        self._idle_timer.cancel()
        super().connection_lost(exc)

    @override
    def shutdown(self) -> None:
        super().shutdown()
        if self.transport.is_closing() and not self.transport.get_write_buffer_size():
            # TLS would wait for the client's close, which a client with a connection pool never sends.
            self.transport.abort()


class HttpServer(uvicorn.Server):
    """A uvicorn server that reports when it is ready, and stops when it is no longer wanted."""

    def __init__(self, app: ASGIApp, ready: Callable[[], None], is_wanted: Callable[[], bool], **settings: Any) -> None:
        settings.setdefault("http", Connection)
        super().__init__(
            uvicorn.Config(
                app,
                ws="none",
                lifespan="off",
                log_config=None,
                log_level="warning",
                access_log=False,
                server_header=False,
                proxy_headers=False,
                timeout_graceful_shutdown=_GRACE_SECONDS,
                **settings,
            )
        )
        self._ready = ready
        self._is_wanted = is_wanted

    def serve_at(self, listener: socket.socket) -> None:
        """Serve until told to stop."""
        # After shutdown, uvicorn raises the signal that stopped it again.
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda *_: None)
        self.run([listener])

    @override
    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        # With Starlette's 40 threads, a few clients of a slow HSM would hold up all others.
        current_default_thread_limiter().total_tokens = 1000
        await super().startup(sockets)
        self._ready()

    @override
    async def on_tick(self, counter: int) -> bool:
        if await super().on_tick(counter):
            return True
        return counter % _TICKS_PER_SECOND == 0 and not self._is_wanted()
