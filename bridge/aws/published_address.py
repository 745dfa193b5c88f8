"""The address at which a container is published, which it cannot see from inside."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from bridge.engine import HsmError, ReturnCode
from bridge.server.listeners import Address
from bridge.text import setting

HOST = "HSMBRIDGE_HOST"

_ADDRESS = re.compile(r"(?:http://)?(?:(?P<host>[\w.-]+|\[[0-9a-f:.]+\])(?::(?P<port>\d{1,5}))?)/?", re.ASCII | re.I)
_IPV6 = re.compile(r"[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*", re.IGNORECASE)


def published(host: str = "", port: int = 0) -> Address:
    """Return the address by which other machines know the server, or these defaults; refuse a malformed variable."""
    text = setting(HOST).strip()
    if not text or _IPV6.fullmatch(text):
        return Address(text or host, port)
    found = _ADDRESS.fullmatch(text)
    if found is None or not 0 < int(found["port"] or 1) < 65536:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"{HOST} is no address: write HOST or HOST:PORT, as in localhost:4567."
        )
    return Address(found["host"].strip("[]"), int(found["port"] or port))


def published_url(own: str, host: str = "") -> str:
    """Return a server's own URL as other machines know it; raises as :func:`published`."""
    parts = urlsplit(own)
    return f"http://{published(host or parts.hostname or '', parts.port or 80)}"
