"""PKCS#11's calls for token information, mechanisms, login and sessions.

A session is a number that the native module chose; its lowest bit is set if it may write. 0 stands for the slot.
"""

from __future__ import annotations

from contextlib import suppress

from bridge.contract.failed_calls import record_if_finding
from bridge.contract.remedies import for_c_program
from bridge.engine import Attribute, HsmError, ReturnCode, Role, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.programs import Request
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MAX_PKCS11_SESSIONS, MIN_PASSWORD_LENGTH
from bridge.engine.operations.marks import operation
from bridge.pkcs11.attributes import long_bytes
from bridge.pkcs11.constants import CK_UNAVAILABLE_INFORMATION, CkfToken, Ckr, Cks, Cku
from bridge.pkcs11.crypto_operations import Operations
from bridge.pkcs11.mechanisms import find_mechanism
from bridge.pkcs11.objects import ObjectCalls
from bridge.pkcs11.program_state import READ_WRITE_BIT, SessionState

_SLOT = 0
_TOKEN_FLAGS = CkfToken.RNG | CkfToken.LOGIN_REQUIRED | CkfToken.TOKEN_INITIALIZED
_LABEL = "hsm1"
_MANUFACTURER = "CloudHSM"
_MODEL = "LS2"
_HARDWARE = (5, 4)
_FIRMWARE = (10, 23)
_NO_TIME = b" " * 16

_CODE_NAMES = {int(code): f"CKR_{code.name}" for code in (*ReturnCode, *Ckr)}
_MAX_FUNCTION = 24  # characters; Cryptoki has no longer name

_PIN_WITHOUT_USER = "The PIN is user:password, of a crypto user."
_ANSWERS = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE, ReturnCode.USER_ALREADY_LOGGED_IN)
"""Correct programs get these codes."""

_OPTIONAL_FUNCTIONS = frozenset(
    {
        "C_GetObjectSize",
        "C_GetOperationState",
        "C_SeedRandom",
        "C_WaitForSlotEvent",
    }
)
"""Libraries such as SunPKCS11 and NSS try these on any module, and need no answer."""


