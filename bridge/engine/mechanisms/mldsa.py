"""ML-DSA (FIPS 204), with the empty context."""

from __future__ import annotations

from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PrivateKey

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType
from bridge.engine.keys.parameter_sets import BY_NUMBER, MlDsaPrivateKey, MlDsaPublicKey, parameter_set_of
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType, check_signature_length

_KEYS = frozenset({KeyType.ML_DSA})
_MU_BYTES = 64


def _key_class(template: Attributes) -> type[MlDsaPrivateKey]:
    known = BY_NUMBER.get(template.get(Attribute.PARAMETER_SET))
    if known is not None:
        return known.private_key

    message = "The public attribute PARAMETER_SET must be 1 for ML-DSA-44, 2 for ML-DSA-65 or 3 for ML-DSA-87."
    if Attribute.PARAMETER_SET in template:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, message)
    raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, message)


def _generate_pair(template: Attributes) -> MlDsaPrivateKey:
    return _key_class(template).generate()


def _sign(key: MlDsaPrivateKey, parameter: None, data: bytes) -> bytes:
    return key.sign(data)


def _verify(key: MlDsaPublicKey, parameter: None, data: bytes, signature: bytes) -> None:
    check_signature_length(signature, parameter_set_of(key).signature_bytes, "this ML-DSA key")
    key.verify(signature, data)


def _sign_mu(key: MlDsaPrivateKey, parameter: None, data: bytes) -> bytes:
    _check_mu(data)
    return key.sign_mu(data)


def _verify_mu(key: MlDsaPublicKey, parameter: None, data: bytes, signature: bytes) -> None:
    _check_mu(data)
    check_signature_length(signature, parameter_set_of(key).signature_bytes, "this ML-DSA key")
    key.verify_mu(signature, data)


def require_full_ml_dsa(what: str) -> None:
    """Check that a feature which needs cryptography 49 is there; ``what`` names it in the message.

    Raises:
        HsmError: ``FUNCTION_NOT_SUPPORTED`` with an older version.
    """
    if not hasattr(MLDSA44PrivateKey, "sign_mu"):
        raise HsmError(
            ReturnCode.FUNCTION_NOT_SUPPORTED,
            f"{what} needs cryptography 49 or newer. There is none for an Intel Mac: use the container image there.",
            finding=NO_FINDING,
        )


def _check_mu(mu: bytes) -> None:
    require_full_ml_dsa("ML-DSA with external mu")
    if len(mu) != _MU_BYTES:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"ML-DSA with external mu signs mu (FIPS 204, algorithm 7), {_MU_BYTES} bytes; {len(mu)} were given.",
            finding=NO_FINDING,
        )


MECHANISMS = (
    Mechanism(MechanismType.ML_DSA_KEY_PAIR_GEN, _KEYS, check=_key_class, generate_pair=_generate_pair),
    Mechanism(MechanismType.ML_DSA, _KEYS, sign=_sign, verify=_verify),
    Mechanism(MechanismType.ML_DSA_EXTERNAL_MU, _KEYS, sign=_sign_mu, verify=_verify_mu),
)
