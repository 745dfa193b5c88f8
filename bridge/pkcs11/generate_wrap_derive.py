"""Generate, wrap, unwrap and derive keys for C programs."""

from __future__ import annotations

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.attributes import KEY_TYPES, Attributes, Template, Value, number
from bridge.engine.attributes import template as nested_template
from bridge.engine.curves import ED25519_PARAMS
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.parameters import CounterKdf, Ecdh, Gcm
from bridge.pkcs11.attributes import RECOVER, engine_template, with_defaults
from bridge.pkcs11.program_state import KEY_CODES, Calls, map_codes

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


class KeyCalls(Calls):
    """The calls that generate, wrap, unwrap and derive keys."""

    def _template(
        self, sent: tuple[object, ...], object_class: ObjectClass, prescribed: Template = ()
    ) -> dict[Attribute, Value]:
        """Convert a new key's template for the engine, on top of the attributes that another key prescribes."""
        found = self._parse_template(sent)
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
            )
        # Tools ask for keys that are visible without login, and for public keys that derive; the HSM has neither.
        if wanted.pop(Attribute.PRIVATE, True) is False:
            why = "PRIVATE is true on all keys: leave it out."
            self._refuse_as_aws("standard-usage", "CKA_PRIVATE false", ReturnCode.ATTRIBUTE_VALUE_INVALID, why)
        if not self._standard:
            return with_defaults(wanted, object_class)
        if object_class is ObjectClass.PUBLIC_KEY:
            wanted.pop(Attribute.DERIVE, None)
        return wanted

    def _require_plain_ecdh(self, wanted: Attributes) -> None:
        """Refuse ECDH without a KDF where CloudHSM's library does; with ``standard`` the engine checks the setting."""
        if not self._session.settings.ecdh_without_kdf and not self._wants_standard:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                "ECDH without a KDF is off: use one of CloudHSM's KDFs, or switch it on with "
                "`hsmbridge configure --enable-ecdh-without-kdf`. HSMBRIDGE_PKCS11=standard allows it.",
            )
        if Attribute.VALUE_LEN not in wanted:
            why = "A secret of ECDH without a KDF needs VALUE_LEN."
            self._refuse_as_aws("standard-usage", "ECDH without CKA_VALUE_LEN", ReturnCode.TEMPLATE_INCOMPLETE, why)
        if False in (wanted.get(Attribute.SENSITIVE), wanted.get(Attribute.EXTRACTABLE)):
            why = "SENSITIVE and EXTRACTABLE are true on a secret of ECDH without a KDF: leave them out."
            detail = "ECDH with CKA_SENSITIVE or CKA_EXTRACTABLE false"
            self._refuse_as_aws("standard-usage", detail, ReturnCode.ATTRIBUTE_VALUE_INVALID, why)

    def _register_key(self, session: int, key: int, template: tuple[object, ...]) -> int:
        self._state(session).keys.append(key)
        if self._wants_standard:
            defaults = with_defaults({}, ObjectClass(number(self._session.attributes(key), Attribute.CLASS)))
            named = {pair[0] for pair in template if isinstance(pair, tuple)}
            self._implicit_uses[key] = {use for use, allowed in defaults.items() if not allowed and use not in named}
        return key

    def _require_write(self, session: int, *templates: tuple[object, ...], is_token: bool = False) -> None:
        """Refuse a read-only session; PKCS#11 lets it create session objects, but AWS's library does not."""
        is_token = is_token or any((int(Attribute.TOKEN), b"\1") in template for template in templates)
        if not session & 1:
            refusal = ReturnCode.SESSION_READ_ONLY, "The session is read-only: open it with CKF_RW_SESSION."
            if is_token:
                raise HsmError(*refusal)
            self._refuse_as_aws("standard-sessions", "a key in a read-only session", *refusal)

    def generate_key(self, session: int, mechanism: tuple[object, ...], template: tuple[object, ...]) -> int:
        """Generate a secret key, and return its handle."""
        self._require_write(session, template)
        row, _ = self._mechanism(mechanism)
        with map_codes({**NEW_KEY_CODES, **row.fips_codes("generate")}):
            wanted = self._template(template, ObjectClass.SECRET_KEY)
            key = self._session.generate_key(row.key_mechanism, wanted)
        return self._register_key(session, key, template)

    def generate_key_pair(
        self, session: int, mechanism: tuple[object, ...], public: tuple[object, ...], private: tuple[object, ...]
    ) -> tuple[int, int]:
        """Generate a key pair, and return the handles of the public and the private key."""
        self._require_write(session, public, private)
        with map_codes(NEW_KEY_CODES):
            public_template = self._template(public, ObjectClass.PUBLIC_KEY)
            private_template = self._template(private, ObjectClass.PRIVATE_KEY)
            engine = self._mechanism(mechanism)[0].key_mechanism
            if public_template.get(Attribute.EC_PARAMS) == ED25519_PARAMS:
                if engine is MechanismType.EC_KEY_PAIR_GEN:  # CloudHSM uses this mechanism for Ed25519 too
                    engine = MechanismType.EC_EDWARDS_KEY_PAIR_GEN
                if private_template.get(Attribute.KEY_TYPE) == KeyType.EC:
                    private_template[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS
            if engine is MechanismType.RSA_PKCS_KEY_PAIR_GEN and Attribute.PUBLIC_EXPONENT not in public_template:
                why = "An RSA key pair needs PUBLIC_EXPONENT, such as 65537."
                self._refuse_as_aws("standard-exponent", "", ReturnCode.TEMPLATE_INCOMPLETE, why)
            with map_codes(_EDWARDS_CODES if engine is MechanismType.EC_EDWARDS_KEY_PAIR_GEN else {}):
                keys = self._session.generate_key_pair(engine, public_template, private_template)
        return self._register_key(session, keys[0], public), self._register_key(session, keys[1], private)

    def wrap_key(
        self, session: int, mechanism: tuple[object, ...], wrapping: int, key: int, room: int | None
    ) -> list[object]:
        """Wrap a key; return the HSM's IV, if the mechanism passes it separately, and the result or its length."""
        row, sent = self._mechanism(mechanism)
        with map_codes(_WRAPPING_KEY_CODES):
            attributes = self._session.attributes(wrapping)
            self._record_use(wrapping, Attribute.WRAP)
            parameter = self._parameter(row, sent, attributes)
        if row.engine is MechanismType.AES_GCM and isinstance(parameter, Gcm) and len(parameter.iv) != IV_BYTES:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                f"The HSM generates the IV of AES-GCM: pass {IV_BYTES} bytes, into which it is written.",
            )
        mismatch = {}
        if nested_template(attributes, Attribute.WRAP_TEMPLATE):
            mismatch[ReturnCode.KEY_NOT_WRAPPABLE] = ReturnCode.KEY_HANDLE_INVALID  # as C_WrapKey specifies
        with map_codes({**_WRAP_CODES, **mismatch}):
            wrapped = self._session.wrap(wrapping, row.key_mechanism, key, parameter)
        iv = None
        if row.engine is MechanismType.AES_GCM:
            iv, wrapped = wrapped[:IV_BYTES], wrapped[IV_BYTES:]
        fits = room is not None and room >= len(wrapped)
        return [iv if fits else None, wrapped if fits else len(wrapped)]

    def unwrap_key(
        self, session: int, mechanism: tuple[object, ...], unwrapping: int, wrapped: bytes, template: tuple[object, ...]
    ) -> int:
        """Decrypt a key into the HSM, and return its handle."""
        self._require_write(session, template)
        row, sent = self._mechanism(mechanism)
        with map_codes(_UNWRAP_CODES):
            attributes = self._session.attributes(unwrapping)
            self._record_use(unwrapping, Attribute.UNWRAP)
            parameter = self._parameter(row, sent, attributes)
            wanted = engine_template(self._parse_template(template))
            if Attribute.VALUE_LEN in wanted:
                raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, "A wrapped key has its own length: omit VALUE_LEN.")
            prescribed = nested_template(attributes, Attribute.UNWRAP_TEMPLATE)
            wanted = {**dict(prescribed), **wanted}
            # The engine refuses other classes.
            if wanted.get(Attribute.CLASS) in (ObjectClass.PRIVATE_KEY, ObjectClass.SECRET_KEY):
                wanted = self._add_defaults(wanted, ObjectClass(number(wanted, Attribute.CLASS)))
            key = self._session.unwrap(unwrapping, row.key_mechanism, wrapped, wanted, parameter)
        return self._register_key(session, key, (*template, *prescribed))

    def derive_key(self, session: int, mechanism: tuple[object, ...], base: int, template: tuple[object, ...]) -> int:
        """Derive a key from another, and return its handle."""
        self._require_write(session, template)
        row, sent = self._mechanism(mechanism)
        with map_codes({**KEY_CODES, **NEW_KEY_CODES}):
            attributes = self._session.attributes(base)
            self._record_use(base, Attribute.DERIVE)
            prescribed = nested_template(attributes, Attribute.DERIVE_TEMPLATE)
            wanted = self._template(template, ObjectClass.SECRET_KEY, prescribed)
            # A KDF can have the length of the new key in its input.
            length = {Attribute.VALUE_LEN: wanted.get(Attribute.VALUE_LEN, 0)}
            parameter = row.parameter(sent, {**attributes, **length})
            if isinstance(parameter, Ecdh) and parameter.plain:
                self._require_plain_ecdh(wanted)
            in_order = isinstance(parameter, CounterKdf)
            engine = MechanismType.SP800_108_COUNTER_KDF if in_order else row.key_mechanism
            key = self._session.derive(base, engine, wanted, parameter)
        return self._register_key(session, key, (*template, *prescribed))
