"""Run programs that call AWS, and print one line for each: its output, or the error that ended it.

The arguments are a prefix for resource names, and the names of the programs. The environment selects the AWS.
A program's last statement is its trial. The others are its control: if one of them fails, nothing is settled.
"""

from __future__ import annotations

import ast
import io
import os
import runpy
import sys
import time
import traceback
from collections.abc import Callable
from contextlib import redirect_stdout
from functools import cache, partial
from pathlib import Path
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

_PENDING_DAYS = 7  # the minimum
_GONE = {"NotFoundException", "KMSInvalidStateException", "CloudHsmResourceNotFoundException"}
_OF_THE_SET_UP = ("AccessDenied", "ExpiredToken", "Throttling", "Unauthorized", "UnrecognizedClient", "KMSInternal")
"""The beginnings of codes that say nothing about a rule."""


class Resources:
    """Tracks the keys, aliases and clusters that a program creates. Keys get the label as their description."""

    def __init__(self, session: Any) -> None:
        self.label = ""
        self._client = cache(session.client)
        self._removals: list[tuple[str, Callable[[], object]]] = []
        session.events.register("before-parameter-build.kms.CreateKey", self._describe)
        session.events.register("after-call.kms.CreateKey", self._key)
        session.events.register("before-parameter-build.kms.CreateAlias", self._alias)
        session.events.register("after-call.cloudhsm-v2.CreateCluster", self._cluster)

    def _describe(self, params: Any, **_: object) -> None:
        params.setdefault("Description", self.label)

    def _key(self, parsed: Any, **_: object) -> None:
        if "KeyMetadata" in parsed:
            key = parsed["KeyMetadata"]["Arn"]
            kms = self._client("kms", region_name=key.split(":")[3])
            delete = partial(kms.schedule_key_deletion, KeyId=key, PendingWindowInDays=_PENDING_DAYS)
            self._removals.append((f"the KMS key {parsed['KeyMetadata']['KeyId']}", delete))

    def _alias(self, params: Any, **_: object) -> None:
        alias = params["AliasName"]
        if alias.startswith(f"alias/{self.label}"):
            self._removals.append((alias, partial(self._client("kms").delete_alias, AliasName=alias)))

    def _cluster(self, parsed: Any, **_: object) -> None:
        if "Cluster" in parsed:
            cluster = parsed["Cluster"]["ClusterId"]
            self._removals.append((cluster, partial(self._client("cloudhsmv2").delete_cluster, ClusterId=cluster)))

    def remove(self) -> None:
        """Remove the remaining resources, the newest first, and name those that stay."""
        while self._removals:
            name, removal = self._removals.pop()
            try:
                removal()
            except (BotoCoreError, ClientError) as refusal:
                if _code(refusal) not in _GONE:
                    print(f"Not removed: {name}", file=sys.stderr, flush=True)


def main(prefix: str, *names: str) -> None:
    """Run programs and print their lines."""
    boto3.setup_default_session()
    session: Any = boto3.DEFAULT_SESSION
    # Keep calls short, so that the worker is not killed before it has removed its resources.
    limits = Config(connect_timeout=5, read_timeout=15, retries={"mode": "standard", "total_max_attempts": 2})
    session._session.set_default_client_config(limits)
    resources = Resources(session)
    session.client("kms").generate_random(NumberOfBytes=1)  # the control of all programs
    print(f"ready {boto3.__version__}", flush=True)

    for name in names:
        time.sleep(float(os.environ.get("FACTS_PAUSE", "0")))
        resources.label = prefix + name
        try:
            seen = run(Path(f"{name}.py"), resources.label)
        finally:
            resources.remove()
        print(f"{name}\t{seen}", flush=True)


def run(program: Path, label: str) -> str:
    """Run a program and return its output."""
    printed = io.StringIO()
    sys.argv[1:] = [label]
    with redirect_stdout(printed):
        try:
            runpy.run_path(str(program))
        except ClientError as refusal:
            error = ": ".join(filter(None, [_code(refusal), refusal.response["Error"].get("Message")]))
            if error.startswith(_OF_THE_SET_UP) or not _is_from_trial(refusal, program):
                return f"not settled: {error}"
            print(error)
        except (BotoCoreError, LookupError) as failure:
            return f"not settled: {type(failure).__name__}: {failure}"
    return ", ".join(printed.getvalue().split("\n")).strip(", ")


def _code(error: Exception) -> str:
    return str(error.response["Error"]["Code"]) if isinstance(error, ClientError) else ""


def _is_from_trial(error: Exception, program: Path) -> bool:
    trial = ast.parse(program.read_bytes()).body[-1]
    frames = traceback.extract_tb(error.__traceback__)
    line = next(frame.lineno for frame in frames if frame.filename == str(program))
    return line is not None and line >= trial.lineno


if __name__ == "__main__":
    main(*sys.argv[1:])
