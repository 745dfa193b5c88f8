"""The console's addresses. A page's address begins with its region, so that a link or a tab always means one thing.

An address here leaves out the ``/console`` in front, as in ``/eu-west-3/kms?after=50``.
"""

from __future__ import annotations

from urllib.parse import quote, unquote, urlencode

from starlette.requests import Request

from bridge.aws.console.one_time_links import PATH
from bridge.aws.core.models import is_region


def requested_address(request: Request) -> str:
    """Return the address that a request asks for, with its query."""
    path = quote(request.scope["path"].removeprefix(PATH))
    query = request.scope["query_string"].decode("latin-1")
    return f"{path}?{query}" if query else path


def login_address(way_back: str) -> str:
    """Return the address of a login that leads to a page."""
    return f"/login?{urlencode({'next': way_back})}"


def page_or_start(address: str) -> str:
    """Return an address that a request names if it stays inside a region, and otherwise the start page's."""
    # Browsers resolve dots even if they are encoded, and read a backslash as a slash.
    path = unquote(address.partition("?")[0])
    match path.split("/"):
        case ["", region, *_] if is_region(region) and ".." not in path and "\\" not in path:
            return address
        case _:
            return "/"
