"""The state that a C program's calls share: its options, its sessions and their active operations."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from bridge.contract.failed_calls import record_if_finding
from bridge.contract.request_dispatch import RequestContext
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.places import ANY_FUNCTION, NOWHERE, Place, place_as_fields
from bridge.engine.findings.programs import Request
from bridge.engine.findings.rules.pkcs11 import RULES
from bridge.engine.findings.rules.refusals import restated
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.keys.attributes import Attributes
from bridge.engine.limits import MAX_PKCS11_SESSIONS, MIN_KEY_COPIES
from bridge.engine.mechanisms.parameters import Gcm, Oaep, Parameter, RsaAesKeyWrap
from bridge.engine.model.settings import ClientSwitches
from bridge.pkcs11 import mechanisms, parameters
from bridge.pkcs11.attributes import long_bytes, parse_long, parse_template
from bridge.pkcs11.ciphers import Ciphering
from bridge.pkcs11.constants import Ckd
from bridge.pkcs11.mechanisms import Row
from bridge.pkcs11.program_keys import keys_of
from bridge.pkcs11.signatures import Digest, Signing
from bridge.pkcs11.vendor_numbers import numbers_in

Operation = Digest | Signing | Ciphering

# Replacements for codes that PKCS#11 2.40 lacks.
_CODES_2_40: Mapping[ReturnCode, ReturnCode] = {
    ReturnCode.AEAD_DECRYPT_FAILED: ReturnCode.ENCRYPTED_DATA_INVALID,
    ReturnCode.PUBLIC_KEY_INVALID: ReturnCode.MECHANISM_PARAM_INVALID,
}
_AVAILABILITY = "availability"

KEY_CODES = {ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.KEY_HANDLE_INVALID}
READ_WRITE_BIT = 1  # in the number of a session
ONLY_PATH = 1  # the module knows no callers, so the whole program is one path

_MAX_PROGRAM_NAME = 128
_ALLOWED_BY_STANDARD = frozenset(rule.name for rule in RULES if rule.effect is Effect.REFUSE)
_STANDARD_KDFS = range(Ckd.SHA1_KDF, Ckd.SHA512_KDF + 1)


@contextmanager
def map_codes(codes: Mapping[ReturnCode, ReturnCode]) -> Iterator[None]:
    """Replace the codes of refusals by those that PKCS#11 specifies."""
    try:
        yield
    except HsmError as error:
        raise with_mapped_code(error, codes) from None


def with_mapped_code(error: HsmError, codes: Mapping[ReturnCode, ReturnCode]) -> HsmError:
    """Return a refusal with the code that PKCS#11 specifies."""
    return restated(error, code=codes.get(error.code) or _CODES_2_40.get(error.code))


@dataclass
class SessionState:
    """The state of one PKCS#11 session."""

    operations: dict[str, Operation] = field(default_factory=dict)  # the active ones, by name
    last: tuple[tuple[object, ...], Operation] | None = None  # the last reusable one, after its name, mechanism and key
    key: int = 0  # the handle of the last key
    key_attributes: Attributes | None = None  # of that key; only its type and size are read, which never change
    found: list[int] | None = None  # the remaining results of a search
    private_keys: Sequence[int] = ()  # the results of its last search for all of them
    keys: set[int] = field(default_factory=set)  # the session keys that it has created


