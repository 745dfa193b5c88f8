"""A temporary AWS endpoint for tests."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from pathlib import Path
from typing import Any

from bridge.production.declarations import Reasons
from bridge.production.judge import FailOn
from bridge.production.report_file import observations_from_json
from bridge.properties.settings import NO_PROPERTIES
from bridge.system import real_time
from bridge.system.proxies import no_proxy_variables
from bridge.testing.checks import Check, report_at_close
from bridge.testing.patches import unpatched_call
from bridge.testing.policy import Policy

_SIGKILL = 9  # the module signal lacks it on Windows
_KILLED = " Its process was killed, as the system does when memory runs out: give the tests more, or use fewer workers."


@dataclass(frozen=True)
class ActiveCluster:
    """A cluster with the user ``admin`` and a crypto user. ``ca`` is the file of the customer's CA."""

    cluster: str
    home: Path
    user: str
    password: str = field(repr=False)
    admin_password: str = field(repr=False)
    ca: Path

    @property
    def variables(self) -> dict[str, str]:
        """The environment variables that select the cluster and log in."""
        return {
            "HSMBRIDGE_HOME": str(self.home),
            "HSM_USER": self.user,
            "HSM_PASSWORD": self.password,
            "HSMBRIDGE_ADMIN_PASSWORD": self.admin_password,
        }


class AwsEndpoint(AbstractContextManager["AwsEndpoint"]):
    """An empty AWS in its own process, which ends with the ``with`` block or with this process.

    The end of the block raises its findings. The arguments are those of :class:`TemporaryHsm`.

    Attributes:
        url: the address of all services.
        access_key, secret_key: of an administrator. An account number also works as that account's access key.
        shape: the :class:`Shape` of new clusters. Its strictness and its twin's KMS keys apply from the next reset.
        uses: the observations as the report's JSON has them, up to the last reset.
        twin_summary: the lines that say what was understood of the last twin's files.
    """

    def __init__(
        self, *, fail_on: str | None = None, accept: Reasons | None = None, expect: Reasons | None = None
    ) -> None:
        self._policy = Policy.of(NO_PROPERTIES).overridden(fail_on, accept, expect)
        self.shape: dict[str, Any] = {}
        self.uses: list[Any] = []
        self.twin_summary = ""
        self._owner = os.getpid()
        self._is_closed = False

        command = [sys.executable, "-m", "bridge.cli", "temporary", "--aws"]
        # The report's file is written by this process.
        variables = {name: value for name, value in os.environ.items() if not name.startswith("HSMBRIDGE_REPORT")}
        self._process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8", env=variables
        )

        self.region = ""
        self._read_address()
        self.let_pass(self._policy.declarations.accepted)

    def _read_address(self) -> None:
        """Ask for the address and the variables. A twin's KMS keys decide the region."""
        response = self._send("url")
        self.url: str = response["url"]
        self._variables: Mapping[str, str] = response["variables"]
        self.access_key = self.variables["AWS_ACCESS_KEY_ID"]
        self.secret_key = self.variables["AWS_SECRET_ACCESS_KEY"]

        if self.region != self.variables["AWS_REGION"]:
            self.region = self.variables["AWS_REGION"]
            vars(self).pop("session", None)

    @property
    def variables(self) -> Mapping[str, str]:
        """The environment variables that lead AWS's clients here, past any proxy."""
        return {**self._variables, **no_proxy_variables(self.url)}

    def _send(self, request: str, **shape: Any) -> Any:
        for name, given in (self.shape | shape).items():
            option = name.replace("_", "-")
            values = given if isinstance(given, list | tuple) else [given]
            for value in values:
                request += f" --{option}={shlex.quote(str(value))}"
        return self._exchange(request)

    def _exchange(self, request: str) -> Any:
        assert self._process.stdout  # noqa: S101 - for mypy
        with suppress(BrokenPipeError):
            print(request, file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            cause = _KILLED if self._process.wait() == -_SIGKILL else ""
            raise RuntimeError(f"AWS's API for tests has ended.{cause}")

        response = json.loads(line)
        if "error" in response:
            raise RuntimeError(response["error"])

        self.twin_summary = response.pop("twin_summary", self.twin_summary)
        return response

    @unpatched_call
    def reset(self) -> None:
        """Delete all resources but a twin's KMS keys. The address and the access keys stay valid.

        Raises:
            RuntimeError: if :attr:`shape` is wrong, or the process has ended.
        """
        response = self._send("reset")
        self.uses += json.loads(response.get("uses", "[]"))
        self._read_address()

    def let_pass(self, rows: Iterable[str]) -> None:
        """Replace the findings that the strict mode does not refuse, also after a reset."""
        self._exchange(" ".join(["pass", *rows]))

    @property
    def home(self) -> Path:
        """The home until the next :meth:`reset`, for ``--home`` of commands such as ``hsmbridge aws add-role``."""
        return Path(self._send("home")["home"])

    def active_cluster(self, **shape: Any) -> ActiveCluster:
        """Create a cluster that is ready for use. The arguments override :attr:`shape`.

        Raises:
            RuntimeError: if the shape is wrong, the cluster cannot be created, or the process has ended.
        """
        cluster = self._send("cluster", **shape)
        self._read_address()

        cluster["home"] = Path(cluster["home"])
        cluster["ca"] = Path(cluster["ca"])
        return ActiveCluster(**cluster)

    @cached_property
    @unpatched_call
    def session(self) -> Any:
        """A boto3 session; boto3 must be installed. Its clients take the address from :attr:`variables`."""
        import boto3

        return boto3.Session(self.access_key, self.secret_key, region_name=self.region)

    @unpatched_call
    def client(self, service: str) -> Any:
        """Return a boto3 client for this endpoint, regardless of the environment."""
        from botocore.config import Config

        return self.session.client(service, endpoint_url=self.url, config=Config(proxies={}))

    def now(self) -> datetime:
        """Return the time by which it checks signatures, also while a test has frozen or moved its own clock."""
        return real_time.now()

    def close(self) -> None:
        """Stop the process, and then judge what programs have done. Closing twice, or in a fork, does nothing.

        Raises:
            AssertionError: with the findings that fail a test.
            RuntimeError: if the process has ended before, so that its findings are lost.
        """
        self._close(None)

    def _close(self, thrown: BaseException | None) -> None:
        if os.getpid() != self._owner or self._is_closed:
            return
        self._is_closed = True

        try:
            if self._policy.fail_on is not FailOn.NEVER:
                self.uses += json.loads(self._exchange("uses").get("uses", "[]"))
        finally:
            self._process.communicate()

        declared = self._policy.declarations.applied_to(observations_from_json(self.uses))
        report_at_close(Check("", self._policy.fail_on, [declared.copy]).new_failure(), thrown)

    def __exit__(self, _kind: object, thrown: BaseException | None, _traceback: object) -> None:
        self._close(thrown)
