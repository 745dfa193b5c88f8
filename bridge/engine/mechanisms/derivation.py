"""Key derivation: ECDH with the KDF of ANSI X9.63, counter modes of NIST SP 800-108, and HKDF (RFC 5869)."""

from __future__ import annotations

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers import algorithms
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.kbkdf import KBKDFCMAC, KBKDFHMAC, CounterLocation, Mode
from cryptography.hazmat.primitives.kdf.x963kdf import X963KDF

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import KeyType
from bridge.engine.keys.import_checks import import_public
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES
from bridge.engine.mechanisms.numbers import Mechanism
from bridge.engine.mechanisms.numbers import MechanismType as M
from bridge.engine.mechanisms.parameter_hashes import hash_of
from bridge.engine.mechanisms.parameters import CounterKdf, Ecdh, Hkdf, LabelledKdf
from bridge.quoting import one_of

_KDF_HASHES = {2: M.SHA_1, 5: M.SHA224, 6: M.SHA256, 7: M.SHA384, 8: M.SHA512}
"""By ``CKD_`` number (PKCS#11 v3.1, section 6.3.16)."""
_COUNTER_BITS = (8, 16, 24, 32)

_PRF_HASHES: dict[int, M] = {M[f"{digest.name}_HMAC"]: digest for digest in _KDF_HASHES.values()}
_LABELLED_COUNTER_BITS = (16, 32)
_LENGTH_BITS = (8, 16, 32, 64)
_SUM_OF_KEYS = 1
_SECRET_KEYS = frozenset({KeyType.GENERIC_SECRET, KeyType.AES})


def _ecdh(key: ec.EllipticCurvePrivateKey, parameter: Ecdh, length: int | None) -> bytes:
    """Return the shared secret, its last bytes, or the KDF's output."""
    if parameter.kdf not in _KDF_HASHES and not parameter.plain:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"ECDH has no KDF {parameter.kdf}: it has 1 (none), and 2, 5, 6, 7, 8 for X9.63 with SHA-1, SHA-224, "
            "SHA-256, SHA-384, SHA-512.",
        )
    if parameter.plain and parameter.shared_info:
        raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "ECDH takes shared info only with a KDF; leave it out.")
    shared = _shared_secret(key, parameter.public_key_info)
    if not parameter.plain:
        return X963KDF(hash_of(_KDF_HASHES[parameter.kdf]), _require_length(length), parameter.shared_info).derive(
            shared
        )
    if length is None:
        return shared
    if length > len(shared):
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"ECDH on this curve gives {len(shared)} bytes; {length} were asked for. Use a KDF.",
        )
    # PKCS#11 v3.1, section 6.3.19: truncation removes bytes from the leading end.
    return shared[-length:]


def _shared_secret(key: ec.EllipticCurvePrivateKey, public_key_info: bytes) -> bytes:
    try:
        peer = import_public(public_key_info)
    except HsmError:
        raise _bad_peer("is not the SubjectPublicKeyInfo of a supported key") from None
    if not isinstance(peer, ec.EllipticCurvePublicKey) or peer.curve.name != key.curve.name:
        raise _bad_peer(f"is not on the curve {key.curve.name} of the private key")
    try:
        return key.exchange(ec.ECDH(), peer)
    except ValueError:
        raise _bad_peer("gives no shared secret with the private key") from None


def _bad_peer(reason: str) -> HsmError:
    return HsmError(ReturnCode.PUBLIC_KEY_INVALID, f"The other side's public key {reason}.")


def _counter_kdf(key: bytes, parameter: CounterKdf, length: int | None) -> bytes:
    if parameter.counter_bits not in _COUNTER_BITS:
        raise _bad_kdf(f"has a counter of {one_of(_COUNTER_BITS)} bits; {parameter.counter_bits} were asked for")
    return _derive_in_counter_mode(M.AES_CMAC, key, parameter, _require_length(length))


