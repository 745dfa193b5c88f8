"""Operations that wrap, unwrap, derive and export keys, and the rules for keys that leave the HSM."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.fallbacks import Work, fingerprint
from bridge.engine.findings.rules.refusals import CLEAR_EXTRACTION_OFF, UNWRAPPED_LENGTH, restated
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, key_type_of, template
from bridge.engine.keys.import_checks import import_value, parse_unwrapped
from bridge.engine.keys.material import Key
from bridge.engine.keys.secret import derived_length
from bridge.engine.mechanisms import MechanismType
from bridge.engine.mechanisms.parameters import Ecdh, Iv, Parameter
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject, require_owner
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import NO_QUORUM, Approval, KeyQuorum, Service
from bridge.engine.model.settings import Settings
from bridge.engine.model.templates import UNWRAPPED, apply_template, derived_provenance, how_to_set_trusted
from bridge.engine.operations.approvals import with_approvals
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import add_keys, new_key, put_keys
from bridge.engine.operations.sharing import with_access
from bridge.engine.operations.usage import check_usage
from bridge.engine.state.storage import Transaction

_ZERO_IV = bytes(16)

_WRAP = {ReturnCode.DATA_LEN_RANGE: ReturnCode.KEY_SIZE_RANGE}
_UNWRAP = {
    ReturnCode.ENCRYPTED_DATA_INVALID: ReturnCode.WRAPPED_KEY_INVALID,
    ReturnCode.AEAD_DECRYPT_FAILED: ReturnCode.WRAPPED_KEY_INVALID,
    ReturnCode.ENCRYPTED_DATA_LEN_RANGE: ReturnCode.WRAPPED_KEY_LEN_RANGE,
    ReturnCode.DATA_LEN_RANGE: ReturnCode.WRAPPED_KEY_LEN_RANGE,
}


@contextmanager
def _translate_codes(codes: Mapping[ReturnCode, ReturnCode]) -> Iterator[None]:
    """Replace a mechanism's encryption errors by the PKCS#11 codes for wrapping."""
    try:
        yield
    except HsmError as error:
        raise restated(error, code=codes.get(error.code)) from None


def _unwrapped_key(attributes: Attributes, value: bytes) -> Key:
    """Parse an unwrapped value. A provider in software takes a secret of any length, so that refusal is a finding."""
    try:
        return parse_unwrapped(attributes, value)
    except HsmError as error:
        if error.code is ReturnCode.KEY_SIZE_RANGE and attributes[Attribute.CLASS] == ObjectClass.SECRET_KEY:
            raise HsmError(error.code, error.message, finding="unsupported-key", detail=UNWRAPPED_LENGTH) from None
        raise


def wrapping_work(wrapping: int, handle: int) -> Work:
    """Return the work of wrapping the key ``handle``."""
    return Work("wrap", wrapping, fingerprint(str(handle).encode()))


def _deriving_work(base: int, parameter: Parameter | None) -> Work:
    return Work("derive", base, fingerprint(parameter.public_key_info) if isinstance(parameter, Ecdh) else 0)


