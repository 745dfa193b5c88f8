"""ML-KEM (FIPS 203), which only KMS's own HSMs have.

Encrypting empty data encapsulates: it returns the shared secret, then its ciphertext. Decrypting decapsulates.
"""

from __future__ import annotations

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType
from bridge.engine.keys.parameter_sets import ML_KEM_SETS, MlKemPrivateKey, MlKemPublicKey
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType

SECRET_BYTES = 32

_KEYS = frozenset({KeyType.ML_KEM})


def _generate_pair(template: Attributes) -> MlKemPrivateKey:
    for known in ML_KEM_SETS:
        if template.get(Attribute.PARAMETER_SET) == known.number:
            return known.private_key.generate()
    raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, "PARAMETER_SET is 2 for ML-KEM-768, or 3 for ML-KEM-1024.")


def _encapsulate(key: MlKemPublicKey, parameter: None, data: bytes) -> bytes:
    if data:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE, "ML-KEM makes the secret itself: give it no data.", finding=NO_FINDING
        )

    secret, ciphertext = key.encapsulate()
    return secret + ciphertext


def _decapsulate(key: MlKemPrivateKey, parameter: None, data: bytes) -> bytes:
    try:
        return key.decapsulate(data)
    except ValueError:
        message = f"No ciphertext of this ML-KEM key has {len(data)} bytes."
        raise HsmError(ReturnCode.ENCRYPTED_DATA_LEN_RANGE, message) from None


MECHANISMS = (
    Mechanism(MechanismType.ML_KEM_KEY_PAIR_GEN, _KEYS, generate_pair=_generate_pair),
    Mechanism(MechanismType.ML_KEM, _KEYS, encrypt=_encapsulate, decrypt=_decapsulate),
)