def _derive_in_counter_mode(prf: int, key: bytes, parameter: CounterKdf, length: int) -> bytes:
    layout = (Mode.CounterMode, length, parameter.counter_bits // 8, None, CounterLocation.MiddleFixed, None, None)
    data = parameter.prefix + parameter.suffix
    place = len(parameter.prefix)
    if prf == M.AES_CMAC:
        return KBKDFCMAC(algorithms.AES, *layout, data, break_location=place).derive(key)
    return KBKDFHMAC(hash_of(_PRF_HASHES[prf]), *layout, data, break_location=place).derive(key)


def _labelled_kdf(key: bytes, parameter: LabelledKdf, length: int | None) -> bytes:
    """Derive as the samples of CloudHSM's PKCS#11 library do (aws-cloudhsm-pkcs11-examples, "derivation")."""
    size = _require_length(length)
    _check_labelled(parameter, size)
    if parameter.prf != M.AES_CMAC and len(key) > MAX_GENERIC_SECRET_BYTES:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"The KDF derives from keys of at most {MAX_GENERIC_SECRET_BYTES} bytes; this one has {len(key)}.",
        )
    data = parameter.label + b"\0" + parameter.context + (8 * size).to_bytes(parameter.length_bits // 8)
    return _derive_in_counter_mode(parameter.prf, key, CounterKdf(parameter.counter_bits, b"", data), size)


def _check_labelled(parameter: LabelledKdf, size: int) -> None:
    if parameter.prf not in _PRF_HASHES and parameter.prf != M.AES_CMAC:
        raise _bad_kdf(
            f"has no PRF 0x{parameter.prf:x}: it has AES-CMAC, and HMAC with SHA-1, SHA-224, SHA-256, SHA-384, SHA-512"
        )
    if parameter.counter_bits not in _LABELLED_COUNTER_BITS:
        raise _bad_kdf(f"has a counter of 16 or 32 bits; {parameter.counter_bits} were asked for")
    if parameter.length_method != _SUM_OF_KEYS:
        raise _bad_kdf(
            f"counts all bits that it derives, method {_SUM_OF_KEYS}; method {parameter.length_method} was asked for"
        )
    if parameter.length_bits not in _LENGTH_BITS:
        raise _bad_kdf(f"writes the length in 8, 16, 32 or 64 bits; {parameter.length_bits} were asked for")
    if (8 * size).bit_length() > parameter.length_bits:
        raise _bad_kdf(
            f"cannot write the key's length, {8 * size}, in {parameter.length_bits} bits: choose a wider field for it"
        )


def _bad_kdf(reason: str) -> HsmError:
    return HsmError(ReturnCode.MECHANISM_PARAM_INVALID, f"The KDF {reason}.")


def _key_types_of(parameter: LabelledKdf) -> frozenset[KeyType]:
    """AES-CMAC needs an AES key; HMAC accepts generic secrets too."""
    if parameter.prf == M.AES_CMAC:
        return frozenset({KeyType.AES})
    return _SECRET_KEYS


def _hkdf(key: bytes, parameter: Hkdf, length: int | None) -> bytes:
    return HKDF(hash_of(parameter.hash), _require_length(length), parameter.salt, parameter.info).derive(key)


def _require_length(length: int | None) -> int:
    if length is None:
        raise HsmError(
            ReturnCode.TEMPLATE_INCOMPLETE, "A key that a KDF derives needs its length, the attribute VALUE_LEN."
        )
    return length


MECHANISMS = (
    Mechanism(M.ECDH1_DERIVE, frozenset({KeyType.EC}), Ecdh, derive=_ecdh),
    Mechanism(M.SP800_108_COUNTER_KDF, frozenset({KeyType.AES}), CounterKdf, derive=_counter_kdf),
    Mechanism(
        M.CLOUDHSM_SP800_108_COUNTER_KDF, _SECRET_KEYS, LabelledKdf, key_types_of=_key_types_of, derive=_labelled_kdf
    ),
    Mechanism(M.HKDF_DERIVE, _SECRET_KEYS, Hkdf, derive=_hkdf),
)
