"""The table of PKCS#11 mechanisms, and the parsers of their parameters.

Numbers, sizes and flags are those that AWS's library was seen to return.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, limits
from bridge.engine.keys.attributes import Attributes, number
from bridge.engine.keys.material import encode
from bridge.engine.mechanisms.parameter_hashes import hash_of
from bridge.engine.mechanisms.parameters import (
    CounterKdf,
    Ecdh,
    Eddsa,
    Gcm,
    Iv,
    LabelledKdf,
    Oaep,
    Parameter,
    Pss,
    RsaAesKeyWrap,
)
from bridge.pkcs11.attributes import LONG_BYTES, long_bytes, parse_long
from bridge.pkcs11.constants import SP800_108_DKM_LENGTH_SUM_OF_KEYS, VENDOR_DEFINED, CkfMechanism, Ckg, Ckm, KdfData
from bridge.pkcs11.key_components import parse_point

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
_POINTS_TO_NOTHING = 0x8000_0000  # the module sends it as OAEP's source, for an empty label that is not NULL
_Parser = Callable[[Any, Attributes], Parameter | None]


class Row(NamedTuple):
    """One mechanism."""

    engine: MechanismType | None  # None for a digest
    sizes: tuple[int, int]  # of the smallest and the largest key, in the mechanism's own unit
    functions: tuple[str, ...]  # that C_GetMechanismInfo reports; it may support more
    digest: str = ""  # hashes the data before the engine signs
    parse: _Parser | None = None  # converts the parameter, given the key's attributes; None if there is none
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
            sent: the fields of a structure with pointers as a tuple, other parameters as bytes, or None.

        Raises:
            HsmError: ``MECHANISM_PARAM_INVALID``; ``KEY_TYPE_INCONSISTENT`` for ECDH with a key that has no curve.
        """
        if self.parse is not None:
            return self.parse(sent, key)
        if sent is not None:
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "The mechanism takes no parameter.")
        return None


_AES_BLOCK_BYTES = 16
_KEY_WRAP_IV = bytes([0xA6]) * 8
_MGF: Mapping[int, MechanismType] = {
    Ckg.MGF1_SHA1: M.SHA_1,
    Ckg.MGF1_SHA256: M.SHA256,
    Ckg.MGF1_SHA384: M.SHA384,
    Ckg.MGF1_SHA512: M.SHA512,
    Ckg.MGF1_SHA224: M.SHA224,
}
LABELS = {KdfData.PRF_LABEL, KdfData.PRF_CONTEXT}


def _iv(length: int) -> _Parser:
    def parse(sent: Any, _key: Attributes) -> Parameter:
        if not isinstance(sent, bytes) or len(sent) != length:
            raise _invalid_parameter(f"an IV of {length} bytes")
        return Iv(sent)

    return parse


def _counter(sent: Any, _key: Attributes) -> Parameter:
    if not isinstance(sent, bytes) or len(sent) != LONG_BYTES + _AES_BLOCK_BYTES:
        raise _invalid_parameter("CK_AES_CTR_PARAMS")

    counter_bits = parse_long(sent[:LONG_BYTES])
    if not 1 <= counter_bits <= 8 * _AES_BLOCK_BYTES:
        raise _invalid_parameter("CK_AES_CTR_PARAMS")
    return Iv(sent[LONG_BYTES:])


class _Gcm(Gcm):
    max_length = limits.MAX_GCM_BYTES_PKCS11


def _gcm(sent: Any, _key: Attributes) -> Parameter:
    iv, _bits, aad, tag_bits = _fields(sent, 4)
    return _Gcm(iv, aad, tag_bits)


def _default_iv(sent: Any, _key: Attributes) -> None:
    if sent not in (None, _KEY_WRAP_IV):
        raise _invalid_parameter("the IV is 8 bytes 0xA6; give it or none")


def _mgf(number: int) -> int:
    if number not in _MGF:
        raise _invalid_parameter("mgf")
    return _MGF[number]


def _pss(required_hash: int | None = None) -> _Parser:
    def parse(sent: Any, key: Attributes) -> Parameter:
        digest, mgf, salt = _fields(sent, 3)
        bits = key.get(Attribute.MODULUS_BITS)
        size = hash_of(digest).digest_size

        is_other_hash = required_hash is not None and digest != required_hash
        is_salt_too_long = isinstance(bits, int) and salt > bits // 8 - size - 2  # RFC 8017, section 9.1.1
        if is_other_hash or is_salt_too_long:
            raise _invalid_parameter("hashAlg or sLen")
        return Pss(digest, _mgf(mgf), salt)

    return parse


def _oaep(sent: Any, _key: Attributes) -> Parameter:
    digest, mgf, _source, label = _fields(sent, 4)
    hash_of(digest)  # refuses an unknown one
    return Oaep(digest, _mgf(mgf), label)


def points_to_empty_label(sent: Any) -> bool:
    """Return whether a valid parameter of OAEP, alone or within RSA-AES, has an empty label that is not NULL."""
    if len(sent) == 2:
        _aes_key_bits, sent = sent
    _digest, _mask, source, _label = sent
    return bool(source == _POINTS_TO_NOTHING)


