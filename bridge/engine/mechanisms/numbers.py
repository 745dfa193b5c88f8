"""The numbers of mechanisms, and the fields of an entry in their table."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attributes, KeyType
from bridge.engine.keys.material import PrivateKey
from bridge.engine.mechanisms.parameters import ParameterClass


class MechanismType(IntEnum):
    """``CKM_`` numbers of PKCS#11 v3.2, section 6; the vendor-defined ones are CloudHSM's, or ours for JCA."""

    RSA_PKCS_KEY_PAIR_GEN = 0x0000
    RSA_PKCS = 0x0001
    RSA_X_509 = 0x0003
    RSA_PKCS_OAEP = 0x0009
    RSA_PKCS_PSS = 0x000D
    ML_KEM_KEY_PAIR_GEN = 0x000F
    ML_KEM = 0x0017
    ML_DSA_KEY_PAIR_GEN = 0x001C
    ML_DSA = 0x001D
    DES3_KEY_GEN = 0x0131
    DES3_ECB = 0x0132
    DES3_CBC = 0x0133
    DES3_CBC_PAD = 0x0136
    SHA_1 = 0x0220
    SHA_1_HMAC = 0x0221
    SHA256 = 0x0250
    SHA256_HMAC = 0x0251
    SHA224 = 0x0255
    SHA224_HMAC = 0x0256
    SHA384 = 0x0260
    SHA384_HMAC = 0x0261
    SHA512 = 0x0270
    SHA512_HMAC = 0x0271
    GENERIC_SECRET_KEY_GEN = 0x0350
    SP800_108_COUNTER_KDF = 0x03AC
    EC_KEY_PAIR_GEN = 0x1040
    ECDSA = 0x1041
    ECDH1_DERIVE = 0x1050
    RSA_AES_KEY_WRAP = 0x1054
    EC_EDWARDS_KEY_PAIR_GEN = 0x1055
    EDDSA = 0x1057
    AES_KEY_GEN = 0x1080
    AES_ECB = 0x1081
    AES_CBC = 0x1082
    AES_CBC_PAD = 0x1085
    AES_CTR = 0x1086
    AES_GCM = 0x1087
    AES_CMAC = 0x108A
    HKDF_DERIVE = 0x402A
    CLOUDHSM_SP800_108_COUNTER_KDF = 0x8000_0001
    ML_DSA_EXTERNAL_MU = 0x8000_001D
    DES3_ECB_PAD = 0x8000_0132
    AES_ECB_PAD = 0x8000_1081
    CLOUDHSM_AES_GCM = 0x8000_1087
    CLOUDHSM_AES_KEY_WRAP_NO_PAD = 0x8000_2109
    CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD = 0x8000_210A
    CLOUDHSM_AES_KEY_WRAP_ZERO_PAD = 0x8000_216F


OPERATIONS = frozenset(
    {"generate", "generate_pair", "sign", "verify", "encrypt", "decrypt", "wrap", "unwrap", "derive"}
)
"""The fields of :class:`Mechanism` that are functions."""


@dataclass(frozen=True)
class DataLimit:
    """The most bytes that CloudHSM gives an algorithm at once. A ciphertext is longer by ``overhead``."""

    algorithm: str
    length: int
    overhead: int = 0


@dataclass(frozen=True)
class Mechanism:
    """One entry of the table; a function is None if the mechanism lacks that operation.

    The functions get a parsed key and a parameter of the class ``parameter``, both already checked.

    Attributes:
        key_types: the types of key that it generates or uses.
        fips_ban: the reason why FIPS mode forbids it, for a message; None if it is allowed.
        fips_ban_covers: the forbidden operations.
        fips_ban_on: limits the ban to some inputs: a new key's template, or a key's attributes and the data.
        key_types_of: the key types for one parameter, if they depend on it.
        data_limit: for one parameter, the limit that a software provider lacks; None if there is none.
        check: checks a template's size, curve or parameter set without generating a key.
        generate_pair: returns the private key for a public template.
        verify: raises InvalidSignature or HsmError.
        in_place: whether ``encrypt`` and ``decrypt`` also work on writable memory, and take ``kept`` ciphers.
        wrap: raises the errors of ``encrypt``, and ``unwrap`` those of ``decrypt``.
        derive: takes the length in bytes, or None for the whole secret.
    """

    type: MechanismType
    key_types: frozenset[KeyType]
    parameter: ParameterClass | None = None
    fips_ban: str | None = None
    fips_ban_covers: frozenset[str] = OPERATIONS
    fips_ban_on: Callable[..., bool] | None = None
    key_types_of: Callable[[Any], frozenset[KeyType]] | None = None
    data_limit: Callable[[Any], DataLimit | None] | None = None
    check: Callable[[Attributes], object] | None = None
    generate: Callable[[Attributes], bytes] | None = None
    generate_pair: Callable[[Attributes], PrivateKey] | None = None
    # Key and parameter have the type Any, so that the functions need not check their types again.
    sign: Callable[[Any, Any, bytes], bytes] | None = None
    verify: Callable[[Any, Any, bytes, bytes], None] | None = None
    encrypt: Callable[[Any, Any, Any], Any] | None = None
    decrypt: Callable[[Any, Any, Any], Any] | None = None
    in_place: bool = False
    wrap: Callable[[Any, Any, bytes], bytes] | None = None
    unwrap: Callable[[Any, Any, bytes], bytes] | None = None
    derive: Callable[[Any, Any, int | None], bytes] | None = None


def check_signature_length(signature: bytes, size: int, key: str) -> None:
    """Refuse a signature that does not have ``size`` bytes; ``key`` names the key in the message.

    Raises:
        HsmError: ``SIGNATURE_LEN_RANGE``.
    """
    if len(signature) != size:
        raise HsmError(
            ReturnCode.SIGNATURE_LEN_RANGE,
            f"Bad signature length: {key} makes {size} bytes; {len(signature)} were given.",
        )


def check_data_length(action: str, length: int, limit: int) -> None:
    """Refuse more than ``limit`` bytes of data; the message begins with ``action``.

    Raises:
        HsmError: ``DATA_LEN_RANGE``.
    """
    if length > limit:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE, f"{action} at most {limit} bytes; {length} were given.", finding=NO_FINDING
        )
