"""Operations that use keys: sign, verify, encrypt, decrypt; and random bytes."""

from __future__ import annotations

import secrets
from dataclasses import dataclass
from functools import partial
from typing import Any
from weakref import ReferenceType, ref

from cryptography.exceptions import InvalidSignature

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.fallbacks import Work, fingerprint
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.keys.attributes import Attribute
from bridge.engine.limits import MAX_DATA_BYTES, MAX_UNUSED_IVS
from bridge.engine.mechanisms import MechanismType, mechanism
from bridge.engine.mechanisms.block_modes import Data
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.mechanisms.parameters import Gcm, Parameter
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.quorum import Approval, Service
from bridge.engine.operations.approvals import with_approvals
from bridge.engine.operations.context import Context, Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.usage import Function, check_usage

_MAX_CACHED_USES = 1024


@dataclass(frozen=True, slots=True)  # Python reads slots faster than the fields of a NamedTuple
class _CachedUse:
    """A use that passed all checks, and needs none until the HSM or the session changes.

    Attributes:
        parameter: the class of the parameter that it covers.
        shortest: the length of the shortest data that it covers, because FIPS mode forbids short digests.
        longest: the length of the longest. For a mechanism with a limit, the checks record each new maximum.
        generation: the HSM's generation when the checks ran.
        version: the session's version then.
        cleared: the value of the counts' ``clearings`` then. The checks record their findings again after a clearing.
    """

    obj: ReferenceType[HsmObject]
    function: Function
    parameter: type
    shortest: int
    longest: int
    counter: memoryview
    generation: int
    version: int
    clearings: memoryview
    cleared: int


