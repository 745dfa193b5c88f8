"""Refuses requests for other services, from pages of other origins, or too many, before anybody reads their bodies."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import ip_address

from starlette.datastructures import Headers
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Receive, Scope, Send

from bridge.aws.api import absent_service, is_form, refusal
from bridge.aws.console.routes import greet
from bridge.aws.errors import AwsError
from bridge.aws.http_app import host_of
from bridge.aws.request_signatures import HttpRequest

RATE, BURST = 1000, 2000
"""Requests that are answered in a second, and at once after a pause."""

_PRIVATE = (".localhost", ".internal", ".local", ".test")


def is_loopback(name: str) -> bool:
    """Tell whether a host can only be this machine."""
    try:
        return name == "localhost" or ip_address(name).is_loopback
    except ValueError:
        return False


def is_private(name: str) -> bool:
    """Tell whether a host is an address, or has a name that nobody can register."""
    try:
        ip_address(name)
        return True
    except ValueError:
        return name != "" and ("." not in name or name.endswith(_PRIVATE))


@dataclass
class Guard:
    """Stands before an application.

    ``known_as`` tells whether the server can have the host name that a client asks for. That shows up a page whose own
    name leads here.
    """

    app: ASGIApp
    known_as: Callable[[str], bool] = is_loopback
    clock: Callable[[], float] = time.monotonic

    def __post_init__(self) -> None:
        self._left, self._looked = float(BURST), self.clock()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request on, or refuse it."""
        if scope["type"] == "http":
            headers, query = Headers(scope=scope), scope["query_string"].decode("latin-1")
            request = HttpRequest(scope["method"], f"?{query}", dict(headers.items()), b"")
            refused: AwsError | None = None
            # First, since clients of S3 put the bucket's name in front of the host's.
            if not is_form(request) and (absent := absent_service(request)):
                refused = absent
            elif not self.known_as(host_of(headers)):
                message = "This server answers only by its address, and not by a name that anybody can have."
                refused = AwsError("AccessDeniedException", message, 403)
            elif not _is_from_here(request):
                if scope["method"] == "GET" and headers.get("sec-fetch-mode") == "navigate":
                    return await greet(Request(scope))(scope, receive, send)
                refused = AwsError("AccessDeniedException", "Pages of other origins may not ask anything here.", 403)
            elif not self._has_room():
                refused = AwsError("ThrottlingException", "Rate exceeded")
            if refused:
                answer = refusal(request, refused)
                return await Response(answer.body, answer.status, answer.headers)(scope, receive, send)
        await self.app(scope, receive, send)

    def _has_room(self) -> bool:
        now = self.clock()
        self._left = min(self._left + (now - self._looked) * RATE, BURST)
        self._looked = now
        if self._left < 1:
            return False
        self._left -= 1
        return True


def _is_from_here(request: HttpRequest) -> bool:
    """Tell whether no page of another origin sent a request; browsers name none in a GET to other than loopback."""
    headers, in_url = request.headers, request.method != "POST" and is_form(request)
    by_browser = in_url and headers.get("user-agent", "").startswith("Mozilla/") and "accept-language" in headers
    same = headers.get("origin") in (None, f"http://{headers.get('host', '')}")
    return same and headers.get("sec-fetch-site", "cross-site" if by_browser else "none") in ("none", "same-origin")
