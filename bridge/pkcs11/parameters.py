"""Convert the parameters of mechanisms for the engine.

A parser gets what the module sent, and the key's attributes. It raises ``MECHANISM_PARAM_INVALID``.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, limits
from bridge.engine.errors import NO_FINDING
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
from bridge.pkcs11.constants import SP800_108_DKM_LENGTH_SUM_OF_KEYS, VENDOR_DEFINED, Ckg, KdfData
from bridge.pkcs11.key_components import parse_point

M = MechanismType

Parser = Callable[[Any, Attributes], Parameter | None]

_POINTS_TO_NOTHING = 0x8000_0000  # the module sends it as OAEP's source, for an empty label that is not NULL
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


def iv_of_length(length: int) -> Parser:
    """Return a parser for an IV of so many bytes."""

    def parse(sent: Any, _key: Attributes) -> Parameter:
        if not isinstance(sent, bytes) or len(sent) != length:
            raise _invalid_parameter(f"an IV of {length} bytes", NO_FINDING)
        return Iv(sent)

    return parse


def counter(sent: Any, _key: Attributes) -> Parameter:
    """Parse ``CK_AES_CTR_PARAMS``."""
    if not isinstance(sent, bytes) or len(sent) != LONG_BYTES + _AES_BLOCK_BYTES:
        raise _invalid_parameter("CK_AES_CTR_PARAMS", NO_FINDING)

    counter_bits = parse_long(sent[:LONG_BYTES])
    if not 1 <= counter_bits <= 8 * _AES_BLOCK_BYTES:
        raise _invalid_parameter("CK_AES_CTR_PARAMS", NO_FINDING)
    return Iv(sent[LONG_BYTES:])


class _Gcm(Gcm):
    max_length = limits.MAX_GCM_BYTES_PKCS11


def gcm(sent: Any, _key: Attributes) -> Parameter:
    """Parse ``CK_GCM_PARAMS``."""
    iv, _bits, aad, tag_bits = _fields(sent, 4)
    return _Gcm(iv, aad, tag_bits)


def default_iv(sent: Any, _key: Attributes) -> None:
    """Accept no IV, or the default one of RFC 3394."""
    if sent not in (None, _KEY_WRAP_IV):
        raise _invalid_parameter("the IV is 8 bytes 0xA6; give it or none", "unsupported-algorithm")


def _mgf(number: int) -> int:
    if number not in _MGF:
        raise _invalid_parameter("mgf", "unsupported-algorithm")
    return _MGF[number]


def pss(required_hash: int | None = None) -> Parser:
    """Return a parser for ``CK_RSA_PKCS_PSS_PARAMS``; ``required_hash`` is the hash of a mechanism that has one."""

    def parse(sent: Any, key: Attributes) -> Parameter:
        digest, mgf, salt = _fields(sent, 3)
        bits = key.get(Attribute.MODULUS_BITS)
        size = hash_of(digest).digest_size

        is_other_hash = required_hash is not None and digest != required_hash
        is_salt_too_long = isinstance(bits, int) and salt > bits // 8 - size - 2  # RFC 8017, section 9.1.1
        if is_other_hash or is_salt_too_long:
            raise _invalid_parameter("hashAlg or sLen", NO_FINDING)
        return Pss(digest, _mgf(mgf), salt)

    return parse


def oaep(sent: Any, _key: Attributes) -> Parameter:
    """Parse ``CK_RSA_PKCS_OAEP_PARAMS``."""
    digest, mgf, _source, label = _fields(sent, 4)
    hash_of(digest)  # refuses an unknown one
    return Oaep(digest, _mgf(mgf), label)


def points_to_empty_label(sent: Any) -> bool:
    """Return whether a valid parameter of OAEP, alone or within RSA-AES, has an empty label that is not NULL."""
    if len(sent) == 2:
        _aes_key_bits, sent = sent
    _digest, _mask, source, _label = sent
    return bool(source == _POINTS_TO_NOTHING)


def rsa_aes(sent: Any, _key: Attributes) -> Parameter:
    """Parse ``CK_RSA_AES_KEY_WRAP_PARAMS``."""
    bits, inner = _fields(sent, 2)
    digest, mgf, _source, label = _fields(inner, 4)
    return RsaAesKeyWrap(bits, digest, _mgf(mgf), label)


def ecdh(sent: Any, key: Attributes) -> Parameter:
    """Parse ``CK_ECDH1_DERIVE_PARAMS``.

    Raises:
        HsmError: also ``KEY_TYPE_INCONSISTENT``, for a key that has no curve.
    """
    kdf, shared, public = _fields(sent, 3)
    params = key.get(Attribute.EC_PARAMS)
    if not isinstance(params, bytes):
        raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, "ECDH derives from EC private keys.", finding=NO_FINDING)

    try:
        info = encode(parse_point(params, public))
    except ValueError:
        raise _invalid_parameter("pPublicData", NO_FINDING) from None

    # AWS's header has numbers of its own for the KDFs of X9.63.
    return Ecdh(kdf % VENDOR_DEFINED, shared, info)


def eddsa(sent: Any, _key: Attributes) -> Parameter:
    """Parse ``CK_EDDSA_PARAMS``, which are optional."""
    if sent is None:
        return Eddsa(prehashed=0)

    prehashed, context = _fields(sent, 2)
    if context:
        raise _invalid_parameter("a context, which the HSM does not support", "unsupported-algorithm")
    return Eddsa(prehashed)


def counter_kdf(sent: Any, key: Attributes) -> Parameter:
    """Parse a parameter with a label and a context, or one that lists the whole input in order."""
    prf, elements = _fields(sent, 2)
    data = dict(elements)
    if KdfData.BYTE_ARRAY in data:
        return _ordered_counter_kdf(prf, elements, 8 * number(key, Attribute.VALUE_LEN))

    counter_format = data.get(KdfData.COUNTER_FORMAT, b"")
    length_format = data.get(KdfData.DKM_FORMAT, b"")
    has_duplicates = len(data) < len(elements)
    if len(counter_format) != LONG_BYTES or len(length_format) != 2 * LONG_BYTES or has_duplicates:
        raise _invalid_parameter("pDataParams", "unsupported-algorithm")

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
        raise _invalid_parameter("prftype, which is AES-CMAC for data in their order", "unsupported-algorithm")
    return CounterKdf(counter_bits, before_counter, after_counter)


def _fixed_input(kind: int, value: bytes, size: int) -> bytes:
    """Return what an element other than the counter adds to the input; ``size`` is the bits of the new key."""
    if kind == KdfData.BYTE_ARRAY:
        return value

    is_sum_of_keys = value[:LONG_BYTES] == long_bytes(SP800_108_DKM_LENGTH_SUM_OF_KEYS)
    width = parse_long(value[LONG_BYTES:])
    if kind == KdfData.DKM_FORMAT and is_sum_of_keys and width in (8, 16, 32, 64) and size < 1 << width:
        return size.to_bytes(width // 8)
    raise _invalid_parameter("pDataParams", "unsupported-algorithm")


def _fields(sent: Any, count: int) -> tuple[Any, ...]:
    if not isinstance(sent, tuple) or len(sent) != count:
        raise _invalid_parameter("missing", NO_FINDING)
    return sent


def _invalid_parameter(what: str, finding: str) -> HsmError:
    return HsmError(
        ReturnCode.MECHANISM_PARAM_INVALID, f"The mechanism's parameter is invalid: {what}.", finding=finding
    )
