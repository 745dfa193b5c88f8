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

RATE = 1000  # requests per second
BURST = 2000  # requests at once, after a pause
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
        self._tokens = float(BURST)
        self._refilled_at = self.clock()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request on, or refuse it."""
        if scope["type"] == "http" and (refusal := self._check(scope)):
            await refusal(scope, receive, send)
        else:
            await self.app(scope, receive, send)

    def _check(self, scope: Scope) -> Response | None:
        """Return the response that refuses a request; None if it may pass."""
        headers = Headers(scope=scope)
        query = scope["query_string"].decode("latin-1")
        request = HttpRequest(scope["method"], f"?{query}", dict(headers.items()), b"")

        # Check this first: S3 clients put the bucket's name in front of the host name.
        if not is_form(request) and (absent := absent_service_error(request)):
            return _refusal(request, absent)

        if not self.is_own_host(host_of(headers)):
            message = "This server must be called by its address, not by a public host name."
            return _refusal(request, AwsError("AccessDeniedException", message, 403))

        if not _is_same_origin(request):
            if request.method == "GET" and headers.get("sec-fetch-mode") == "navigate":
                return cross_site_page(Request(scope))
            message = "Requests from pages of other origins are not allowed."
            return _refusal(request, AwsError("AccessDeniedException", message, 403))

        if not self._take_token():
            return _refusal(request, AwsError("ThrottlingException", "Rate exceeded"))
        return None

    def _take_token(self) -> bool:
        now = self.clock()
        self._tokens = min(self._tokens + (now - self._refilled_at) * RATE, BURST)
        self._refilled_at = now

        if self._tokens < 1:
            return False
        self._tokens -= 1
        return True


def _refusal(request: HttpRequest, error: AwsError) -> Response:
    response = error_response(request, error)
    return Response(response.body, response.status, response.headers)


def _is_same_origin(request: HttpRequest) -> bool:
    """Return whether no foreign page sent a request."""
    headers = request.headers
    if headers.get("origin") not in (None, f"http://{headers.get('host', '')}"):
        return False
    if "sec-fetch-site" in headers:
        return headers["sec-fetch-site"] in ("none", "same-origin")

    # Browsers mark no GET to a non-loopback address, so any page may have sent a browser's call in a URL.
    is_call_in_url = request.method != "POST" and is_form(request)
    is_browser = headers.get("user-agent", "").startswith("Mozilla/") and "accept-language" in headers
    return not (is_call_in_url and is_browser)
