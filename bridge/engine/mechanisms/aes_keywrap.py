"""AES key wrap with the default IV: RFC 3394, RFC 5649, and PKCS#5 padding (user guide, "manage-aes-key-wrapping")."""

from __future__ import annotations

from collections.abc import Callable

from cryptography.hazmat.primitives import keywrap
from cryptography.hazmat.primitives.padding import PKCS7

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import KeyType
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType

_KEYS = frozenset({KeyType.AES})
SEMIBLOCK = 8
_BLOCK = 2 * SEMIBLOCK


def _wrap(key: bytes, parameter: None, payload: bytes) -> bytes:
    if len(payload) < _BLOCK or len(payload) % SEMIBLOCK:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"AES key wrap without padding takes keys of a multiple of {SEMIBLOCK} bytes, at least {_BLOCK}; "
            f"this one has {len(payload)}. Wrap it with zero padding.",
            finding=NO_FINDING,
        )
    return keywrap.aes_key_wrap(key, payload)


def _unwrap(key: bytes, parameter: None, wrapped: bytes) -> bytes:
    return _unwrap_with(keywrap.aes_key_unwrap, key, wrapped, shortest=3 * SEMIBLOCK)


def _wrap_pkcs5(key: bytes, parameter: None, payload: bytes) -> bytes:
    if not payload:
        raise _empty_error()

    # RFC 3394 takes no less than two semiblocks, so the shortest payloads are padded to these.
    if len(payload) < SEMIBLOCK:
        padder = PKCS7(8 * _BLOCK).padder()
    else:
        padder = PKCS7(8 * SEMIBLOCK).padder()

    padded = padder.update(payload) + padder.finalize()
    return keywrap.aes_key_wrap(key, padded)


def _unwrap_pkcs5(key: bytes, parameter: None, wrapped: bytes) -> bytes:
    padded = _unwrap(key, parameter, wrapped)

    # SunJCE's AES/KW/PKCS5Padding pads to 16 bytes; for a multiple of 16 bytes this removes either padding.
    if len(padded) % _BLOCK == 0:
        unpadder = PKCS7(8 * _BLOCK).unpadder()
    else:
        unpadder = PKCS7(8 * SEMIBLOCK).unpadder()

    try:
        return unpadder.update(padded) + unpadder.finalize()
    except ValueError:
        raise integrity_error() from None


def wrap_zero_padded(key: bytes, parameter: object, payload: bytes) -> bytes:
    """Wrap a payload of any length (RFC 5649).

    Raises:
        HsmError: ``KEY_SIZE_RANGE`` if it is empty.
    """
    if not payload:
        raise _empty_error()
    return keywrap.aes_key_wrap_with_padding(key, payload)


def unwrap_zero_padded(key: bytes, parameter: object, wrapped: bytes) -> bytes:
    """Undo :func:`wrap_zero_padded`.

    Raises:
        HsmError: ``WRAPPED_KEY_LEN_RANGE`` for an impossible length, ``WRAPPED_KEY_INVALID`` if the integrity check
            fails.
    """
    return _unwrap_with(keywrap.aes_key_unwrap_with_padding, key, wrapped, shortest=2 * SEMIBLOCK)


def integrity_error() -> HsmError:
    """Return the refusal of a wrapped key whose integrity check failed."""
    return HsmError(
        ReturnCode.WRAPPED_KEY_INVALID,
        "The wrapped key's integrity check failed: it was wrapped with another key or mechanism, or it was changed.",
    )


def _empty_error() -> HsmError:
    return HsmError(
        ReturnCode.KEY_SIZE_RANGE,
        "AES key wrap takes keys of at least one byte; this one is empty.",
        finding=NO_FINDING,
    )


def _unwrap_with(unwrap: Callable[[bytes, bytes], bytes], key: bytes, wrapped: bytes, shortest: int) -> bytes:
    if len(wrapped) < shortest or len(wrapped) % SEMIBLOCK:
        raise HsmError(
            ReturnCode.WRAPPED_KEY_LEN_RANGE,
            f"AES key wrap makes a multiple of {SEMIBLOCK} bytes, at least {shortest}; {len(wrapped)} were given.",
        )

    try:
        return unwrap(key, wrapped)
    except keywrap.InvalidUnwrap:
        raise integrity_error() from None


MECHANISMS = (
    Mechanism(MechanismType.CLOUDHSM_AES_KEY_WRAP_NO_PAD, _KEYS, wrap=_wrap, unwrap=_unwrap),
    Mechanism(MechanismType.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, _KEYS, wrap=_wrap_pkcs5, unwrap=_unwrap_pkcs5),
    Mechanism(MechanismType.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, _KEYS, wrap=wrap_zero_padded, unwrap=unwrap_zero_padded),
)
