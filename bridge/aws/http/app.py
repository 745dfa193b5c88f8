"""The ASGI application for signed requests: routes, and limits for the body's size and time."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from functools import partial
from typing import override
from urllib.parse import urlsplit

from starlette.applications import Starlette
from starlette.datastructures import Headers
from starlette.requests import ClientDisconnect, Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import BaseRoute, Match, Route
from starlette.types import Scope

from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Client
from bridge.aws.http.batches import Batches
from bridge.aws.http.signatures import HttpRequest
from bridge.aws.http.wire_formats import Response as ApiResponse
from bridge.upgrades import explain_failure

MAX_BODY_BYTES = 1024 * 1024  # the limit of CloudWatch and CloudWatch Logs
_BODY_TIMEOUT_SECONDS = 30.0


class _QueryRoute(Route):
    """A route for URLs with an action or a signature. Browsers request the same path without them."""

    @override
    def matches(self, scope: Scope) -> tuple[Match, Scope]:
        is_call = re.search(rb"(?:^|&)(?:Action=|X-Amz-)", scope["query_string"])
        if is_call:
            return super().matches(scope)
        return Match.NONE, {}


def application(
    handle: Callable[[HttpRequest, Client], ApiResponse],
    refuse: Callable[[HttpRequest, AwsError], ApiResponse],
    *others: BaseRoute,
) -> Starlette:
    """Return an application for every POST, and for a GET with a call in its query. ``others`` match first.

    ``handle`` runs in a worker thread. ``refuse`` responds to a request whose body cannot be read.
    """
    batches = Batches()

    async def endpoint(request: Request) -> Response:
        received = _without_body(request)
        try:
            body = await read_body(request)
        except AwsError as error:
            response = refuse(received, error)
        except ClientDisconnect:
            return Response()
        else:
            response = await batches.run(partial(handle, received._replace(body=body), client_of(request)))
        return Response(response.body, response.status, response.headers)

    routes = [_QueryRoute("/", endpoint), *others, Route("/{path:path}", endpoint, methods=["POST"])]
    return Starlette(routes=routes, exception_handlers={500: _explain})


def _without_body(request: Request) -> HttpRequest:
    host = request.headers.get("host", "")
    path = request.scope["raw_path"].decode("latin-1")  # the signature covers the path before it is decoded
    url = f"http://{host}{path}"
    if query := request.scope["query_string"].decode("latin-1"):
        url += f"?{query}"

    headers = {name: value.strip() for name, value in request.headers.items()}
    return HttpRequest(request.method, url, headers, b"")


def _explain(_: Request, error: Exception) -> Response:
    """Answer for a page or download that has failed. Starlette then raises the error again, for the log."""
    return PlainTextResponse(explain_failure("The request failed", error), 500)


def client_of(request: Request) -> Client:
    """Describe the sender of a request."""
    address = request.client.host if request.client else ""
    if "." in address:
        # An IPv6 listener sees IPv4 clients with this prefix.
        address = address.removeprefix("::ffff:")

    headers = request.headers
    return Client(address, headers.get("user-agent", ""), headers.get("referer", ""), host_of(headers))


def host_of(headers: Headers) -> str:
    """Return the host name or address in the Host header, or an empty string."""
    try:
        return urlsplit(f"//{headers.get('host', '')}").hostname or ""
    except ValueError:
        return ""


async def read_body(request: Request) -> bytes:
    """Read a request's body.

    Raises:
        AwsError: ``RequestEntityTooLargeException`` if it is too long; ``RequestTimeout`` if it arrives too slowly.
        ClientDisconnect: if the client leaves before the end.
    """
    too_long = AwsError("RequestEntityTooLargeException", f"A request has at most {MAX_BODY_BYTES} bytes.", 413)
    # h11 has already refused a length that is not a number.
    if int(request.headers.get("content-length", 0)) > MAX_BODY_BYTES:
        raise too_long

    body = bytearray()
    try:
        async with asyncio.timeout(_BODY_TIMEOUT_SECONDS):
            async for part in request.stream():
                body += part
                if len(body) > MAX_BODY_BYTES:
                    raise too_long
    except TimeoutError:
        raise AwsError("RequestTimeout", "The request took too long to arrive.", 408) from None
    return bytes(body)
