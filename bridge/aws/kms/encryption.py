"""Encrypt, Decrypt, ReEncrypt, and data keys."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Mapping

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.iam.authorization import concealed_denial
from bridge.aws.kms.base import KEY_ID, KmsBase, begin_use
from bridge.aws.kms.ciphertexts import Ciphertext, context_aad, decode_ciphertext
from bridge.aws.kms.errors import invalid_ciphertext, invalid_input, invalid_state, wrong_origin
from bridge.aws.kms.key_records import backing_key, event_resources, with_event, without
from bridge.aws.kms.key_specs import ENCRYPT, OAEP, SPECS, SYMMETRIC, generate_pair
from bridge.aws.kms.model import KEY, KmsKey
from bridge.engine import MechanismType
from bridge.engine.keys.material import encode
from bridge.engine.mechanisms.parameters import Gcm, Parameter

Context = Mapping[str, str] | None  # an encryption context

_DATA_KEY_BYTES = {"AES_128": 16, "AES_256": 32}
_OAEP_PADDING_BYTES = {"RSAES_OAEP_SHA_1": 42, "RSAES_OAEP_SHA_256": 66}  # RFC 8017, section 7.1.1
_MAX_CONTEXT_TEXT_BYTES = 0xFFFF  # context_aad writes each length in two bytes


class Encryption(KmsBase):
    """The operations that encrypt and decrypt."""

    def encrypt(self, call: Call) -> Record:
        params = call.params
        algorithm = params.get("EncryptionAlgorithm") or SYMMETRIC
        key = self.find_usable(call, ENCRYPT, algorithm)
        _require_oaep_size(key, algorithm, params["Plaintext"])
        _require_values(params.get("EncryptionContext"))
        begin_use(call, key)

        blob = self._encrypt(call, key, params["Plaintext"], params.get("EncryptionContext"), algorithm)
        return with_event(key, {"CiphertextBlob": blob, "KeyId": key["Arn"], "EncryptionAlgorithm": algorithm})

    def _encrypt(self, call: Call, key: KmsKey, data: bytes, context: Context, algorithm: str = SYMMETRIC) -> bytes:
        number, parameter = _mechanism(algorithm, context)
        if "XksKeyConfiguration" in key:
            return self._encrypt_external(call, key, data, context)

        sealed: bytes = self.use(key, "encrypt", number, data, parameter)
        if algorithm != SYMMETRIC:
            return sealed
        return Ciphertext(key["KeyId"], backing_key(key).identifier, sealed).encode()

    def _encrypt_external(self, call: Call, key: KmsKey, plaintext: bytes, context: Context) -> bytes:
        """Encrypt with KMS's own material, and then with the external key (developer guide, "keystore-external")."""
        if "inner" not in key["_materials"][-1]:
            key = self._add_inner_layer(key)

        material = backing_key(key).identifier
        number, parameter = _mechanism(SYMMETRIC, context)
        inner = self.use(key, "encrypt", number, plaintext, parameter)
        sealed = self.external_key(call, key).use("encrypt", key["Arn"], inner, _outer_aad(material, context))
        return Ciphertext(key["KeyId"], material, sealed).encode()

    def _add_inner_layer(self, key: KmsKey) -> KmsKey:
        """Give an external key from before version 0.3.0 its material in KMS's own HSM, and return the changed key."""
        material = secrets.token_hex(32)
        self.hsm_of(key).generate(SPECS[SYMMETRIC], ENCRYPT, backing_key(key, material))

        with self.records.transaction():
            key = self.reload(key)
            key["_materials"].append({"id": material, "inner": True})
            self.save(key)
        return key

    def _decrypt_external(self, call: Call, key: KmsKey, source: Ciphertext, context: Context) -> bytes:
        """Decrypt with the external key, and then with KMS's own material if the ciphertext has that layer."""
        external = self.external_key(call, key)
        has_inner_layer = any(each["id"] == source.material and "inner" in each for each in key["_materials"])
        if not has_inner_layer:
            return external.use("decrypt", key["Arn"], source.sealed, context_aad(context))

        inner = external.use("decrypt", key["Arn"], source.sealed, _outer_aad(source.material, context))
        number, parameter = _mechanism(SYMMETRIC, context)
        try:
            return bytes(self.use(key, "decrypt", number, inner, parameter, material=source.material))
        except AwsError:
            raise invalid_state("The proxy returned other data than KMS sent.") from None

    def resolve_ciphertext(self, call: Call, name: str | None, algorithm: str | None) -> tuple[KmsKey, Ciphertext]:
        """Return the KMS key of a call's ciphertext, and the ciphertext's parts.

        Args:
            name: the key that the request names. A symmetric ciphertext needs none, because its header names it.
            algorithm: None means symmetric encryption.

        Raises:
            AwsError: ``InvalidCiphertextException`` for a damaged ciphertext, ``IncorrectKeyException`` if ``name`` is
                another key, ``AccessDeniedException`` if the region does not have the ciphertext's key,
                ``ValidationException`` for a missing parameter; see also :meth:`find`.
        """
        blob = call.params.get("CiphertextBlob")
        modifiers = call.params.get("DryRunModifiers") or ()
        if modifiers and not call.params.get("DryRun"):
            raise invalid_input("DryRunModifiers can only be specified when DryRun is true")
        if "IGNORE_CIPHERTEXT" in modifiers or algorithm not in (None, SYMMETRIC):
            if name is None:
                raise invalid_input("KeyId must not be null")
            named = self.find(call, name, alias=True)
            return named, Ciphertext(named["KeyId"], backing_key(named).identifier, blob or b"")

        if blob is None:
            raise invalid_input("CiphertextBlob is required.")
        parsed = decode_ciphertext(blob)
        key = self.records.get(KEY, call.place, parsed.key) or self._find_in_other_accounts(call, parsed)
        if not _has_material(key, parsed.material):
            raise invalid_ciphertext()

        if name is not None and not self._is_name_of(call, name, key):
            message = "The key ID in the request does not identify a CMK that can perform this operation."
            raise AwsError("IncorrectKeyException", message)
        return key, parsed

    def _is_name_of(self, call: Call, name: str, key: KmsKey) -> bool:
        if KEY_ID.fullmatch(name) and name != key["KeyId"]:
            return False  # AWS does not say whether such a key exists
        return self.find(call, name, alias=True)["Arn"] == key["Arn"]

    def _find_in_other_accounts(self, call: Call, parsed: Ciphertext) -> KmsKey:
        keys = [key for place, _, key in self.records.scan(KEY) if place.region == call.place.region]
        for key in keys:
            if key["KeyId"] == parsed.key:
                return key

        if any(_has_material(key, parsed.material) for key in keys):
            raise invalid_ciphertext()  # the key ID in the header was changed
        action = "kms:Decrypt" if call.operation == "Decrypt" else "kms:ReEncryptFrom"
        raise AwsError("AccessDeniedException", concealed_denial(call, action))

    def _decrypt(self, call: Call, key: KmsKey, source: Ciphertext, context: Context, algorithm: str) -> bytes:
        self.require_usable(call, key, ENCRYPT, algorithm)
        begin_use(call, key)

        number, parameter = _mechanism(algorithm, context)
        try:
            if "XksKeyConfiguration" in key:
                return self._decrypt_external(call, key, source, context)
            return bytes(self.use(key, "decrypt", number, source.sealed, parameter, material=source.material))
        except AwsError:
            _require_values(context)  # not earlier, because versions before 0.2.0 encrypted with empty values
            raise

    def decrypt(self, call: Call) -> Record:
        params = call.params
        algorithm = params.get("EncryptionAlgorithm") or SYMMETRIC
        key, source = self.resolve_ciphertext(call, params.get("KeyId"), algorithm)
        plaintext = self._decrypt(call, key, source, params.get("EncryptionContext"), algorithm)

        result = {"KeyId": key["Arn"], "Plaintext": plaintext, "EncryptionAlgorithm": algorithm}
        return with_event(key, result | _material_field(key, "KeyMaterialId", source.material), source.material)

    def re_encrypt(self, call: Call) -> Record:
        params = call.params
        before = params.get("SourceEncryptionAlgorithm") or SYMMETRIC
        after = params.get("DestinationEncryptionAlgorithm") or SYMMETRIC
        key, source = self.resolve_ciphertext(call, params.get("SourceKeyId"), before)
        target = self.find(call, params["DestinationKeyId"], alias=True)
        self.require_usable(call, target, ENCRYPT, after)
        _require_values(params.get("DestinationEncryptionContext"))

        plaintext = self._decrypt(call, key, source, params.get("SourceEncryptionContext"), before)
        _require_oaep_size(target, after, plaintext)
        blob = self._encrypt(call, target, plaintext, params.get("DestinationEncryptionContext"), after)

        result = {
            "CiphertextBlob": blob,
            "SourceKeyId": key["Arn"],
            "KeyId": target["Arn"],
            "SourceEncryptionAlgorithm": before,
            "DestinationEncryptionAlgorithm": after,
            **_material_field(key, "SourceKeyMaterialId", source.material),
            **_material_field(target, "DestinationKeyMaterialId"),
        }
        response = with_event(target, result)
        response[EVENT]["resources"] += event_resources(key)
        return response

    def generate_data_key(self, call: Call) -> Record:
        params = call.params
        if ("KeySpec" in params) == ("NumberOfBytes" in params):
            raise invalid_input("Please specify either number of bytes or key spec.")

        key = self.find_usable(call, ENCRYPT, SYMMETRIC)
        _require_values(params.get("EncryptionContext"))
        begin_use(call, key)

        plaintext = secrets.token_bytes(params.get("NumberOfBytes") or _DATA_KEY_BYTES[params["KeySpec"]])
        blob = self._encrypt(call, key, plaintext, params.get("EncryptionContext"))

        result = {"Plaintext": plaintext, "CiphertextBlob": blob, "KeyId": key["Arn"]}
        return with_event(key, result | _material_field(key, "KeyMaterialId"))

    def generate_data_key_without_plaintext(self, call: Call) -> Record:
        return without(self.generate_data_key(call), "Plaintext")

    def generate_data_key_pair(self, call: Call) -> Record:
        params = call.params
        key = self.find(call, params["KeyId"], alias=True)
        if "CustomKeyStoreId" in key:
            raise wrong_origin(key)
        self.require_usable(call, key, ENCRYPT, SYMMETRIC)
        _require_values(params.get("EncryptionContext"))
        begin_use(call, key)

        pair = generate_pair(params["KeyPairSpec"])
        private = encode(pair)
        blob = self._encrypt(call, key, private, params.get("EncryptionContext"))

        result = {
            "PrivateKeyPlaintext": private,
            "PrivateKeyCiphertextBlob": blob,
            "PublicKey": encode(pair.public_key()),
            "KeyId": key["Arn"],
            "KeyPairSpec": params["KeyPairSpec"],
            **_material_field(key, "KeyMaterialId"),
        }
        return with_event(key, result)

    def generate_data_key_pair_without_plaintext(self, call: Call) -> Record:
        return without(self.generate_data_key_pair(call), "PrivateKeyPlaintext")


