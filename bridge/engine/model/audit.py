"""The records of the audit log (user guide, "cloudhsm-audit-log-reference").

A record holds no secret: it names keys by their handles, and only users that exist.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Literal, NamedTuple

from bridge.engine.errors import ReturnCode
from bridge.engine.keys.attributes import ObjectClass
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.users import Actor, Role


class LogType(IntEnum):
    """The details that a record has; CloudHSM uses ``UNKNOWN_LOG_TYPE`` for sharing."""

    MINIMAL_LOG_ENTRY = 0
    MGMT_KEY_DETAILS_LOG = 1
    MGMT_USER_DETAILS_LOG = 2
    UNKNOWN_LOG_TYPE = 5


_KEY = LogType.MGMT_KEY_DETAILS_LOG
_USER = LogType.MGMT_USER_DETAILS_LOG


class Opcode(IntEnum):
    """An operation, without the prefix ``CN_``, and its log type.

    Names and numbers are CloudHSM's where they are published. From 0x8000 on the numbers are ours, and from 0x8100 on
    the names too.
    """

    log_type: LogType

    def __new__(cls, number: int, log_type: LogType = LogType.MINIMAL_LOG_ENTRY) -> Opcode:
        """Create a member whose value is the number alone."""
        opcode = int.__new__(cls, number)
        opcode._value_ = number
        opcode.log_type = log_type
        return opcode

    INIT_TOKEN = 0x1
    CREATE_USER = 0x3, _USER
    CREATE_CO = 0x4, _USER
    CHANGE_PSWD = 0x9, _USER
    LOGIN = 0xD, _USER
    LOGOUT = 0xE, _USER
    DESTROY_OBJECT = 0x11, _KEY
    SHARE_OBJECT = 0x12, LogType.UNKNOWN_LOG_TYPE
    GENERATE_KEY = 0x17, _KEY
    GENERATE_KEY_PAIR = 0x19, _KEY
    WRAP_KEY = 0x1A, _KEY
    UNWRAP_KEY = 0x1B, _KEY
    NIST_AES_WRAP = 0x1E, _KEY
    INIT_DONE = 0x95
    DELETE_USER = 0xA1, _USER
    EXTRACT_MASKED_OBJECT_USER = 0xF0, _KEY
    INSERT_MASKED_OBJECT_USER = 0xF1, _KEY
    CREATE_APPLIANCE_USER = 0xFC, _USER

    CLOSE_SESSION = 0x8001
    SET_M_VALUE = 0x8003
    GET_TOKEN = 0x8004
    DELETE_TOKEN = 0x8006
    CREATE_OBJECT = 0x8007, _KEY
    MODIFY_OBJECT = 0x8008, _KEY
    TOMBSTONE_OBJECT = 0x8009, _KEY
    DERIVE_KEY = 0x800A, _KEY
    CERT_AUTH_STORE_CERT = 0x8012

    CONFIGURE = 0x8100
    REGISTER_QUORUM_KEY = 0x8101, _USER
    REGISTER_MFA_KEY = 0x8102, _USER
    DEREGISTER_MFA_KEY = 0x8103, _USER
    GET_MFA_TOKEN = 0x8104
    SET_TOKEN_TIMEOUT = 0x8105
    CERT_AUTH_REMOVE_CERT = 0x8106
    CERT_AUTH_SET_ENFORCEMENT = 0x8107
    EXTRACT_MASKED_USER = 0x8108, _USER
    INSERT_MASKED_USER = 0x8109, _USER
    LIST_TOKENS = 0x810A
    FIND_OBJECTS = 0x8110
    GET_ATTRIBUTES = 0x8111, _KEY
    SIGN = 0x8120, _KEY
    VERIFY = 0x8121, _KEY
    ENCRYPT = 0x8122, _KEY
    DECRYPT = 0x8123, _KEY
    GENERATE_RANDOM = 0x8124


class CommandType(IntEnum):
    """The kind of a command, without the prefix ``CN_``."""

    MGMT_CMD = 0x0
    CERT_AUTH_CMD = 0x9


class Event(NamedTuple):
    """An event; handles are 0 for no key.

    Attributes:
        time: microseconds since 1970.
        session: the number of the session; 0 outside of any.
        actor: the user who was logged in when the operation began.
        key: the private or secret key.
        by: the wrapping, unwrapping or base key.
        user: the target of the operation.
        response: 0, or the code of the refusal.
    """

    opcode: Opcode
    time: int
    session: int = 0
    actor: Actor | None = None
    key: int = 0
    public_key: int = 0
    by: int = 0
    user: Actor | None = None
    response: ReturnCode | Literal[0] = 0

    @property
    def command_type(self) -> CommandType:
        """The kind of command."""
        if self.opcode.name.startswith("CERT_AUTH_"):
            return CommandType.CERT_AUTH_CMD
        return CommandType.MGMT_CMD


@dataclass(frozen=True)
class Record:
    """An event with its position in the log, from 0 without gaps, and the number of times that the HSM had started."""

    sequence: int
    reboots: int
    event: Event


class _Handles(NamedTuple):
    """The handles of a private or secret key and of a public one, each 0 if there is none."""

    key: int
    public_key: int


class Entry:
    """A running operation, which becomes one record, or one for each key that it imports.

    ``recorded`` is true once its record is written, or is part of a committed transaction.
    """

    def __init__(
        self, opcode: Opcode, session: int, actor: Actor | None, *, key: int = 0, by: int = 0, user: Actor | None = None
    ) -> None:
        self.opcode = opcode
        self.user = user
        self.recorded = False
        self._session = session
        self._actor = actor
        self._by = by
        self._key = _Handles(key, 0)
        self._new_keys: list[_Handles] = []

    def set_key(self, obj: HsmObject) -> None:
        """Set the key that the operation works on."""
        self._key = _handles([obj])

    def set_new_keys(self, objects: Sequence[HsmObject]) -> None:
        """Set the new keys; each imported key gets its own record."""
        if self.opcode is Opcode.CREATE_OBJECT:
            self._new_keys = [_handles([obj]) for obj in objects]
        else:
            self._new_keys = [_handles(objects)]

    def set_new_certificate(self, certificate: Certificate) -> None:
        """Set a new certificate, which the log names like a key."""
        self._new_keys = [_Handles(certificate.handle, 0)]

    def events(self, time: int) -> list[Event]:
        """Return the events of a success at a time in microseconds; none for AWS's own logins."""
        if self.opcode is Opcode.LOGIN and self.user is not None and self.user.role is Role.APPLIANCE_USER:
            return []
        return [self._event(time, handles, response=0) for handles in self._new_keys or [self._key]]

    def refusal(self, time: int, code: ReturnCode) -> Event:
        """Return the event of a refusal, which names no new keys."""
        return self._event(time, self._key, response=code)

    def _event(self, time: int, handles: _Handles, response: ReturnCode | Literal[0]) -> Event:
        key, public_key = handles
        return Event(self.opcode, time, self._session, self._actor, key, public_key, self._by, self.user, response)


def _handles(objects: Iterable[HsmObject]) -> _Handles:
    key = 0
    public_key = 0
    for obj in objects:
        if obj.object_class is ObjectClass.PUBLIC_KEY:
            public_key = obj.handle
        else:
            key = obj.handle
    return _Handles(key, public_key)