class Wrapping(Part):
    """Arguments are as for :class:`Crypto`. Approvals are for ``KEY_MANAGEMENT``; a refusal consumes none."""

    @operation(quick=True, later=2)
    def wrap(
        self,
        wrapping: int,
        number: int,
        handle: int,
        parameter: Parameter | None = None,
        approval: Approval | None = None,
        wrapping_approval: Approval | None = None,
    ) -> bytes:
        """Encrypt the caller's private key (PKCS#8 DER) or secret key ``handle`` with the key ``wrapping``.

        GCM puts the HSM's 12-byte IV in front; ``AES_GCM`` unwraps the rest, with that IV in its parameter.

        Args:
            approval: for the key ``handle``.
            wrapping_approval: for the key ``wrapping``.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the key is somebody else's.
            HsmError: ``KEY_UNEXTRACTABLE`` if its attribute ``EXTRACTABLE`` is false.
            HsmError: ``KEY_NOT_WRAPPABLE`` if it is a public key, needs a trusted wrapping key, or does not match the
                ``WRAP_TEMPLATE``.
            HsmError: ``KEY_SIZE_RANGE`` if the mechanism does not take a key of its length.
        """
        work = wrapping_work(wrapping, handle)
        with self._context.audit(Opcode.WRAP_KEY, key=handle, by=wrapping) as entry, self._context.attempt(work):
            user = self._context.crypto_user()
            by = self._context.key(wrapping, user)
            obj = self._context.key(handle, user)
            entry.set_key(obj)

            wrap = check_usage(self._context, by, Attribute.WRAP, number, parameter)
            _require_wrappable(obj, user, by)

            approvals = [(obj, approval), (by, wrapping_approval)]
            with _translate_codes(_WRAP):
                wrapped: bytes = with_approvals(
                    self._context, Service.KEY_MANAGEMENT, approvals, lambda _: wrap(by.key, parameter, obj.material)
                )
            self._context.count("wrap", by)
            if number == MechanismType.CLOUDHSM_AES_GCM:
                self._context.count_iv()
            return wrapped

    @operation(quick=True, later=3)
    def unwrap(
        self,
        handle: int,
        number: int,
        wrapped: bytes,
        given: Attributes,
        parameter: Parameter | None = None,
        approval: Approval | None = None,
        shared_with: Iterable[str] = (),
        quorum: KeyQuorum = NO_QUORUM,
    ) -> int:
        """Decrypt a key into the HSM with the key ``handle``, and return the new key's handle.

        Args:
            given: has ``CLASS`` and ``KEY_TYPE``; the unwrapping key's ``UNWRAP_TEMPLATE`` is added.
            approval: for the unwrapping key.
            shared_with: as for :meth:`generate_key`, like ``quorum``, and with the same refusals.

        Raises:
            HsmError: ``WRAPPED_KEY_LEN_RANGE`` if no wrapped key of the mechanism has this length.
            HsmError: ``WRAPPED_KEY_INVALID`` if it cannot be decrypted, or a private key is not PKCS#8 of the given
                type.
            HsmError: ``TEMPLATE_INCONSISTENT`` if ``given`` contradicts the ``UNWRAP_TEMPLATE``, or asks for a public
                key.
        """
        work = Work("unwrap", handle, fingerprint(wrapped))
        with self._context.audit(Opcode.UNWRAP_KEY, by=handle) as entry, self._context.attempt(work):
            user = self._context.crypto_user()
            obj = self._context.key(handle, user)
            unwrap = check_usage(self._context, obj, Attribute.UNWRAP, number, parameter)
            self._context.count("unwrap", obj)

            attributes = apply_template(given, obj, Attribute.UNWRAP_TEMPLATE)
            self._record_unwrap_findings(obj, number, parameter, attributes)
            is_token = {**self._context.rules.defaults, **attributes}.get(Attribute.TOKEN, False)

            # Before the transaction, in which no handles can be allocated.
            new_handle = self._hsm.next_handle()

            def make(transaction: Transaction | None) -> HsmObject:
                try:
                    with _translate_codes(_UNWRAP):
                        value = unwrap(obj.key, parameter, wrapped)
                except HsmError:
                    self._context.explain_ciphertext(obj, parameter, wrapped)
                    raise

                key = _unwrapped_key(attributes, value)
                new = new_key(self._context, user, key, attributes, UNWRAPPED, key_type_of(attributes), new_handle)
                new = with_access(self._context, new, shared_with, quorum)

                if transaction is not None and is_token:
                    entry.set_new_keys([new])
                    put_keys(self._context, transaction, [new])
                return new

            # A token key is added in the transaction that consumes an approval; every other key afterwards.
            token_entry = entry if is_token else None
            new = with_approvals(self._context, Service.KEY_MANAGEMENT, [(obj, approval)], make, token_entry)
            if not entry.recorded:
                add_keys(self._context, user, [new], entry)
            return new.handle

    def _record_unwrap_findings(
        self, unwrapping: HsmObject, number: int, parameter: Parameter | None, attributes: Attributes
    ) -> None:
        """Record what AWS would not unwrap; the strict mode may refuse it."""
        has_zero_iv = number == MechanismType.AES_CBC and isinstance(parameter, Iv) and parameter.iv == _ZERO_IV
        if has_zero_iv and self._hsm.profile.hsm_type is HsmType.HSM2M_MEDIUM:
            self._context.record_finding("cbc-unwrap-zero-iv")
        if attributes.get(Attribute.KEY_TYPE) == KeyType.ML_DSA:
            self._context.record_finding("ml-dsa-import", "unwrap")
        if attributes.get(Attribute.WRAP_WITH_TRUSTED) and Attribute.TRUSTED not in unwrapping.allowed:
            self._context.record_finding("unwrap-without-trust")

    @operation(quick=True)
    def derive(self, handle: int, number: int, given: Attributes, parameter: Parameter | None = None) -> int:
        """Derive a secret key from one of the caller's keys, and return its handle.

        Args:
            given: has ``KEY_TYPE`` and, except for triple DES and for ECDH without a KDF, ``VALUE_LEN`` in bytes. The
                base key's ``DERIVE_TEMPLATE`` is added.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the base key is somebody else's.
            HsmError: ``TEMPLATE_INCONSISTENT`` if ``given`` contradicts the ``DERIVE_TEMPLATE``.
            HsmError: ``KEY_SIZE_RANGE`` if the mechanism cannot give that many bytes, or the base key is too long for
                it.
            HsmError: ``PUBLIC_KEY_INVALID`` if the other side's key of ECDH is invalid, or on another curve.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for ECDH without a KDF in FIPS mode, unless ``ecdh_without_kdf`` is
                on.
            HsmError: ``QUORUM_REQUIRED`` if the base key is a secret key that signs only with approvals.
        """
        work = _deriving_work(handle, parameter)
        with self._context.audit(Opcode.DERIVE_KEY, by=handle) as entry, self._context.attempt(work):
            if isinstance(parameter, Ecdh) and parameter.plain:
                self._require_plain_ecdh(work, in_clear=False)

            user = self._context.crypto_user()
            new = self._derive_key(user, handle, number, given, parameter)
            add_keys(self._context, user, [new], entry)
            return new.handle

    @operation(quick=True)
    def derive_value(self, handle: int, number: int, given: Attributes, parameter: Parameter | None = None) -> bytes:
        """Derive as :meth:`derive`, but return the secret, and keep no key.

        Raises:
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for ECDH without a KDF in any mode, unless ``ecdh_without_kdf`` is on.
            HsmError: ``KEY_UNEXTRACTABLE`` for other derivations while clear extraction is off, and for all if the new
                key would not be ``EXTRACTABLE``, or would be ``WRAP_WITH_TRUSTED``.
            HsmError: as :meth:`derive`.
        """
        work = _deriving_work(handle, parameter)
        with self._context.audit(Opcode.DERIVE_KEY, by=handle), self._context.attempt(work):
            user = self._context.crypto_user()
            plain = isinstance(parameter, Ecdh) and parameter.plain
            if plain:
                self._require_plain_ecdh(work, in_clear=True)

            secret = self._derive_key(user, handle, number, {Attribute.EXTRACTABLE: True, **given}, parameter)
            _require_clear_extraction(secret, user, switched_on=plain or self._clear_extraction)
            if not plain:
                self._context.record_finding("clear-keys")
            return secret.material

    def _require_plain_ecdh(self, work: Work, *, in_clear: bool) -> None:
        settings = self._context.settings
        _require_ecdh_without_kdf(settings, in_clear=in_clear)
        if settings.ecdh_without_kdf:
            self._context.record_finding("ecdh-plain-bytes")
        else:
            self._context.record_finding("ecdh-plain-key", work=work)

    def _derive_key(
        self, user: str, handle: int, number: int, given: Attributes, parameter: Parameter | None
    ) -> HsmObject:
        obj = self._context.key(handle, user)
        derive = check_usage(self._context, obj, Attribute.DERIVE, number, parameter)
        require_owner(obj, user)
        self._context.count("derive", obj)

        attributes = apply_template(given, obj, Attribute.DERIVE_TEMPLATE)
        key_type = key_type_of(attributes)
        value = derive(obj.key, parameter, derived_length(attributes, key_type))
        key = import_value({Attribute.KEY_TYPE: key_type, Attribute.VALUE: value})
        return new_key(self._context, user, key, attributes, derived_provenance(obj), key_type)

    def export(self, handle: int) -> bytes:
        """Return a key's value in clear; the refusals apply only to private and secret keys.

        Returns:
            SubjectPublicKeyInfo DER of a public key, PKCS#8 DER of a private one, or the bytes of a secret key.

        Raises:
            HsmError: ``KEY_UNEXTRACTABLE`` if clear extraction is off, ``EXTRACTABLE`` is false, or
                ``WRAP_WITH_TRUSTED`` is true.
            HsmError: ``ACTION_PROHIBITED`` if the key is somebody else's.
            HsmError: ``QUORUM_REQUIRED`` if it has quorum values.
        """
        # CloudHSM's client has the HSM wrap the key, and unwraps it in software.
        with self._context.audit(Opcode.NIST_AES_WRAP, key=handle) as entry:
            user = self._context.crypto_user()
            obj = self._context.key(handle, user)
            entry.set_key(obj)

            if obj.object_class is not ObjectClass.PUBLIC_KEY:
                self._require_export(obj, user)
                self._context.record_finding("clear-keys")
                if obj.key_type is KeyType.ML_DSA:
                    self._context.record_finding("ml-dsa-in-clear")

            # Reading a public key is not audited, like reading attributes.
            entry.recorded = obj.object_class is ObjectClass.PUBLIC_KEY
            return obj.material

    def _require_export(self, obj: HsmObject, user: str) -> None:
        try:
            _require_clear_extraction(obj, user, switched_on=self._clear_extraction)
        except HsmError as error:
            # The JCE and PKCS#11 turn this into an answer, such as null. Libraries ask every key that they get.
            if self._context.rules.program is not None:
                error.finding = NO_FINDING
            raise

    @property
    def _clear_extraction(self) -> bool:
        """Whether this session and the HSM let keys leave in clear."""
        return self._context.rules.clear_extraction and self._context.settings.clear_extraction


