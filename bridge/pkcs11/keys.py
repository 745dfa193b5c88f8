"""Keys as C programs make, change, wrap and derive them."""

from __future__ import annotations

import time
from collections.abc import Mapping

from bridge.cluster.fault_injection import try_add_load
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.attributes import KEY_TYPES, Attributes, Template, Value, number
from bridge.engine.attributes import template as prescribed_by
from bridge.engine.curves import ED25519_PARAMS
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.objects import Certificate
from bridge.engine.parameters import CounterKdf, Ecdh, Gcm
from bridge.pkcs11 import certificates
from bridge.pkcs11.calls import OF_KEY, Calls, said
from bridge.pkcs11.key_components import imported
from bridge.pkcs11.values import RECOVER, attributes_of, with_defaults

_CERTIFICATE_RATES = {"read": 10, "write": 1}
"""Calls a second for each HSM (user guide, "pkcs11-certificate-storage-limits")."""

_OF_NEW_KEY = {
    ReturnCode.KEY_SIZE_RANGE: ReturnCode.ATTRIBUTE_VALUE_INVALID,
    ReturnCode.CURVE_NOT_SUPPORTED: ReturnCode.ATTRIBUTE_VALUE_INVALID,
}
_OF_IMPORTED = {ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.ATTRIBUTE_VALUE_INVALID, **_OF_NEW_KEY}
_OF_PRIVATE = {ReturnCode.KEY_SIZE_RANGE: ReturnCode.FUNCTION_FAILED}
_OF_EDWARDS = {ReturnCode.MECHANISM_INVALID: ReturnCode.ATTRIBUTE_VALUE_INVALID}
_OF_WRAPPING = {ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.WRAPPING_KEY_HANDLE_INVALID}
_OF_WRAPPED = {**OF_KEY, ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.WRAPPING_KEY_TYPE_INCONSISTENT}
_OF_UNWRAPPING = {
    ReturnCode.OBJECT_HANDLE_INVALID: ReturnCode.UNWRAPPING_KEY_HANDLE_INVALID,
    ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.UNWRAPPING_KEY_TYPE_INCONSISTENT,
    **_OF_NEW_KEY,
}


