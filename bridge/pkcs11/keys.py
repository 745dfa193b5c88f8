"""Generate, wrap, unwrap and derive keys for C programs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

from bridge.contract.request_dispatch import note_new_key
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.findings.fallbacks import GENERATE, GENERATE_PAIR, Work, fingerprint
from bridge.engine.findings.rules.refusals import CALLERS_IV
from bridge.engine.keys.attributes import KEY_TYPES, Attributes, Template, Value, number
from bridge.engine.keys.attributes import template as nested_template
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.mechanisms import mechanism as engine_mechanism
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.mechanisms.parameters import CounterKdf, Ecdh, Gcm
from bridge.engine.operations.marks import operation
from bridge.engine.operations.wrapping import wrapping_work
from bridge.pkcs11.attribute_tables import Call, Finding, findings_in, kind_of
from bridge.pkcs11.attributes import RECOVER, asks_for_token, engine_template, with_defaults
from bridge.pkcs11.program_state import KEY_CODES, ONLY_PATH, READ_WRITE_BIT, Calls, map_codes

NEW_KEY_CODES = {
    ReturnCode.KEY_SIZE_RANGE: ReturnCode.ATTRIBUTE_VALUE_INVALID,
    ReturnCode.CURVE_NOT_SUPPORTED: ReturnCode.ATTRIBUTE_VALUE_INVALID,
}
_EDWARDS_CODES = {ReturnCode.MECHANISM_INVALID: ReturnCode.ATTRIBUTE_VALUE_INVALID}
_WRAPPING_KEY_CODES = {ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.WRAPPING_KEY_HANDLE_INVALID}
_WRAP_CODES = {**KEY_CODES, ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.WRAPPING_KEY_TYPE_INCONSISTENT}
_UNWRAP_CODES = {
    ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.UNWRAPPING_KEY_HANDLE_INVALID,
    ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.UNWRAPPING_KEY_TYPE_INCONSISTENT,
    **NEW_KEY_CODES,
}
_FUNCTIONS = {
    Call.GENERATE: "C_GenerateKey or C_GenerateKeyPair",
    Call.CREATE: "C_CreateObject",
    Call.UNWRAP: "C_UnwrapKey",
    Call.DERIVE: "C_DeriveKey",
}
_MANDATORY = (Attribute.CLASS, Attribute.KEY_TYPE)  # to unwrap and to derive
_OPENSSL_ENGINE_BITS = (2048, 3072, 4096)  # user guide, "openssl-key-types"


class KeyCalls(Calls):
    """The calls that generate, wrap, unwrap and derive keys."""

    def _template(
        self, found: Mapping[int, object], object_class: ObjectClass, prescribed: Template = ()
    ) -> dict[Attribute, Value]:
        """Convert a new key's template for the engine, on top of the attributes that another key prescribes."""
        if self._standard:
            # NSS sets these to other values; no mechanism here recovers data from a signature.
            found = {number: value for number, value in found.items() if number not in RECOVER}
        return self._add_defaults({**dict(prescribed), **engine_template(found)}, object_class)

    def _add_defaults(self, wanted: dict[Attribute, Value], object_class: ObjectClass) -> dict[Attribute, Value]:
        if wanted.get(Attribute.TRUSTED) is False:
            del wanted[Attribute.TRUSTED]  # the default
        if wanted.get(Attribute.KEY_TYPE, KeyType.AES) not in KEY_TYPES:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                "The HSM has no keys of this KEY_TYPE. Those for HMAC are CKK_GENERIC_SECRET.",
                finding="unsupported-key",
            )

        # Tools ask for keys that are visible without login, and for public keys that derive; the HSM has neither.
        if wanted.pop(Attribute.PRIVATE, True) is False:
            why = "PRIVATE is true on all keys: leave it out."
            self._refuse_as_aws("standard-usage", "CKA_PRIVATE false", ReturnCode.ATTRIBUTE_VALUE_INVALID, why)
        if object_class is ObjectClass.PUBLIC_KEY:
            wanted.pop(Attribute.DERIVE, None)

        if self._standard:
            return wanted
        return with_defaults(wanted, object_class)

    def _without_implicit_uses(self, wanted: Attributes, template: Iterable[object]) -> Attributes:
        """In the strict mode, let a secret key that is not generated sign and verify only if its template says so."""
        is_secret = wanted.get(Attribute.CLASS) == ObjectClass.SECRET_KEY
        if not is_secret or not self._is_refused("secret-usage"):
            return wanted

        unnamed_uses = {Attribute.SIGN, Attribute.VERIFY} - _named(template)
        return {**wanted, **dict.fromkeys(unnamed_uses, False)}

    @contextmanager
    def _with_findings(self, findings: Iterable[Finding]) -> Iterator[None]:
        """Refuse a template in the strict mode before the block makes its key; else record it once the key is made."""
        accepted = []
        for finding in findings:
            if self._is_refused(finding.row):
                self._record_finding(*finding)
            accepted.append(finding)

        yield
        for finding in accepted:
            self._record_finding(*finding)

    def _require_plain_ecdh(self, wanted: Attributes) -> None:
        """Refuse ECDH without a KDF where CloudHSM's library does; with ``standard`` the engine checks the setting."""
        if not self._session.settings.ecdh_without_kdf and not self._standard:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                "ECDH without a KDF is off: use one of CloudHSM's KDFs, or switch it on with "
                "`hsmbridge configure --enable-ecdh-without-kdf`.",
                finding="ecdh-plain-key",
            )

        if Attribute.VALUE_LEN not in wanted:
            why = "A secret of ECDH without a KDF needs VALUE_LEN."
            self._refuse_as_aws("standard-usage", "ECDH without CKA_VALUE_LEN", ReturnCode.TEMPLATE_INCOMPLETE, why)

        if False in (wanted.get(Attribute.SENSITIVE), wanted.get(Attribute.EXTRACTABLE)):
            why = "SENSITIVE and EXTRACTABLE are true on a secret of ECDH without a KDF: leave them out."
            detail = "ECDH with CKA_SENSITIVE or CKA_EXTRACTABLE false"
            self._refuse_as_aws("standard-usage", detail, ReturnCode.ATTRIBUTE_VALUE_INVALID, why)

    def _register_key(self, session: int, key: int, template: Iterable[object], call: Call) -> int:
        """Note a new key as the program's, with the uses that AWS's library would deny it; return its handle."""
        attributes = note_new_key(self._session, key, ONLY_PATH, self._place_of(_FUNCTIONS[call]))
        self._keys.handles.add(key)
        if not attributes[Attribute.TOKEN]:
            self._state(session).keys.add(key)

        defaults = with_defaults({}, ObjectClass(number(attributes, Attribute.CLASS)))
        denied: set[Attribute] = set()
        if call is not Call.GENERATE:  # AWS has the defaults of a secret key only for generated ones
            denied |= {use for use, allowed in defaults.items() if allowed}
        if self._standard:
            denied |= {use for use, allowed in defaults.items() if not allowed}
        if implicit := denied - _named(template):
            self._keys.implicit_uses[key] = implicit
        return key

    def _require_write(self, session: int, *templates: tuple[object, ...], is_token: bool = False) -> None:
        """Refuse a read-only session; PKCS#11 lets it create session objects, but AWS's library does not."""
        if session & READ_WRITE_BIT:
            return

        why = "The session is read-only: open it with CKF_RW_SESSION."
        if is_token or any(asks_for_token(template) for template in templates):
            raise HsmError(ReturnCode.SESSION_READ_ONLY, why)
        self._refuse_as_aws("standard-sessions", "a key in a read-only session", ReturnCode.SESSION_READ_ONLY, why)

    @operation(quick=True)
    def generate_key(self, session: int, mechanism: tuple[object, ...], template: tuple[object, ...]) -> int:
        """Generate a secret key, and return its handle.

        Raises:
            HsmError: ``SESSION_READ_ONLY``; ``ATTRIBUTE_VALUE_INVALID`` for a size that the HSM lacks;
                ``FUNCTION_FAILED`` for what FIPS mode forbids; and like :meth:`Session.generate_key`.
        """
        with self._attempt(_generation(GENERATE, template)):
            self._require_write(session, template)
            row, _ = self._mechanism(mechanism)

            with map_codes({**NEW_KEY_CODES, **row.fips_codes("generate")}):
                found = self._parse_template(template)
                wanted = self._template(found, ObjectClass.SECRET_KEY)
                with self._with_findings(_generation_findings(row.key_mechanism, ObjectClass.SECRET_KEY, found)):
                    key = self._session.generate_key(row.key_mechanism, wanted)
        return self._register_key(session, key, template, Call.GENERATE)

    def generate_key_pair(
        self, session: int, mechanism: tuple[object, ...], public: tuple[object, ...], private: tuple[object, ...]
    ) -> tuple[int, int]:
        """Generate a key pair, and return the handles of the public and the private key.

        Raises:
            HsmError: ``SESSION_READ_ONLY``; ``ATTRIBUTE_VALUE_INVALID`` for a size or a curve that the HSM lacks;
                and like :meth:`Session.generate_key_pair`.
        """
        with self._attempt(_generation(GENERATE_PAIR, public)), map_codes(NEW_KEY_CODES):
            self._require_write(session, public, private)
            public_found = self._parse_template(public)
            private_found = self._parse_template(private)
            public_template = self._template(public_found, ObjectClass.PUBLIC_KEY)
            private_template = self._template(private_found, ObjectClass.PRIVATE_KEY)

            row, _ = self._mechanism(mechanism)
            engine = row.key_mechanism
            if public_template.get(Attribute.EC_PARAMS) == ED25519_PARAMS:
                if engine is MechanismType.EC_KEY_PAIR_GEN:  # CloudHSM uses this mechanism for Ed25519 too
                    engine = MechanismType.EC_EDWARDS_KEY_PAIR_GEN
                if private_template.get(Attribute.KEY_TYPE) == KeyType.EC:
                    private_template[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS

            if engine is MechanismType.RSA_PKCS_KEY_PAIR_GEN and Attribute.PUBLIC_EXPONENT not in public_template:
                why = "An RSA key pair needs PUBLIC_EXPONENT, such as 65537."
                self._refuse_as_aws("standard-exponent", "", ReturnCode.TEMPLATE_INCOMPLETE, why)

            findings = [
                *_generation_findings(engine, ObjectClass.PUBLIC_KEY, public_found),
                *_generation_findings(engine, ObjectClass.PRIVATE_KEY, private_found),
            ]
            bits = public_template.get(Attribute.MODULUS_BITS)
            if self._is_openssl_engine and isinstance(bits, int) and bits not in _OPENSSL_ENGINE_BITS:
                findings.append(Finding("engine-rsa-size", f"{bits} bits", ReturnCode.ATTRIBUTE_VALUE_INVALID))

            codes = {}
            if engine is MechanismType.EC_EDWARDS_KEY_PAIR_GEN:
                codes = _EDWARDS_CODES
            with self._with_findings(findings), map_codes(codes):
                public_key, private_key = self._session.generate_key_pair(engine, public_template, private_template)

        self._register_key(session, public_key, public, Call.GENERATE)
        self._register_key(session, private_key, private, Call.GENERATE)
        return public_key, private_key

    @operation(quick=True)
    def wrap_key(
        self, session: int, mechanism: tuple[object, ...], wrapping: int, key: int, room: int | None
    ) -> list[object]:
        """Wrap a key.

        Returns:
            ``[iv, wrapped]``, where ``iv`` is None unless the mechanism passes the HSM's IV separately.
            ``[None, length]`` if ``room`` is None, or fewer bytes than the wrapped key has.

        Raises:
            HsmError: ``WRAPPING_KEY_HANDLE_INVALID``; ``WRAPPING_KEY_TYPE_INCONSISTENT``; ``KEY_HANDLE_INVALID``, also
                for a key that does not match ``CKA_WRAP_TEMPLATE``; and like :meth:`Session.wrap`.
        """
        with self._attempt(wrapping_work(wrapping, key)):
            row, sent = self._mechanism(mechanism)
            with map_codes(_WRAPPING_KEY_CODES):
                attributes = self._key_attributes(wrapping)
                self._record_use(wrapping, Attribute.WRAP)
                parameter = self._parameter(row, sent, attributes)
            if row.engine is MechanismType.AES_GCM and isinstance(parameter, Gcm) and len(parameter.iv) != IV_BYTES:
                raise HsmError(
                    ReturnCode.MECHANISM_PARAM_INVALID,
                    f"The HSM generates the IV of AES-GCM: pass {IV_BYTES} bytes, into which it is written.",
                    finding="unsupported-algorithm",
                    detail=CALLERS_IV,
                )

        mismatch = {}
        if nested_template(attributes, Attribute.WRAP_TEMPLATE):
            mismatch[ReturnCode.KEY_NOT_WRAPPABLE] = ReturnCode.KEY_HANDLE_INVALID  # as C_WrapKey specifies
        with map_codes({**_WRAP_CODES, **mismatch}):
            self._key_attributes(key)
            wrapped = self._session.wrap(wrapping, row.key_mechanism, key, parameter)

        iv = None
        if row.engine is MechanismType.AES_GCM:
            iv = wrapped[:IV_BYTES]
            wrapped = wrapped[IV_BYTES:]
        if room is None or room < len(wrapped):
            return [None, len(wrapped)]
        return [iv, wrapped]

    @operation(quick=True)
    def unwrap_key(
        self, session: int, mechanism: tuple[object, ...], unwrapping: int, wrapped: bytes, template: tuple[object, ...]
    ) -> int:
        """Decrypt a key into the HSM, and return its handle.

        Raises:
            HsmError: ``SESSION_READ_ONLY``; ``UNWRAPPING_KEY_HANDLE_INVALID``; ``UNWRAPPING_KEY_TYPE_INCONSISTENT``;
                ``ATTRIBUTE_TYPE_INVALID`` for ``CKA_VALUE_LEN``; and like :meth:`Session.unwrap`.
        """
        with self._attempt(Work("unwrap", unwrapping, fingerprint(wrapped))), map_codes(_UNWRAP_CODES):
            self._require_write(session, template)
            row, sent = self._mechanism(mechanism)
            attributes = self._key_attributes(unwrapping)
            self._record_use(unwrapping, Attribute.UNWRAP)
            parameter = self._parameter(row, sent, attributes)

            found = self._parse_template(template)
            wanted = engine_template(found)
            if Attribute.VALUE_LEN in wanted:
                raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, "A wrapped key has its own length: omit VALUE_LEN.")

            prescribed = nested_template(attributes, Attribute.UNWRAP_TEMPLATE)
            wanted = {**dict(prescribed), **wanted}
            # The engine refuses other classes.
            if wanted.get(Attribute.CLASS) in (ObjectClass.PRIVATE_KEY, ObjectClass.SECRET_KEY):
                wanted = self._add_defaults(wanted, ObjectClass(number(wanted, Attribute.CLASS)))

            named = (*template, *prescribed)
            with self._with_findings(_findings(Call.UNWRAP, wanted, found)):
                given = self._without_implicit_uses(wanted, named)
                key = self._session.unwrap(unwrapping, row.key_mechanism, wrapped, given, parameter)
        return self._register_key(session, key, named, Call.UNWRAP)

    @operation(quick=True)
    def derive_key(self, session: int, mechanism: tuple[object, ...], base: int, template: tuple[object, ...]) -> int:
        """Derive a key from another, and return its handle.

        Raises:
            HsmError: ``SESSION_READ_ONLY``; ``KEY_HANDLE_INVALID``; ``ATTRIBUTE_VALUE_INVALID`` if ECDH without a KDF
                is off; and like :meth:`Session.derive`.
        """
        with self._attempt(Work("derive", base)), map_codes({**KEY_CODES, **NEW_KEY_CODES}):
            self._require_write(session, template)
            row, sent = self._mechanism(mechanism)
            attributes = self._key_attributes(base)
            self._record_use(base, Attribute.DERIVE)

            prescribed = nested_template(attributes, Attribute.DERIVE_TEMPLATE)
            found = self._parse_template(template)
            wanted = self._template(found, ObjectClass.SECRET_KEY, prescribed)

            # A KDF can have the length of the new key in its input.
            length = {Attribute.VALUE_LEN: wanted.get(Attribute.VALUE_LEN, 0)}
            parameter = row.parameter(sent, {**attributes, **length})
            if isinstance(parameter, Ecdh) and parameter.plain:
                self._require_plain_ecdh(wanted)
            if isinstance(parameter, CounterKdf):
                engine = MechanismType.SP800_108_COUNTER_KDF
            else:
                engine = row.key_mechanism

            named = (*template, *prescribed)
            with self._with_findings(_findings(Call.DERIVE, wanted, found)):
                given = self._without_implicit_uses(wanted, named)
                key = self._session.derive(base, engine, given, parameter)
        return self._register_key(session, key, named, Call.DERIVE)


