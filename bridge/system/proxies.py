"""Lead HTTP clients past a proxy."""

from __future__ import annotations

import os
from urllib.parse import urlsplit


def no_proxy_variables(url: str) -> dict[str, str]:
    """Add the host of a URL to both spellings of the variable: clients differ in which one they prefer."""
    host = urlsplit(url).hostname or ""
    variables = {}
    for name in ("no_proxy", "NO_PROXY"):
        hosts = os.environ.get(name) or os.environ.get(name.swapcase()) or host
        # A star means all hosts only if it stands alone.
        if hosts != "*" and host not in hosts.split(","):
            hosts += f",{host}"
        variables[name] = hosts
    return variables
