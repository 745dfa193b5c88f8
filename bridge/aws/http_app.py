"""Interfaces with signed requests as applications for HTTP servers."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from urllib.parse import urlsplit

from starlette.applications import Starlette
from starlette.concurrency import run_in_threadpool
from starlette.datastructures import Headers
from starlette.requests import ClientDisconnect, Request
from starlette.responses import Response
from starlette.routing import BaseRoute, Match, Route
from starlette.types import Scope

from bridge.aws.errors import AwsError
from bridge.aws.request_signatures import HttpRequest
from bridge.aws.service_interface import Client
from bridge.aws.wire_formats import Response as Answer
from bridge.overriding import override

MAX_BODY_BYTES = 1024 * 1024
"""Bytes of a request's body: what CloudWatch and CloudWatch Logs take at most."""

_SECONDS = 30.0
"""How long a client may take to send it."""

_HEAD_START = 0.025
"""Seconds that a request may keep the next one waiting: short ones are a tenth quicker in a row than side by side."""


class _QueryRoute(Route):
    """A route for URLs that name an action or have a signature; browsers ask for the same path without."""

    @override
    def matches(self, scope: Scope) -> tuple[Match, Scope]:
        is_call = re.search(rb"(?:^|&)(?:Action=|X-Amz-)", scope["query_string"])
        return super().matches(scope) if is_call else (Match.NONE, {})


def application(
    answering: Callable[[HttpRequest, Client], Answer],
    refusal: Callable[[HttpRequest, AwsError], Answer],
    *others: BaseRoute,
) -> Starlette:
    """Return an application that gets each request with POST, whatever its path, and calls in the query of a GET.

    ``answering`` runs in a thread, beside the answers to other requests. ``refusal`` answers a request whose body
    nobody reads. The routes in ``others`` come first.
    """
    last = asyncio.Event()
    last.set()

    async def answer(request: Request) -> Response:
        nonlocal last
        # As it was signed: the path before it is decoded.
        scope, host = request.scope, request.headers.get("host", "")
        path, query = scope["raw_path"].decode("latin-1"), scope["query_string"].decode("latin-1")
        headers = {name: value.strip() for name, value in request.headers.items()}
        received = HttpRequest(request.method, f"http://{host}{path}{'?' if query else ''}{query}", headers, b"")
        try:
            received = received._replace(body=await body_of(request))
        except AwsError as error:
            found = refusal(received, error)
        except ClientDisconnect:
            return Response()
        else:
            before, last = last, (passed := asyncio.Event())
            asyncio.get_running_loop().call_later(_HEAD_START, passed.set)
            await before.wait()
            found = await run_in_threadpool(answering, received, client_of(request))
            passed.set()
        return Response(found.body, found.status, found.headers)

    return Starlette(routes=[_QueryRoute("/", answer), *others, Route("/{path:path}", answer, methods=["POST"])])


def client_of(request: Request) -> Client:
    """Return who sends a request."""
    agent, referer = (request.headers.get(name, "") for name in ("user-agent", "referer"))
    address = request.client.host if request.client else ""
    # That of an IPv4 client, if the server listens with IPv6.
    address = address.removeprefix("::ffff:") if "." in address else address
    return Client(address, agent, referer, host_of(request.headers))


def host_of(headers: Headers) -> str:
    """Return the name or the address by which a client knows this server; empty if it says none."""
    try:
        return urlsplit(f"//{headers.get('host', '')}").hostname or ""
    except ValueError:
        return ""


async def body_of(request: Request) -> bytes:
    """Read a body up to its limit; raises AwsError if it is too long, or comes too slowly."""
    too_long = AwsError("RequestEntityTooLargeException", f"A request has at most {MAX_BODY_BYTES} bytes.", 413)
    # h11 has refused a length that is no number.
    if int(request.headers.get("content-length", 0)) > MAX_BODY_BYTES:
        raise too_long
    body = bytearray()
    try:
        async with asyncio.timeout(_SECONDS):
            async for part in request.stream():
                body += part
                if len(body) > MAX_BODY_BYTES:
                    raise too_long
    except TimeoutError:
        raise AwsError("RequestTimeout", "The request took too long to arrive.", 408) from None
    return bytes(body)
