"""Encryption, and the data keys with which programs encrypt by themselves."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Mapping

from bridge.aws.authorization import concealed_denial
from bridge.aws.errors import AwsError
from bridge.aws.kms.ciphertexts import Ciphertext, bound, decoded, invalid_ciphertext
from bridge.aws.kms.key_records import INNER, without
from bridge.aws.kms.key_lookup import KEY, Resources, backing_key, invalid, require_algorithm, used, wrong_origin
from bridge.aws.kms.key_specs import ENCRYPT, OAEP, SPECS, SYMMETRIC, new_pair
from bridge.aws.records import Record
from bridge.aws.service_interface import EVENT, Call
from bridge.engine import MechanismType
from bridge.engine.key_material import encode
from bridge.engine.parameters import Gcm, Parameter

Context = Mapping[str, str] | None
"""An encryption context."""

_DATA_KEY_BYTES = {"AES_128": 16, "AES_256": 32}


class Encryption(Resources):
    """The operations that encrypt and decrypt."""

    def encrypt(self, call: Call) -> Record:
        given = call.params
        key = self.usable(call, ENCRYPT)
        algorithm = given.get("EncryptionAlgorithm") or SYMMETRIC
        blob = self._seal(call, key, given["Plaintext"], given.get("EncryptionContext"), algorithm)
        return used(key, {"CiphertextBlob": blob, "KeyId": key["Arn"], "EncryptionAlgorithm": algorithm})

    def _seal(self, call: Call, key: Record, plaintext: bytes, context: Context, algorithm: str = SYMMETRIC) -> bytes:
        require_algorithm(key, algorithm)
        if algorithm in OAEP:  # RFC 8017, section 7.1.1
            spec, padding = key["KeySpec"], 42 if algorithm.endswith("SHA_1") else 66
            if len(plaintext) > (most := int(spec[len("RSA_") :]) // 8 - padding):
                message = f"Algorithm {algorithm} and key spec {spec} cannot encrypt data larger than {most} bytes."
                raise invalid(message)
        _require_values(context)
        number, parameter = _mechanism(algorithm, context)
        if "XksKeyConfiguration" in key:
            return self._seal_twice(call, key, plaintext, context)
        sealed: bytes = self.use(key, "encrypt", number, plaintext, parameter)
        if algorithm != SYMMETRIC:
            return sealed
        return Ciphertext(key["KeyId"], backing_key(key).identifier, sealed).encoded()

    def _seal_twice(self, call: Call, key: Record, plaintext: bytes, context: Context) -> bytes:
        """Encrypt with KMS's own material, and then with the external key (developer guide, "keystore-external")."""
        if INNER not in key["_materials"][-1]:
            new = secrets.token_hex(32)
            self.backing(key).generate(SPECS[SYMMETRIC], ENCRYPT, backing_key(key, new))
            with self.records.transaction():
                key = self.current(key)
                key["_materials"].append({"id": new, INNER: True})
                self.save(key)
        material, (number, parameter) = backing_key(key).identifier, _mechanism(SYMMETRIC, context)
        inner = self.use(key, "encrypt", number, plaintext, parameter)
        sealed = self.external(call, key).use("encrypt", key["Arn"], inner, _outer_aad(material, context))
        return Ciphertext(key["KeyId"], material, sealed).encoded()

    def _open_twice(self, call: Call, key: Record, source: Ciphertext, context: Context) -> bytes:
        """Decrypt with the external key, and then with KMS's own material if that encrypted too."""
        external = self.external(call, key)
        if not any(each["id"] == source.material and INNER in each for each in key["_materials"]):
            return external.use("decrypt", key["Arn"], source.sealed, bound(context))
        inner = external.use("decrypt", key["Arn"], source.sealed, _outer_aad(source.material, context))
        number, parameter = _mechanism(SYMMETRIC, context)
        try:
            return bytes(self.use(key, "decrypt", number, inner, parameter, material=source.material))
        except AwsError:
            raise AwsError("KMSInvalidStateException", "The proxy returned other data than KMS had sent.") from None

    def source_of(self, call: Call, name: str | None, algorithm: str | None) -> tuple[Record, Ciphertext]:
        """Return the KMS key that made a call's ciphertext, and the ciphertext's parts.

        Raises ``InvalidCiphertextException``, ``IncorrectKeyException``, ``AccessDeniedException`` if no key of the
        region made it, and as :meth:`Resources.find`.
        """
        blob = call.params.get("CiphertextBlob")
        unread = bool(call.params.get("DryRun")) and "IGNORE_CIPHERTEXT" in (call.params.get("DryRunModifiers") or ())
        if unread or algorithm not in (None, SYMMETRIC):
            if name is None:
                raise invalid("KeyId must not be null")
            named = self.find(call, name, alias=True)
            return named, Ciphertext(named["KeyId"], backing_key(named).identifier, blob or b"")
        if blob is None:
            raise invalid("CiphertextBlob is needed.")
        read = decoded(blob)
        key = self.records.get(KEY, call.place, read.key) or self._of_others(call, read)
        if not _has(key, read.material):
            raise invalid_ciphertext()
        if name is not None and self.find(call, name, alias=True)["Arn"] != key["Arn"]:
            message = "The key ID in the request does not identify a CMK that can perform this operation."
            raise AwsError("IncorrectKeyException", message)
        return key, read

    def _of_others(self, call: Call, read: Ciphertext) -> Record:
        """Return the key of another account in the region that a ciphertext names."""
        keys = [key for place, _, key in self.records.scan(KEY) if place.region == call.place.region]
        for key in keys:
            if key["KeyId"] == read.key:
                return key
        if any(_has(key, read.material) for key in keys):
            raise invalid_ciphertext()  # somebody changed the name
        action = "kms:Decrypt" if call.operation == "Decrypt" else "kms:ReEncryptFrom"
        raise AwsError("AccessDeniedException", concealed_denial(call, action))

    def _open(self, call: Call, key: Record, source: Ciphertext, context: Context, algorithm: str) -> bytes:
        self.require_usable(call, key, ENCRYPT)
        require_algorithm(key, algorithm)
        number, parameter = _mechanism(algorithm, context)
        try:
            if "XksKeyConfiguration" in key:
                return self._open_twice(call, key, source, context)
            return bytes(self.use(key, "decrypt", number, source.sealed, parameter, material=source.material))
        except AwsError:
            _require_values(context)  # only now, because commit 062df20 encrypted with empty ones
            raise

    def decrypt(self, call: Call) -> Record:
        given = call.params
        algorithm = given.get("EncryptionAlgorithm") or SYMMETRIC
        key, source = self.source_of(call, given.get("KeyId"), algorithm)
        plaintext = self._open(call, key, source, given.get("EncryptionContext"), algorithm)
        result = {"KeyId": key["Arn"], "Plaintext": plaintext, "EncryptionAlgorithm": algorithm}
        return used(key, result | _material(key, "KeyMaterialId", source.material), source.material)

    def re_encrypt(self, call: Call) -> Record:
        given = call.params
        before = given.get("SourceEncryptionAlgorithm") or SYMMETRIC
        after = given.get("DestinationEncryptionAlgorithm") or SYMMETRIC
        key, source = self.source_of(call, given.get("SourceKeyId"), before)
        target = self.find(call, given["DestinationKeyId"], alias=True)
        self.require_fit(call, target, ENCRYPT)
        plaintext = self._open(call, key, source, given.get("SourceEncryptionContext"), before)
        result = {
            "CiphertextBlob": self._seal(call, target, plaintext, given.get("DestinationEncryptionContext"), after),
            "SourceKeyId": key["Arn"],
            "KeyId": target["Arn"],
            "SourceEncryptionAlgorithm": before,
            "DestinationEncryptionAlgorithm": after,
            **_material(key, "SourceKeyMaterialId", source.material),
            **_material(target, "DestinationKeyMaterialId"),
        }
        answer = used(target, result)
        answer[EVENT]["resources"] += used(key, {})[EVENT]["resources"]
        return answer

    def generate_data_key(self, call: Call) -> Record:
        given = call.params
        if ("KeySpec" in given) is ("NumberOfBytes" in given):
            raise invalid("Please specify either number of bytes or key spec.")
        key = self.usable(call, ENCRYPT)
        plaintext = secrets.token_bytes(given.get("NumberOfBytes") or _DATA_KEY_BYTES[given["KeySpec"]])
        blob = self._seal(call, key, plaintext, given.get("EncryptionContext"))
        made = {"Plaintext": plaintext, "CiphertextBlob": blob, "KeyId": key["Arn"]}
        return used(key, made | _material(key, "KeyMaterialId"))

    def generate_data_key_without_plaintext(self, call: Call) -> Record:
        return without(self.generate_data_key(call), "Plaintext")

    def generate_data_key_pair(self, call: Call) -> Record:
        given, name = call.params, call.params["KeyPairSpec"]
        key = self.find(call, given["KeyId"], alias=True)
        if "CustomKeyStoreId" in key:
            raise wrong_origin(key)
        self.require_usable(call, key, ENCRYPT)
        pair = new_pair(name)
        private = encode(pair)
        made = {
            "PrivateKeyPlaintext": private,
            "PrivateKeyCiphertextBlob": self._seal(call, key, private, given.get("EncryptionContext")),
            "PublicKey": encode(pair.public_key()),
            "KeyId": key["Arn"],
            "KeyPairSpec": name,
            **_material(key, "KeyMaterialId"),
        }
        return used(key, made)

    def generate_data_key_pair_without_plaintext(self, call: Call) -> Record:
        return without(self.generate_data_key_pair(call), "PrivateKeyPlaintext")


