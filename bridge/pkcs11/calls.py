"""The state that the calls of a C program share: its login, its sessions and their operations under way."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from weakref import WeakKeyDictionary

from bridge.contract.requests import RequestContext
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.additions import ADDITIONS
from bridge.engine.attributes import Attributes
from bridge.engine.limits import MAX_PKCS11_SESSIONS
from bridge.engine.parameters import Oaep, Parameter, RsaAesKeyWrap
from bridge.engine.strictness import Strictness
from bridge.pkcs11.ciphers import Ciphering
from bridge.pkcs11.mechanisms import (
    AES_KEY_WRAP,
    LABELS,
    MAPPED_KEY_WRAPS,
    MECHANISMS,
    ONLY_STANDARD,
    STANDARD_MECHANISMS,
    Row,
    row_of,
)
from bridge.pkcs11.signatures import Digest, Signing
from bridge.pkcs11.values import long_bytes, long_of, parsed
from bridge.pkcs11.vendor_numbers import numbers_in

Operation = Digest | Signing | Ciphering

CODES: Mapping[ReturnCode, ReturnCode] = {
    ReturnCode.AEAD_DECRYPT_FAILED: ReturnCode.ENCRYPTED_DATA_INVALID,
    ReturnCode.PUBLIC_KEY_INVALID: ReturnCode.MECHANISM_PARAM_INVALID,
}
"""Codes that PKCS#11 2.40 has not, and what it says instead."""
_AVAILABILITY = "availability"

OF_KEY = {ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.KEY_HANDLE_INVALID}

_UNNAMED = WeakKeyDictionary[Session, dict[int, set[Attribute]]]()
"""For each program with ``standard``: the keys that it made, and the uses that CloudHSM's library would deny them."""


@contextmanager
def said(codes: Mapping[ReturnCode, ReturnCode]) -> Iterator[None]:
    """Give refusals the codes that PKCS#11 has for them."""
    try:
        yield
    except HsmError as error:
        raise renamed(error, codes) from None


def renamed(error: HsmError, codes: Mapping[ReturnCode, ReturnCode]) -> HsmError:
    """Return a refusal with the code that PKCS#11 has for it."""
    return HsmError(codes.get(error.code) or CODES.get(error.code, error.code), error.message)


@dataclass
class State:
    """The operations that a session has under way, and the keys that end with it.

    ``last`` is the operation that was begun last, after the name, mechanism and key that it was begun with: most
    programs ask for the same again. It is None if it cannot be used again. ``key`` has the handle and the attributes of
    the last key; only its type and size are read, which never change.
    """

    operations: dict[str, Operation] = field(default_factory=dict)
    last: tuple[tuple[object, ...], Operation] | None = None
    key: tuple[int, Attributes] | None = None
    found: list[int] | None = None
    keys: list[int] = field(default_factory=list)


