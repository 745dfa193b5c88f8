"""Key derivation: ECDH with the KDF of ANSI X9.63, counter modes of NIST SP 800-108, and HKDF (RFC 5869)."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers import algorithms
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.kbkdf import KBKDFCMAC, KBKDFHMAC, CounterLocation, Mode
from cryptography.hazmat.primitives.kdf.x963kdf import X963KDF

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import KeyType
from bridge.engine.keys.import_checks import import_public
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType
from bridge.engine.mechanisms.parameter_hashes import hash_of
from bridge.engine.mechanisms.parameters import CounterKdf, Ecdh, EcdhKdf, Hkdf, LabelledKdf
from bridge.quoting import one_of

_KDF_HASHES: dict[int, MechanismType] = {
    EcdhKdf.SHA1_KDF: MechanismType.SHA_1,
    EcdhKdf.SHA224_KDF: MechanismType.SHA224,
    EcdhKdf.SHA256_KDF: MechanismType.SHA256,
    EcdhKdf.SHA384_KDF: MechanismType.SHA384,
    EcdhKdf.SHA512_KDF: MechanismType.SHA512,
}
_COUNTER_BITS = (8, 16, 24, 32)

_PRF_HASHES: dict[int, MechanismType] = {
    MechanismType.SHA_1_HMAC: MechanismType.SHA_1,
    MechanismType.SHA224_HMAC: MechanismType.SHA224,
    MechanismType.SHA256_HMAC: MechanismType.SHA256,
    MechanismType.SHA384_HMAC: MechanismType.SHA384,
    MechanismType.SHA512_HMAC: MechanismType.SHA512,
}
_LABELLED_COUNTER_BITS = (16, 32)
_LENGTH_BITS = (8, 16, 32, 64)
_SUM_OF_KEYS = 1
_SECRET_KEYS = frozenset({KeyType.GENERIC_SECRET, KeyType.AES})


def _ecdh(key: ec.EllipticCurvePrivateKey, parameter: Ecdh, length: int | None) -> bytes:
    """Return the shared secret, its last bytes, or the KDF's output."""
    if parameter.kdf not in _KDF_HASHES and not parameter.plain:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"ECDH has no KDF {parameter.kdf}: "
            "it has 1 (none), and 2, 5, 6, 7, 8 for X9.63 with SHA-1, SHA-224, SHA-256, SHA-384, SHA-512.",
            finding="unsupported-algorithm",
        )
    if parameter.plain and parameter.shared_info:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            "ECDH takes shared info only with a KDF; leave it out.",
            finding=NO_FINDING,
        )

    shared = _shared_secret(key, parameter.public_key_info)
    if not parameter.plain:
        digest = hash_of(_KDF_HASHES[parameter.kdf])
        kdf = X963KDF(digest, _require_length(length), parameter.shared_info)
        return kdf.derive(shared)

    if length is None:
        return shared
    if length > len(shared):
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"ECDH on this curve gives {len(shared)} bytes; {length} were asked for. Use a KDF.",
            finding=NO_FINDING,
        )
    # PKCS#11 v3.1, section 6.3.19: truncation removes bytes from the leading end.
    return shared[-length:]


def _shared_secret(key: ec.EllipticCurvePrivateKey, public_key_info: bytes) -> bytes:
    try:
        peer = import_public(public_key_info)
    except HsmError:
        raise _bad_peer("The other side's public key is not the SubjectPublicKeyInfo of a supported key.") from None
    if not isinstance(peer, ec.EllipticCurvePublicKey) or peer.curve.name != key.curve.name:
        raise _bad_peer(f"The other side's public key is not on the curve {key.curve.name} of the private key.")

    try:
        return key.exchange(ec.ECDH(), peer)
    except ValueError:
        raise _bad_peer("The other side's public key gives no shared secret with the private key.") from None


def _bad_peer(message: str) -> HsmError:
    return HsmError(ReturnCode.PUBLIC_KEY_INVALID, message, finding=NO_FINDING)


def _counter_kdf(key: bytes, parameter: CounterKdf, length: int | None) -> bytes:
    if parameter.counter_bits not in _COUNTER_BITS:
        raise _bad_kdf(
            f"The KDF has a counter of {one_of(_COUNTER_BITS)} bits; {parameter.counter_bits} were asked for."
        )
    return _derive_in_counter_mode(MechanismType.AES_CMAC, key, parameter, _require_length(length))


