"""A server that ``hsmbridge aws`` started, and AWS's clients for it."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import boto3
import botocore.loaders
import botocore.session

from support.cli.command import process, run

REGION = "eu-central-1"
_LOADER = botocore.loaders.create_loader()  # shared, because loading a model takes up to 0.3 s


class Served:
    """A server in its own home, with the ``variables`` that its start printed. A ``with`` block stops it."""

    def __init__(self, home: Path, *options: str, **environment: str) -> None:
        self.home = home
        self.variables = self.start(*options, **environment)
        self.url = self.variables["AWS_ENDPOINT_URL_STS"]

    def __enter__(self) -> Served:
        return self

    def __exit__(self, *_: object) -> None:
        self.run("--stop")

    def start(self, *options: str, **environment: str) -> dict[str, str]:
        """Start the server, if it does not run, and return the variables that a shell would have."""
        ran = process(self.home, environment, "aws", *options)
        assert ran.returncode == 0, ran.stderr
        words = shlex.split(ran.stdout)
        return dict(word.split("=", 1) for word in words if "=" in word)

    def run(self, *arguments: str | Path) -> str:
        """Run ``hsmbridge aws`` in this process and return what it prints."""
        result = run(self.home, {}, "aws", *arguments)
        assert result.exit_code == 0, result.output
        return result.stdout

    def refused(self, *arguments: str | Path) -> str:
        """Run ``hsmbridge aws`` in this process and return its error message."""
        result = run(self.home, {}, "aws", *arguments)
        assert result.exit_code == 1
        assert result.stdout == "" or result.stdout.endswith("\nfalse\n")
        return result.stderr

    def environment(self) -> AbstractContextManager[object]:
        """Set the server's variables, and no others of AWS, inside a block."""
        return patch.dict(os.environ, _without_aws() | self.variables, clear=True)

    def client(self, service: str, profile: str = "default", region: str = REGION) -> Any:
        """Return a client that is configured only by the variables and a profile."""
        with self.environment():
            core = botocore.session.Session(profile=profile)
            core.register_component("data_loader", _LOADER)
            client = boto3.Session(botocore_session=core, region_name=region).client(service)
        # Without a variable for the service a call would go to AWS.
        assert client.meta.endpoint_url == self.url
        return client

    def command_line(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run AWS's command line; the first argument is the service."""
        assert self.variables[f"AWS_ENDPOINT_URL_{arguments[0].upper()}"] == self.url
        environment = {**_without_aws(), **self.variables, "AWS_DEFAULT_REGION": REGION}
        command = [sys.executable, "-m", "awscli", *arguments]
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


def _without_aws() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
