"""HTTP servers that a verb starts, in the background or not, and ends."""

from __future__ import annotations

import asyncio
import os
import signal
import socket
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol

import uvicorn
from anyio.to_thread import current_default_thread_limiter
from starlette.types import ASGIApp
from uvicorn.protocols.http.h11_impl import H11Protocol

from bridge.aws.server_files import ServerInfo, read_server_info
from bridge.engine import HsmError, ReturnCode
from bridge.overriding import override
from bridge.server.background import open_log, run_in_background
from bridge.server.home_lock import AlreadyServed
from bridge.server.logs import start_log
from bridge.store.errors import translate_errors
from bridge.store.home import options_for_hsm

_GRACE_SECONDS = 5

_AT_ONCE = 4096
"""Bytes of one client's that are taken before others have their turn."""

_PATIENCE_SECONDS = 30.0
"""How long a client may take to begin a request, once or twice."""


class Server(Protocol):
    """A server that holds its folder's lock and listens, and does not run yet."""

    def run(self, ready: Callable[[], None]) -> None:
        """Serve until told to stop, and clean up."""

    def close(self) -> None:
        """Let go of the lock and the address; a process that serves in the background keeps them."""


@dataclass
class Launcher:
    """A verb of ``hsmbridge`` that starts a server, one for each folder.

    The folder has the server's log, its lock and what it says of itself. ``make`` makes the server, or raises
    :class:`AlreadyServed` if there is one.
    """

    name: str
    folder: Path
    make: Callable[[], Server]

    def start(self, *, any_will_do: bool = False) -> ServerInfo:
        """Start a server that outlives this process, and return when it serves; ``any_will_do`` takes one that runs.

        Raises ``ACTION_PROHIBITED`` if one runs otherwise, ``FUNCTION_FAILED`` if it does not start, and whatever
        making it raises.
        """
        try:
            with translate_errors(self.folder), closing(self.make()) as server:
                # If the log cannot be written, say so while somebody can read it.
                os.close(open_log(self.folder))
                run_in_background(self.folder, lambda ready, _: server.run(ready))
        except AlreadyServed:
            if not any_will_do:
                raise self._running() from None
        return read_server_info(self.folder, self.name)

    def serve(self, ready: Callable[[ServerInfo], None]) -> None:
        """Serve in this process until told to stop, and log to standard error; raise HsmError if another does."""
        start_log()
        try:
            with translate_errors(self.folder):
                self.make().run(lambda: ready(read_server_info(self.folder, self.name)))
        except AlreadyServed:
            raise self._running() from None

    def _running(self) -> HsmError:
        url = read_server_info(self.folder, self.name)["url"]
        stop = f"hsmbridge {self.name} --stop{options_for_hsm(self.folder.parent)}"
        return HsmError(ReturnCode.ACTION_PROHIBITED, f"A server runs already, at {url}: `{stop}` ends it.")


class Connection(H11Protocol):
    """A connection that ends if no request comes, and keeps neither others waiting nor the server from ending."""

    @override
    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self._rest = bytearray()
        self._look(self)

    @override
    def data_received(self, data: bytes) -> None:
        is_first = not self._rest
        self._rest += data
        if is_first:
            self._take()

    def _take(self) -> None:
        """Take a part of what came, and the next when others had their turn: it may be thousands of tiny chunks."""
        part = bytes(self._rest[:_AT_ONCE])
        super().data_received(part)
        del self._rest[: len(part)]
        if self.transport.is_closing():
            self._rest.clear()
        elif self._rest:
            self.transport.pause_reading()
            self.loop.call_soon(self._take)
        elif not self.flow.read_paused:
            self.transport.resume_reading()

    def _look(self, last: object) -> None:
        """End it if nothing was asked since the last look; strangers could open all that there can be."""
        waits = getattr(self.cycle, "response_complete", True)  # before the first request there is None
        if waits and self.cycle is last:
            self.transport.abort()
        else:
            self._next_look = self.loop.call_later(_PATIENCE_SECONDS, self._look, self.cycle if waits else self)

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        self._next_look.cancel()
        super().connection_lost(exc)

    @override
    def shutdown(self) -> None:
        super().shutdown()
        if self.transport.is_closing() and not self.transport.get_write_buffer_size():
            # TLS would wait until the client says goodbye too, which one that keeps idle connections never does.
            self.transport.abort()


class HttpServer(uvicorn.Server):
    """Tells when it serves, and ends with its folder."""

    def __init__(self, app: ASGIApp, ready: Callable[[], None], has_home: Callable[[], bool], **more: Any) -> None:
        """Take an application, and further settings of uvicorn."""
        super().__init__(
            uvicorn.Config(
                app,
                http=more.pop("http", Connection),
                ws="none",
                lifespan="off",
                log_config=None,
                log_level="warning",
                access_log=False,
                server_header=False,
                proxy_headers=False,
                timeout_graceful_shutdown=_GRACE_SECONDS,
                **more,
            )
        )
        self._ready = ready
        self._has_home = has_home

    def serve_at(self, listener: socket.socket) -> None:
        """Serve until told to stop."""
        # uvicorn raises the signal that ended it once more, when all is done.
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
        return await super().on_tick(counter) or (counter % 10 == 0 and not self._has_home())