def _generation(kind: str, template: Iterable[object]) -> Work:
    """Return the work of generating a key, as the engine would know it: by its label."""
    for pair in template:
        match pair:
            case (Attribute.LABEL, bytes(label)):
                return Work(kind, data=fingerprint(label))
    return Work(kind, data=fingerprint(b""))


def _named(template: Iterable[object]) -> set[object]:
    """Return the numbers of a template's attributes."""
    return {pair[0] for pair in template if isinstance(pair, tuple)}


def _generation_findings(
    mechanism: MechanismType, object_class: ObjectClass, template: Mapping[int, object]
) -> Iterator[Finding]:
    """Yield the findings that the template of a generated key uses."""
    key_type = min(engine_mechanism(mechanism).key_types, default=None)
    return findings_in(Call.GENERATE, kind_of(object_class, key_type), template)


def _findings(call: Call, wanted: Attributes, template: Mapping[int, object]) -> Iterator[Finding]:
    """Yield the findings that the template of an unwrapped or derived key uses; ``wanted`` is the engine's form."""
    for name in _MANDATORY:
        if name not in wanted:
            yield Finding("missing-attribute", f"CKA_{name.name} of {call.value} keys", ReturnCode.TEMPLATE_INCOMPLETE)

    object_class = wanted.get(Attribute.CLASS, ObjectClass.SECRET_KEY)
    yield from findings_in(call, kind_of(object_class, wanted.get(Attribute.KEY_TYPE)), template)
