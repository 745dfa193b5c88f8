"""The address at which a container is published. It cannot see it from inside, so HSMBRIDGE_HOST supplies it."""

from __future__ import annotations

import re
from ipaddress import ip_address
from urllib.parse import urlsplit

from bridge.engine import HsmError, ReturnCode
from bridge.server.listeners import Address
from bridge.text import setting

HOST = "HSMBRIDGE_HOST"

_ADDRESS = re.compile(r"(?:http://)?(?:(?P<host>[\w.-]+|\[[0-9a-f:.]+\])(?::(?P<port>\d{1,5}))?)/?", re.ASCII | re.I)
_IPV6 = re.compile(r"[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*", re.IGNORECASE)


def is_loopback(name: str) -> bool:
    """Return whether a host can only be this machine."""
    try:
        return name == "localhost" or ip_address(name).is_loopback
    except ValueError:
        return False


def published_host(called: str) -> str:
    """Return the host at which a client reaches this machine; ``called`` is the name that it used for the server.

    A published loopback address is meant for the container's host. It would lead another container to itself.
    """
    host = published_address(called).host
    if called and is_loopback(host) and not is_loopback(called):
        return called
    return host


def published_address(host: str = "", port: int = 0) -> Address:
    """Return the address that other machines use. The arguments are the defaults for what the variable leaves out.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the variable is malformed.
    """
    text = setting(HOST).strip()
    if not text or _IPV6.fullmatch(text):
        return Address(text or host, port)

    match = _ADDRESS.fullmatch(text)
    if match is None or not 0 < int(match["port"] or 1) < 65536:
        message = f"{HOST} is not an address: write HOST or HOST:PORT, as in localhost:4567."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message)
    return Address(match["host"].strip("[]"), int(match["port"] or port))


def published_url(url: str, host: str = "") -> str:
    """Return a server's URL as other machines see it. ``host`` replaces the URL's, unless the variable names one."""
    parts = urlsplit(url)
    address = published_address(host or parts.hostname or "", parts.port or 80)
    return f"http://{address}"
