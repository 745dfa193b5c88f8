"""The table of PKCS#11 mechanisms.

Numbers, sizes and flags are those that AWS's library was seen to return.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bridge.engine import HsmError, MechanismType, ReturnCode, limits
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import Attributes
from bridge.engine.mechanisms.parameters import Parameter
from bridge.pkcs11 import parameters
from bridge.pkcs11.constants import CkfMechanism, Ckm

M = MechanismType

_FLAGS = {
    "encrypt": CkfMechanism.ENCRYPT,
    "decrypt": CkfMechanism.DECRYPT,
    "digest": CkfMechanism.DIGEST,
    "sign": CkfMechanism.SIGN,
    "verify": CkfMechanism.VERIFY,
    "generate": CkfMechanism.GENERATE,
    "generate pair": CkfMechanism.GENERATE_KEY_PAIR,
    "wrap": CkfMechanism.WRAP,
    "unwrap": CkfMechanism.UNWRAP,
    "derive": CkfMechanism.DERIVE,
}


class Row(NamedTuple):
    """One mechanism."""

    engine: MechanismType | None  # None for a digest
    sizes: tuple[int, int]  # of the smallest and the largest key, in the mechanism's own unit
    functions: tuple[str, ...]  # that C_GetMechanismInfo reports; it may support more
    digest: str = ""  # hashes the data before the engine signs
    parse: parameters.Parser | None = None  # converts the parameter, given the key's attributes; None if there is none
    in_parts: bool = True  # whether it supports multi-part operations
    max_bytes: int = 0  # of C_Encrypt and C_Decrypt; 0 for no limit

    @property
    def data_mechanism(self) -> MechanismType:
        """The engine's mechanism to sign or encrypt data.

        Raises:
            HsmError: ``MECHANISM_INVALID`` for a digest.
        """
        if self.engine is None:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "A digest uses no key: choose another mechanism.")
        return self.engine

    @property
    def key_mechanism(self) -> MechanismType:
        """The engine's mechanism to create or wrap keys.

        Raises:
            HsmError: ``MECHANISM_INVALID`` for a mechanism that hashes data.
        """
        if self.engine is None or self.digest:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "The mechanism does not support that: choose another.")
        return self.engine

    @property
    def flags(self) -> int:
        """The flags of ``CK_MECHANISM_INFO``."""
        flags: int = sum(_FLAGS[function] for function in self.functions)
        if self.engine is not None:
            flags |= CkfMechanism.HW
        return flags

    def fips_codes(self, use: str) -> Mapping[ReturnCode, ReturnCode]:
        """Return the code mapping of CloudHSM's library for a function of this mechanism that FIPS mode forbids."""
        if use not in self.functions:
            return {}
        return {ReturnCode.MECHANISM_INVALID: ReturnCode.FUNCTION_FAILED}

    def parameter(self, sent: object, key: Attributes) -> Parameter | None:
        """Return the engine's parameter.

        Args:
            sent: the fields of a structure that native/structures.c lists, as a tuple; else bytes, or None.

        Raises:
            HsmError: ``MECHANISM_PARAM_INVALID``; ``KEY_TYPE_INCONSISTENT`` for ECDH with a key that has no curve.
        """
        if self.parse is not None:
            return self.parse(sent, key)
        if sent is not None:
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "The mechanism takes no parameter.", finding=NO_FINDING)
        return None