class KeyCalls(Calls):
    """The calls that make, change and destroy keys."""

    def _template(
        self, sent: tuple[object, ...], object_class: ObjectClass, prescribed: Template = ()
    ) -> dict[Attribute, Value]:
        """Return the template of a new key as the engine takes it, with what another key prescribes for it."""
        found = self._parsed(sent)
        if self._standard:
            # NSS gives these values of their own; nothing recovers data from signatures here.
            found = {number: value for number, value in found.items() if number not in RECOVER}
        return self._completed({**dict(prescribed), **attributes_of(found)}, object_class)

    def _completed(self, given: dict[Attribute, Value], object_class: ObjectClass) -> dict[Attribute, Value]:
        """Add the defaults that a new key gets."""
        if given.get(Attribute.TRUSTED) is False:
            del given[Attribute.TRUSTED]  # as every new key has it
        if given.get(Attribute.KEY_TYPE, KeyType.AES) not in KEY_TYPES:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                "The HSM has no keys of this KEY_TYPE. Those for HMAC are CKK_GENERIC_SECRET.",
            )
        # Tools ask for keys that are seen without login, and for public keys to derive from; the HSM has neither.
        if given.pop(Attribute.PRIVATE, True) is False:
            why = "PRIVATE is true on all keys: leave it out."
            self._refuse_as_aws("standard-usage", "CKA_PRIVATE false", ReturnCode.ATTRIBUTE_VALUE_INVALID, why)
        if not self._standard:
            return with_defaults(given, object_class)
        if object_class is ObjectClass.PUBLIC_KEY:
            given.pop(Attribute.DERIVE, None)
        return given

    def _require_plain_ecdh(self, given: Attributes) -> None:
        """Refuse ECDH without a KDF where CloudHSM's library does; with ``standard`` the engine sees to the setting."""
        if not self._session.settings.ecdh_without_kdf and not self._wants_standard:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                "ECDH without a KDF is off in this HSM: use one of CloudHSM's KDFs, or let the admin switch it on with "
                "`hsmbridge configure --enable-ecdh-without-kdf`. HSMBRIDGE_PKCS11=standard allows it.",
            )
        if Attribute.VALUE_LEN not in given:
            why = "A secret of ECDH without a KDF needs VALUE_LEN."
            self._refuse_as_aws("standard-usage", "ECDH without CKA_VALUE_LEN", ReturnCode.TEMPLATE_INCOMPLETE, why)
        if False in (given.get(Attribute.SENSITIVE), given.get(Attribute.EXTRACTABLE)):
            why = "SENSITIVE and EXTRACTABLE are true on a secret of ECDH without a KDF: leave them out."
            detail = "ECDH with CKA_SENSITIVE or CKA_EXTRACTABLE false"
            self._refuse_as_aws("standard-usage", detail, ReturnCode.ATTRIBUTE_VALUE_INVALID, why)

    def _made(self, session: int, key: int, template: tuple[object, ...]) -> int:
        self._state(session).keys.append(key)
        if self._wants_standard:
            defaults = with_defaults({}, ObjectClass(number(self._session.attributes(key), Attribute.CLASS)))
            named = {pair[0] for pair in template if isinstance(pair, tuple)}
            self._unnamed[key] = {use for use, allowed in defaults.items() if not allowed and use not in named}
        return key

    def _require_write(self, session: int, *templates: tuple[object, ...], lasts: bool = False) -> None:
        """Refuse a read-only session: by the standard it makes session objects, with AWS's library none."""
        lasts = lasts or any((int(Attribute.TOKEN), b"\1") in template for template in templates)
        if not session & 1:
            refusal = ReturnCode.SESSION_READ_ONLY, "The session is read-only: open it with CKF_RW_SESSION."
            if lasts:
                raise HsmError(*refusal)
            self._refuse_as_aws("standard-sessions", "a key in a read-only session", *refusal)

    def create_object(self, session: int, template: tuple[object, ...]) -> int:
        """Import a key, and return its handle."""
        self._require_write(session, template)
        with said(_OF_IMPORTED):
            found = self._parsed(template)
            if certificates.is_certificate(found):
                return self._create_certificate(found)
            if not self._session.logged_in:
                # The HSM refuses it: strangers do not have it work with the numbers of keys, which can take long.
                self._session.import_key({})
            given = imported(found)
            object_class = ObjectClass(number(given, Attribute.CLASS))
            with said(_OF_PRIVATE if object_class is ObjectClass.PRIVATE_KEY else {}):
                key = self._session.import_key(self._completed(given, object_class))
        return self._made(session, key, template)

    def _create_certificate(self, template: Mapping[int, object]) -> int:
        if not self._keeps_certificates:
            if self._wants_standard:
                self._session.use_addition("certificates")  # the strict mode wants the setting
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                "Certificates are kept only if the configuration says so: `hsmbridge configure "
                "--enable-certificate-storage`, or HSMBRIDGE_PKCS11=certificates.",
            )
        with said({ReturnCode.DEVICE_MEMORY: ReturnCode.FUNCTION_FAILED}):
            certificate = certificates.created(template)
            self._use_certificates("write")
            return self._session.put_certificate(certificate)

    def _use_certificates(self, use: str, code: ReturnCode = ReturnCode.FUNCTION_FAILED) -> None:
        """Record that certificates are read or written, and whether more often than the real HSMs allow."""
        self._session.use_addition("certificates")
        rate = _CERTIFICATE_RATES[use] * len(self._session.hsms())
        if not try_add_load(self._home / f"rate-certificates-{use}", time.time(), rate):
            self._use("certificate-rate", use, code)

    def _certificate(self, handle: int) -> Certificate | None:
        """Return a certificate, or None if the handle is none of one's."""
        if not self._keeps_certificates:
            return None
        return next((each for each in self._session.certificates() if each.handle == handle), None)

    def _to_change(self, session: int, handle: int) -> Certificate | None:
        """Return a certificate, or None for a key; a read-only session changes only session keys."""
        certificate = self._certificate(handle)
        if certificate is not None or self._session.attributes(handle)[Attribute.TOKEN]:
            self._require_write(session, lasts=True)
        if certificate is not None:
            self._use_certificates("write")
        return certificate

    def destroy_object(self, session: int, handle: int) -> None:
        """Destroy a key or a certificate."""
        if self._to_change(session, handle) is None:
            self._session.destroy(handle)
            self._unnamed.pop(handle, None)
        else:
            self._session.delete_certificate(handle)

    def set_values(self, session: int, key: int, template: tuple[object, ...]) -> None:
        """Change attributes of a certificate, or of a key, which CloudHSM's library refuses."""
        if self._certificate(key) is None:
            why = "CloudHSM's library changes no attributes: use `hsmbridge key set-attribute`."
            self._refuse_as_aws("standard-change", "", ReturnCode.FUNCTION_NOT_SUPPORTED, why)
        if (certificate := self._to_change(session, key)) is None:
            self._session.set_attributes(key, attributes_of(self._parsed(template)))
        else:
            self._session.put_certificate(certificates.with_attributes(certificate, self._parsed(template)))

    def generate_key(self, session: int, mechanism: tuple[object, ...], template: tuple[object, ...]) -> int:
        """Generate a secret key, and return its handle."""
        self._require_write(session, template)
        row, _ = self._mechanism(mechanism)
        with said({**_OF_NEW_KEY, **row.codes("generate")}):
            given = self._template(template, ObjectClass.SECRET_KEY)
            key = self._session.generate_key(row.of_keys, given)
        return self._made(session, key, template)

    def generate_key_pair(
        self, session: int, mechanism: tuple[object, ...], public: tuple[object, ...], private: tuple[object, ...]
    ) -> tuple[int, int]:
        """Generate a key pair, and return the handles of the public and the private key."""
        self._require_write(session, public, private)
        with said(_OF_NEW_KEY):
            of_public = self._template(public, ObjectClass.PUBLIC_KEY)
            of_private = self._template(private, ObjectClass.PRIVATE_KEY)
            engine = self._mechanism(mechanism)[0].of_keys
            if of_public.get(Attribute.EC_PARAMS) == ED25519_PARAMS:
                if engine is MechanismType.EC_KEY_PAIR_GEN:  # CloudHSM makes them with the mechanism of other curves
                    engine = MechanismType.EC_EDWARDS_KEY_PAIR_GEN
                if of_private.get(Attribute.KEY_TYPE) == KeyType.EC:
                    of_private[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS
            if engine is MechanismType.RSA_PKCS_KEY_PAIR_GEN and Attribute.PUBLIC_EXPONENT not in of_public:
                why = "An RSA key pair needs PUBLIC_EXPONENT, such as 65537."
                self._refuse_as_aws("standard-exponent", "", ReturnCode.TEMPLATE_INCOMPLETE, why)
            with said(_OF_EDWARDS if engine is MechanismType.EC_EDWARDS_KEY_PAIR_GEN else {}):
                keys = self._session.generate_key_pair(engine, of_public, of_private)
        return self._made(session, keys[0], public), self._made(session, keys[1], private)

    def wrap_key(
        self, session: int, mechanism: tuple[object, ...], wrapping: int, key: int, room: int | None
    ) -> list[object]:
        """Wrap a key; return the IV that the HSM made, if the caller keeps it apart, and the result or its length."""
        row, sent = self._mechanism(mechanism)
        with said(_OF_WRAPPING):
            attributes = self._session.attributes(wrapping)
            self._used(wrapping, Attribute.WRAP)
            parameter = self._parameter(row, sent, attributes)
        if row.engine is MechanismType.AES_GCM and isinstance(parameter, Gcm) and len(parameter.iv) != IV_BYTES:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                f"The HSM makes the IV of AES-GCM: give {IV_BYTES} bytes, into which it is written.",
            )
        mismatch = {}
        if prescribed_by(attributes, Attribute.WRAP_TEMPLATE):
            mismatch[ReturnCode.KEY_NOT_WRAPPABLE] = ReturnCode.KEY_HANDLE_INVALID  # as C_WrapKey has it
        with said({**_OF_WRAPPED, **mismatch}):
            wrapped = self._session.wrap(wrapping, row.of_keys, key, parameter)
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
        with said(_OF_UNWRAPPING):
            attributes = self._session.attributes(unwrapping)
            self._used(unwrapping, Attribute.UNWRAP)
            parameter = self._parameter(row, sent, attributes)
            given = attributes_of(self._parsed(template))
            if Attribute.VALUE_LEN in given:
                raise HsmError(
                    ReturnCode.ATTRIBUTE_TYPE_INVALID, "A wrapped key has its own length: leave VALUE_LEN out."
                )
            prescribed = prescribed_by(attributes, Attribute.UNWRAP_TEMPLATE)
            given = {**dict(prescribed), **given}
            # The engine refuses other classes.
            if given.get(Attribute.CLASS) in (ObjectClass.PRIVATE_KEY, ObjectClass.SECRET_KEY):
                given = self._completed(given, ObjectClass(number(given, Attribute.CLASS)))
            key = self._session.unwrap(unwrapping, row.of_keys, wrapped, given, parameter)
        return self._made(session, key, (*template, *prescribed))

    def derive_key(self, session: int, mechanism: tuple[object, ...], base: int, template: tuple[object, ...]) -> int:
        """Derive a key from another, and return its handle."""
        self._require_write(session, template)
        row, sent = self._mechanism(mechanism)
        with said({**OF_KEY, **_OF_NEW_KEY}):
            attributes = self._session.attributes(base)
            self._used(base, Attribute.DERIVE)
            prescribed = prescribed_by(attributes, Attribute.DERIVE_TEMPLATE)
            given = self._template(template, ObjectClass.SECRET_KEY, prescribed)
            # A KDF can have the length of the new key in its input.
            length = {Attribute.VALUE_LEN: given.get(Attribute.VALUE_LEN, 0)}
            parameter = row.parameter(sent, {**attributes, **length})
            if isinstance(parameter, Ecdh) and parameter.plain:
                self._require_plain_ecdh(given)
            in_order = isinstance(parameter, CounterKdf)
            engine = MechanismType.SP800_108_COUNTER_KDF if in_order else row.of_keys
            key = self._session.derive(base, engine, given, parameter)
        return self._made(session, key, (*template, *prescribed))
