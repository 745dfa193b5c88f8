"""Mechanisms as C programs name them, what ``C_GetMechanismInfo`` tells of them, and which of the engine's do the work.

Numbers, sizes and flags are those that the real library was seen to answer.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode
from bridge.engine.attributes import Attributes, number
from bridge.engine.key_material import encode
from bridge.engine.limits import (
    MAX_AES_BYTES_PKCS11,
    MAX_DES3_BYTES_PKCS11,
    MAX_GCM_BYTES_PKCS11,
    MAX_GENERIC_SECRET_BYTES,
    MAX_RSA_BITS,
    MIN_RSA_BITS,
)
from bridge.engine.mechanisms.digests import hash_of
from bridge.engine.parameters import CounterKdf, Ecdh, Eddsa, Gcm, Iv, LabelledKdf, Oaep, Parameter, Pss, RsaAesKeyWrap
from bridge.pkcs11.key_components import point_on
from bridge.pkcs11.values import long_bytes, long_of

M = MechanismType

_HARDWARE = 1
_FLAGS = {
    **{"encrypt": 0x100, "decrypt": 0x200, "digest": 0x400, "sign": 0x800, "verify": 0x2000, "generate": 0x8000},
    **{"generate pair": 0x1_0000, "wrap": 0x2_0000, "unwrap": 0x4_0000, "derive": 0x8_0000},
}
"""``CKF_`` numbers by what a mechanism does."""

_Reader = Callable[[Any, Attributes], Parameter | None]


class Row(NamedTuple):
    """One mechanism.

    Attributes:
        engine: that does the work; None for a digest.
        sizes: of the smallest and the largest key, in the mechanism's own unit.
        told: what it says that it does; it may do more.
        digest: of the data, before the engine signs them; empty for the data themselves.
        read: makes the engine's parameter of what was sent, and of the key's attributes; None if it takes none.
        in_parts: whether the data may come in parts.
        most: bytes that ``C_Encrypt`` and ``C_Decrypt`` take at most; 0 if there is no such limit.
    """

    engine: MechanismType | None
    sizes: tuple[int, int]
    told: tuple[str, ...]
    digest: str = ""
    read: _Reader | None = None
    in_parts: bool = True
    most: int = 0

    @property
    def of_data(self) -> MechanismType:
        """The engine's mechanism for work on data with a key; raises ``MECHANISM_INVALID`` for a digest."""
        if self.engine is None:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "A digest uses no key: choose another mechanism.")
        return self.engine

    @property
    def of_keys(self) -> MechanismType:
        """The engine's mechanism for work on keys; raises ``MECHANISM_INVALID`` for one that hashes data."""
        if self.engine is None or self.digest:
            raise HsmError(ReturnCode.MECHANISM_INVALID, "The mechanism does not do that: choose another.")
        return self.engine

    @property
    def flags(self) -> int:
        """The flags of ``CK_MECHANISM_INFO``."""
        return (0 if self.engine is None else _HARDWARE) | sum(_FLAGS[each] for each in self.told)

    def codes(self, use: str) -> Mapping[ReturnCode, ReturnCode]:
        """Return what CloudHSM's library says where FIPS mode forbids what the mechanism does otherwise."""
        return {ReturnCode.MECHANISM_INVALID: ReturnCode.FUNCTION_FAILED} if use in self.told else {}

    def parameter(self, sent: object, key: Attributes) -> Parameter | None:
        """Return the engine's parameter; raises ``MECHANISM_PARAM_INVALID``."""
        if self.read is not None:
            return self.read(sent, key)
        if sent is not None:
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "The mechanism takes no parameter.")
        return None


_MGF = {1: M.SHA_1, 2: M.SHA256, 3: M.SHA384, 4: M.SHA512, 5: M.SHA224}
"""The hashes of ``CKG_MGF1_`` numbers."""


def _iv(length: int) -> Callable[[Any, Attributes], Parameter]:
    def read(sent: Any, _key: Attributes) -> Parameter:
        if not isinstance(sent, bytes) or len(sent) != length:
            raise _wrong(f"an IV of {length} bytes")
        return Iv(sent)

    return read


def _counter(sent: Any, _key: Attributes) -> Parameter:
    if not isinstance(sent, bytes) or len(sent) != 24 or not 1 <= long_of(sent[:8]) <= 128:
        raise _wrong("CK_AES_CTR_PARAMS")
    return Iv(sent[8:])


class _Gcm(Gcm):
    max_length = MAX_GCM_BYTES_PKCS11


def _gcm(sent: Any, _key: Attributes) -> Parameter:
    iv, _bits, aad, tag_bits = _fields(sent, 4)
    return _Gcm(iv, aad, tag_bits)


_KEY_WRAP_IV = bytes([0xA6]) * 8


def _default_iv(sent: Any, _key: Attributes) -> None:
    if sent not in (None, _KEY_WRAP_IV):
        raise _wrong("the IV is 8 bytes 0xA6; give it or none")


def _mgf(number: int) -> int:
    if number not in _MGF:
        raise _wrong("mgf")
    return _MGF[number]