class Application(ObjectCalls, Operations):
    """All calls of a C program over one connection."""

    def describe(self, _session: int) -> bytes:
        """Return the cluster's ``CK_TOKEN_INFO``; the module adds its session counts."""
        serial = self._session.token_serial().hex().upper()
        flags = _TOKEN_FLAGS
        if self._standard:
            flags |= CkfToken.USER_PIN_INITIALIZED  # NSS needs it, and AWS's library does not set it
        versions = _HARDWARE + _FIRMWARE

        texts = f"{_LABEL:32}{_MANUFACTURER:32}{_MODEL:16}{serial:16.16}".encode()
        numbers = (
            flags,
            MAX_PKCS11_SESSIONS,  # ulMaxSessionCount
            0,  # ulSessionCount
            MAX_PKCS11_SESSIONS,  # ulMaxRwSessionCount
            0,  # ulRwSessionCount
            MAX_PASSWORD_LENGTH,  # ulMaxPinLen
            MIN_PASSWORD_LENGTH,  # ulMinPinLen
            CK_UNAVAILABLE_INFORMATION,  # ulTotalPublicMemory
            CK_UNAVAILABLE_INFORMATION,  # ulFreePublicMemory
            CK_UNAVAILABLE_INFORMATION,  # ulTotalPrivateMemory
            CK_UNAVAILABLE_INFORMATION,  # ulFreePrivateMemory
        )
        return texts + b"".join(map(long_bytes, numbers)) + bytes(versions) + _NO_TIME

    @operation(quick=True)
    def mechanisms(self, _session: int) -> list[int]:
        """Return the numbers of all mechanisms."""
        return [int(number) for number in self._mechanisms]

    @operation(quick=True)
    def mechanism(self, _session: int, number: int) -> list[int]:
        """Return the key sizes and the flags of a mechanism."""
        row = find_mechanism(self._mechanisms, number, NO_FINDING)  # the program only asks
        return [*row.sizes, row.flags]

    def callback(self, _session: int) -> None:
        """Record a session with a callback, which the module accepts only with ``standard``."""
        self._record_finding("standard-sessions", "a callback")

    def refused(self, _session: int, name: str, detail: str) -> None:
        """Record a call that the module has refused by itself."""
        if detail not in _OPTIONAL_FUNCTIONS:
            self._session.record_refusal(name, detail, NOWHERE, None)
            self._session.record_clue(
                ClueKind.MESSAGE, "", NOWHERE
            )  # so that the next message is not taken for its own

    @operation(quick=True)
    def failed(self, _session: int, function: str, code: int) -> None:
        """Record a call that has failed without a finding, in the module or here."""
        error = _CODE_NAMES.get(code, hex(code))
        self._session.record_failure(function[:_MAX_FUNCTION], error, Place(program=self._program_name))

    def login(self, session: int, user_type: int, pin: bytes) -> None:
        """Log a crypto user in, whose PIN is ``user:password``.

        The module logs in for the slot when it has lost its daemon. The program then has handles from the old one.

        Raises:
            HsmError: ``USER_TYPE_INVALID`` unless the type is ``CKU_USER``; ``USER_ALREADY_LOGGED_IN``, or
                ``USER_ANOTHER_ALREADY_LOGGED_IN`` for ``CKU_SO``; ``PIN_INCORRECT`` if the PIN names no user;
                and like :meth:`Session.login`.
        """
        if user_type == Cku.SO and self._session.logged_in:
            raise HsmError(ReturnCode.USER_ANOTHER_ALREADY_LOGGED_IN, "A crypto user is logged in already.")
        if user_type != Cku.USER:
            finding = "not-permitted" if user_type == Cku.SO else NO_FINDING
            raise HsmError(
                ReturnCode.USER_TYPE_INVALID,
                "Crypto users log in here, with CKU_USER.",
                finding=finding,
                detail="CKU_SO",
            )

        name, colon, password = pin.partition(b":")
        try:
            user = name.decode()
        except UnicodeDecodeError:
            user = ""

        if self._session.logged_in and not self._session.is_restarting:
            self._note(Request.LOGIN, hash(user), "C_Login")
            raise HsmError(ReturnCode.USER_ALREADY_LOGGED_IN, "A user is logged in to this slot already.")
        if not colon or not user:
            raise HsmError(ReturnCode.PIN_INCORRECT, _PIN_WITHOUT_USER)
        self._session.login(Role.CRYPTO_USER, user, password)

        # Nothing is noted before a login.
        if self._is_initializing:
            self._is_initializing = False
            self._note(Request.CONNECTION, 1, "C_Initialize")
        self._note(Request.LOGIN, hash(user), "C_Login")
        if session == _SLOT:
            self._keys.has_any_handle = True

    def logout(self, _session: int) -> None:
        """Log out of all sessions."""
        for state in self._states.values():
            for key in state.keys:
                self._keys.forget(key)
        self._states.clear()
        self._session.logout()

    def leave(self, _session: int) -> None:
        """Log out, because the program's last session has ended."""
        if self._session.logged_in:
            self.logout(_session)

    @operation(quick=True)
    def state(self, session: int) -> int:
        """Return the ``CKS_`` number of a session."""
        if session & READ_WRITE_BIT:
            state = Cks.RW_USER_FUNCTIONS if self._session.logged_in else Cks.RW_PUBLIC_SESSION
        else:
            state = Cks.RO_USER_FUNCTIONS if self._session.logged_in else Cks.RO_PUBLIC_SESSION
        return int(state)

    def close_session(self, session: int) -> None:
        """End a session, and destroy the session keys that it made."""
        state = self._states.pop(session, SessionState())
        for key in state.keys:
            with suppress(HsmError):  # it was destroyed, or lost at logout
                if not self._session.attributes(key)[Attribute.TOKEN]:
                    self._note(Request.ABANDONED_KEY, key, "C_CloseSession")
                    self._session.destroy(key)
            self._keys.forget(key)


def record_error(session: Session, method: str, error: HsmError) -> None:
    """Record the finding of a refused request, and its message, for which PKCS#11 has no room.

    The module reports other failures, because it knows the function.
    """
    record_if_finding(session, error)
    code = _CODE_NAMES[error.code]
    with suppress(HsmError):  # the home itself may be gone
        if error.message == _PIN_WITHOUT_USER:
            session.record_clue(ClueKind.PIN_WITHOUT_USER, "", NOWHERE)
        elif error.code not in _ANSWERS and method != "mechanism":
            session.record_clue(ClueKind.MESSAGE, f"{code}: {for_c_program(error.message)}", NOWHERE)
        if error.code is ReturnCode.DEVICE_REMOVED:  # the module ends its connection on this answer
            session.record_failure("PKCS#11", code, NOWHERE)