_EC = (224, 521)
_ML_DSA = (1312, 2592)
_NONE = (0, 0)
_BYTES = (min(limits.AES_KEY_BITS) // 8, max(limits.AES_KEY_BITS) // 8)
_DES3 = (limits.DES3_KEY_BYTES, limits.DES3_KEY_BYTES)
_RSA = (limits.MIN_RSA_BITS, limits.MAX_RSA_BITS)
_HMAC = (1, limits.MAX_GENERIC_SECRET_BYTES)

_CIPHER = ("encrypt", "decrypt")
_WRAP = ("wrap", "unwrap")
_SIGN = ("sign", "verify")

# The mechanisms of CloudHSM's library, in the order of C_GetMechanismList.
MECHANISMS: Mapping[int, Row] = {
    Ckm.RSA_PKCS_KEY_PAIR_GEN: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
    Ckm.RSA_X9_31_KEY_PAIR_GEN: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
    Ckm.RSA_PKCS: Row(M.RSA_PKCS, _RSA, (*_CIPHER, *_SIGN, *_WRAP), in_parts=False),
    Ckm.RSA_X_509: Row(M.RSA_X_509, _RSA, (*_CIPHER, *_SIGN), in_parts=False),
    Ckm.RSA_PKCS_OAEP: Row(M.RSA_PKCS_OAEP, _RSA, (*_CIPHER, *_WRAP), parse=parameters.oaep, in_parts=False),
    Ckm.RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, parse=parameters.pss(), in_parts=False),
    Ckm.RSA_AES_KEY_WRAP: Row(M.RSA_AES_KEY_WRAP, _RSA, _WRAP, parse=parameters.rsa_aes),
    Ckm.EC_KEY_PAIR_GEN: Row(M.EC_KEY_PAIR_GEN, (256, 521), ("generate pair",)),
    Ckm.ECDSA: Row(M.ECDSA, _EC, _SIGN, in_parts=False),
    Ckm.ECDH1_DERIVE: Row(M.ECDH1_DERIVE, _EC, ("derive",), parse=parameters.ecdh),
    Ckm.AES_KEY_GEN: Row(M.AES_KEY_GEN, _BYTES, ("generate",)),
    Ckm.AES_ECB: Row(M.AES_ECB, _BYTES, _CIPHER, max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_CBC: Row(
        M.AES_CBC, _BYTES, _CIPHER, parse=parameters.iv_of_length(16), max_bytes=limits.MAX_AES_BYTES_PKCS11
    ),
    Ckm.AES_CBC_PAD: Row(
        M.AES_CBC_PAD, _BYTES, _CIPHER, parse=parameters.iv_of_length(16), max_bytes=limits.MAX_AES_BYTES_PKCS11
    ),
    Ckm.AES_CTR: Row(M.AES_CTR, _BYTES, _CIPHER, parse=parameters.counter, max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_GCM: Row(
        M.AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=parameters.gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11
    ),
    Ckm.AES_CMAC: Row(M.AES_CMAC, _BYTES, (*_SIGN, "derive")),
    Ckm.DES3_KEY_GEN: Row(M.DES3_KEY_GEN, _DES3, ("generate",)),
    Ckm.DES3_ECB: Row(M.DES3_ECB, _DES3, _CIPHER, max_bytes=limits.MAX_DES3_BYTES_PKCS11),
    Ckm.DES3_CBC: Row(
        M.DES3_CBC, _DES3, _CIPHER, parse=parameters.iv_of_length(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11
    ),
    Ckm.DES3_CBC_PAD: Row(
        M.DES3_CBC_PAD, _DES3, _CIPHER, parse=parameters.iv_of_length(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11
    ),
    Ckm.GENERIC_SECRET_KEY_GEN: Row(M.GENERIC_SECRET_KEY_GEN, _HMAC, ("generate",)),
    Ckm.CLOUDHSM_SP800_108_COUNTER_KDF: Row(
        M.CLOUDHSM_SP800_108_COUNTER_KDF, _HMAC, ("derive",), parse=parameters.counter_kdf
    ),
    Ckm.CLOUDHSM_ML_DSA_KEY_PAIR_GEN: Row(M.ML_DSA_KEY_PAIR_GEN, _ML_DSA, ("generate pair",)),
    Ckm.CLOUDHSM_ML_DSA: Row(M.ML_DSA, _ML_DSA, _SIGN),
    Ckm.CLOUDHSM_EXT_MU_ML_DSA: Row(M.ML_DSA_EXTERNAL_MU, _ML_DSA, _SIGN),
    Ckm.CLOUDHSM_EDDSA: Row(M.EDDSA, (255, 255), _SIGN, parse=parameters.eddsa),
    Ckm.CLOUDHSM_AES_GCM: Row(
        M.CLOUDHSM_AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=parameters.gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11
    ),
    Ckm.AES_KEY_WRAP: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=parameters.default_iv),
    Ckm.AES_KEY_WRAP_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=parameters.default_iv),
    Ckm.CLOUDHSM_AES_KEY_WRAP_NO_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=parameters.default_iv),
    Ckm.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD: Row(
        M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=parameters.default_iv
    ),
    Ckm.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, _BYTES, _WRAP),
    Ckm.SHA_1: Row(None, _NONE, (), "sha1"),
    Ckm.SHA_1_HMAC: Row(M.SHA_1_HMAC, (1, 64), ("sign",)),
    Ckm.SHA1_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha1"),
    Ckm.SHA1_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha1", parameters.pss(Ckm.SHA_1)),
    Ckm.ECDSA_SHA1: Row(M.ECDSA, _EC, _SIGN, "sha1"),
    Ckm.SHA224: Row(None, _NONE, (), "sha224"),
    Ckm.SHA224_HMAC: Row(M.SHA224_HMAC, _HMAC, ("sign",)),
    Ckm.SHA224_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha224"),
    Ckm.SHA224_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha224", parameters.pss(Ckm.SHA224)),
    Ckm.ECDSA_SHA224: Row(M.ECDSA, _EC, _SIGN, "sha224"),
    Ckm.SHA256: Row(None, _NONE, (), "sha256"),
    Ckm.SHA256_HMAC: Row(M.SHA256_HMAC, _HMAC, ("sign",)),
    Ckm.SHA256_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha256"),
    Ckm.SHA256_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha256", parameters.pss(Ckm.SHA256)),
    Ckm.ECDSA_SHA256: Row(M.ECDSA, _EC, _SIGN, "sha256"),
    Ckm.SHA384: Row(None, _NONE, (), "sha384"),
    Ckm.SHA384_HMAC: Row(M.SHA384_HMAC, _HMAC, ("sign",)),
    Ckm.SHA384_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha384"),
    Ckm.SHA384_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha384", parameters.pss(Ckm.SHA384)),
    Ckm.ECDSA_SHA384: Row(M.ECDSA, _EC, _SIGN, "sha384"),
    Ckm.SHA512: Row(None, _NONE, (), "sha512"),
    Ckm.SHA512_HMAC: Row(M.SHA512_HMAC, _HMAC, ("sign",)),
    Ckm.SHA512_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha512"),
    Ckm.SHA512_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha512", parameters.pss(Ckm.SHA512)),
    Ckm.ECDSA_SHA512: Row(M.ECDSA, _EC, _SIGN, "sha512"),
}

