"""Records of the audit log as CloudWatch shows them (user guide, "interpreting-audit-logs")."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

from bridge.engine.errors import ReturnCode
from bridge.engine.model.audit import Event, LogType, Opcode, Record
from bridge.engine.model.users import Role
from bridge.quoting import printable

_USER_TYPES = {
    Role.CRYPTO_USER: "CN_CRYPTO_USER (1)",
    Role.ADMIN: "CN_CRYPTO_OFFICER (2)",
    Role.APPLIANCE_USER: "CN_APPLIANCE_USER (5)",
    Role.UNACTIVATED_ADMIN: "CN_CRYPTO_PRE_OFFICER (6)",
}

_NO_SUCH_USER = "157:HSM Error: user isn't initialized or user with this name doesn't exist"
_WRONG_PASSWORD = "163:HSM Error: RET_USER_LOGIN_FAILURE"  # noqa: S105 - a message

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def format_record(record: Record) -> str:
    """Return a record in the layout of CloudWatch, with an empty line at its end."""
    return "".join(f"{line}\n" for line in _lines(record))


def event_time(event: Event) -> datetime:
    """Return the time of an event."""
    return _EPOCH + timedelta(microseconds=event.time)


def response_name(response: int) -> str:
    """Return the PKCS#11 name of a response."""
    if response:
        return f"CKR_{ReturnCode(response).name}"
    return "CKR_OK"


def _lines(record: Record) -> Iterator[str]:
    event = record.event
    yield f"Time: {event_time(event):%m/%d/%y %H:%M:%S.%f}, usecs:{event.time}"
    yield f"Sequence No : 0x{record.sequence:x}"
    yield f"Reboot counter : 0x{record.reboots:x}"
    yield f"Command Type(hex) : CN_{event.command_type.name} (0x{event.command_type:x})"
    yield f"Opcode : CN_{event.opcode.name} (0x{event.opcode:x})"
    yield f"Session Handle : 0x{event.session:x}"
    yield f"Response : {format_response(event)}"
    yield f"Log type : {event.opcode.log_type.name} ({event.opcode.log_type:d})"

    if event.opcode.log_type is LogType.MGMT_KEY_DETAILS_LOG:
        yield f"Priv/Secret Key Handle : {event.key}"
        yield f"Public Key Handle : {event.public_key}"
    elif event.opcode.log_type is LogType.MGMT_USER_DETAILS_LOG:
        user = event.user or event.actor
        if user is not None:
            yield f"User Name : {printable(user.name)}"
            yield f"User Type : {_USER_TYPES[user.role]}"


def format_response(event: Event) -> str:
    """Return the response in AWS's words, where they are known; otherwise the code of PKCS#11."""
    if not event.response:
        return "0:HSM Return: SUCCESS"
    if event.opcode is Opcode.LOGIN and event.response is ReturnCode.PIN_INCORRECT:
        if event.user is None:
            return _NO_SUCH_USER
        return _WRONG_PASSWORD
    return f"{int(event.response)}:HSM Error: {response_name(event.response)}"