def _require_oaep_size(key: KmsKey, algorithm: str, data: bytes) -> None:
    if algorithm not in OAEP:
        return

    spec = key["KeySpec"]
    modulus_bytes = int(spec.removeprefix("RSA_")) // 8
    limit = modulus_bytes - _OAEP_PADDING_BYTES[algorithm]
    if len(data) > limit:
        raise invalid_input(f"Algorithm {algorithm} and key spec {spec} cannot encrypt data larger than {limit} bytes.")


def _require_values(context: Context) -> None:
    if "" in (context or {}).values():
        raise invalid_input("Invalid EncryptionContext")


def _outer_aad(material: str, context: Context) -> bytes:
    """Return the data that the proxy authenticates. The material ID prevents stripping the inner layer."""
    return hashlib.sha256(bytes.fromhex(material) + context_aad(context)).digest()


def _material_field(key: KmsKey, member: str, material: str = "") -> Record:
    """Return the response field with the material ID. Only symmetric keys in KMS's own HSM have it."""
    if "CurrentKeyMaterialId" not in key:
        return {}
    return {member: material or backing_key(key).identifier}


def _has_material(key: KmsKey, material: str) -> bool:
    return any(each["id"] == material for each in key["_materials"])


def _mechanism(algorithm: str, context: Context) -> tuple[MechanismType, Parameter]:
    if algorithm == SYMMETRIC:
        for name, value in (context or {}).items():
            if len(name.encode()) > _MAX_CONTEXT_TEXT_BYTES or len(value.encode()) > _MAX_CONTEXT_TEXT_BYTES:
                raise invalid_input("A name or a value of an EncryptionContext can have at most 65535 bytes.")
        return MechanismType.CLOUDHSM_AES_GCM, Gcm(b"", context_aad(context))

    if context:
        raise invalid_input("Asymmetric keys do not support an encryption context.")
    return MechanismType.RSA_PKCS_OAEP, OAEP[algorithm]
