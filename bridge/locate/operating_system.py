"""The operating system of a client. ``OperatingSystem.java`` names it for the provider."""

from __future__ import annotations

import platform
import re
import sys

from bridge.locate.rules import RULES


def system_name() -> str:
    """Return the identifier of this distribution of Linux, such as ``debian``, or else the name of the system."""
    try:
        return platform.freedesktop_os_release()["ID"]
    except OSError, UnicodeDecodeError:
        return sys.platform


def has_aws_client(name: str) -> bool:
    """Return whether AWS has a client for a system."""
    return re.fullmatch(RULES["system.supported"], name) is not None
