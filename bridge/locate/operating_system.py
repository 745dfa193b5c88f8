"""The operating system of a client. ``OperatingSystem.java`` reads it in the same way."""

from __future__ import annotations

import re
import sys
from pathlib import Path

from bridge.locate.rules import RULES

_RELEASE = Path("/etc/os-release")


def system_name() -> str:
    """Return the identifier of this distribution of Linux, such as ``debian``, or else the name of the system."""
    try:
        release = _RELEASE.read_text("latin-1")
    except OSError:
        return sys.platform

    found = re.search(RULES["system.identifier"], release, re.ASCII)
    return found[1] if found else "linux"


def has_aws_client(name: str) -> bool:
    """Return whether AWS has a client for a system."""
    return re.fullmatch(RULES["system.supported"], name) is not None