_STANDARD_FUNCTIONS: Mapping[tuple[str, ...], tuple[str, ...]] = {(): ("digest",), ("sign",): _SIGN}
# Adds the mechanisms and flags that PKCS#11 specifies and CloudHSM's library lacks.
STANDARD_MECHANISMS: Mapping[int, Row] = {
    **{
        number: row._replace(functions=_STANDARD_FUNCTIONS.get(row.functions, row.functions))
        for number, row in MECHANISMS.items()
    },
    Ckm.AES_KEY_WRAP_KWP: MECHANISMS[Ckm.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD],
    Ckm.AES_KEY_WRAP_PKCS7: MECHANISMS[Ckm.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD],
    Ckm.EDDSA: MECHANISMS[Ckm.CLOUDHSM_EDDSA],
    Ckm.ML_DSA_KEY_PAIR_GEN: MECHANISMS[Ckm.CLOUDHSM_ML_DSA_KEY_PAIR_GEN],
    Ckm.ML_DSA: MECHANISMS[Ckm.CLOUDHSM_ML_DSA],
    Ckm.EC_EDWARDS_KEY_PAIR_GEN: Row(M.EC_EDWARDS_KEY_PAIR_GEN, (255, 255), ("generate pair",)),
}

AES_KEY_WRAP = int(Ckm.AES_KEY_WRAP)  # each operation compares with it, and a look-up in an enum is slow
# The mechanisms to which the configuration can map CKM_AES_KEY_WRAP.
MAPPED_KEY_WRAPS = {
    "no-pad": Ckm.CLOUDHSM_AES_KEY_WRAP_NO_PAD,
    "pkcs5-pad": Ckm.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD,
    "zero-pad": Ckm.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD,
}


class Refusal(NamedTuple):
    """Why CloudHSM's library refuses a mechanism of the standard."""

    finding: str
    advice: str


_KEY_WRAP = Refusal(
    "standard-key-wrap", "CloudHSM's library refuses the mechanism: choose one of CKM_CLOUDHSM_AES_KEY_WRAP_…."
)
_UNMAPPED_KEY_WRAP = Refusal(
    "standard-key-wrap",
    "CloudHSM's library refuses the mechanism: choose one of CKM_CLOUDHSM_AES_KEY_WRAP_…. "
    "`hsmbridge configure --aes-key-wrap-mapping no-pad` chooses the one of RFC 3394 for the program.",
)
_OTHER_NUMBER = Refusal(
    "standard-numbers", "CloudHSM's library has another number for the mechanism, in its vendor header."
)
ONLY_STANDARD: Mapping[int, Refusal] = {
    **dict.fromkeys(STANDARD_MECHANISMS.keys() - MECHANISMS.keys(), _OTHER_NUMBER),
    Ckm.AES_KEY_WRAP: _UNMAPPED_KEY_WRAP,
    Ckm.AES_KEY_WRAP_PAD: _KEY_WRAP,
    Ckm.AES_KEY_WRAP_KWP: _KEY_WRAP,
    Ckm.AES_KEY_WRAP_PKCS7: _KEY_WRAP,
}


def find_mechanism(mechanisms: Mapping[int, Row], number: int, finding: str) -> Row:
    """Return a mechanism by its ``CKM_`` number.

    Raises:
        HsmError: ``MECHANISM_INVALID`` with this finding, if the table lacks it.
    """
    if (row := mechanisms.get(number)) is None:
        raise HsmError(
            ReturnCode.MECHANISM_INVALID,
            f"The module has no mechanism 0x{number:x}.",
            finding=finding,
            detail=f"mechanism 0x{number:x}",
        )
    return row
