"""The log of calls in CloudTrail's format, one JSON object per line.

CloudTrail user guide, "cloudtrail-event-reference-record-contents"; CloudHSM user guide,
"get-api-logs-using-cloudtrail".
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

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place
from bridge.aws.core.service import Call, Caller, Outcome, Session, unique_identifier
from bridge.aws.http.wire_formats import QUERY_CODES
from bridge.server.log_rotation import SharedFile

_log = logging.getLogger(__name__)

_READ_ONLY = re.compile("Derive|Describe|Filter|Get|List|(?:En|De)(?:crypt|capsulate)|ReEncrypt|Generate|Sign|Verify")
"""Prefixes of read-only operations, whose responses are not logged."""

_MIN_FREE_BYTES = 1024 * 1024  # on the disk, to store a change and its event
_MAX_FIELD_LENGTH = 100_000  # CloudTrail omits larger fields


class TrailFile:
    """The log file, which is rotated when it grows too large."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file = SharedFile(path)

    def record(self, call: Call, outcome: Outcome) -> None:
        """Log a call; raise ``InternalFailure`` if that fails."""
        self._append(_event(call, outcome))

    def require_room(self, operation: str) -> None:
        """Raise ``InternalFailure`` before a change if the disk is too full to log it."""
        if _READ_ONLY.match(operation):
            return  # if logging fails, the caller just gets no response
        disk = os.statvfs(self._path.parent)
        if disk.f_frsize * (disk.f_bavail if os.getuid() else disk.f_bfree) < _MIN_FREE_BYTES:
            raise _log_failure(f"the disk that holds {self._path.parent} is full")

    def record_service_event(self, source: str, place: Place, name: str, fields: Mapping[str, Any]) -> None:
        """Log an action of the service itself, such as ``DeleteKey``. ``fields`` have CloudTrail's names."""
        internal = {"accountId": place.account, "invokedBy": "AWS Internal"}
        origin = {"sourceIPAddress": "AWS Internal", "userAgent": "AWS Internal", "requestParameters": None}
        with suppress(AwsError):  # the action is done, and no caller is waiting
            self._append(_common_fields(place, source, name) | {"userIdentity": internal, **origin, **fields})

    def _append(self, event: Mapping[str, Any]) -> None:
        try:
            self._file.append(json.dumps(event, default=_json_default).encode())
        except OSError as error:
            raise _log_failure(error.strerror or str(error)) from None

    def events(self, text: str) -> Iterator[Mapping[str, Any]]:
        """Yield the events that contain a text, newest first, and then the oldest event in the log."""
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


def _log_failure(reason: str) -> AwsError:
    _log.error("a call cannot be recorded", extra={"reason": reason})
    return AwsError("InternalFailure", "The log of calls cannot be written: see the log of hsmbridge aws.", 500)


def _common_fields(place: Place, source: str, name: str) -> dict[str, Any]:
    """Return the fields of every event, with the defaults of a service event."""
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
    error = outcome.error
    caller = call.caller
    read_only = _READ_ONLY.match(call.operation) is not None
    code = _error_code(outcome.source, error) if error else None
    return {
        **_common_fields(call.place, outcome.source, call.operation),
        "userIdentity": {
            "type": "AssumedRole" if caller.is_role else "WebIdentityUser" if caller.web_identity else "IAMUser",
            "principalId": caller.identifier,
            "arn": caller.arn,
            "accountId": caller.account,
            "accessKeyId": caller.access_key,
            **({} if caller.is_role else {"userName": caller.user}),
            **(
                {"sessionContext": _session_context(caller, caller.session)}
                if caller.session and caller.access_key
                else {}
            ),
        },
        "sourceIPAddress": call.client.address,
        "userAgent": call.client.agent,
        **({"errorCode": code, "errorMessage": error.message} if error else {}),
        "requestParameters": None
        if code in ("AccessDenied", "ThrottlingException")
        else _unless_too_large(outcome.request),
        "responseElements": None if read_only else _unless_too_large(outcome.response),
        "requestID": call.request_id,
        "readOnly": read_only or call.operation.startswith("AssumeRole"),
        "eventType": "AwsApiCall",
        **outcome.extra_fields,
    }


def _error_code(source: str, error: AwsError) -> str:
    """Return an error's code as published events show it; inferred for CloudHSM, CloudWatch and Logs."""
    if source == "ec2.amazonaws.com":
        return f"{'Server' if error.status >= 500 else 'Client'}.{QUERY_CODES.get(error.code, [error.code])[-1]}"
    if "AccessDenied" in error.code:
        return "AccessDenied"
    if source.startswith(("iam.", "sts.", "monitoring.")) and error.status < 500:
        return error.code.removesuffix("Exception").removesuffix("Error") + "Exception"
    return error.code


def _session_context(caller: Caller, session: Session) -> dict[str, Any]:
    issuer = {
        "type": "Role",
        "principalId": unique_identifier(caller.principal),
        "arn": caller.principal,
        "accountId": caller.account,
        "userName": caller.user.rpartition("/")[2],
    }
    created = f"{datetime.fromtimestamp(session.issued, UTC):%Y-%m-%dT%H:%M:%SZ}"
    attributes = {"creationDate": created, "mfaAuthenticated": "false"}
    return {"sessionIssuer": issuer if caller.is_role else {}, "attributes": attributes}


def _unless_too_large(content: Mapping[str, Any] | None) -> Mapping[str, Any] | None:
    if content and len(json.dumps(content, default=_json_default)) <= _MAX_FIELD_LENGTH:
        return content
    return None


def _json_default(value: object) -> str:
    if isinstance(value, datetime):
        return value.isoformat()
    return str(value)
