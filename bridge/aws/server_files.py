"""The folder of AWS's resources in the default home, and what its server says of itself."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from bridge import __version__
from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOCK, RECORD, is_served
from bridge.store.errors import translate_errors
from bridge.store.files import make_folder
from bridge.store.home import SERVICE

DATABASE, CREDENTIALS, TRAIL = "state.db", "credentials", "cloudtrail.jsonl"
"""Files in it."""

SERVICES: Mapping[str, str] = {
    "cloudhsmv2": "CLOUDHSM_V2",
    "kms": "KMS",
    "sts": "STS",
    "iam": "IAM",
    "ec2": "EC2",
    "logs": "CLOUDWATCH_LOGS",
    "cloudwatch": "CLOUDWATCH",
}
"""Those that are served, by botocore's names, and their names in variables."""

ServerInfo = Mapping[str, Any]
"""What a server says of itself: ``pid``, ``version``, ``started``, ``url``, the options that switch
something on, and the ``variables`` with which AWS's clients find it."""

_START_SECONDS = 30.0
_LOOK_SECONDS = 0.05


def aws_folder(home: Path) -> Path:
    """Return the folder in a home, and make both if they are not there."""
    folder = home.resolve() / SERVICE
    with translate_errors(home):
        make_folder(folder)
    return folder


def endpoint_variables(url: str, services: Iterable[str] = SERVICES) -> dict[str, str]:
    """Return the variables that lead AWS's clients to an address."""
    return {f"AWS_ENDPOINT_URL_{SERVICES[name]}": url for name in sorted(services, key=SERVICES.__getitem__)}


def new_server_info(url: str, variables: Mapping[str, str], **more: Any) -> ServerInfo:
    """Return what this process says of itself as a server."""
    started = datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")
    return {"pid": os.getpid(), "version": __version__, "started": started, "url": url, **more, "variables": variables}


def read_server_info(folder: Path, verb: str = "aws", patience: float = 0) -> ServerInfo:
    """Return what the server of a folder says of itself; wait for one that is being started.

    If there is none after ``patience`` seconds, HsmError names the ``verb`` that starts one.
    """
    begun = time.monotonic()
    while time.monotonic() - begun < patience + (_START_SECONDS if is_served(folder) else 0):
        with suppress(FileNotFoundError):
            found: ServerInfo = json.loads((folder / RECORD).read_bytes())
            # One that was killed has left its own.
            if is_served(folder) and str(found["pid"]) == (folder / LOCK).read_text():
                return found
        time.sleep(_LOOK_SECONDS)
    raise HsmError(ReturnCode.FUNCTION_FAILED, f"No server runs in {folder}: `hsmbridge {verb}` starts one.")
