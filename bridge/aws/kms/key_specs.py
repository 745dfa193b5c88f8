"""The table of key specs: their usages and algorithms, and how the HSM generates them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.model import IMPORTED, AlgorithmField, Algorithms, KeyKind, KmsKey
from bridge.engine import Attribute, MechanismType, ObjectClass
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.curves import curve_named
from bridge.engine.keys.material import PrivateKey
from bridge.engine.mechanisms import mechanism
from bridge.engine.mechanisms.parameters import Oaep

ENCRYPT = "ENCRYPT_DECRYPT"
SIGN = "SIGN_VERIFY"
MAC = "GENERATE_VERIFY_MAC"
AGREE = "KEY_AGREEMENT"
ENCAPSULATE = "ENCAPSULATE_DECAPSULATE"
SYMMETRIC = "SYMMETRIC_DEFAULT"

DATA_KEY_OPERATIONS = (
    "GenerateDataKey",
    "GenerateDataKeyWithoutPlaintext",
    "GenerateDataKeyPair",
    "GenerateDataKeyPairWithoutPlaintext",
)

ALGORITHM_FIELDS: Mapping[str, AlgorithmField] = {
    ENCRYPT: "EncryptionAlgorithms",
    SIGN: "SigningAlgorithms",
    MAC: "MacAlgorithms",
    AGREE: "KeyAgreementAlgorithms",
    ENCAPSULATE: "EncapsulationAlgorithms",
}


class Spec(NamedTuple):
    """A key spec: its algorithms by usage, its generation mechanism, and the template of the secret or public key."""

    algorithms: Mapping[str, Sequence[str]]
    generation: MechanismType
    template: Attributes

    @property
    def is_pair(self) -> bool:
        return self.generation not in (MechanismType.AES_KEY_GEN, MechanismType.GENERIC_SECRET_KEY_GEN)

    def algorithms_for(self, usage: str) -> Algorithms:
        """Return the field that lists the algorithms of a key with this usage."""
        fields: Algorithms = {}
        fields[ALGORITHM_FIELDS[usage]] = list(self.algorithms[usage])
        return fields


OAEP = {
    "RSAES_OAEP_SHA_1": Oaep(MechanismType.SHA_1, MechanismType.SHA_1),
    "RSAES_OAEP_SHA_256": Oaep(MechanismType.SHA256, MechanismType.SHA256),
}

_RSA_SIGNATURES = (
    "RSASSA_PKCS1_V1_5_SHA_256",
    "RSASSA_PKCS1_V1_5_SHA_384",
    "RSASSA_PKCS1_V1_5_SHA_512",
    "RSASSA_PSS_SHA_256",
    "RSASSA_PSS_SHA_384",
    "RSASSA_PSS_SHA_512",
)


def _rsa_spec(bits: int) -> Spec:
    algorithms = {ENCRYPT: tuple(OAEP), SIGN: _RSA_SIGNATURES}
    return Spec(algorithms, MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: bits})


def _ec_spec(name: str, hash_bits: int) -> Spec:
    algorithms = {SIGN: (f"ECDSA_SHA_{hash_bits}",)}
    if name != "secp256k1":
        algorithms[AGREE] = ("ECDH",)
    return Spec(algorithms, MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: curve_named(name).params})


def _hmac_spec(bits: int) -> Spec:
    template = {Attribute.VALUE_LEN: bits // 8}
    return Spec({MAC: (f"HMAC_SHA_{bits}",)}, MechanismType.GENERIC_SECRET_KEY_GEN, template)


def _ml_dsa_spec(parameter_set: int) -> Spec:
    template = {Attribute.PARAMETER_SET: parameter_set}
    return Spec({SIGN: ("ML_DSA_SHAKE_256",)}, MechanismType.ML_DSA_KEY_PAIR_GEN, template)


def _ml_kem_spec(parameter_set: int) -> Spec:
    template = {Attribute.PARAMETER_SET: parameter_set}
    return Spec({ENCAPSULATE: ("ML_KEM",)}, MechanismType.ML_KEM_KEY_PAIR_GEN, template)


SPECS: Mapping[str, Spec] = {
    SYMMETRIC: Spec({ENCRYPT: (SYMMETRIC,)}, MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32}),
    "RSA_2048": _rsa_spec(2048),
    "RSA_3072": _rsa_spec(3072),
    "RSA_4096": _rsa_spec(4096),
    "ECC_NIST_P256": _ec_spec("secp256r1", 256),
    "ECC_NIST_P384": _ec_spec("secp384r1", 384),
    "ECC_NIST_P521": _ec_spec("secp521r1", 512),
    "ECC_SECG_P256K1": _ec_spec("secp256k1", 256),
    "ECC_NIST_EDWARDS25519": Spec(
        {SIGN: ("ED25519_SHA_512", "ED25519_PH_SHA_512")}, MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}
    ),
    "HMAC_224": _hmac_spec(224),
    "HMAC_256": _hmac_spec(256),
    "HMAC_384": _hmac_spec(384),
    "HMAC_512": _hmac_spec(512),
    "ML_DSA_44": _ml_dsa_spec(parameter_set=1),
    "ML_DSA_65": _ml_dsa_spec(parameter_set=2),
    "ML_DSA_87": _ml_dsa_spec(parameter_set=3),
    "ML_KEM_768": _ml_kem_spec(parameter_set=2),
    "ML_KEM_1024": _ml_kem_spec(parameter_set=3),
}


class BackingKey(NamedTuple):
    """A key in an HSM. The label is the ARN of the KMS key, and the ID has 64 hexadecimal digits."""

    label: str
    identifier: str

    def names(self) -> Attributes:
        """Return the attributes that identify the key."""
        return {Attribute.TOKEN: True, Attribute.LABEL: self.label, Attribute.ID: bytes.fromhex(self.identifier)}


def usage_attributes(usage: str) -> tuple[Attributes, Attributes]:
    """Return the HSM attributes of the public and the private key for a usage. A secret key has both sets."""
    encrypts = usage in (ENCRYPT, ENCAPSULATE)
    signs = usage in (SIGN, MAC)

    public: Attributes = {Attribute.ENCRYPT: encrypts, Attribute.VERIFY: signs, Attribute.WRAP: False}
    private: Attributes = {
        Attribute.DECRYPT: encrypts,
        Attribute.SIGN: signs,
        Attribute.DERIVE: usage == AGREE,
        Attribute.UNWRAP: False,
        Attribute.SENSITIVE: True,
        Attribute.EXTRACTABLE: False,
    }
    return public, private


def generate_pair(name: str) -> PrivateKey:
    """Generate a key pair outside the HSM.

    Raises:
        AwsError: ``UnsupportedOperationException`` for a spec that hsmbridge does not have.
    """
    spec = _find_spec(name)
    generate = mechanism(spec.generation).generate_pair
    assert generate  # noqa: S101 - for mypy
    return generate(spec.template)


def parse_key_type(params: Mapping[str, Any]) -> KeyKind:
    """Return the KeySpec, KeyUsage and Origin of a CreateKey request, with their defaults.

    Raises:
        AwsError: ``ValidationException`` if it has the spec under both of its names, or lacks a required usage.
    """
    old = params.get("CustomerMasterKeySpec")
    new = params.get("KeySpec")
    if old and new:
        raise invalid_input(
            "You cannot specify KeySpec and CustomerMasterKeySpec in the same request. "
            "CustomerMasterKeySpec is deprecated."
        )

    spec = new or old or SYMMETRIC
    if spec != SYMMETRIC and not params.get("KeyUsage"):
        message = "You must specify a KeyUsage value for all KMS keys except for symmetric encryption keys."
        raise invalid_input(message)

    return {"KeySpec": spec, "KeyUsage": params.get("KeyUsage") or ENCRYPT, "Origin": params.get("Origin") or "AWS_KMS"}


def validate_spec(name: str, usage: str, origin: str, *, pairs_in_clusters: bool = False) -> Spec:
    """Return the spec of a new key. ``pairs_in_clusters`` allows key pairs in CloudHSM key stores, unlike AWS.

    Raises:
        AwsError: ``UnsupportedOperationException`` for a spec that hsmbridge does not have, ``ValidationException``
            for one that does not fit the usage or origin.
    """
    spec = _find_spec(name)
    if usage not in spec.algorithms:
        raise invalid_input(f"KeyUsage {usage} is not compatible with KeySpec {name}")

    if origin == IMPORTED:
        fits = not name.startswith("ML_")  # developer guide, "importing-keys"
    elif origin == "AWS_CLOUDHSM" and pairs_in_clusters and spec.is_pair:
        fits = usage != ENCAPSULATE  # CloudHSM has no ML-KEM
    else:
        fits = origin == "AWS_KMS" or name == SYMMETRIC
    if not fits:
        raise invalid_input(f"KeySpec {name} is not supported for Origin {origin}")
    return spec


def _find_spec(name: str) -> Spec:
    if name in SPECS:
        return SPECS[name]
    if name.startswith("ML_KEM"):
        raise unsupported(f"AWS has {name} keys, but hsmbridge does not: use ML_KEM_768 or ML_KEM_1024.")
    raise unsupported(f"AWS has {name} keys, but hsmbridge does not.")


def key_class(spec: str, *, public: bool = False) -> ObjectClass:
    """Return the HSM's object class for a spec. For a pair, ``public`` selects the half."""
    if spec == SYMMETRIC or spec.startswith("HMAC"):
        return ObjectClass.SECRET_KEY
    if public:
        return ObjectClass.PUBLIC_KEY
    return ObjectClass.PRIVATE_KEY


def require_algorithm(key: KmsKey, algorithm: str) -> None:
    """Check that a key supports an algorithm.

    Raises:
        AwsError: ``InvalidKeyUsageException`` if it does not.
    """
    field = ALGORITHM_FIELDS[key["KeyUsage"]]
    if algorithm not in key[field]:
        message = f"Algorithm {algorithm} is incompatible with key spec {key['KeySpec']}."
        raise AwsError("InvalidKeyUsageException", message)