class Calls:
    """The base of all calls: the HSM session that a program's connections share, and this connection's state."""

    def __init__(self, served: RequestContext, options: Mapping[str, object]) -> None:
        """Set up one connection from two options of ``hello``, each a list of words.

        ``behavior``: ``standard`` allows what PKCS#11 has and CloudHSM's library refuses; ``certificates``;
        ``availability``. ``configuration``: ``no-address`` (no file names the HSM), ``no-check``, ``no-retry``, the key
        wrap mapping, and from a tree ``component=NAME`` with its switches and ``system=NAME``.
        The option ``program`` ends with the program's name, after a space.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown word in ``behavior``.
        """
        self._session: Session = served.session
        self._home = Path(served.home)
        self._numbers = numbers_in(self._home)

        behavior = _words(options, "behavior")
        configuration = _words(options, "configuration")
        if unknown := ", ".join(sorted(behavior - {"", "standard", "certificates", _AVAILABILITY})):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"HSMBRIDGE_PKCS11 is `standard` or not set, not {unknown!r}.",
                finding=NO_FINDING,
            )

        self._standard = "standard" in behavior
        self._stores_certificates = self._standard or "certificates" in behavior
        self._mechanisms = mechanisms.MECHANISMS
        if self._standard:
            self._mechanisms = mechanisms.STANDARD_MECHANISMS
        self._key_wrap = min(configuration & mechanisms.MAPPED_KEY_WRAPS.keys(), default=None)
        self._retries = "no-retry" not in configuration
        self._is_openssl_engine = "component=dyn" in configuration

        self._states: dict[int, SessionState] = {}
        self._keys = keys_of(self._session)
        self._work: Work | None = None
        self._has_finding = False
        self._program_name = _program_name(options)
        self._is_initializing = "session" not in options

        if self._is_openssl_engine:
            self._keys.has_any_handle = True  # its reference files name keys across runs, as AWS's do
        if "no-address" in configuration and self._is_initializing:
            self._session.record_finding("no-configuration", "PKCS#11")

    @contextmanager
    def _attempt(self, work: Work | None) -> Iterator[None]:
        """Record the block's refusal, if the engine has not, as one of this work. The block may refine ``_work``."""
        self._work = work
        self._has_finding = False
        try:
            yield
        except HsmError as error:
            record_if_finding(self._session, error, self._work)
            raise
        finally:
            self._work = None

    def _record_finding(self, name: str, detail: str = "", code: ReturnCode | None = None) -> None:
        """Record a finding, which the strict mode refuses with this code, or else with the finding's own."""
        self._has_finding = True
        with map_codes({FINDINGS[name].code: code or FINDINGS[name].code}):
            self._session.record_finding(name, detail, NOWHERE, self._work)

    def _note(self, request: Request, subject: int, function: str) -> None:
        """Note a request for the report on habits."""
        self._session.note_request(request, subject, ONLY_PATH, self._place_of(function))

    def _place_of(self, function: str) -> Place:
        return Place(program=self._program_name, function=function)

    def _refuse_as_aws(self, name: str, detail: str, code: ReturnCode, message: str) -> None:
        """Record what PKCS#11 allows and AWS does not, and refuse it unless the program runs with ``standard``."""
        if not self._standard:
            raise HsmError(code, f"{message} HSMBRIDGE_PKCS11=standard allows it.", finding=name, detail=detail)
        self._record_finding(name, detail)

    def _is_refused(self, name: str) -> bool:
        """Return whether the strict mode refuses a finding of PKCS#11 to this program."""
        return not self._standard and self._session.strictness.refuses(name)

    def _key_attributes(self, key: int, row: str = "foreign-handle") -> Attributes:
        """Return the attributes of a key that a call names, and record it if the library never gave out its handle.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if the user has no such key.
        """
        attributes = self._session.attributes(key)
        if key not in self._keys.handles and not self._keys.has_any_handle:
            self._record_finding(row)
        return attributes

    def _record_use(self, key: int, use: Attribute) -> None:
        """Record a finding if a key is used in a way that its template did not name."""
        if use in self._keys.implicit_uses.get(key, ()):
            row = "standard-usage" if self._standard else "secret-usage"
            self._record_finding(row, f"no CKA_{use.name}", ReturnCode.KEY_FUNCTION_NOT_PERMITTED)

    def _state(self, session: int) -> SessionState:
        if session not in self._states:
            if len(self._states) >= MAX_PKCS11_SESSIONS:
                raise HsmError(
                    ReturnCode.SESSION_COUNT,
                    f"The limit is {MAX_PKCS11_SESSIONS} sessions: close some.",
                    finding="quota",
                )
            self._states[session] = SessionState()
        return self._states[session]

    def _parse_template(self, template: tuple[object, ...]) -> dict[int, object]:
        """Parse a template, and translate its vendor numbers into ours."""
        found = parse_template(template)
        for theirs, ours in self._numbers.attributes.items():
            value = found.pop(theirs, None)
            if isinstance(value, bytes):
                self._use_numbers("CKA_CLOUDHSM_PARAMETER_SET")
                found[ours] = long_bytes(self._numbers.sets.get(parse_long(value), 0))
        return found

    def _use_numbers(self, names: str) -> None:
        """Record the use of hsmbridge's own vendor numbers, unless the home has AWS's header."""
        if self._numbers.are_ours:
            self._record_finding("own-header", names)

    def _mechanism(self, encoded: tuple[object, ...]) -> tuple[Row, object]:
        """Return the row of a mechanism, and its parameter with our vendor numbers."""
        match encoded:
            case (int(number), parameter):
                if number == mechanisms.AES_KEY_WRAP and self._key_wrap:
                    self._record_finding("key-wrap-mapping", self._key_wrap)
                    return mechanisms.MECHANISMS[mechanisms.MAPPED_KEY_WRAPS[self._key_wrap]], parameter

                if number in mechanisms.ONLY_STANDARD:
                    name, advice = mechanisms.ONLY_STANDARD[number]
                    self._refuse_as_aws(name, f"mechanism 0x{number:x}", ReturnCode.MECHANISM_INVALID, advice)

                row = mechanisms.find_mechanism(self._mechanisms, number, "unsupported-algorithm")
                if isinstance(parameter, tuple):
                    parameter = self._translate_parameter(row.engine, parameter)
                return row, parameter
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "A mechanism is its number and its parameter.", finding=NO_FINDING)

    def _translate_parameter(self, engine: MechanismType | None, parameter: tuple[object, ...]) -> tuple[object, ...]:
        """Translate the vendor numbers in a mechanism's parameter into ours."""
        match parameter:
            case (int(kdf), *others) if engine is MechanismType.ECDH1_DERIVE:
                if kdf in self._numbers.kdfs:
                    self._use_numbers("CKD_CLOUDHSM_X963_…_KDF")
                elif kdf in _STANDARD_KDFS:
                    self._record_finding("standard-kdf", "", ReturnCode.MECHANISM_PARAM_INVALID)
                return (self._numbers.kdfs.get(kdf, kdf), *others)
            case (prf, tuple(data)) if engine is MechanismType.CLOUDHSM_SP800_108_COUNTER_KDF:
                # Labels are in AWS's public header, whose numbers are ours.
                if parameters.LABELS.isdisjoint(kind for kind, _ in data):
                    self._use_numbers("CK_SP800_108_…")
                    return prf, tuple((self._numbers.inputs.get(kind, kind), value) for kind, value in data)
        return parameter

    def _parameter(self, row: Row, encoded: object, key: Attributes) -> Parameter | None:
        """Return the engine's parameter, and record what AWS's library would refuse in it.

        Raises:
            HsmError: ``MECHANISM_PARAM_INVALID`` if it is invalid, or if the strict mode refuses it.
        """
        parameter = row.parameter(encoded, key)
        if isinstance(parameter, Oaep | RsaAesKeyWrap):
            if parameter.hash != parameter.mgf_hash:
                self._record_finding("pkcs11-oaep-two-hashes", "", ReturnCode.MECHANISM_PARAM_INVALID)
            if parameter.label:
                self._record_finding("pkcs11-oaep-label", "", ReturnCode.MECHANISM_PARAM_INVALID)
            elif parameters.points_to_empty_label(encoded):
                self._record_finding("oaep-label-pointer", "", ReturnCode.MECHANISM_PARAM_INVALID)
        elif row.engine is MechanismType.CLOUDHSM_AES_GCM and isinstance(parameter, Gcm) and parameter.iv:
            self._record_finding("gcm-iv-pointer", "", ReturnCode.MECHANISM_PARAM_INVALID)
        return parameter


