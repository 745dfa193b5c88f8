"""The first checks of every request, before its body is read: service, host name, origin and rate limit."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import ip_address

from starlette.datastructures import Headers
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Receive, Scope, Send

from bridge.aws.api import absent_service_error, error_response, is_form
from bridge.aws.console.routes import cross_site_page
from bridge.aws.core.errors import AwsError
from bridge.aws.http.app import host_of
from bridge.aws.http.published_address import is_loopback
from bridge.aws.http.signatures import HttpRequest

RATE, BURST = 1000, 2000  # requests per second, and at once after a pause
_PRIVATE_SUFFIXES = (".localhost", ".internal", ".local", ".test")


def is_private(name: str) -> bool:
    """Return whether a host is an IP address, or a name that nobody can register."""
    try:
        ip_address(name)
        return True
    except ValueError:
        return name != "" and ("." not in name or name.endswith(_PRIVATE_SUFFIXES))


@dataclass
class RequestFilter:
    """Middleware that filters requests. ``is_own_host`` checks the Host header against DNS rebinding."""

    app: ASGIApp
    is_own_host: Callable[[str], bool] = is_loopback
    clock: Callable[[], float] = time.monotonic

    def __post_init__(self) -> None:
        self._tokens, self._refilled_at = float(BURST), self.clock()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request on, or refuse it."""
        if scope["type"] == "http":
            headers = Headers(scope=scope)
            query = scope["query_string"].decode("latin-1")
            request = HttpRequest(scope["method"], f"?{query}", dict(headers.items()), b"")
            error: AwsError | None = None
            # Check this first: S3 clients put the bucket's name in front of the host name.
            if not is_form(request) and (absent := absent_service_error(request)):
                error = absent
            elif not self.is_own_host(host_of(headers)):
                message = "This server must be called by its address, not by a public host name."
                error = AwsError("AccessDeniedException", message, 403)
            elif not _is_same_origin(request):
                if scope["method"] == "GET" and headers.get("sec-fetch-mode") == "navigate":
                    return await cross_site_page(Request(scope))(scope, receive, send)
                error = AwsError("AccessDeniedException", "Requests from pages of other origins are not allowed.", 403)
            elif not self._take_token():
                error = AwsError("ThrottlingException", "Rate exceeded")
            if error:
                response = error_response(request, error)
                return await Response(response.body, response.status, response.headers)(scope, receive, send)
        await self.app(scope, receive, send)

    def _take_token(self) -> bool:
        now = self.clock()
        self._tokens = min(self._tokens + (now - self._refilled_at) * RATE, BURST)
        self._refilled_at = now
        if self._tokens < 1:
            return False
        self._tokens -= 1
        return True


def _is_same_origin(request: HttpRequest) -> bool:
    """Return whether no foreign page sent a request. Browsers mark no GET to a non-loopback address."""
    headers = request.headers
    in_url = request.method != "POST" and is_form(request)
    by_browser = in_url and headers.get("user-agent", "").startswith("Mozilla/") and "accept-language" in headers
    same = headers.get("origin") in (None, f"http://{headers.get('host', '')}")
    return same and headers.get("sec-fetch-site", "cross-site" if by_browser else "none") in ("none", "same-origin")