def _require_wrappable(obj: HsmObject, user: str, wrapping: HsmObject) -> None:
    """Refuse to wrap a key that may not leave the HSM, or not under this wrapping key."""
    if obj.object_class is ObjectClass.PUBLIC_KEY:
        raise HsmError(ReturnCode.KEY_NOT_WRAPPABLE, f"{obj} is a public key, which is not secret: read its value.")
    require_owner(obj, user)
    _require_extractable(obj)

    if Attribute.WRAP_WITH_TRUSTED in obj.allowed and Attribute.TRUSTED not in wrapping.allowed:
        raise HsmError(
            ReturnCode.KEY_NOT_WRAPPABLE,
            f"WRAP_WITH_TRUSTED of {obj} is true, and {wrapping} is not trusted. {how_to_set_trusted(wrapping)}",
        )

    for attribute, value in template(wrapping.attributes, Attribute.WRAP_TEMPLATE):
        if obj.attributes.get(attribute) != value:
            raise HsmError(
                ReturnCode.KEY_NOT_WRAPPABLE,
                f"The WRAP_TEMPLATE of {wrapping} asks for another value of {attribute.name} than {obj} has.",
            )


def _require_clear_extraction(obj: HsmObject, user: str, *, switched_on: bool) -> None:
    """Refuse to return a key in clear unless that is allowed (user guide, "java-lib-configs-getencoded")."""
    if not switched_on:
        _require_extractable(obj)  # the switch would not help
        raise HsmError(
            ReturnCode.KEY_UNEXTRACTABLE,
            f"{obj} stays in the HSM: clear key extraction is off. "
            "`hsmbridge configure --enable-clear-key-extraction-in-software` switches it on. "
            "Then the owner can read the key, unless it has quorum values or its WRAP_WITH_TRUSTED is true.",
            detail=CLEAR_EXTRACTION_OFF,
        )

    require_owner(obj, user)
    _require_extractable(obj)
    if obj.quorum.manage:
        raise HsmError(
            ReturnCode.QUORUM_REQUIRED,
            f"Quorum approval is required for this operation: {obj} leaves the HSM only wrapped and with approvals.",
        )
    if Attribute.WRAP_WITH_TRUSTED in obj.allowed:
        raise HsmError(
            ReturnCode.KEY_UNEXTRACTABLE, f"WRAP_WITH_TRUSTED of {obj} is true: it leaves the HSM only wrapped."
        )


def _require_ecdh_without_kdf(settings: Settings, *, in_clear: bool) -> None:
    """Refuse ECDH without a KDF if it is off, as CloudHSM does; ``in_clear`` if the secret leaves the HSM."""
    if settings.ecdh_without_kdf or (settings.mode is Mode.NON_FIPS and not in_clear):
        return
    raise HsmError(
        ReturnCode.ATTRIBUTE_VALUE_INVALID,
        "ECDH without a KDF is off: `hsmbridge configure --enable-ecdh-without-kdf` switches it on. "
        "Or use a KDF, such as ECDHwithX963SHA256KDF.",
        finding="ecdh-plain-key",
    )


def _require_extractable(obj: HsmObject) -> None:
    if Attribute.EXTRACTABLE not in obj.allowed:
        raise HsmError(
            ReturnCode.KEY_UNEXTRACTABLE, f"The attribute EXTRACTABLE of {obj} is false: it never leaves the HSM."
        )