class Crypto(Part):
    """Each use takes a key handle, the ``CKM_`` number of a mechanism, and its parameter (see ``MECHANISMS``)."""

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._cache: dict[tuple[str, int, int], _CachedUse] = {}
        # The counters keep files of the home mapped, which Windows then cannot delete.
        self._hsm.at_close[self] = self._cache.clear
        self._ivs = context.ivs

    @operation(quick=True, later=1)
    def sign(
        self,
        handle: int,
        number: int,
        data: bytes,
        parameter: Parameter | None = None,
        approval: Approval | None = None,
    ) -> bytes:
        """Sign, or compute a MAC; an ECDSA signature is DER.

        The data is a digest for ECDSA and PSS, and the bytes to pad for RSA PKCS#1 v1.5. A key with a quorum value
        needs an approval for ``KEY_USAGE``.

        Raises:
            HsmError: ``DATA_LEN_RANGE`` if the mechanism does not take data of this length.
            HsmError: ``DATA_INVALID`` if the data of raw RSA is not below the modulus.
            HsmError: ``KEY_SIZE_RANGE`` if the key is too long for HMAC.
            HsmError: ``FUNCTION_NOT_SUPPORTED`` for ML-DSA with external mu, if ``cryptography`` is too old for it.
        """
        signature: bytes = self._use("sign", handle, number, parameter, data, approval=approval)
        return signature

    @operation(quick=True)
    def verify(
        self, handle: int, number: int, data: bytes, signature: bytes, parameter: Parameter | None = None
    ) -> None:
        """Verify a signature or a MAC; data and signature are as for :meth:`sign`.

        Raises:
            HsmError: ``SIGNATURE_INVALID`` if it does not match data and key.
            HsmError: ``SIGNATURE_LEN_RANGE`` if a signature has the wrong length, or for ECDSA is not DER.
            HsmError: ``DATA_LEN_RANGE``, ``KEY_SIZE_RANGE`` or ``FUNCTION_NOT_SUPPORTED``, as :meth:`sign`.
        """
        self._use("verify", handle, number, parameter, data, signature)

    @operation(quick=True)
    def encrypt(self, handle: int, number: int, data: Data, parameter: Parameter | None = None) -> Data:
        """Encrypt; ``CLOUDHSM_AES_GCM`` returns the HSM's 12-byte IV, the ciphertext and the tag.

        A mechanism that works in place also accepts writable memory, and returns it with the ciphertext.

        Raises:
            HsmError: ``DATA_LEN_RANGE`` if the mechanism does not take data of this length.
            HsmError: ``DATA_INVALID`` if the data of raw RSA is not below the modulus.
            HsmError: ``MECHANISM_PARAM_INVALID`` if ``AES_GCM`` gets anything but an unused IV from :meth:`make_iv`.
            HsmError: ``QUORUM_REQUIRED`` if the key signs only with approvals, and the result could be a signature.
        """
        if number != MechanismType.AES_GCM:
            ciphertext: Data = self._use("encrypt", handle, number, parameter, data)
            if number == MechanismType.CLOUDHSM_AES_GCM:
                self._context.count_iv()
            return ciphertext

        if not isinstance(parameter, Gcm) or parameter.iv not in self._ivs:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                "AES_GCM encrypts with an IV that the HSM made for this one encryption; CLOUDHSM_AES_GCM makes one.",
                finding="unsupported-algorithm",
            )

        del self._ivs[parameter.iv]
        try:
            sealed: Data = self._use("encrypt", handle, number, parameter, data)
        except BaseException:
            self._ivs[parameter.iv] = None  # nothing was encrypted with it
            raise
        return sealed

    @operation(quick=True)
    def decrypt(self, handle: int, number: int, data: Data, parameter: Parameter | None = None) -> Data:
        """Undo :meth:`encrypt`. RSA PKCS#1 v1.5 answers wrong padding with bytes that look random.

        Raises:
            HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` if no ciphertext of the mechanism has this length.
            HsmError: ``DATA_LEN_RANGE`` if it is more than one operation takes.
            HsmError: ``ENCRYPTED_DATA_INVALID`` for wrong padding, or an RSA ciphertext that is not below the modulus.
            HsmError: ``AEAD_DECRYPT_FAILED`` if the tag of AES-GCM does not match.
            HsmError: ``QUORUM_REQUIRED``, as :meth:`encrypt`.
        """
        plaintext: Data = self._use("decrypt", handle, number, parameter, data)
        return plaintext

    @operation(quick=True)
    def make_iv(self) -> bytes:
        """Create the IV for one ``AES_GCM`` encryption, for a caller that needs it in advance.

        It needs no login. Beyond ``MAX_UNUSED_IVS`` unused ones, the oldest is no longer valid.
        """
        if len(self._ivs) >= MAX_UNUSED_IVS:
            oldest = next(iter(self._ivs))
            del self._ivs[oldest]

        iv = secrets.token_bytes(IV_BYTES)
        self._ivs[iv] = None
        return iv

    @operation(quick=True)
    def check_use(self, operation: str, handle: int, number: int, parameter: Parameter | None, data: bytes) -> None:
        """Check a key, a mechanism and the class of its parameter, without running the operation.

        Args:
            operation: ``sign``, ``verify``, ``encrypt`` or ``decrypt``.
            data: only its length matters, by which FIPS mode tells a weak hash.

        Raises:
            HsmError: the codes that :class:`Session` lists for the use of a key, and ``QUORUM_REQUIRED`` as
                :meth:`encrypt`.
        """
        self._use(operation, handle, number, parameter, data, check_only=True)

    @operation(quick=True)
    def random(self, count: int) -> bytes:
        """Return random bytes to a crypto user.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if ``count`` is negative, or above ``MAX_DATA_BYTES``.
        """
        with self._context.audit_refusals(Opcode.GENERATE_RANDOM):
            self._context.crypto_user()
            self._context.require_same_membership()
            if not 0 <= count <= MAX_DATA_BYTES:
                raise HsmError(
                    ReturnCode.ARGUMENTS_BAD,
                    f"One call gives 0 to {MAX_DATA_BYTES} random bytes, not {count}.",
                    finding=NO_FINDING,
                )

        self._context.record_use(Opcode.GENERATE_RANDOM)
        self._context.count("random")
        return secrets.token_bytes(count)

    def _use(
        self,
        operation: str,
        handle: int,
        number: int,
        parameter: Parameter | None,
        data: bytes | memoryview,
        signature: bytes | None = None,
        approval: Approval | None = None,
        check_only: bool = False,
    ) -> Any:
        """Check and use a key; audit each refusal, and the use if the settings ask for that.

        It is one long function on purpose: every signature passes here, and each further call would slow it down.
        """
        hsm = self._hsm
        length = len(data)
        obj = counter = None
        try:
            cached = self._cache.get((operation, handle, number))
            if (
                cached is not None
                and (obj := cached.obj()) is not None
                and type(parameter) is cached.parameter
                and self._context.session.version == cached.version
                and hsm.is_current(cached.generation)
                and cached.clearings[0] == cached.cleared
                and cached.shortest <= length <= cached.longest
            ):
                function = cached.function
                counter = cached.counter
            else:
                obj, function, counter = self._check_and_cache(operation, handle, number, parameter, data)

            if check_only:
                return None
            if length > MAX_DATA_BYTES:
                raise HsmError(
                    ReturnCode.DATA_LEN_RANGE,
                    f"One operation takes at most {MAX_DATA_BYTES} bytes, not {length}: "
                    "give it in pieces, or a hash of it, if the mechanism allows.",
                    finding="too-much-data",
                )

            program = self._context.session.program
            program.operations += 1
            # A copy, because some mechanisms work in place.
            watched = bytes(data) if program.is_watched else None

            if signature is not None:
                try:
                    result = function(obj.key, parameter, data, signature)
                except InvalidSignature:
                    raise HsmError(ReturnCode.SIGNATURE_INVALID, "The signature does not match data and key.") from None
            elif obj.quorum.use and operation == "sign":
                approvals = [(obj, approval)]
                result = with_approvals(
                    self._context, Service.KEY_USAGE, approvals, lambda _: function(obj.key, parameter, data)
                )
            else:
                result = function(obj.key, parameter, data)
        except HsmError as error:
            if counter is not None and operation in ("verify", "decrypt") and not finding_of(error):
                counter[0] += 1  # the HSM has worked, and found the data wrong
            if error.code is ReturnCode.ENCRYPTED_DATA_INVALID and obj is not None:
                self._context.explain_ciphertext(obj, parameter, bytes(data))
            # The digests of two hashes do not show whether they are of the same message.
            is_comparable = not check_only and error.finding != "ecdsa-weak-hash"
            self._context.observe_error(error, Work(operation, handle, fingerprint(data) if is_comparable else 0))
            self._context.audit_refusal(Opcode[operation.upper()], error, handle)
            raise

        counter[0] += 1
        if watched is not None:
            program.used_on(operation, handle, watched)
        if hsm.audits_crypto:
            self._context.record_use(Opcode[operation.upper()], handle)
        return result

    def _check_and_cache(
        self, operation: str, handle: int, number: int, parameter: Parameter | None, data: bytes | memoryview
    ) -> tuple[HsmObject, Function, memoryview]:
        """Run all checks, cache the result, and return the key, the mechanism's function and their counter."""
        # Read before the checks, so that a concurrent change invalidates the entry.
        generation = self._hsm.generation
        version = self._context.session.version
        clearings = self._context.observations.clearings()
        cleared = clearings[0]

        user = self._context.crypto_user()
        self._context.require_same_membership()
        obj = self._context.key(handle, user)
        function = check_usage(self._context, obj, Attribute[operation.upper()], number, parameter, data)
        entry = mechanism(number)
        counter = self._context.counter(operation, obj)

        # The checks look only at the user, the settings, the key, the mechanism and the parameter's class,
        # unless the parameter's value decides about the key's type.
        if entry.key_types_of is not None:
            return obj, function, counter

        shortest = 0
        if entry.fips_ban_on and operation in entry.fips_ban_covers:
            shortest = len(data)

        longest = MAX_DATA_BYTES
        if entry.data_limit is not None:
            limit = entry.data_limit(parameter)
            longest = len(data) if limit is None else self._context.measure_input(operation, limit, len(data))

        if entry.in_place:
            # The ciphers hold the key's value, so they belong to the entry and end with it.
            function = partial(function, kept={})

        cache = self._cache
        if len(cache) >= _MAX_CACHED_USES:
            cache.clear()

        use = (operation, handle, number)
        # The entry is removed when the key is freed.
        key = ref(obj, lambda _: cache.pop(use, None))
        cache[use] = _CachedUse(
            key, function, type(parameter), shortest, longest, counter, generation, version, clearings, cleared
        )
        return obj, function, counter
