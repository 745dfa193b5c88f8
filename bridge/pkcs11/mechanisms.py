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
from bridge.pkcs11.attributes import long_bytes, parse_long
from bridge.pkcs11.key_components import parse_point

M = MechanismType

_HARDWARE = 1
# CKF_ numbers by function.
_FLAGS = {
    **{"encrypt": 0x100, "decrypt": 0x200, "digest": 0x400, "sign": 0x800, "verify": 0x2000, "generate": 0x8000},
    **{"generate pair": 0x1_0000, "wrap": 0x2_0000, "unwrap": 0x4_0000, "derive": 0x8_0000},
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
        """The engine's mechanism to sign or encrypt data; raises ``MECHANISM_INVALID`` for a digest."""
        if self.engine is None:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "A digest uses no key: choose another mechanism.")
        return self.engine

    @property
    def key_mechanism(self) -> MechanismType:
        """The engine's mechanism to create or wrap keys; raises ``MECHANISM_INVALID`` for one that hashes data."""
        if self.engine is None or self.digest:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "The mechanism does not support that: choose another.")
        return self.engine

    @property
    def flags(self) -> int:
        """The flags of ``CK_MECHANISM_INFO``."""
        return (0 if self.engine is None else _HARDWARE) | sum(_FLAGS[each] for each in self.functions)

    def fips_codes(self, use: str) -> Mapping[ReturnCode, ReturnCode]:
        """Return the code mapping of CloudHSM's library for a function of this mechanism that FIPS mode forbids."""
        if use not in self.functions:
            return {}
        return {ReturnCode.MECHANISM_INVALID: ReturnCode.FUNCTION_FAILED}

    def parameter(self, sent: object, key: Attributes) -> Parameter | None:
        """Return the engine's parameter; raises ``MECHANISM_PARAM_INVALID``."""
        if self.parse is not None:
            return self.parse(sent, key)
        if sent is not None:
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "The mechanism takes no parameter.")
        return None


_MGF = {1: M.SHA_1, 2: M.SHA256, 3: M.SHA384, 4: M.SHA512, 5: M.SHA224}  # by CKG_MGF1_ number


def _iv(length: int) -> _Parser:
    def parse(sent: Any, _key: Attributes) -> Parameter:
        if not isinstance(sent, bytes) or len(sent) != length:
            raise _invalid_parameter(f"an IV of {length} bytes")
        return Iv(sent)

    return parse


def _counter(sent: Any, _key: Attributes) -> Parameter:
    if not isinstance(sent, bytes) or len(sent) != 24 or not 1 <= parse_long(sent[:8]) <= 128:
        raise _invalid_parameter("CK_AES_CTR_PARAMS")
    return Iv(sent[8:])


class _Gcm(Gcm):
    max_length = limits.MAX_GCM_BYTES_PKCS11


def _gcm(sent: Any, _key: Attributes) -> Parameter:
    iv, _bits, aad, tag_bits = _fields(sent, 4)
    return _Gcm(iv, aad, tag_bits)


