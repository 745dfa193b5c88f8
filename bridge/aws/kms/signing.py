"""Signatures, message authentication codes, and shared secrets from ECDH or ML-KEM."""

from __future__ import annotations

import hashlib
from functools import partialmethod

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.key_records import backing_key, with_event
from bridge.aws.kms.key_specs import AGREE, ALGORITHM_FIELDS, ENCAPSULATE, MAC, SIGN, SPECS, require_algorithm
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode
from bridge.engine.mechanisms.mlkem import SECRET_BYTES
from bridge.engine.mechanisms.parameters import Ecdh, Eddsa, Parameter, Pss
from bridge.engine.mechanisms.signature_encodings import digest_info

_NO_KDF = 1
_CIPHERTEXT_BYTES = {"ML_KEM_768": 1088, "ML_KEM_1024": 1568}
_BAD_SIGNATURE = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE)

_HsmInput = tuple[MechanismType, bytes, Parameter | None]


def _hsm_input(algorithm: str, kind: str, message: bytes) -> _HsmInput:
    """Return the HSM's arguments for a message of the type ``RAW``, ``DIGEST``, ``PRE_HASH`` or ``EXTERNAL_MU``."""
    if algorithm.startswith("HMAC"):
        return MechanismType[f"SHA{algorithm[-3:]}_HMAC"], message, None
    if algorithm == "ML_DSA_SHAKE_256" and kind in ("RAW", "EXTERNAL_MU"):
        return MechanismType.ML_DSA if kind == "RAW" else MechanismType.ML_DSA_EXTERNAL_MU, message, None
    if algorithm == "ED25519_SHA_512" and kind == "RAW":
        return MechanismType.EDDSA, message, Eddsa(0)
    kinds = ("RAW", "DIGEST", "PRE_HASH") if algorithm == "ED25519_PH_SHA_512" else ("RAW", "DIGEST")
    if algorithm in ("ML_DSA_SHAKE_256", "ED25519_SHA_512") or kind not in kinds:
        raise invalid_input(f"MessageType {kind} is not compatible with SigningAlgorithm {algorithm}.")
    name = f"sha{algorithm[-3:]}"
    digest = hashlib.new(name, message).digest() if kind == "RAW" else message
    if len(digest) != hashlib.new(name).digest_size:
        raise invalid_input(f"Digest is invalid length for algorithm {algorithm}.")
    if algorithm.startswith("ED25519"):  # AWS hashes a DIGEST once more (API reference, Sign)
        return MechanismType.EDDSA, hashlib.sha512(digest).digest() if kind == "DIGEST" else digest, Eddsa(1)
    if algorithm.startswith("ECDSA"):
        return MechanismType.ECDSA, digest, None
    if "PKCS1" in algorithm:
        return MechanismType.RSA_PKCS, digest_info(name, digest), None
    number = MechanismType[name.upper()]
    return MechanismType.RSA_PKCS_PSS, digest, Pss(number, number, len(digest))


class Signing(KmsBase):
    """The operations that sign, authenticate and share secrets."""

    def _sign(self, usage: str, member: str, name: str, call: Call) -> Record:
        key, algorithm, arguments = self._parse_request(call, usage, member)
        output = self.use(key, "sign", *arguments)
        return with_event(key, {"KeyId": key["Arn"], name: output, member: algorithm})

    def _verify(self, usage: str, member: str, name: str, call: Call) -> Record:
        key, algorithm, (mechanism, data, parameter) = self._parse_request(call, usage, member)
        try:
            self.use(key, "verify", mechanism, data, call.params[name], parameter)
        except HsmError as error:
            if error.code in _BAD_SIGNATURE:
                raise AwsError(f"KMSInvalid{name}Exception", "") from None
            raise
        return with_event(key, {"KeyId": key["Arn"], f"{name}Valid": True, member: algorithm})

    sign = partialmethod(_sign, SIGN, "SigningAlgorithm", "Signature")
    verify = partialmethod(_verify, SIGN, "SigningAlgorithm", "Signature")
    generate_mac = partialmethod(_sign, MAC, "MacAlgorithm", "Mac")
    verify_mac = partialmethod(_verify, MAC, "MacAlgorithm", "Mac")

    def _parse_request(self, call: Call, usage: str, member: str) -> tuple[Record, str, _HsmInput]:
        params = call.params
        algorithm = call.params[member]
        key = self.find_and_use(call, usage)
        require_algorithm(key, algorithm)
        return key, algorithm, _hsm_input(algorithm, params.get("MessageType") or "RAW", params["Message"])

    def get_public_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        if not SPECS[key["KeySpec"]].is_pair:
            raise unsupported("")
        self.begin_use(call, key, key["KeyUsage"])
        shown = {
            name: key[name]
            for name in ("CustomerMasterKeySpec", "KeySpec", "KeyUsage", ALGORITHM_FIELDS[key["KeyUsage"]])
        }
        public = self.run_in_hsm(key, lambda backing: backing.public_key(backing_key(key)))
        return with_event(key, {"KeyId": key["Arn"], "PublicKey": public, **shown})

    def derive_shared_secret(self, call: Call) -> Record:
        params = call.params
        key = self.find_and_use(call, AGREE)
        template = {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET}
        peer = Ecdh(_NO_KDF, b"", params["PublicKey"])
        secret = self.use(key, "derive_value", MechanismType.ECDH1_DERIVE, template, peer)
        algorithm = params["KeyAgreementAlgorithm"]
        result = {"KeyId": key["Arn"], "SharedSecret": secret, "KeyAgreementAlgorithm": algorithm}
        return with_event(key, result | {"KeyOrigin": key["Origin"]})

    def encapsulate(self, call: Call) -> Record:
        key = self.find_and_use(call, ENCAPSULATE)
        output = self.use(key, "encrypt", MechanismType.ML_KEM, b"")
        return _secret_response(call, key, output[:SECRET_BYTES]) | {
            "SharedSecretCiphertextBlob": output[SECRET_BYTES:]
        }

    def decapsulate(self, call: Call) -> Record:
        """A wrong ciphertext of the right length returns a different secret, not an error."""
        key = self.find(call, call.params["KeyId"], alias=True)
        blob = call.params["SharedSecretCiphertextBlob"]
        self.require_usable(call, key, ENCAPSULATE)
        if len(blob) != (length := _CIPHERTEXT_BYTES[key["KeySpec"]]):
            mismatch = f"SharedSecretCiphertextBlob length mismatch for {key['KeySpec']} KeySpec"
            raise AwsError("InvalidCiphertextException", f"{mismatch}: expected {length} bytes, got {len(blob)} bytes.")
        self.begin_use(call, key, ENCAPSULATE)  # not earlier, so that a dry run reports a wrong length too
        return _secret_response(call, key, self.use(key, "decrypt", MechanismType.ML_KEM, blob))


def _secret_response(call: Call, key: Record, secret: bytes) -> Record:
    algorithm = call.params["EncapsulationAlgorithm"]
    return with_event(key, {"KeyId": key["Arn"], "SharedSecret": secret, "EncapsulationAlgorithm": algorithm})
