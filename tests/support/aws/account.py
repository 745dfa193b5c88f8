"""An emulated AWS inside the test process. boto3's clients reach it without a socket."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import Any, ClassVar

import boto3
import pytest
from botocore.awsrequest import AWSPreparedRequest, AWSResponse
from botocore.config import Config
from botocore.exceptions import ClientError

from bridge.aws.api import Api
from bridge.aws.core.records import Records
from bridge.aws.core.service import Call, Client, Outcome, Service
from bridge.aws.faults import Faults
from bridge.aws.http.signatures import HttpRequest
from bridge.aws.iam.identities import ADMINISTRATOR, FIRST_ACCOUNT, Identities
from bridge.aws.iam.service import Iam
from bridge.aws.iam.sts import Sts

REGION = "eu-central-1"
DAY = 24 * 60 * 60
ACCOUNT = FIRST_ACCOUNT
IAM = f"arn:aws:iam::{ACCOUNT}"


def error_of(operation: Callable[..., object], **params: Any) -> dict[str, Any]:
    """Return the Code, Message and HTTP Status of a call that must fail."""
    with pytest.raises(ClientError) as caught:
        operation(**params)
    return caught.value.response["Error"] | {"Status": caught.value.response["ResponseMetadata"]["HTTPStatusCode"]}


def code_of(operation: Callable[..., object], **params: Any) -> str:
    return str(error_of(operation, **params)["Code"])


class Clock:
    """A clock that stands still until it is moved."""

    def __init__(self) -> None:
        self.now = 1_800_000_000.0

    def __call__(self) -> float:
        return self.now

    def move(self, seconds: float) -> None:
        self.now += seconds


class Account:
    """Services, users and clients. A fixture closes the ``opened`` accounts at the end of each module."""

    opened: ClassVar[list[Account]] = []

    def __init__(self, folder: Path, services: Mapping[str, Service], records: Records, clock: Clock) -> None:
        self.opened.append(self)
        self.folder = folder
        self.clock = clock
        self.records = records
        self.trail: list[tuple[str, str, str | None]] = []
        self.users = Records(folder / "users.db")
        for database in (records, self.users):
            # Tests need not survive a crash of the machine.
            database._database.execute("PRAGMA synchronous = OFF")
        self.identities = Identities(self.users, clock)
        self.services = {**services, "sts": Sts(self.identities), "iam": Iam(self.identities)}
        self.faults = Faults(self.users)
        self.api = Api(self.services, self.identities, clock, self._note, self.faults.inject)

    def _note(self, call: Call, outcome: Outcome) -> None:
        self.trail.append((call.operation, outcome.source, outcome.error.code if outcome.error else None))

    def close(self) -> None:
        for service in self.services.values():
            service.close()
        self.records.close()
        self.users.close()

    def client(
        self,
        service: str,
        region: str = REGION,
        account: str = FIRST_ACCOUNT,
        policy: Mapping[str, Any] = ADMINISTRATOR,
        user: str = "somebody",
    ) -> Any:
        """Return a client with a new access key and no retries."""
        key = self.identities.add_user(user, account, policy)
        secret = self.identities.secret(key)
        return self.client_with({"AccessKeyId": key, "SecretAccessKey": secret, "SessionToken": None}, service, region)

    def client_with(self, credentials: Mapping[str, Any], service: str, region: str = REGION) -> Any:
        """Return a client with credentials in STS's format."""
        client = boto3.client(
            service,
            region_name=region,
            endpoint_url="http://aws.invalid",
            aws_access_key_id=credentials["AccessKeyId"],
            aws_secret_access_key=credentials["SecretAccessKey"],
            aws_session_token=credentials["SessionToken"],
            config=Config(retries={"total_max_attempts": 1}),
        )
        client.meta.events.register("before-send", self._answer)
        return client

    def _answer(self, request: AWSPreparedRequest, **_: object) -> AWSResponse:
        headers = {
            name.lower(): value.decode() if isinstance(value, bytes) else value
            for name, value in request.headers.items()
        }
        headers.setdefault("host", "aws.invalid")
        body = request.body or b""
        body = body.encode() if isinstance(body, str) else body
        client = Client(agent=headers.get("user-agent", ""))
        response = self.api.answer(HttpRequest(request.method, request.url, headers, body), client)
        return AWSResponse(
            request.url, response.status, dict(response.headers), SimpleNamespace(stream=lambda: [response.body])
        )
