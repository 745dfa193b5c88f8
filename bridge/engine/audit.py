"""The audit log's records: who did what, with which key or user, and what the HSM answered.

User guide, "cloudhsm-audit-log-reference". Nothing in a record is secret: it names keys by handles, and only users
that exist.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Literal

from bridge.engine.attributes import ObjectClass
from bridge.engine.errors import ReturnCode
from bridge.engine.objects import HsmObject
from bridge.engine.users import Actor

APPLIANCE_USER = "internal(APPLIANCE_USER)"
"""The role of the user that AWS synchronises HSMs with."""


class LogType(IntEnum):
    """Which details a record has; CloudHSM's name for that of sharing says nothing."""

    MINIMAL_LOG_ENTRY = 0
    MGMT_KEY_DETAILS_LOG = 1
    MGMT_USER_DETAILS_LOG = 2
    UNKNOWN_LOG_TYPE = 5


_KEY = LogType.MGMT_KEY_DETAILS_LOG
_USER = LogType.MGMT_USER_DETAILS_LOG


class Opcode(IntEnum):
    """The operation, without the prefix ``CN_``, and which details are recorded of it.

    CloudHSM's names, with its numbers as far as they are published. From 0x8000 on they are this emulator's: first for
    names that are published without a number, then for operations without a published name.
    """

    log_type: LogType

    def __new__(cls, number: int, log_type: LogType = LogType.MINIMAL_LOG_ENTRY) -> Opcode:
        """Make a member from its number, by which it is found."""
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


@dataclass(frozen=True)
class Event:
    """An event; handles are 0 for no key.

    Attributes:
        time: microseconds since 1970.
        session: the number of the session; 0 outside of any.
        actor: who was logged in to it when the operation began.
        key: the private or secret key.
        by: the key that wrapped or unwrapped, or that was derived from.
        user: the user that it was done to.
        response: 0, or why it was refused.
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
        certificates = self.opcode.name.startswith("CERT_AUTH_")
        return CommandType.CERT_AUTH_CMD if certificates else CommandType.MGMT_CMD


@dataclass(frozen=True)
class Record:
    """An event with its place in the log, counted from 0 without gaps.

    ``reboots`` tells how often the HSM had been switched on.
    """

    sequence: int
    reboots: int
    event: Event


class Entry:
    """An operation under way, which becomes one record, or one for each key that it imports.

    It is ``recorded`` once its record was written, or belongs to a transaction that has not failed.
    """

    def __init__(
        self, opcode: Opcode, session: int, actor: Actor | None, *, key: int = 0, by: int = 0, user: Actor | None = None
    ) -> None:
        """Begin with what the caller names; see :class:`Event`."""
        self.opcode = opcode
        self.user = user
        self.recorded = False
        self._session = session
        self._actor = actor
        self._by = by
        self._named = key, 0
        self._made: list[tuple[int, int]] = []

    def on(self, obj: HsmObject) -> None:
        """Name the key that the operation is done to."""
        self._named = _handles([obj])

    def makes(self, objects: Sequence[HsmObject]) -> None:
        """Name the new keys; imported ones have a record each."""
        apart = self.opcode is Opcode.CREATE_OBJECT
        self._made = [_handles([obj]) for obj in objects] if apart else [_handles(objects)]

    def events(self, time: int) -> list[Event]:
        """Return the records of a success at a time in microseconds; none for AWS's own logins."""
        if self.opcode is Opcode.LOGIN and self.user is not None and self.user.role.value == APPLIANCE_USER:
            return []
        return [self._event(time, *handles, 0) for handles in self._made or [self._named]]

    def refusal(self, time: int, code: ReturnCode) -> Event:
        """Return the record of a refusal, which names no new keys."""
        return self._event(time, *self._named, code)

    def _event(self, time: int, key: int, public_key: int, response: ReturnCode | Literal[0]) -> Event:
        return Event(self.opcode, time, self._session, self._actor, key, public_key, self._by, self.user, response)


def _handles(objects: Iterable[HsmObject]) -> tuple[int, int]:
    """Return the handles of the private or secret key and of the public one, each 0 if there is none."""
    key = public_key = 0
    for obj in objects:
        if obj.object_class is ObjectClass.PUBLIC_KEY:
            public_key = obj.handle
        else:
            key = obj.handle
    return key, public_key