def _rsa_aes(sent: Any, _key: Attributes) -> Parameter:
    bits, inner = _fields(sent, 2)
    digest, mgf, _source, label = _fields(inner, 4)
    return RsaAesKeyWrap(bits, digest, _mgf(mgf), label)


def _ecdh(sent: Any, key: Attributes) -> Parameter:
    kdf, shared, public = _fields(sent, 3)
    params = key.get(Attribute.EC_PARAMS)
    if not isinstance(params, bytes):
        raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, "ECDH derives from EC private keys.")

    try:
        info = encode(parse_point(params, public))
    except ValueError:
        raise _invalid_parameter("pPublicData") from None

    # AWS's header has numbers of its own for the KDFs of X9.63.
    return Ecdh(kdf % VENDOR_DEFINED, shared, info)


def _eddsa(sent: Any, _key: Attributes) -> Parameter:
    if sent is None:
        return Eddsa(prehashed=0)

    prehashed, context = _fields(sent, 2)
    if context:
        raise _invalid_parameter("a context, which the HSM does not support")
    return Eddsa(prehashed)


def _counter_kdf(sent: Any, key: Attributes) -> Parameter:
    """Parse a parameter with a label and a context, or one that lists the whole input in order."""
    prf, elements = _fields(sent, 2)
    data = dict(elements)
    if KdfData.BYTE_ARRAY in data:
        return _ordered_counter_kdf(prf, elements, 8 * number(key, Attribute.VALUE_LEN))

    counter_format = data.get(KdfData.COUNTER_FORMAT, b"")
    length_format = data.get(KdfData.DKM_FORMAT, b"")
    has_duplicates = len(data) < len(elements)
    if len(counter_format) != LONG_BYTES or len(length_format) != 2 * LONG_BYTES or has_duplicates:
        raise _invalid_parameter("pDataParams")

    counter_bits = parse_long(counter_format)
    length_method = parse_long(length_format[:LONG_BYTES])
    length_bits = parse_long(length_format[LONG_BYTES:])
    label = data.get(KdfData.PRF_LABEL, b"")
    context = data.get(KdfData.PRF_CONTEXT, b"")
    return LabelledKdf(prf, counter_bits, length_method, length_bits, label, context)


def _ordered_counter_kdf(prf: int, elements: Any, size: int) -> Parameter:
    """Parse a list of the whole input, which may include ``size``, the bits of the new key."""
    counter_bits = 0
    before_counter = b""
    after_counter = b""
    for kind, value in elements:
        if counter_bits:
            after_counter += _fixed_input(kind, value, size)
        elif kind == KdfData.COUNTER_FORMAT and len(value) == LONG_BYTES:
            counter_bits = parse_long(value)
        else:
            before_counter += _fixed_input(kind, value, size)

    if prf != M.AES_CMAC:
        raise _invalid_parameter("prftype, which is AES-CMAC for data in their order")
    return CounterKdf(counter_bits, before_counter, after_counter)


