"""Signatures, message authentication codes, and shared secrets from ECDH or ML-KEM."""

from __future__ import annotations

import hashlib
from typing import NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.base import KmsBase, begin_use
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.key_records import backing_key, with_event
from bridge.aws.kms.key_specs import AGREE, ALGORITHM_FIELDS, ENCAPSULATE, MAC, SIGN, SPECS
from bridge.aws.kms.model import KmsKey
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode
from bridge.engine.mechanisms.mlkem import SECRET_BYTES
from bridge.engine.mechanisms.parameters import Ecdh, Eddsa, Parameter, Pss
from bridge.engine.mechanisms.signature_encodings import digest_info

_NO_KDF = 1  # CKD_NULL
_MU_BYTES = 64  # FIPS 204, algorithm 7
_PURE_EDDSA = Eddsa(0)
_PREHASHED_EDDSA = Eddsa(1)
_CIPHERTEXT_BYTES = {"ML_KEM_768": 1088, "ML_KEM_1024": 1568}
_BAD_SIGNATURE = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE)

_USUAL_MESSAGE_TYPES = ("RAW", "DIGEST")
_MESSAGE_TYPES = {
    "ED25519_PH_SHA_512": ("RAW", "DIGEST", "PRE_HASH"),
    "ED25519_SHA_512": ("RAW",),
    "ML_DSA_SHAKE_256": ("RAW", "EXTERNAL_MU"),
}

_HsmInput = tuple[MechanismType, bytes, Parameter | None]  # the arguments of Session.sign after the key


class _Scheme(NamedTuple):
    """The names that differ between the operations for signatures and those for MACs."""

    usage: str
    algorithm_member: str
    value_member: str
    valid_member: str
    error_code: str


_SIGNATURES = _Scheme(SIGN, "SigningAlgorithm", "Signature", "SignatureValid", "KMSInvalidSignatureException")
_MACS = _Scheme(MAC, "MacAlgorithm", "Mac", "MacValid", "KMSInvalidMacException")


def _hsm_input(call: Call, key: KmsKey, algorithm: str) -> _HsmInput:
    """Return the HSM's arguments for a message of the type ``RAW``, ``DIGEST``, ``PRE_HASH`` or ``EXTERNAL_MU``."""
    kind = call.params.get("MessageType") or "RAW"
    message = call.params["Message"]
    if algorithm.startswith("HMAC"):
        return MechanismType[f"SHA{algorithm[-3:]}_HMAC"], message, None
    if kind not in _MESSAGE_TYPES.get(algorithm, _USUAL_MESSAGE_TYPES):
        other = f"key spec {key['KeySpec']}" if algorithm == "ML_DSA_SHAKE_256" else f"algorithm {algorithm}"
        raise invalid_input(f"Message type {kind} is incompatible with {other}.")

    if algorithm == "ML_DSA_SHAKE_256":
        if kind == "RAW":
            return MechanismType.ML_DSA, message, None
        if len(message) != _MU_BYTES:
            raise invalid_input(f"External Mu is invalid length for algorithm {algorithm}.")
        return MechanismType.ML_DSA_EXTERNAL_MU, message, None
    if algorithm == "ED25519_SHA_512":
        return MechanismType.EDDSA, message, _PURE_EDDSA

    # The other algorithms sign a digest, and their names end with its size.
    name = f"sha{algorithm[-3:]}"
    digest = message
    if kind == "RAW":
        digest = hashlib.new(name, message).digest()
    if len(digest) != hashlib.new(name).digest_size:
        raise invalid_input(f"Digest is invalid length for algorithm {algorithm}.")

    if algorithm.startswith("ED25519"):
        if kind == "DIGEST":  # AWS hashes it once more (API reference, Sign)
            digest = hashlib.sha512(digest).digest()
        return MechanismType.EDDSA, digest, _PREHASHED_EDDSA
    if algorithm.startswith("ECDSA"):
        return MechanismType.ECDSA, digest, None
    if "PKCS1" in algorithm:
        return MechanismType.RSA_PKCS, digest_info(name, digest), None

    hash_mechanism = MechanismType[name.upper()]
    return MechanismType.RSA_PKCS_PSS, digest, Pss(hash_mechanism, hash_mechanism, len(digest))


