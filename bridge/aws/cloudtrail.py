"""The log of calls in CloudTrail's format, one JSON object per line.

CloudTrail user guide, "cloudtrail-event-reference-record-contents"; CloudHSM user guide,
"get-api-logs-using-cloudtrail".
"""

from __future__ import annotations

import json
import logging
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
from bridge.aws.http.wire_formats import query_codes
from bridge.server.log_rotation import SharedFile
from bridge.system.disks import free_bytes

_log = logging.getLogger(__name__)

_READ_ONLY = re.compile("Derive|Describe|Filter|Get|List|(?:En|De)(?:crypt|capsulate)|ReEncrypt|Generate|Sign|Verify")
"""Prefixes of read-only operations, whose responses are not logged."""

_MIN_FREE_BYTES = 1024 * 1024  # on the disk, to store a change and its event
_UUID_WITH_TIME = 7
_MAX_FIELD_LENGTH = 100_000  # CloudTrail omits larger fields


class TrailFile:
    """The log file, which is rotated when it grows too large."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file = SharedFile(path)

    def record(self, call: Call, outcome: Outcome) -> None:
        """Log a call.

        Raises:
            AwsError: ``InternalFailure`` if the log cannot be written.
        """
        self._append(_event(call, outcome))

    def require_room(self, operation: str) -> None:
        """Check before a change that there is room to log it.

        Raises:
            AwsError: ``InternalFailure`` if the disk is too full.
        """
        if _READ_ONLY.match(operation):
            return  # if logging fails, the caller just gets no response

        free = free_bytes(self._path.parent)
        if free is not None and free < _MIN_FREE_BYTES:
            raise _log_failure(f"the disk that holds {self._path.parent} is full")

    def record_service_event(self, source: str, place: Place, name: str, fields: Mapping[str, Any]) -> None:
        """Log an action of the service itself, such as ``DeleteKey``. ``fields`` have CloudTrail's names."""
        event = {
            **_common_fields(place, source, name),
            "userIdentity": {"accountId": place.account, "invokedBy": "AWS Internal"},
            "sourceIPAddress": "AWS Internal",
            "userAgent": "AWS Internal",
            "requestParameters": None,
            **fields,
        }
        with suppress(AwsError):  # the action is done, and no caller is waiting
            self._append(event)

    def _append(self, event: Mapping[str, Any]) -> None:
        try:
            self._file.append(json.dumps(event, default=_json_default).encode())
        except OSError as error:
            raise _log_failure(error.strerror or str(error)) from None

    def events(self, text: str) -> Iterator[Mapping[str, Any]]:
        """Yield the events that contain a text, newest first, and then the oldest event in the log."""
        line = ""
        for path in sorted(self._path.parent.glob(f"{self._path.name}*")):
            for line in reversed(path.read_text("utf-8").splitlines()):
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
        "eventID": str(uuid.uuid7()),  # see time_of
        "readOnly": False,
        "eventType": "AwsServiceEvent",
        "managementEvent": True,
        "recipientAccountId": place.account,
    }


def _event(call: Call, outcome: Outcome) -> dict[str, Any]:
    event = _common_fields(call.place, outcome.source, call.operation)
    event["userIdentity"] = _user_identity(call.caller)
    event["sourceIPAddress"] = call.client.address
    event["userAgent"] = call.client.agent

    if outcome.error:
        event["errorCode"] = _error_code(outcome.source, outcome.error)
        event["errorMessage"] = outcome.error.message

    if event.get("errorCode") in ("AccessDenied", "ThrottlingException"):
        event["requestParameters"] = None
    else:
        event["requestParameters"] = _unless_too_large(outcome.request)

    read_only = _READ_ONLY.match(call.operation) is not None
    if not read_only:
        event["responseElements"] = _unless_too_large(outcome.response)

    event["requestID"] = call.request_id
    event["readOnly"] = read_only or call.operation.startswith("AssumeRole")
    event["eventType"] = "AwsApiCall"
    event.update(outcome.extra_fields)
    return event


def _user_identity(caller: Caller) -> dict[str, object]:
    identity: dict[str, object] = {
        "type": _identity_type(caller),
        "principalId": caller.identifier,
        "arn": caller.arn,
        "accountId": caller.account,
        "accessKeyId": caller.access_key,
    }
    if not caller.is_role:
        identity["userName"] = caller.user
    if caller.session and caller.access_key:
        identity["sessionContext"] = _session_context(caller, caller.session)
    return identity


def _identity_type(caller: Caller) -> str:
    if caller.is_role:
        return "AssumedRole"
    if caller.web_identity:
        return "WebIdentityUser"
    return "IAMUser"


def _error_code(source: str, error: AwsError) -> str:
    """Return an error's code as published events show it; inferred for CloudHSM, CloudWatch and Logs."""
    if source == "ec2.amazonaws.com":
        side = "Server" if error.status >= 500 else "Client"
        return f"{side}.{query_codes(error.code).ec2}"

    if "AccessDenied" in error.code:
        return "AccessDenied"
    if source.startswith(("iam.", "sts.", "monitoring.")) and error.status < 500:
        return error.code.removesuffix("Exception").removesuffix("Error") + "Exception"
    return error.code


def _session_context(caller: Caller, session: Session) -> dict[str, Any]:
    issuer = {}
    if caller.is_role:
        issuer = {
            "type": "Role",
            "principalId": unique_identifier(caller.principal),
            "arn": caller.principal,
            "accountId": caller.account,
            "userName": caller.user.rpartition("/")[2],
        }

    created = f"{datetime.fromtimestamp(session.issued, UTC):%Y-%m-%dT%H:%M:%SZ}"
    attributes = {"creationDate": created, "mfaAuthenticated": "false"}
    return {"sessionIssuer": issuer, "attributes": attributes}


def _unless_too_large(content: Mapping[str, Any] | None) -> Mapping[str, Any] | None:
    if content and len(json.dumps(content, default=_json_default)) <= _MAX_FIELD_LENGTH:
        return content
    return None


def _json_default(value: object) -> str:
    if isinstance(value, datetime):
        return value.isoformat()
    return str(value)


def time_of(event: Mapping[str, Any]) -> float:
    """Return when an event was logged. Its ``eventTime`` has whole seconds, but an ID of version 7 has milliseconds."""
    identifier = uuid.UUID(event["eventID"])
    if identifier.version == _UUID_WITH_TIME:
        return identifier.time / 1000
    return datetime.fromisoformat(event["eventTime"]).timestamp()