def _fixed_input(kind: int, value: bytes, size: int) -> bytes:
    """Return what an element other than the counter adds to the input; ``size`` is the bits of the new key."""
    if kind == KdfData.BYTE_ARRAY:
        return value

    is_sum_of_keys = value[:LONG_BYTES] == long_bytes(SP800_108_DKM_LENGTH_SUM_OF_KEYS)
    width = parse_long(value[LONG_BYTES:])
    if kind == KdfData.DKM_FORMAT and is_sum_of_keys and width in (8, 16, 32, 64) and size < 1 << width:
        return size.to_bytes(width // 8)
    raise _invalid_parameter("pDataParams")


def _fields(sent: Any, count: int) -> tuple[Any, ...]:
    if not isinstance(sent, tuple) or len(sent) != count:
        raise _invalid_parameter("missing")
    return sent


def _invalid_parameter(what: str) -> HsmError:
    return HsmError(ReturnCode.MECHANISM_PARAM_INVALID, f"The mechanism's parameter is invalid: {what}.")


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
    Ckm.RSA_PKCS_OAEP: Row(M.RSA_PKCS_OAEP, _RSA, (*_CIPHER, *_WRAP), parse=_oaep, in_parts=False),
    Ckm.RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, parse=_pss(), in_parts=False),
    Ckm.RSA_AES_KEY_WRAP: Row(M.RSA_AES_KEY_WRAP, _RSA, _WRAP, parse=_rsa_aes),
    Ckm.EC_KEY_PAIR_GEN: Row(M.EC_KEY_PAIR_GEN, (256, 521), ("generate pair",)),
    Ckm.ECDSA: Row(M.ECDSA, _EC, _SIGN, in_parts=False),
    Ckm.ECDH1_DERIVE: Row(M.ECDH1_DERIVE, _EC, ("derive",), parse=_ecdh),
    Ckm.AES_KEY_GEN: Row(M.AES_KEY_GEN, _BYTES, ("generate",)),
    Ckm.AES_ECB: Row(M.AES_ECB, _BYTES, _CIPHER, max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_CBC: Row(M.AES_CBC, _BYTES, _CIPHER, parse=_iv(16), max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_CBC_PAD: Row(M.AES_CBC_PAD, _BYTES, _CIPHER, parse=_iv(16), max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_CTR: Row(M.AES_CTR, _BYTES, _CIPHER, parse=_counter, max_bytes=limits.MAX_AES_BYTES_PKCS11),
    Ckm.AES_GCM: Row(M.AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=_gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11),
    Ckm.AES_CMAC: Row(M.AES_CMAC, _BYTES, (*_SIGN, "derive")),
    Ckm.DES3_KEY_GEN: Row(M.DES3_KEY_GEN, _DES3, ("generate",)),
    Ckm.DES3_ECB: Row(M.DES3_ECB, _DES3, _CIPHER, max_bytes=limits.MAX_DES3_BYTES_PKCS11),
    Ckm.DES3_CBC: Row(M.DES3_CBC, _DES3, _CIPHER, parse=_iv(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11),
    Ckm.DES3_CBC_PAD: Row(M.DES3_CBC_PAD, _DES3, _CIPHER, parse=_iv(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11),
    Ckm.GENERIC_SECRET_KEY_GEN: Row(M.GENERIC_SECRET_KEY_GEN, _HMAC, ("generate",)),
    Ckm.CLOUDHSM_SP800_108_COUNTER_KDF: Row(M.CLOUDHSM_SP800_108_COUNTER_KDF, _HMAC, ("derive",), parse=_counter_kdf),
    Ckm.CLOUDHSM_ML_DSA_KEY_PAIR_GEN: Row(M.ML_DSA_KEY_PAIR_GEN, _ML_DSA, ("generate pair",)),
    Ckm.CLOUDHSM_ML_DSA: Row(M.ML_DSA, _ML_DSA, _SIGN),
    Ckm.CLOUDHSM_EXT_MU_ML_DSA: Row(M.ML_DSA_EXTERNAL_MU, _ML_DSA, _SIGN),
    Ckm.CLOUDHSM_EDDSA: Row(M.EDDSA, (255, 255), _SIGN, parse=_eddsa),
    Ckm.CLOUDHSM_AES_GCM: Row(
        M.CLOUDHSM_AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=_gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11
    ),
    Ckm.AES_KEY_WRAP: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=_default_iv),
    Ckm.AES_KEY_WRAP_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=_default_iv),
    Ckm.CLOUDHSM_AES_KEY_WRAP_NO_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=_default_iv),
    Ckm.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=_default_iv),
    Ckm.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD: Row(M.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, _BYTES, _WRAP),
    Ckm.SHA_1: Row(None, _NONE, (), "sha1"),
    Ckm.SHA_1_HMAC: Row(M.SHA_1_HMAC, (1, 64), ("sign",)),
    Ckm.SHA1_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha1"),
    Ckm.SHA1_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha1", _pss(Ckm.SHA_1)),
    Ckm.ECDSA_SHA1: Row(M.ECDSA, _EC, _SIGN, "sha1"),
    Ckm.SHA224: Row(None, _NONE, (), "sha224"),
    Ckm.SHA224_HMAC: Row(M.SHA224_HMAC, _HMAC, ("sign",)),
    Ckm.SHA224_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha224"),
    Ckm.SHA224_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha224", _pss(Ckm.SHA224)),
    Ckm.ECDSA_SHA224: Row(M.ECDSA, _EC, _SIGN, "sha224"),
    Ckm.SHA256: Row(None, _NONE, (), "sha256"),
    Ckm.SHA256_HMAC: Row(M.SHA256_HMAC, _HMAC, ("sign",)),
    Ckm.SHA256_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha256"),
    Ckm.SHA256_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha256", _pss(Ckm.SHA256)),
    Ckm.ECDSA_SHA256: Row(M.ECDSA, _EC, _SIGN, "sha256"),
    Ckm.SHA384: Row(None, _NONE, (), "sha384"),
    Ckm.SHA384_HMAC: Row(M.SHA384_HMAC, _HMAC, ("sign",)),
    Ckm.SHA384_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha384"),
    Ckm.SHA384_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha384", _pss(Ckm.SHA384)),
    Ckm.ECDSA_SHA384: Row(M.ECDSA, _EC, _SIGN, "sha384"),
    Ckm.SHA512: Row(None, _NONE, (), "sha512"),
    Ckm.SHA512_HMAC: Row(M.SHA512_HMAC, _HMAC, ("sign",)),
    Ckm.SHA512_RSA_PKCS: Row(M.RSA_PKCS, _RSA, _SIGN, "sha512"),
    Ckm.SHA512_RSA_PKCS_PSS: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, "sha512", _pss(Ckm.SHA512)),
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

    addition: str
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


def find_mechanism(mechanisms: Mapping[int, Row], number: int) -> Row:
    """Return a mechanism by its ``CKM_`` number.

    Raises:
        HsmError: ``MECHANISM_INVALID`` if the table lacks it.
    """
    if (row := mechanisms.get(number)) is None:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"The module has no mechanism 0x{number:x}.")
    return row
