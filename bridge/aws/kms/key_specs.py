"""The table of key specs: the usages of each with their algorithms, and what makes the key in the HSM."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from bridge.aws.errors import AwsError
from bridge.engine import Attribute, MechanismType
from bridge.engine.attributes import Attributes
from bridge.engine.curves import curve_named
from bridge.engine.key_material import PrivateKey
from bridge.engine.mechanisms import mechanism
from bridge.engine.parameters import Oaep

ENCRYPT, SIGN, MAC, AGREE = "ENCRYPT_DECRYPT", "SIGN_VERIFY", "GENERATE_VERIFY_MAC", "KEY_AGREEMENT"
ENCAPSULATE = "ENCAPSULATE_DECAPSULATE"
SYMMETRIC = "SYMMETRIC_DEFAULT"

DATA_KEYS = {
    *("GenerateDataKey", "GenerateDataKeyWithoutPlaintext"),
    *("GenerateDataKeyPair", "GenerateDataKeyPairWithoutPlaintext"),
}
"""The operations that make keys for programs."""

LISTS = {
    ENCRYPT: "EncryptionAlgorithms",
    SIGN: "SigningAlgorithms",
    MAC: "MacAlgorithms",
    AGREE: "KeyAgreementAlgorithms",
    ENCAPSULATE: "EncapsulationAlgorithms",
}
"""The members of a key's description that have its algorithms, by its usage."""


class Spec(NamedTuple):
    """One key spec: algorithms by usage, the mechanism that makes a key, and the secret or public key's template."""

    algorithms: Mapping[str, Sequence[str]]
    generation: MechanismType
    template: Attributes

    @property
    def is_pair(self) -> bool:
        """Whether it is a key pair."""
        return self.generation not in (MechanismType.AES_KEY_GEN, MechanismType.GENERIC_SECRET_KEY_GEN)


OAEP = {
    "RSAES_OAEP_SHA_1": Oaep(MechanismType.SHA_1, MechanismType.SHA_1),
    "RSAES_OAEP_SHA_256": Oaep(MechanismType.SHA256, MechanismType.SHA256),
}
"""Algorithms with the parameter of each."""

_RSA = tuple(f"RSASSA_{padding}_SHA_{bits}" for padding in ("PKCS1_V1_5", "PSS") for bits in (256, 384, 512))


def _curve(name: str, bits: int) -> Spec:
    algorithms = {SIGN: (f"ECDSA_SHA_{bits}",), **({} if name == "secp256k1" else {AGREE: ("ECDH",)})}
    return Spec(algorithms, MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: curve_named(name).params})


def _hmac(bits: int) -> Spec:
    template = {Attribute.VALUE_LEN: bits // 8}
    return Spec({MAC: (f"HMAC_SHA_{bits}",)}, MechanismType.GENERIC_SECRET_KEY_GEN, template)


SPECS: Mapping[str, Spec] = {
    SYMMETRIC: Spec({ENCRYPT: (SYMMETRIC,)}, MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32}),
    **{
        f"RSA_{bits}": Spec(
            {ENCRYPT: tuple(OAEP), SIGN: _RSA}, MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: bits}
        )
        for bits in (2048, 3072, 4096)
    },
    "ECC_NIST_P256": _curve("secp256r1", 256),
    "ECC_NIST_P384": _curve("secp384r1", 384),
    "ECC_NIST_P521": _curve("secp521r1", 512),
    "ECC_SECG_P256K1": _curve("secp256k1", 256),
    "ECC_NIST_EDWARDS25519": Spec(
        {SIGN: ("ED25519_SHA_512", "ED25519_PH_SHA_512")}, MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}
    ),
    **{f"HMAC_{bits}": _hmac(bits) for bits in (224, 256, 384, 512)},
    **{
        f"ML_DSA_{name}": Spec(
            {SIGN: ("ML_DSA_SHAKE_256",)}, MechanismType.ML_DSA_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: number}
        )
        for number, name in enumerate((44, 65, 87), 1)
    },
    **{
        name: Spec({ENCAPSULATE: ("ML_KEM",)}, MechanismType.ML_KEM_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: number})
        for number, name in enumerate(("ML_KEM_768", "ML_KEM_1024"), 2)
    },
}


class BackingKey(NamedTuple):
    """A key in an HSM: its label is the ARN of the KMS key, its identifier has 64 hexadecimal digits."""

    label: str
    identifier: str

    def names(self) -> Attributes:
        """Return the attributes by which it is found."""
        return {Attribute.TOKEN: True, Attribute.LABEL: self.label, Attribute.ID: bytes.fromhex(self.identifier)}


def uses_of(usage: str) -> tuple[Attributes, Attributes]:
    """Return what the public half of a pair does in the HSM, and the private one; a secret key does both."""
    encrypts, signs = usage in (ENCRYPT, ENCAPSULATE), usage in (SIGN, MAC)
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


def new_pair(name: str) -> PrivateKey:
    """Make a key pair outside the HSM; raises as :func:`spec_of`."""
    spec = _known(name)
    generate = mechanism(spec.generation).generate_pair
    if generate is None:
        raise AssertionError(f"{name} is a pair")
    return generate(spec.template)


def asked(given: Mapping[str, Any]) -> dict[str, str]:
    """Return which key ``CreateKey`` is asked for, with the names that its description has."""
    old, new = given.get("CustomerMasterKeySpec"), given.get("KeySpec")
    if old and new:
        raise AwsError(
            "ValidationException",
            "You cannot specify KeySpec and CustomerMasterKeySpec in the same request. "
            "CustomerMasterKeySpec is deprecated.",
        )
    spec = new or old or SYMMETRIC
    if spec != SYMMETRIC and not given.get("KeyUsage"):
        message = "You must specify a KeyUsage value for all KMS keys except for symmetric encryption keys."
        raise AwsError("ValidationException", message)
    return {
        "KeySpec": spec,
        "KeyUsage": given.get("KeyUsage") or ENCRYPT,
        "Origin": given.get("Origin") or "AWS_KMS",
    }


def spec_of(name: str, usage: str, origin: str) -> Spec:
    """Return the spec of a new key; raise AwsError if there are no such keys here, or none of that usage or origin."""
    spec = _known(name)
    if usage not in spec.algorithms:
        raise AwsError("ValidationException", f"KeyUsage {usage} is not compatible with KeySpec {name}")
    if origin == "EXTERNAL" and name.startswith("ML_"):  # developer guide, "importing-keys"
        raise AwsError("ValidationException", f"KeySpec {name} is not supported for Origin {origin}")
    return spec


def _known(name: str) -> Spec:
    spec = SPECS.get(name)
    if spec is None:
        remedy = ": take ML_KEM_768 or ML_KEM_1024" if name.startswith("ML_KEM") else ""
        raise AwsError("UnsupportedOperationException", f"hsmbridge has no {name} keys, though AWS has{remedy}.")
    return spec