def _require_values(context: Context) -> None:
    if "" in (context or {}).values():
        raise invalid("Invalid EncryptionContext")


def _outer_aad(material: str, context: Context) -> bytes:
    """Return what a proxy authenticates; with the material in it, no ciphertext passes for one without inner layer."""
    return hashlib.sha256(bytes.fromhex(material) + bound(context)).digest()


def _material(key: Record, member: str, material: str = "") -> Record:
    """Return the member of an output that names the key in the HSM; only symmetric keys in KMS's own have it."""
    return {member: material or backing_key(key).identifier} if "CurrentKeyMaterialId" in key else {}


def _has(key: Record, material: str) -> bool:
    """Tell whether a key in the HSM is one behind a KMS key."""
    return any(each["id"] == material for each in key["_materials"])


def _mechanism(algorithm: str, context: Context) -> tuple[MechanismType, Parameter]:
    """Return what encrypts and decrypts in the HSM for an algorithm."""
    if algorithm == SYMMETRIC:
        if any(len(text.encode()) > 0xFFFF for pair in (context or {}).items() for text in pair):
            raise invalid("A name or a value of an EncryptionContext has at most 65535 bytes.")
        return MechanismType.CLOUDHSM_AES_GCM, Gcm(b"", bound(context))
    if context:
        raise invalid("Asymmetric keys have no encryption context.")
    return MechanismType.RSA_PKCS_OAEP, OAEP[algorithm]
