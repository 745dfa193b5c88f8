"""Run programs that call AWS, and print one line for each: its output, or the error that ended it.

The arguments are a prefix for resource names, and the names of the programs. The environment selects the AWS.
"""

from __future__ import annotations

import io
import runpy
import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from functools import cache
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

_PENDING_DAYS = 7  # the minimum
_GONE = {"NotFoundException", "KMSInvalidStateException", "CloudHsmResourceNotFoundException"}


class Resources:
    """Tracks the keys, aliases and clusters that a program creates. Keys get the label as their description."""

    def __init__(self, session: Any) -> None:
        self.label = ""
        self._client = cache(session.client)
        self._removals: list[Callable[[], object]] = []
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
            self._removals.append(lambda: kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=_PENDING_DAYS))

    def _alias(self, params: Any, **_: object) -> None:
        if self.label in params["AliasName"]:
            self._removals.append(lambda: self._client("kms").delete_alias(AliasName=params["AliasName"]))

    def _cluster(self, parsed: Any, **_: object) -> None:
        if "Cluster" in parsed:
            cluster = parsed["Cluster"]["ClusterId"]
            self._removals.append(lambda: self._client("cloudhsmv2").delete_cluster(ClusterId=cluster))

    def remove(self) -> str:
        """Remove the remaining resources, the newest first, and return the errors."""
        refused = ""
        while self._removals:
            try:
                self._removals.pop()()
            except (BotoCoreError, ClientError) as refusal:
                if not isinstance(refusal, ClientError) or refusal.response["Error"]["Code"] not in _GONE:
                    refused += f", not removed: {refusal}"
        return refused


def main(prefix: str, *names: str) -> None:
    """Run programs and print their lines."""
    boto3.setup_default_session()
    session: Any = boto3.DEFAULT_SESSION
    # Keep calls short, so that the worker is not killed before it has removed its resources.
    limits = Config(connect_timeout=5, read_timeout=15, retries={"mode": "standard", "total_max_attempts": 2})
    session._session.set_default_client_config(limits)
    resources = Resources(session)
    print("ready", flush=True)
    for name in names:
        resources.label = prefix + name
        seen = run(name, resources.label)
        print(f"{name}\t{seen}{resources.remove()}", flush=True)


def run(name: str, label: str) -> str:
    """Run a program and return its output."""
    printed = io.StringIO()
    sys.argv[1:] = [label]
    with redirect_stdout(printed):
        try:
            runpy.run_path(f"{name}.py")
        except ClientError as refusal:
            error = refusal.response["Error"]
            print(": ".join(filter(None, [error["Code"], error.get("Message")])))
        except (BotoCoreError, LookupError) as failure:
            print(f"{type(failure).__name__}: {failure}")
    return ", ".join(printed.getvalue().split("\n")).strip(", ")


if __name__ == "__main__":
    main(*sys.argv[1:])
