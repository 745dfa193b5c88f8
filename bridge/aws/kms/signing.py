"""Signatures, message authentication codes, and secrets that two parties share by ECDH or ML-KEM."""

from __future__ import annotations

import hashlib
from functools import partialmethod

from bridge.aws.errors import AwsError
from bridge.aws.kms.key_lookup import Resources, backing_key, invalid, require_algorithm, used
from bridge.aws.kms.key_specs import AGREE, ENCAPSULATE, LISTS, MAC, SIGN, SPECS
from bridge.aws.records import Record
from bridge.aws.service_interface import Call
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode
from bridge.engine.mechanisms.mlkem import SECRET_BYTES
from bridge.engine.parameters import Ecdh, Eddsa, Parameter, Pss
from bridge.engine.signature_encodings import digest_info

_NO_KDF = 1
_CIPHERTEXT_BYTES = {"ML_KEM_768": 1088, "ML_KEM_1024": 1568}
_WRONG = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE)

_Work = tuple[MechanismType, bytes, Parameter | None]
"""What an operation of the HSM takes after the key's handle."""


def _work_of(algorithm: str, kind: str, message: bytes) -> _Work:
    """Return what the HSM signs for a message of the kind ``RAW``, ``DIGEST``, ``PRE_HASH`` or ``EXTERNAL_MU``."""
    if algorithm.startswith("HMAC"):
        return MechanismType[f"SHA{algorithm[-3:]}_HMAC"], message, None
    if algorithm == "ML_DSA_SHAKE_256" and kind in ("RAW", "EXTERNAL_MU"):
        return MechanismType.ML_DSA if kind == "RAW" else MechanismType.ML_DSA_EXTERNAL_MU, message, None
    if algorithm == "ED25519_SHA_512" and kind == "RAW":
        return MechanismType.EDDSA, message, Eddsa(0)
    kinds = ("RAW", "DIGEST", "PRE_HASH") if algorithm == "ED25519_PH_SHA_512" else ("RAW", "DIGEST")
    if algorithm in ("ML_DSA_SHAKE_256", "ED25519_SHA_512") or kind not in kinds:
        raise invalid(f"MessageType {kind} is not compatible with SigningAlgorithm {algorithm}.")
    name = f"sha{algorithm[-3:]}"
    digest = hashlib.new(name, message).digest() if kind == "RAW" else message
    if len(digest) != hashlib.new(name).digest_size:
        raise invalid(f"Digest is invalid length for algorithm {algorithm}.")
    if algorithm.startswith("ED25519"):  # AWS hashes a DIGEST once more (API reference, Sign)
        return MechanismType.EDDSA, hashlib.sha512(digest).digest() if kind == "DIGEST" else digest, Eddsa(1)
    if algorithm.startswith("ECDSA"):
        return MechanismType.ECDSA, digest, None
    if "PKCS1" in algorithm:
        return MechanismType.RSA_PKCS, digest_info(name, digest), None
    number = MechanismType[name.upper()]
    return MechanismType.RSA_PKCS_PSS, digest, Pss(number, number, len(digest))


class Signing(Resources):
    """The operations that sign, authenticate and share secrets."""

    def _make(self, usage: str, member: str, name: str, call: Call) -> Record:
        key, algorithm, work = self._asked(call, usage, member)
        made = self.use(key, "sign", *work)
        return used(key, {"KeyId": key["Arn"], name: made, member: algorithm})

    def _check(self, usage: str, member: str, name: str, call: Call) -> Record:
        key, algorithm, (mechanism, data, parameter) = self._asked(call, usage, member)
        try:
            self.use(key, "verify", mechanism, data, call.params[name], parameter)
        except HsmError as error:
            if error.code in _WRONG:
                raise AwsError(f"KMSInvalid{name}Exception", "") from None
            raise
        return used(key, {"KeyId": key["Arn"], f"{name}Valid": True, member: algorithm})

    sign = partialmethod(_make, SIGN, "SigningAlgorithm", "Signature")
    verify = partialmethod(_check, SIGN, "SigningAlgorithm", "Signature")
    generate_mac = partialmethod(_make, MAC, "MacAlgorithm", "Mac")
    verify_mac = partialmethod(_check, MAC, "MacAlgorithm", "Mac")

    def _asked(self, call: Call, usage: str, member: str) -> tuple[Record, str, _Work]:
        """Return the key and the algorithm that a call names, and what the HSM does."""
        given, algorithm = call.params, call.params[member]
        key = self.usable(call, usage)
        require_algorithm(key, algorithm)
        return key, algorithm, _work_of(algorithm, given.get("MessageType") or "RAW", given["Message"])

    def get_public_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        if not SPECS[key["KeySpec"]].is_pair:
            raise AwsError("UnsupportedOperationException", "")
        self.require_usable(call, key, key["KeyUsage"])
        shown = {name: key[name] for name in ("CustomerMasterKeySpec", "KeySpec", "KeyUsage", LISTS[key["KeyUsage"]])}
        public = self.in_hsm(key, lambda backing: backing.public_key(backing_key(key)))
        return used(key, {"KeyId": key["Arn"], "PublicKey": public, **shown})

    def derive_shared_secret(self, call: Call) -> Record:
        given = call.params
        key = self.usable(call, AGREE)
        secret = self.use(
            key,
            "derive_value",
            MechanismType.ECDH1_DERIVE,
            {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET},
            Ecdh(_NO_KDF, b"", given["PublicKey"]),
        )
        algorithm = given["KeyAgreementAlgorithm"]
        result = {"KeyId": key["Arn"], "SharedSecret": secret, "KeyAgreementAlgorithm": algorithm}
        return used(key, result | {"KeyOrigin": key["Origin"]})

    def encapsulate(self, call: Call) -> Record:
        key = self.usable(call, ENCAPSULATE)
        made = self.use(key, "encrypt", MechanismType.ML_KEM, b"")
        return _encapsulated(call, key, made[:SECRET_BYTES]) | {"SharedSecretCiphertextBlob": made[SECRET_BYTES:]}

    def decapsulate(self, call: Call) -> Record:
        """See Decapsulate; a wrong ciphertext of the right length gives another secret, and no error."""
        key, blob = self.find(call, call.params["KeyId"], alias=True), call.params["SharedSecretCiphertextBlob"]
        self.require_fit(call, key, ENCAPSULATE)
        if len(blob) != (length := _CIPHERTEXT_BYTES[key["KeySpec"]]):
            raise AwsError(
                "InvalidCiphertextException",
                f"SharedSecretCiphertextBlob length mismatch for {key['KeySpec']} KeySpec: expected {length} bytes, "
                f"got {len(blob)} bytes.",
            )
        self.require_usable(call, key, ENCAPSULATE)  # only now, so that a dry run finds a wrong length too
        return _encapsulated(call, key, self.use(key, "decrypt", MechanismType.ML_KEM, blob))


def _encapsulated(call: Call, key: Record, secret: bytes) -> Record:
    algorithm = call.params["EncapsulationAlgorithm"]
    return used(key, {"KeyId": key["Arn"], "SharedSecret": secret, "EncapsulationAlgorithm": algorithm})