def _derive_in_counter_mode(prf: int, key: bytes, parameter: CounterKdf, length: int) -> bytes:
    new_kdf: Callable[..., KBKDFCMAC | KBKDFHMAC]
    if prf == MechanismType.AES_CMAC:
        new_kdf = partial(KBKDFCMAC, algorithms.AES)
    else:
        new_kdf = partial(KBKDFHMAC, hash_of(_PRF_HASHES[prf]))

    kdf = new_kdf(
        mode=Mode.CounterMode,
        length=length,
        rlen=parameter.counter_bits // 8,
        llen=None,
        location=CounterLocation.MiddleFixed,
        label=None,
        context=None,
        fixed=parameter.prefix + parameter.suffix,
        break_location=len(parameter.prefix),
    )
    return kdf.derive(key)


def _labelled_kdf(key: bytes, parameter: LabelledKdf, length: int | None) -> bytes:
    """Derive as the samples of CloudHSM's PKCS#11 library do (aws-cloudhsm-pkcs11-examples, "derivation")."""
    size = _require_length(length)
    _check_labelled(parameter, size)
    if parameter.prf != MechanismType.AES_CMAC and len(key) > MAX_GENERIC_SECRET_BYTES:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"The KDF derives from keys of at most {MAX_GENERIC_SECRET_BYTES} bytes; this one has {len(key)}.",
        )

    length_field = (8 * size).to_bytes(parameter.length_bits // 8)
    suffix = parameter.label + b"\0" + parameter.context + length_field
    layout = CounterKdf(parameter.counter_bits, prefix=b"", suffix=suffix)
    return _derive_in_counter_mode(parameter.prf, key, layout, size)


def _check_labelled(parameter: LabelledKdf, size: int) -> None:
    if parameter.prf not in _PRF_HASHES and parameter.prf != MechanismType.AES_CMAC:
        raise _bad_kdf(
            f"The KDF has no PRF 0x{parameter.prf:x}: "
            "it has AES-CMAC, and HMAC with SHA-1, SHA-224, SHA-256, SHA-384, SHA-512."
        )
    if parameter.counter_bits not in _LABELLED_COUNTER_BITS:
        raise _bad_kdf(f"The KDF has a counter of 16 or 32 bits; {parameter.counter_bits} were asked for.")

    if parameter.length_method != _SUM_OF_KEYS:
        raise _bad_kdf(
            f"The KDF counts all bits that it derives, method {_SUM_OF_KEYS}; "
            f"method {parameter.length_method} was asked for."
        )
    if parameter.length_bits not in _LENGTH_BITS:
        raise _bad_kdf(f"The KDF writes the length in 8, 16, 32 or 64 bits; {parameter.length_bits} were asked for.")
    if (8 * size).bit_length() > parameter.length_bits:
        raise _bad_kdf(
            f"The KDF cannot write the key's length, {8 * size}, in {parameter.length_bits} bits: "
            "choose a wider field for it."
        )


def _bad_kdf(message: str) -> HsmError:
    return HsmError(ReturnCode.MECHANISM_PARAM_INVALID, message, finding="unsupported-algorithm")


def _key_types_of(parameter: LabelledKdf) -> frozenset[KeyType]:
    """AES-CMAC needs an AES key; HMAC accepts generic secrets too."""
    if parameter.prf == MechanismType.AES_CMAC:
        return frozenset({KeyType.AES})
    return _SECRET_KEYS


def _hkdf(key: bytes, parameter: Hkdf, length: int | None) -> bytes:
    kdf = HKDF(hash_of(parameter.hash), _require_length(length), parameter.salt, parameter.info)
    return kdf.derive(key)


def _require_length(length: int | None) -> int:
    if length is None:
        raise HsmError(
            ReturnCode.TEMPLATE_INCOMPLETE, "A key that a KDF derives needs its length, the attribute VALUE_LEN."
        )
    return length


MECHANISMS = (
    Mechanism(MechanismType.ECDH1_DERIVE, frozenset({KeyType.EC}), Ecdh, derive=_ecdh),
    Mechanism(MechanismType.SP800_108_COUNTER_KDF, frozenset({KeyType.AES}), CounterKdf, derive=_counter_kdf),
    Mechanism(
        MechanismType.CLOUDHSM_SP800_108_COUNTER_KDF,
        _SECRET_KEYS,
        LabelledKdf,
        key_types_of=_key_types_of,
        derive=_labelled_kdf,
    ),
    Mechanism(MechanismType.HKDF_DERIVE, _SECRET_KEYS, Hkdf, derive=_hkdf),
)
