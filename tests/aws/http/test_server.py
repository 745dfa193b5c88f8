"""Connections of HTTP servers."""

import asyncio
import socket
import threading
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager, closing, suppress
from http.client import HTTPConnection

import pytest
import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Receive, Scope, Send
from uvicorn.server import ServerState

from bridge.aws.http import app as http_app
from bridge.aws.http import server as http_server
from bridge.aws.http import wire_formats
from bridge.aws.http.signatures import HttpRequest
from support.waiting import PATIENCE


@asynccontextmanager
async def connected_to(app: ASGIApp) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    config = uvicorn.Config(app, ws="none", lifespan="off", log_config=None, timeout_keep_alive=3600)
    loop = asyncio.get_running_loop()
    server = await loop.create_server(lambda: http_server.Connection(config, ServerState(), {}), "127.0.0.1", 0)
    async with server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        with closing(writer):
            yield reader, writer


@pytest.mark.parametrize("sent", [b"", b"GET / HTTP/1.1\r\n", b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\nGET"])
def test_idle_connection_is_closed(sent, monkeypatch):
    monkeypatch.setattr(http_server, "_IDLE_CHECK_SECONDS", 0.05)

    async def wait_for_the_end() -> None:
        async with connected_to(Starlette()) as (reader, writer):
            writer.write(sent)
            with suppress(ConnectionResetError):
                await asyncio.wait_for(reader.read(), PATIENCE)

    asyncio.run(wait_for_the_end())


def test_tiny_chunks_do_not_block_other_clients():
    """The server parses only a few kilobytes at a time."""
    parts: list[int] = []

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        async for part in Request(scope, receive).stream():
            parts.append(len(part))
        await Response(str(sum(parts)))(scope, receive, send)

    async def answer() -> bytes:
        async with connected_to(app) as (reader, writer):
            writer.write(b"POST / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n")
            writer.write(b"1\r\na\r\n" * 20_000 + b"0\r\n\r\nGET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
            return await reader.readuntil(b"20000") + await reader.readuntil(b"20000")

    assert asyncio.run(answer()).count(b"200 OK") == 2
    assert max(parts) <= 4096 / len("1\r\na\r\n") + 1


def test_slow_requests_do_not_block_others():
    """There are more slow requests than Starlette's default of 40 threads."""
    begun = threading.Semaphore(0)
    released = threading.Event()
    ready = threading.Event()

    def answer(request: HttpRequest, _: object) -> wire_formats.Response:
        if request.body == b"slow":
            begun.release()
            released.wait()
        return wire_formats.Response(200, {}, request.body)

    server = http_server.HttpServer(http_app.application(answer, answer), ready.set, lambda: not released.is_set())
    with socket.create_server(("127.0.0.1", 0)) as listener, ExitStack() as end:
        thread = threading.Thread(target=server.run, args=([listener],))
        thread.start()
        end.callback(thread.join)
        end.callback(released.set)
        assert ready.wait(PATIENCE)

        def ask(body: bytes) -> HTTPConnection:
            connection = end.enter_context(closing(HTTPConnection(*listener.getsockname(), timeout=PATIENCE)))
            connection.request("POST", "/", body)
            return connection

        for _ in range(50):
            ask(b"slow")
            assert begun.acquire(timeout=PATIENCE)
        assert ask(b"quick").getresponse().read() == b"quick"