def _words(options: Mapping[str, object], name: str) -> set[str]:
    return set(str(options.get(name, "")).lower().split(","))


def _program_name(options: Mapping[str, object]) -> str:
    return str(options.get("program", "")).partition(" ")[2][:_MAX_PROGRAM_NAME]


def program_rules(options: Mapping[str, object]) -> Mapping[str, object]:
    """Return the rules of a program's session; CloudHSM's availability check needs token keys on two HSMs."""
    words = _words(options, "configuration")
    least = None
    if _AVAILABILITY in _words(options, "behavior"):
        least = MIN_KEY_COPIES
    elif "no-check" in words:
        least = 1

    # The finding clear-keys is the JCE's; PKCS#11 records secret-value instead.
    rules: dict[str, object] = {"min_hsms": least, "repeats": "no-retry" not in words, "exempt_from": "clear-keys"}
    rules["place"] = place_as_fields(Place(program=_program_name(options), function=ANY_FUNCTION))
    if "standard" in _words(options, "behavior"):
        rules["allowed"] = _ALLOWED_BY_STANDARD

    for word in words:
        name, _, value = word.partition("=")
        if name in ("component", "system"):
            rules[name] = value
        elif name in ClientSwitches._fields:
            rules[name] = True
    return rules


def active_error(name: str) -> HsmError:
    """Return the refusal of a second operation of the same name."""
    return HsmError(ReturnCode.OPERATION_ACTIVE, f"The session has an active {name} operation: finish it first.")


def inactive_error(name: str) -> HsmError:
    """Return the refusal to continue an operation that was not begun."""
    return HsmError(ReturnCode.OPERATION_NOT_INITIALIZED, f"The session has no active {name} operation.")
