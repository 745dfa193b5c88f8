"""The folder ``aws`` of the default home, and the file in which a running server describes itself."""

from __future__ import annotations

import json
import logging
import os
import time
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Any

from bridge import __version__
from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOCK, RECORD, is_served
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import SERVICE, options_for_hsm
from bridge.store.disk.private_files import make_folder

DATABASE = "state.db"
CREDENTIALS = "credentials"
TRAIL = "cloudtrail.jsonl"


ServerInfo = Mapping[str, Any]
"""``pid``, ``version``, ``started``, ``url``, the server's switches, and the ``variables`` for AWS's clients."""

_log = logging.getLogger(__name__)

_START_SECONDS = 30.0
_POLL_SECONDS = 0.05


def aws_folder(home: Path) -> Path:
    """Return the folder ``aws`` of a home, creating both if necessary."""
    folder = home.resolve() / SERVICE
    with translate_errors(home):
        make_folder(folder)
    return folder


def new_server_info(url: str, variables: Mapping[str, str], **more: Any) -> ServerInfo:
    """Describe this process as a server."""
    started = datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")
    return {"pid": os.getpid(), "version": __version__, "started": started, "url": url, **more, "variables": variables}


def read_server_info(folder: Path, command: str = "aws", timeout: float = 0) -> ServerInfo:
    """Describe a folder's server, waiting ``timeout`` seconds for one to start. The error suggests ``command``."""
    start = time.monotonic()
    while time.monotonic() - start < timeout + (_START_SECONDS if is_served(folder) else 0):
        with suppress(FileNotFoundError):
            info: ServerInfo = json.loads((folder / RECORD).read_bytes())
            # A killed server leaves its file behind.
            if is_served(folder) and str(info["pid"]) == (folder / LOCK).read_text():
                _warn_of_version(command, folder, info.get("version", "unknown"))
                return info
        time.sleep(_POLL_SECONDS)

    message = f"No server runs in {folder}: `hsmbridge {command}` starts one."
    if command == "aws":
        message += container_hint()
    raise HsmError(ReturnCode.FUNCTION_FAILED, message)


def container_hint() -> str:
    """Return a sentence to append to a message about a missing server; empty inside the container."""
    if os.environ.get("HSMBRIDGE_CONTAINER"):
        return ""
    return " If yours is in a container, run this there, with `docker exec CONTAINER` in front."


@cache  # once for each command
def _warn_of_version(command: str, folder: Path, version: str) -> None:
    if version != __version__:
        _log.warning(
            "hsmbridge: The server has version %s, and this command %s. Restart it: `hsmbridge %s --stop%s` ends it.",
            version,
            __version__,
            command,
            options_for_hsm(folder.parent),
        )
