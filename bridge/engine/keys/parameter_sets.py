"""The parameter sets of ML-DSA (FIPS 204, section 4) and ML-KEM (FIPS 203, section 8)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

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


class MlKemSet(NamedTuple):
    """A parameter set of ML-KEM; ``number`` is its ``CKP_ML_KEM_`` number of PKCS#11 v3.2."""

    number: int
    private_key: type[MlKemPrivateKey]
    public_key: type[MlKemPublicKey]


# cryptography has no ML-KEM-512.
ML_KEM_SETS = (
    MlKemSet(2, mlkem.MLKEM768PrivateKey, mlkem.MLKEM768PublicKey),
    MlKemSet(3, mlkem.MLKEM1024PrivateKey, mlkem.MLKEM1024PublicKey),
)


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
    ParameterSet(1, "ML-DSA-44", MLDSA44PrivateKey, MLDSA44PublicKey, public_bytes=1312, signature_bytes=2420),
    ParameterSet(2, "ML-DSA-65", MLDSA65PrivateKey, MLDSA65PublicKey, public_bytes=1952, signature_bytes=3309),
    ParameterSet(3, "ML-DSA-87", MLDSA87PrivateKey, MLDSA87PublicKey, public_bytes=2592, signature_bytes=4627),
)


BY_NUMBER: Mapping[object, ParameterSet] = {known.number: known for known in PARAMETER_SETS}


def parameter_set_of(key: MlDsaPublicKey) -> ParameterSet:
    """Return the set that a key belongs to."""
    return next(known for known in PARAMETER_SETS if isinstance(key, known.public_key))