_KEY_WRAP_IV = bytes([0xA6]) * 8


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
        if digest != (required_hash or digest) or (isinstance(bits, int) and salt > bits // 8 - size - 2):
            raise _invalid_parameter("hashAlg or sLen")
        return Pss(digest, _mgf(mgf), salt)

    return parse


def _oaep(sent: Any, _key: Attributes) -> Parameter:
    digest, mgf, _source, label = _fields(sent, 4)
    hash_of(digest)
    return Oaep(digest, _mgf(mgf), label)


def points_to_empty_label(sent: Any) -> bool:
    """Return whether a valid parameter of OAEP, alone or within RSA-AES, has an empty label that is not NULL."""
    oaep = sent if len(sent) == 4 else sent[1]
    return bool(oaep[2] == _POINTS_TO_NOTHING)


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
    return Ecdh(kdf & 0x7FFF_FFFF, shared, info)


def _eddsa(sent: Any, _key: Attributes) -> Parameter:
    prehashed, context = (0, b"") if sent is None else _fields(sent, 2)
    if context:
        raise _invalid_parameter("a context, which the HSM does not support")
    return Eddsa(prehashed)


_COUNTER, _LABEL, _CONTEXT, _LENGTH, _PLAIN = 4, 5, 6, 7, 8  # types of the data in CK_SP800_108_KDF_PARAMS
LABELS = {_LABEL, _CONTEXT}


def _counter_kdf(sent: Any, key: Attributes) -> Parameter:
    """Parse a parameter with a label and a context, or one that lists the whole input in order."""
    prf, elements = _fields(sent, 2)
    data = dict(elements)
    if _PLAIN in data:
        return _ordered_counter_kdf(prf, elements, 8 * number(key, Attribute.VALUE_LEN))
    counter = data.get(_COUNTER, b"")
    length = data.get(_LENGTH, b"")
    if len(counter) != 8 or len(length) != 16 or len(data) < len(elements):
        raise _invalid_parameter("pDataParams")
    label = data.get(_LABEL, b"")
    context = data.get(_CONTEXT, b"")
    return LabelledKdf(prf, parse_long(counter), parse_long(length[:8]), parse_long(length[8:]), label, context)


def _ordered_counter_kdf(prf: int, elements: Any, size: int) -> Parameter:
    """Parse a list of the whole input, which may include ``size``, the bits of the new key."""
    bits = 0
    parts = [b"", b""]
    for kind, value in elements:
        after_counter = bits > 0
        width = parse_long(value[8:])
        if kind == _COUNTER and len(value) == 8 and not after_counter:
            bits = parse_long(value)
        elif kind == _PLAIN:
            parts[after_counter] += value
        elif kind == _LENGTH and value[:8] == long_bytes(1) and width in (8, 16, 32, 64) and size < 1 << width:
            parts[after_counter] += size.to_bytes(width // 8)
        else:
            raise _invalid_parameter("pDataParams")
    if prf != M.AES_CMAC:
        raise _invalid_parameter("prftype, which is AES-CMAC for data in their order")
    return CounterKdf(bits, *parts)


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
_DES3 = 2 * (limits.DES3_KEY_BYTES,)
_RSA = (limits.MIN_RSA_BITS, limits.MAX_RSA_BITS)
_HMAC = (1, limits.MAX_GENERIC_SECRET_BYTES)
_CIPHER = ("encrypt", "decrypt")
_WRAP = ("wrap", "unwrap")
_SIGN = ("sign", "verify")


def _rows() -> dict[int, Row]:
    rows = {
        0x0000: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
        0x000A: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
        0x0001: Row(M.RSA_PKCS, _RSA, (*_CIPHER, *_SIGN, *_WRAP), in_parts=False),
        0x0003: Row(M.RSA_X_509, _RSA, (*_CIPHER, *_SIGN), in_parts=False),
        0x0009: Row(M.RSA_PKCS_OAEP, _RSA, (*_CIPHER, *_WRAP), parse=_oaep, in_parts=False),
        0x000D: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, parse=_pss(), in_parts=False),
        0x1054: Row(M.RSA_AES_KEY_WRAP, _RSA, _WRAP, parse=_rsa_aes),
        0x1040: Row(M.EC_KEY_PAIR_GEN, (256, 521), ("generate pair",)),
        0x1041: Row(M.ECDSA, _EC, _SIGN, in_parts=False),
        0x1050: Row(M.ECDH1_DERIVE, _EC, ("derive",), parse=_ecdh),
        0x1080: Row(M.AES_KEY_GEN, _BYTES, ("generate",)),
        0x1081: Row(M.AES_ECB, _BYTES, _CIPHER, max_bytes=limits.MAX_AES_BYTES_PKCS11),
        0x1082: Row(M.AES_CBC, _BYTES, _CIPHER, parse=_iv(16), max_bytes=limits.MAX_AES_BYTES_PKCS11),
        0x1085: Row(M.AES_CBC_PAD, _BYTES, _CIPHER, parse=_iv(16), max_bytes=limits.MAX_AES_BYTES_PKCS11),
        0x1086: Row(M.AES_CTR, _BYTES, _CIPHER, parse=_counter, max_bytes=limits.MAX_AES_BYTES_PKCS11),
        0x1087: Row(M.AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=_gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11),
        0x108A: Row(M.AES_CMAC, _BYTES, (*_SIGN, "derive")),
        0x0131: Row(M.DES3_KEY_GEN, _DES3, ("generate",)),
        0x0132: Row(M.DES3_ECB, _DES3, _CIPHER, max_bytes=limits.MAX_DES3_BYTES_PKCS11),
        0x0133: Row(M.DES3_CBC, _DES3, _CIPHER, parse=_iv(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11),
        0x0136: Row(M.DES3_CBC_PAD, _DES3, _CIPHER, parse=_iv(8), max_bytes=limits.MAX_DES3_BYTES_PKCS11),
        0x0350: Row(M.GENERIC_SECRET_KEY_GEN, _HMAC, ("generate",)),
        0x8000_0001: Row(M.CLOUDHSM_SP800_108_COUNTER_KDF, _HMAC, ("derive",), parse=_counter_kdf),
        0x8000_001C: Row(M.ML_DSA_KEY_PAIR_GEN, _ML_DSA, ("generate pair",)),
        0x8000_001D: Row(M.ML_DSA, _ML_DSA, _SIGN),
        0x8000_001E: Row(M.ML_DSA_EXTERNAL_MU, _ML_DSA, _SIGN),
        0x8000_1057: Row(M.EDDSA, (255, 255), _SIGN, parse=_eddsa),
        0x8000_1087: Row(
            M.CLOUDHSM_AES_GCM, _BYTES, (*_CIPHER, *_WRAP), parse=_gcm, max_bytes=limits.MAX_GCM_BYTES_PKCS11
        ),
        0x2109: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=_default_iv),
        0x210A: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=_default_iv),
        0x8000_2109: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, parse=_default_iv),
        0x8000_210A: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, parse=_default_iv),
        0x8000_216F: Row(M.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, _BYTES, _WRAP),
    }
    numbers = {
        "sha1": (0x220, 0x221, 0x06, 0x0E, 0x1042),
        "sha224": (0x255, 0x256, 0x46, 0x47, 0x1043),
        "sha256": (0x250, 0x251, 0x40, 0x43, 0x1044),
        "sha384": (0x260, 0x261, 0x41, 0x44, 0x1045),
        "sha512": (0x270, 0x271, 0x42, 0x45, 0x1046),
    }
    for name, (digest, hmac, pkcs, pss, ecdsa) in numbers.items():
        rows |= {
            digest: Row(None, _NONE, (), name),
            hmac: Row(M(hmac), (1, 64) if name == "sha1" else _HMAC, ("sign",)),
            pkcs: Row(M.RSA_PKCS, _RSA, _SIGN, name),
            pss: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, name, _pss(digest)),
            ecdsa: Row(M.ECDSA, _EC, _SIGN, name),
        }
    return rows