def _pss(hashed: int | None = None) -> _Reader:
    """Read the parameter of a mechanism that hashes the data, or does not."""

    def read(sent: Any, key: Attributes) -> Parameter:
        digest, mgf, salt = _fields(sent, 3)
        bits, size = key.get(Attribute.MODULUS_BITS), hash_of(digest).digest_size
        if digest != (hashed or digest) or (isinstance(bits, int) and salt > bits // 8 - size - 2):
            raise _wrong("hashAlg or sLen")
        return Pss(digest, _mgf(mgf), salt)

    return read


def _oaep(sent: Any, _key: Attributes) -> Parameter:
    digest, mgf, _source, label = _fields(sent, 4)
    hash_of(digest)
    return Oaep(digest, _mgf(mgf), label)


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
        info = encode(point_on(params, public))
    except ValueError:
        raise _wrong("pPublicData") from None
    # AWS's header has numbers of its own for the KDFs of X9.63.
    return Ecdh(kdf & 0x7FFF_FFFF, shared, info)


def _eddsa(sent: Any, _key: Attributes) -> Parameter:
    prehashed, context = (0, b"") if sent is None else _fields(sent, 2)
    if context:
        raise _wrong("a context, which the HSM does not take")
    return Eddsa(prehashed)


_COUNTER, _LABEL, _CONTEXT, _LENGTH, _PLAIN = 4, 5, 6, 7, 8
"""Types of the data of ``CK_SP800_108_KDF_PARAMS``."""
LABELS = {_LABEL, _CONTEXT}


def _counter_kdf(sent: Any, key: Attributes) -> Parameter:
    """Read a parameter with a label and a context, or one with the whole input in its order."""
    prf, elements = _fields(sent, 2)
    data = {kind: value for kind, value in elements}
    if _PLAIN in data:
        return _in_order(prf, elements, 8 * number(key, Attribute.VALUE_LEN))
    counter, length = data.get(_COUNTER, b""), data.get(_LENGTH, b"")
    if len(counter) != 8 or len(length) != 16 or len(data) < len(elements):
        raise _wrong("pDataParams")
    return LabelledKdf(
        prf, long_of(counter), long_of(length[:8]), long_of(length[8:]), data.get(_LABEL, b""), data.get(_CONTEXT, b"")
    )


def _in_order(prf: int, elements: Any, size: int) -> Parameter:
    """Read an input that has the bits of the new key in it."""
    bits, parts = 0, [b"", b""]
    for kind, value in elements:
        behind, width = bits > 0, long_of(value[8:])
        if kind == _COUNTER and len(value) == 8 and not behind:
            bits = long_of(value)
        elif kind == _PLAIN:
            parts[behind] += value
        elif kind == _LENGTH and value[:8] == long_bytes(1) and width in (8, 16, 32, 64) and size < 1 << width:
            parts[behind] += size.to_bytes(width // 8)
        else:
            raise _wrong("pDataParams")
    if prf != M.AES_CMAC:
        raise _wrong("prftype, which is AES-CMAC for data in their order")
    return CounterKdf(bits, *parts)


def _fields(sent: Any, count: int) -> tuple[Any, ...]:
    if not isinstance(sent, tuple) or len(sent) != count:
        raise _wrong("missing")
    return sent


def _wrong(what: str) -> HsmError:
    return HsmError(ReturnCode.MECHANISM_PARAM_INVALID, f"The mechanism's parameter is not what it takes: {what}.")


_BYTES, _EC, _ML_DSA, _NONE = (16, 32), (224, 521), (1312, 2592), (0, 0)
_RSA, _HMAC = (MIN_RSA_BITS, MAX_RSA_BITS), (1, MAX_GENERIC_SECRET_BYTES)
_CIPHER = ("encrypt", "decrypt")
_WRAP = ("wrap", "unwrap")
_SIGN = ("sign", "verify")


def _rows() -> dict[int, Row]:
    rows = {
        0x0000: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
        0x000A: Row(M.RSA_PKCS_KEY_PAIR_GEN, _RSA, ("generate pair",)),
        0x0001: Row(M.RSA_PKCS, _RSA, (*_CIPHER, *_SIGN, *_WRAP), in_parts=False),
        0x0003: Row(M.RSA_X_509, _RSA, (*_CIPHER, *_SIGN), in_parts=False),
        0x0009: Row(M.RSA_PKCS_OAEP, _RSA, (*_CIPHER, *_WRAP), read=_oaep, in_parts=False),
        0x000D: Row(M.RSA_PKCS_PSS, _RSA, _SIGN, read=_pss(), in_parts=False),
        0x1054: Row(M.RSA_AES_KEY_WRAP, _RSA, _WRAP, read=_rsa_aes),
        0x1040: Row(M.EC_KEY_PAIR_GEN, (256, 521), ("generate pair",)),
        0x1041: Row(M.ECDSA, _EC, _SIGN, in_parts=False),
        0x1050: Row(M.ECDH1_DERIVE, _EC, ("derive",), read=_ecdh),
        0x1080: Row(M.AES_KEY_GEN, _BYTES, ("generate",)),
        0x1081: Row(M.AES_ECB, _BYTES, _CIPHER, most=MAX_AES_BYTES_PKCS11),
        0x1082: Row(M.AES_CBC, _BYTES, _CIPHER, read=_iv(16), most=MAX_AES_BYTES_PKCS11),
        0x1085: Row(M.AES_CBC_PAD, _BYTES, _CIPHER, read=_iv(16), most=MAX_AES_BYTES_PKCS11),
        0x1086: Row(M.AES_CTR, _BYTES, _CIPHER, read=_counter, most=MAX_AES_BYTES_PKCS11),
        0x1087: Row(M.AES_GCM, _BYTES, (*_CIPHER, *_WRAP), read=_gcm, most=MAX_GCM_BYTES_PKCS11),
        0x108A: Row(M.AES_CMAC, _BYTES, (*_SIGN, "derive")),
        0x0131: Row(M.DES3_KEY_GEN, (24, 24), ("generate",)),
        0x0132: Row(M.DES3_ECB, (24, 24), _CIPHER, most=MAX_DES3_BYTES_PKCS11),
        0x0133: Row(M.DES3_CBC, (24, 24), _CIPHER, read=_iv(8), most=MAX_DES3_BYTES_PKCS11),
        0x0136: Row(M.DES3_CBC_PAD, (24, 24), _CIPHER, read=_iv(8), most=MAX_DES3_BYTES_PKCS11),
        0x0350: Row(M.GENERIC_SECRET_KEY_GEN, _HMAC, ("generate",)),
        0x8000_0001: Row(M.CLOUDHSM_SP800_108_COUNTER_KDF, _HMAC, ("derive",), read=_counter_kdf),
        0x8000_001C: Row(M.ML_DSA_KEY_PAIR_GEN, _ML_DSA, ("generate pair",)),
        0x8000_001D: Row(M.ML_DSA, _ML_DSA, _SIGN),
        0x8000_001E: Row(M.ML_DSA_EXTERNAL_MU, _ML_DSA, _SIGN),
        0x8000_1057: Row(M.EDDSA, (255, 255), _SIGN, read=_eddsa),
        0x8000_1087: Row(M.CLOUDHSM_AES_GCM, _BYTES, (*_CIPHER, *_WRAP), read=_gcm, most=MAX_GCM_BYTES_PKCS11),
        0x2109: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, read=_default_iv),
        0x210A: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, read=_default_iv),
        0x8000_2109: Row(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _BYTES, _WRAP, read=_default_iv),
        0x8000_210A: Row(M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _BYTES, _WRAP, read=_default_iv),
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


MECHANISMS: Mapping[int, Row] = _rows()
"""What CloudHSM's library has."""


_ALIASES = {0x210B: 0x8000_216F, 0x210C: 0x8000_210A, 0x1057: 0x8000_1057, 0x1C: 0x8000_001C, 0x1D: 0x8000_001D}
_TOLD: Mapping[tuple[str, ...], tuple[str, ...]] = {(): ("digest",), ("sign",): _SIGN}
STANDARD_MECHANISMS: Mapping[int, Row] = {
    **{number: row._replace(told=_TOLD.get(row.told, row.told)) for number, row in MECHANISMS.items()},
    **{number: MECHANISMS[same] for number, same in _ALIASES.items()},
    0x1055: Row(M.EC_EDWARDS_KEY_PAIR_GEN, (255, 255), ("generate pair",)),
}
"""The same with what PKCS#11 has and CloudHSM's library refuses, or does without saying so."""

AES_KEY_WRAP = 0x2109
MAPPED_KEY_WRAPS = {"no-pad": 0x8000_2109, "pkcs5-pad": 0x8000_210A, "zero-pad": 0x8000_216F}
"""What the configuration can make of ``CKM_AES_KEY_WRAP``."""

_KEY_WRAP = "standard-key-wrap", "CloudHSM's library refuses the mechanism: choose one of CKM_CLOUDHSM_AES_KEY_WRAP_…."
_MAPPING = "`hsmbridge configure --aes-key-wrap-mapping no-pad` chooses the one of RFC 3394 for the program."
_NUMBERS = "standard-numbers", "CloudHSM's library has another number for the mechanism, in its vendor header."
ONLY_STANDARD = {
    **dict.fromkeys(STANDARD_MECHANISMS.keys() - MECHANISMS.keys(), _NUMBERS),
    **dict.fromkeys(range(0x210A, 0x210D), _KEY_WRAP),
    AES_KEY_WRAP: (_KEY_WRAP[0], f"{_KEY_WRAP[1]} {_MAPPING}"),
}
"""The mechanisms that CloudHSM's library refuses, with the name of the addition and what to do."""


def row_of(mechanisms: Mapping[int, Row], number: int) -> Row:
    """Return a mechanism; raises ``MECHANISM_INVALID``."""
    row = mechanisms.get(number)
    if row is None:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"The module has no mechanism 0x{number:x}.")
    return row
