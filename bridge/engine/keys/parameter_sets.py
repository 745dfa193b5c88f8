"""The parameter sets of ML-DSA (FIPS 204, section 4) and ML-KEM (FIPS 203, section 8)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from cryptography.hazmat.primitives.asymmetric import mlkem
from cryptography.hazmat.primitives.asymmetric.mldsa import (
    MLDSA44PrivateKey,
    MLDSA44PublicKey,
    MLDSA65PrivateKey,
    MLDSA65PublicKey,
    MLDSA87PrivateKey,
    MLDSA87PublicKey,
)

MlDsaPrivateKey = MLDSA44PrivateKey | MLDSA65PrivateKey | MLDSA87PrivateKey
MlDsaPublicKey = MLDSA44PublicKey | MLDSA65PublicKey | MLDSA87PublicKey
MlKemPrivateKey = mlkem.MLKEM768PrivateKey | mlkem.MLKEM1024PrivateKey
MlKemPublicKey = mlkem.MLKEM768PublicKey | mlkem.MLKEM1024PublicKey

ML_KEM_SETS: Mapping[int, tuple[type[MlKemPrivateKey], type[MlKemPublicKey]]] = {
    2: (mlkem.MLKEM768PrivateKey, mlkem.MLKEM768PublicKey),
    3: (mlkem.MLKEM1024PrivateKey, mlkem.MLKEM1024PublicKey),
}
"""By the ``CKP_ML_KEM_`` numbers of PKCS#11 v3.2; ``cryptography`` has no ML-KEM-512."""


@dataclass(frozen=True)
class ParameterSet:
    """A parameter set of ML-DSA (FIPS 204, table 2); ``number`` is its ``CKP_ML_DSA_`` number of PKCS#11 v3.2."""

    number: int
    name: str
    private_key: type[MlDsaPrivateKey]
    public_key: type[MlDsaPublicKey]
    public_bytes: int
    signature_bytes: int


PARAMETER_SETS = (
    ParameterSet(1, "ML-DSA-44", MLDSA44PrivateKey, MLDSA44PublicKey, 1312, 2420),
    ParameterSet(2, "ML-DSA-65", MLDSA65PrivateKey, MLDSA65PublicKey, 1952, 3309),
    ParameterSet(3, "ML-DSA-87", MLDSA87PrivateKey, MLDSA87PublicKey, 2592, 4627),
)


BY_NUMBER: Mapping[object, ParameterSet] = {known.number: known for known in PARAMETER_SETS}


def parameter_set_of(key: MlDsaPublicKey) -> ParameterSet:
    """Return the set that a key belongs to."""
    return next(known for known in PARAMETER_SETS if isinstance(key, known.public_key))