class Signing(KmsBase):
    """The operations that sign, authenticate and share secrets."""

    def sign(self, call: Call) -> Record:
        return self._sign(call, _SIGNATURES)

    def verify(self, call: Call) -> Record:
        return self._verify(call, _SIGNATURES)

    def generate_mac(self, call: Call) -> Record:
        return self._sign(call, _MACS)

    def verify_mac(self, call: Call) -> Record:
        return self._verify(call, _MACS)

    def _sign(self, call: Call, scheme: _Scheme) -> Record:
        algorithm = call.params[scheme.algorithm_member]
        key = self.find_usable(call, scheme.usage, algorithm)
        mechanism, data, parameter = _hsm_input(call, key, algorithm)
        begin_use(call, key)

        output = self.use(key, "sign", mechanism, data, parameter)
        return with_event(key, {"KeyId": key["Arn"], scheme.value_member: output, scheme.algorithm_member: algorithm})

    def _verify(self, call: Call, scheme: _Scheme) -> Record:
        algorithm = call.params[scheme.algorithm_member]
        key = self.find_usable(call, scheme.usage, algorithm)
        mechanism, data, parameter = _hsm_input(call, key, algorithm)
        begin_use(call, key)

        try:
            self.use(key, "verify", mechanism, data, call.params[scheme.value_member], parameter)
        except HsmError as error:
            if error.code in _BAD_SIGNATURE:
                raise AwsError(scheme.error_code, "") from None
            raise

        return with_event(key, {"KeyId": key["Arn"], scheme.valid_member: True, scheme.algorithm_member: algorithm})

    def get_public_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        if not SPECS[key["KeySpec"]].is_pair:
            raise unsupported("")
        self.require_usable(call, key, key["KeyUsage"])

        public = self.run_in_hsm(key, lambda backing: backing.public_key(backing_key(key)))
        algorithm_field = ALGORITHM_FIELDS[key["KeyUsage"]]
        result = {
            "KeyId": key["Arn"],
            "PublicKey": public,
            "CustomerMasterKeySpec": key["CustomerMasterKeySpec"],
            "KeySpec": key["KeySpec"],
            "KeyUsage": key["KeyUsage"],
            algorithm_field: key[algorithm_field],
        }
        return with_event(key, result)

    def derive_shared_secret(self, call: Call) -> Record:
        params = call.params
        key = self.find_usable(call, AGREE)
        begin_use(call, key)

        template = {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET}
        peer = Ecdh(_NO_KDF, b"", params["PublicKey"])
        secret = self.use(key, "derive_value", MechanismType.ECDH1_DERIVE, template, peer)

        result = {
            "KeyId": key["Arn"],
            "SharedSecret": secret,
            "KeyAgreementAlgorithm": params["KeyAgreementAlgorithm"],
            "KeyOrigin": key["Origin"],
        }
        return with_event(key, result)

    def encapsulate(self, call: Call) -> Record:
        key = self.find_usable(call, ENCAPSULATE)
        begin_use(call, key)
        output = self.use(key, "encrypt", MechanismType.ML_KEM, b"")

        response = _secret_response(call, key, output[:SECRET_BYTES])
        response["SharedSecretCiphertextBlob"] = output[SECRET_BYTES:]
        return response

    def decapsulate(self, call: Call) -> Record:
        """A wrong ciphertext of the right length returns a different secret, not an error."""
        key = self.find_usable(call, ENCAPSULATE)
        blob = call.params["SharedSecretCiphertextBlob"]
        length = _CIPHERTEXT_BYTES[key["KeySpec"]]
        if len(blob) != length:
            raise AwsError(
                "InvalidCiphertextException",
                f"SharedSecretCiphertextBlob length mismatch for {key['KeySpec']} KeySpec: "
                f"expected {length} bytes, got {len(blob)} bytes.",
            )

        begin_use(call, key)
        secret = self.use(key, "decrypt", MechanismType.ML_KEM, blob)
        return _secret_response(call, key, secret)


def _secret_response(call: Call, key: KmsKey, secret: bytes) -> Record:
    algorithm = call.params["EncapsulationAlgorithm"]
    return with_event(key, {"KeyId": key["Arn"], "SharedSecret": secret, "EncapsulationAlgorithm": algorithm})
