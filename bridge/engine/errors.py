"""The one error type of the engine, with PKCS#11 return codes as its codes."""

from __future__ import annotations

from enum import IntEnum
from typing import override

from bridge.quoting import message_line

NO_FINDING = ""
"""The decision that no rule of CloudHSM causes an error: any provider has it too, or it is hsmbridge's own."""


class ReturnCode(IntEnum):
    """Return codes of PKCS#11 v3.1, section 6.1, without the ``CKR_`` prefix."""

    GENERAL_ERROR = 0x05
    FUNCTION_FAILED = 0x06
    ARGUMENTS_BAD = 0x07
    ATTRIBUTE_READ_ONLY = 0x10
    ATTRIBUTE_SENSITIVE = 0x11
    ATTRIBUTE_TYPE_INVALID = 0x12
    ATTRIBUTE_VALUE_INVALID = 0x13
    ACTION_PROHIBITED = 0x1B
    DATA_INVALID = 0x20
    DATA_LEN_RANGE = 0x21
    DEVICE_ERROR = 0x30
    DEVICE_MEMORY = 0x31
    DEVICE_REMOVED = 0x32
    ENCRYPTED_DATA_INVALID = 0x40
    ENCRYPTED_DATA_LEN_RANGE = 0x41
    AEAD_DECRYPT_FAILED = 0x42
    FUNCTION_NOT_SUPPORTED = 0x54
    KEY_HANDLE_INVALID = 0x60
    KEY_SIZE_RANGE = 0x62
    KEY_TYPE_INCONSISTENT = 0x63
    KEY_FUNCTION_NOT_PERMITTED = 0x68
    KEY_NOT_WRAPPABLE = 0x69
    KEY_UNEXTRACTABLE = 0x6A
    MECHANISM_INVALID = 0x70
    MECHANISM_PARAM_INVALID = 0x71
    OBJECT_HANDLE_INVALID = 0x82
    OPERATION_ACTIVE = 0x90
    OPERATION_NOT_INITIALIZED = 0x91
    PIN_INCORRECT = 0xA0
    PIN_INVALID = 0xA1
    PIN_LEN_RANGE = 0xA2
    PIN_LOCKED = 0xA4
    SESSION_CLOSED = 0xB0
    SESSION_COUNT = 0xB1
    SESSION_HANDLE_INVALID = 0xB3
    SESSION_READ_ONLY = 0xB5
    SIGNATURE_INVALID = 0xC0
    SIGNATURE_LEN_RANGE = 0xC1
    TEMPLATE_INCOMPLETE = 0xD0
    TEMPLATE_INCONSISTENT = 0xD1
    TOKEN_NOT_PRESENT = 0xE0
    TOKEN_WRITE_PROTECTED = 0xE2
    UNWRAPPING_KEY_HANDLE_INVALID = 0xF0
    UNWRAPPING_KEY_TYPE_INCONSISTENT = 0xF2
    WRAPPED_KEY_INVALID = 0x110
    WRAPPED_KEY_LEN_RANGE = 0x112
    WRAPPING_KEY_HANDLE_INVALID = 0x113
    WRAPPING_KEY_TYPE_INCONSISTENT = 0x115
    USER_ALREADY_LOGGED_IN = 0x100
    USER_NOT_LOGGED_IN = 0x101
    USER_TYPE_INVALID = 0x103
    USER_ANOTHER_ALREADY_LOGGED_IN = 0x104
    CURVE_NOT_SUPPORTED = 0x140
    PUBLIC_KEY_INVALID = 0x1B9
    # Vendor-defined, after the number with which CloudHSM's HSM answers when it is saturated.
    DEVICE_BUSY = 0x8000_00BB
    # Vendor-defined: quorum authentication, which PKCS#11 lacks.
    QUORUM_REQUIRED = 0x8000_0101
    QUORUM_FAILED = 0x8000_0102


class Picklable(Exception):
    """The base of exceptions whose constructor does not take their ``args``, which pickle would pass.

    A process pool waits for ever if it cannot unpickle a worker's exception.
    """

    @override
    def __reduce__(self) -> tuple[object, ...]:
        return _rebuild, (type(self), *self.args), vars(self)


def _rebuild(kind: type[Exception], *args: object) -> Exception:
    return kind.__new__(kind, *args)


class HsmError(Picklable):
    """A refusal by the HSM.

    The message names the key, attribute or limit, and the remedy. It is one printable line without key bytes, passwords
    or plaintext, so every door may show it.

    Attributes:
        finding: the rule of CloudHSM that the report names for it, or :data:`NO_FINDING`. With None, the code decides;
            :mod:`bridge.engine.findings.rules.refusals` lists the codes that cannot.
        detail: of the finding, such as an algorithm; with None, the report shows the code.
        is_recorded: whether the report has it already, so that no door records it again.
    """

    def __init__(
        self,
        code: ReturnCode,
        message: str,
        *,
        finding: str | None = None,
        detail: str | None = None,
        is_recorded: bool = False,
    ) -> None:
        self.code = code
        self.finding = finding
        self.detail = detail
        self.is_recorded = is_recorded
        self.message = message_line(message)
        super().__init__(self.message)