class Calls:
    """The session with the HSM, which all connections of the program share, and the state of this one."""

    def __init__(self, served: RequestContext, options: Mapping[str, object]) -> None:
        """Begin for one connection, whose options ``behavior`` and ``configuration`` have words.

        The first has ``standard`` for what PKCS#11 has and CloudHSM's library refuses, ``certificates`` for
        certificates as objects, and ``availability`` for :func:`rules`. Older daemons ignore the second, which has
        ``no-address`` if no file says where the HSM is, ``no-check`` and ``no-retry``, and the key wrap mapping.
        """
        self._session: Session = served.session
        self._home = Path(served.home)
        self._numbers = numbers_in(self._home)
        behavior = _words(options, "behavior")
        if unknown := behavior - {"", "standard", "certificates", _AVAILABILITY}:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"HSMBRIDGE_PKCS11 is `standard` or not set, not {', '.join(sorted(unknown))!r}.",
            )
        self._wants_standard = "standard" in behavior
        self._standard = self._wants_standard and self._session.strictness is Strictness.OFF
        self._keeps_certificates = self._standard or "certificates" in behavior
        self._mechanisms = STANDARD_MECHANISMS if self._standard else MECHANISMS
        self._key_wrap = min(_words(options, "configuration") & MAPPED_KEY_WRAPS.keys(), default=None)
        self._states: dict[int, State] = {}
        self._unnamed = _UNNAMED.setdefault(self._session, {})
        if "no-address" in _words(options, "configuration") and "session" not in options:
            self._session.use_addition("no-configuration", "PKCS#11")

    def _use(self, name: str, detail: str, code: ReturnCode) -> None:
        """Record the use of an addition, which the strict mode refuses with this code."""
        with said({ADDITIONS[name].code: code}):
            self._session.use_addition(name, detail)

    def _refuse_as_aws(self, name: str, detail: str, code: ReturnCode, message: str) -> None:
        """Refuse what CloudHSM's library refuses, and PKCS#11 allows; with ``standard`` it is an addition."""
        if not self._wants_standard:
            raise HsmError(code, f"{message} HSMBRIDGE_PKCS11=standard allows it.")
        self._use(name, detail, code)

    def _used(self, key: int, use: Attribute) -> None:
        """Notice that a key does what its template did not name."""
        if use in self._unnamed.get(key, ()):
            self._use("standard-usage", f"no CKA_{use.name}", ReturnCode.KEY_FUNCTION_NOT_PERMITTED)

    def _state(self, session: int) -> State:
        if session not in self._states:
            if len(self._states) >= MAX_PKCS11_SESSIONS:
                raise HsmError(
                    ReturnCode.SESSION_COUNT, f"A program has at most {MAX_PKCS11_SESSIONS} sessions: close some."
                )
            self._states[session] = State()
        return self._states[session]

    def _parsed(self, template: tuple[object, ...]) -> dict[int, object]:
        """Return a template by our numbers of its attributes; raises as :func:`parsed`."""
        found = parsed(template)
        for theirs, ours in self._numbers.attributes.items():
            if isinstance(value := found.pop(theirs, None), bytes):
                self._use_numbers("CKA_CLOUDHSM_PARAMETER_SET")
                found[ours] = long_bytes(self._numbers.sets.get(long_of(value), 0))
        return found

    def _use_numbers(self, names: str) -> None:
        """Notice vendor numbers that hsmbridge chose, unless the home has AWS's header."""
        if self._numbers.are_ours:
            self._session.use_addition("own-header", names)

    def _mechanism(self, sent: tuple[object, ...]) -> tuple[Row, object]:
        match sent:
            case (int(number), parameter):
                if number == AES_KEY_WRAP and self._key_wrap:
                    self._session.use_addition("key-wrap-mapping", self._key_wrap)
                    return MECHANISMS[MAPPED_KEY_WRAPS[self._key_wrap]], parameter
                if number in ONLY_STANDARD:
                    name, advice = ONLY_STANDARD[number]
                    self._refuse_as_aws(name, f"mechanism 0x{number:x}", ReturnCode.MECHANISM_INVALID, advice)
                row = row_of(self._mechanisms, number)
                if isinstance(parameter, tuple):
                    parameter = self._translated(row.engine, parameter)
                return row, parameter
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "A mechanism is its number and its parameter.")

    def _translated(self, engine: MechanismType | None, parameter: tuple[object, ...]) -> tuple[object, ...]:
        """Return a parameter by our numbers."""
        match parameter:
            case (int(kdf), *others) if engine is MechanismType.ECDH1_DERIVE:
                if kdf in self._numbers.kdfs:
                    self._use_numbers("CKD_CLOUDHSM_X963_…_KDF")
                return (self._numbers.kdfs.get(kdf, kdf), *others)
            case (prf, tuple(data)) if engine is MechanismType.CLOUDHSM_SP800_108_COUNTER_KDF:
                # Labels are in AWS's public header, whose numbers are ours.
                if LABELS.isdisjoint(kind for kind, _ in data):
                    self._use_numbers("CK_SP800_108_…")
                    return prf, tuple((self._numbers.inputs.get(kind, kind), value) for kind, value in data)
        return parameter

    def _parameter(self, row: Row, sent: object, key: Attributes) -> Parameter | None:
        """Return the engine's parameter; raises ``MECHANISM_PARAM_INVALID``."""
        parameter = row.parameter(sent, key)
        if isinstance(parameter, Oaep | RsaAesKeyWrap):
            if parameter.hash != parameter.mgf_hash:
                self._session.use_addition("pkcs11-oaep-two-hashes")
            if parameter.label:
                self._session.use_addition("pkcs11-oaep-label")
        return parameter


def _words(options: Mapping[str, object], name: str) -> set[str]:
    return set(str(options.get(name, "")).lower().split(","))


def rules(options: Mapping[str, object]) -> Mapping[str, object]:
    """Return the rules of a program's session: with CloudHSM's availability check, keys that last are on two HSMs."""
    words = _words(options, "configuration")
    least = 2 if _AVAILABILITY in _words(options, "behavior") else 1 if "no-check" in words else None
    # The setting of clear extraction is the JCE's; here the row is secret-value.
    return {"min_hsms": least, "repeats": "no-retry" not in words, "exempt_from": "clear-keys"}


def active(name: str) -> HsmError:
    """Return the refusal of a second operation of the same name."""
    return HsmError(ReturnCode.OPERATION_ACTIVE, f"The session has begun to {name} already: finish that first.")


def not_begun(name: str) -> HsmError:
    """Return the refusal to go on with an operation that was not begun."""
    return HsmError(ReturnCode.OPERATION_NOT_INITIALIZED, f"The session has not begun to {name}.")