MECHANISMS: Mapping[int, Row] = _rows()  # those of CloudHSM's library

_ALIASES = {0x210B: 0x8000_216F, 0x210C: 0x8000_210A, 0x1057: 0x8000_1057, 0x1C: 0x8000_001C, 0x1D: 0x8000_001D}
_STANDARD_FUNCTIONS: Mapping[tuple[str, ...], tuple[str, ...]] = {(): ("digest",), ("sign",): _SIGN}
# Adds the mechanisms and flags that PKCS#11 specifies and CloudHSM's library lacks.
STANDARD_MECHANISMS: Mapping[int, Row] = {
    **{
        number: row._replace(functions=_STANDARD_FUNCTIONS.get(row.functions, row.functions))
        for number, row in MECHANISMS.items()
    },
    **{number: MECHANISMS[same] for number, same in _ALIASES.items()},
    0x1055: Row(M.EC_EDWARDS_KEY_PAIR_GEN, (255, 255), ("generate pair",)),
}
AES_KEY_WRAP = 0x2109
# The mechanisms to which the configuration can map CKM_AES_KEY_WRAP.
MAPPED_KEY_WRAPS = {"no-pad": 0x8000_2109, "pkcs5-pad": 0x8000_210A, "zero-pad": 0x8000_216F}
_KEY_WRAP = "standard-key-wrap", "CloudHSM's library refuses the mechanism: choose one of CKM_CLOUDHSM_AES_KEY_WRAP_…."
_MAPPING = "`hsmbridge configure --aes-key-wrap-mapping no-pad` chooses the one of RFC 3394 for the program."
_NUMBERS = "standard-numbers", "CloudHSM's library has another number for the mechanism, in its vendor header."
# The mechanisms that CloudHSM's library refuses, with the addition's name and the remedy.
ONLY_STANDARD = {
    **dict.fromkeys(STANDARD_MECHANISMS.keys() - MECHANISMS.keys(), _NUMBERS),
    **dict.fromkeys(range(0x210A, 0x210D), _KEY_WRAP),
    AES_KEY_WRAP: (_KEY_WRAP[0], f"{_KEY_WRAP[1]} {_MAPPING}"),
}


def find_mechanism(mechanisms: Mapping[int, Row], number: int) -> Row:
    """Return a mechanism; raises ``MECHANISM_INVALID``."""
    if (row := mechanisms.get(number)) is None:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"The module has no mechanism 0x{number:x}.")
    return row
