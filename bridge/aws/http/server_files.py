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
from typing import NotRequired, TypedDict, Unpack

from bridge import __version__
from bridge.contract.release import PROTOCOL, RELEASE, release_in_record
from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOCK, RECORD, is_served
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import SERVICE, SERVICE_DATABASE, options_for_hsm
from bridge.store.disk.private_files import make_folder

DATABASE = SERVICE_DATABASE
CREDENTIALS = "credentials"
TRAIL = "cloudtrail.jsonl"

_log = logging.getLogger(__name__)

_START_SECONDS = 30.0
_POLL_SECONDS = 0.05


class Switches(TypedDict, total=False):
    """The options of ``hsmbridge aws``. Earlier versions lack some, and ``hsmbridge xks`` has none."""

    realistic: bool
    asymmetric_key_stores: bool
    test_credentials: bool
    foreground: bool
    as_aws: str  # the Strictness of its variable
    any_principal: bool
    ready: bool


class ServerInfo(Switches):
    """The content of ``serve.json``."""

    pid: int
    version: NotRequired[str]  # of hsmbridge
    protocol: NotRequired[int]
    started: str  # in ISO 8601, UTC
    url: str
    variables: Mapping[str, str]  # for the environment of its clients


def aws_path(home: Path) -> Path:
    """Return the path of a home's folder ``aws``, for commands that must create nothing."""
    return home.resolve() / SERVICE


def aws_folder(home: Path) -> Path:
    """Return the folder ``aws`` of a home, creating both if necessary.

    Raises:
        HsmError: if they cannot be created.
    """
    folder = aws_path(home)
    with translate_errors(home):
        make_folder(folder)
    return folder


def new_server_info(url: str, variables: Mapping[str, str], **switches: Unpack[Switches]) -> ServerInfo:
    """Describe this process as a server."""
    started = datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")
    return {
        "pid": os.getpid(),
        "version": __version__,
        "protocol": PROTOCOL,
        "started": started,
        "url": url,
        **switches,
        "variables": variables,
    }


def read_server_info(folder: Path, command: str = "aws", timeout: float = 0) -> ServerInfo:
    """Describe a folder's server.

    Args:
        command: the one that starts the server, for messages.
        timeout: seconds to wait for a server. One that is already starting gets 30 seconds more.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if no server runs by then.
    """
    start = time.monotonic()
    while time.monotonic() - start < _seconds_to_wait(folder, timeout):
        with suppress(FileNotFoundError):
            info: ServerInfo = json.loads((folder / RECORD).read_bytes())
            # A killed server leaves its file behind.
            if is_served(folder) and str(info["pid"]) == (folder / LOCK).read_text():
                _warn_of_version(command, folder, release_in_record(info))
                return info
        time.sleep(_POLL_SECONDS)

    message = f"No server runs in {folder}: `hsmbridge {command}` starts one."
    if command == "aws":
        message += container_hint()
    raise HsmError(ReturnCode.FUNCTION_FAILED, message)


def _seconds_to_wait(folder: Path, timeout: float) -> float:
    if is_served(folder):
        return timeout + _START_SECONDS
    return timeout


def container_hint() -> str:
    """Return a sentence to append to a message about a missing server; empty inside the container."""
    if os.environ.get("HSMBRIDGE_CONTAINER"):
        return ""
    return " If yours is in a container, run this there, with `docker exec CONTAINER` in front."


def container_prefix() -> str:
    """Return the prefix that runs a command in this container; empty outside a container."""
    if not os.environ.get("HSMBRIDGE_CONTAINER"):
        return ""
    if "KUBERNETES_SERVICE_HOST" in os.environ:
        return "kubectl exec deploy/hsm -- "
    return "docker exec hsm "


@cache  # once for each command
def _warn_of_version(command: str, folder: Path, release: str) -> None:
    if release != RELEASE:
        _log.warning(
            "hsmbridge: The server is %s, and this command %s. Restart it: `hsmbridge %s --stop%s` ends it.",
            release,
            RELEASE,
            command,
            options_for_hsm(folder.parent),
        )
