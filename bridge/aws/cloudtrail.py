"""The log of calls, in CloudTrail's form: one JSON object a line.

CloudTrail user guide, "cloudtrail-event-reference-record-contents";
CloudHSM user guide, "get-api-logs-using-cloudtrail".
"""

from __future__ import annotations

import json
import logging
import os
import re
import uuid
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.records import Place
from bridge.aws.service_interface import Call, Caller, Outcome, Session, unique_identifier
from bridge.aws.wire_formats import FORM_CODES
from bridge.server.logs import SharedFile

_log = logging.getLogger(__name__)

_READING = re.compile("Derive|Describe|Filter|Get|List|(?:En|De)(?:crypt|capsulate)|ReEncrypt|Generate|Sign|Verify")
"""The beginnings of operations that change nothing; what they answer is not logged."""
_ROOM = 1024 * 1024
"""Bytes that a call needs on the disk to be recorded, and what it changes."""

_LARGEST = 100_000
"""Characters of a field; CloudTrail leaves out what is larger."""


class TrailFile:
    """A file of calls, which is rotated before it grows too long."""

    def __init__(self, path: Path) -> None:
        self._path, self._file = path, SharedFile(path)

    def record(self, call: Call, outcome: Outcome) -> None:
        """Append a call; raises as :meth:`require_room`."""
        self._append(_event(call, outcome))

    def require_room(self, operation: str) -> None:
        """Refuse a change that could not be recorded: ``InternalFailure``."""
        if _READING.match(operation):
            return  # it is soon enough if the record fails, since the caller then gets no answer
        disk = os.statvfs(self._path.parent)
        if disk.f_frsize * (disk.f_bavail if os.getuid() else disk.f_bfree) < _ROOM:
            raise _unrecorded(f"the disk that holds {self._path.parent} is full")

    def record_service_event(self, source: str, place: Place, name: str, facts: Mapping[str, Any]) -> None:
        """Append what a service did by itself, such as ``DeleteKey``; ``facts`` have CloudTrail's names."""
        internal = {"accountId": place.account, "invokedBy": "AWS Internal"}
        origin = {"sourceIPAddress": "AWS Internal", "userAgent": "AWS Internal", "requestParameters": None}
        with suppress(AwsError):  # it has happened, and nobody asks for it
            self._append(_common(place, source, name) | {"userIdentity": internal, **origin, **facts})

    def _append(self, event: Mapping[str, Any]) -> None:
        try:
            self._file.append(json.dumps(event, default=_text).encode())
        except OSError as error:
            raise _unrecorded(error.strerror or str(error)) from None

    def events(self, text: str) -> Iterator[Mapping[str, Any]]:
        """Return the events with a text, the newest first, and after them the oldest event of all that are kept."""
        line = ""
        for path in sorted(self._path.parent.glob(f"{self._path.name}*")):
            for line in reversed(path.read_text().splitlines()):
                if text in line:
                    yield json.loads(line)
        if line:
            yield json.loads(line)

    def close(self) -> None:
        """Close the file."""
        self._file.close()


def _unrecorded(why: str) -> AwsError:
    _log.error("a call cannot be recorded", extra={"reason": why})
    return AwsError("InternalFailure", "The log of calls cannot be written: the log of hsmbridge aws says why.", 500)


def _common(place: Place, source: str, name: str) -> dict[str, Any]:
    """Return what every event has; the type is that of one that nobody asked for."""
    return {
        "eventVersion": "1.08",
        "eventTime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}",
        "eventSource": source,
        "eventName": name,
        "awsRegion": place.region,
        "responseElements": None,
        "eventID": str(uuid.uuid4()),
        "readOnly": False,
        "eventType": "AwsServiceEvent",
        "managementEvent": True,
        "recipientAccountId": place.account,
    }


def _event(call: Call, outcome: Outcome) -> dict[str, Any]:
    refused, caller, reads = outcome.refused, call.caller, _READING.match(call.operation) is not None
    code = _error_code(outcome.source, refused) if refused else None
    return {
        **_common(call.place, outcome.source, call.operation),
        "userIdentity": {
            "type": "AssumedRole" if caller.is_role else "WebIdentityUser" if caller.vouched_for else "IAMUser",
            "principalId": caller.identifier,
            "arn": caller.arn,
            "accountId": caller.account,
            "accessKeyId": caller.access_key,
            **({} if caller.is_role else {"userName": caller.user}),
            **({"sessionContext": _session(caller, caller.session)} if caller.session and caller.access_key else {}),
        },
        "sourceIPAddress": call.client.address,
        "userAgent": call.client.agent,
        **({"errorCode": code, "errorMessage": refused.message} if refused else {}),
        "requestParameters": None if code in ("AccessDenied", "ThrottlingException") else _shown(outcome.given),
        "responseElements": None if reads else _shown(outcome.answered),
        "requestID": call.request_id,
        "readOnly": reads or call.operation.startswith("AssumeRole"),
        "eventType": "AwsApiCall",
        **outcome.facts,
    }


def _error_code(source: str, refused: AwsError) -> str:
    """Return the code of a refusal as public events have it; inferred for CloudHSM, CloudWatch and its logs."""
    if source == "ec2.amazonaws.com":
        return f"{'Server' if refused.status >= 500 else 'Client'}.{FORM_CODES.get(refused.code, [refused.code])[-1]}"
    if "AccessDenied" in refused.code:
        return "AccessDenied"
    if source.startswith(("iam.", "sts.", "monitoring.")) and refused.status < 500:
        return refused.code.removesuffix("Exception").removesuffix("Error") + "Exception"
    return refused.code


def _session(caller: Caller, session: Session) -> dict[str, Any]:
    """Return what an event says of temporary credentials."""
    issuer = {
        "type": "Role",
        "principalId": unique_identifier(caller.principal),
        "arn": caller.principal,
        "accountId": caller.account,
        "userName": caller.user.rpartition("/")[2],
    }
    began = f"{datetime.fromtimestamp(session.issued, UTC):%Y-%m-%dT%H:%M:%SZ}"
    attributes = {"creationDate": began, "mfaAuthenticated": "false"}
    return {"sessionIssuer": issuer if caller.is_role else {}, "attributes": attributes}


def _shown(content: Mapping[str, Any] | None) -> Mapping[str, Any] | None:
    """Return a field; None for nothing, or too much."""
    return content if content and len(json.dumps(content, default=_text)) <= _LARGEST else None


def _text(value: object) -> str:
    """Write what JSON has no type for."""
    return value.isoformat() if isinstance(value, datetime) else str(value)
