"""AES-GCM (NIST SP 800-38D); the HSM makes every IV that it encrypts with."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import KeyType
from bridge.engine.mechanisms.numbers import DataLimit, Mechanism, MechanismType
from bridge.engine.mechanisms.parameters import Gcm
from bridge.quoting import one_of

IV_BYTES = 12
"""The HSM's IV, which comes first in the results of ``encrypt`` and ``wrap``."""

_KEYS = frozenset({KeyType.AES})

GCM_TAG_BITS = (128,)
GCM_WRAP_TAG_BITS = (64, 96, 104, 112, 120, 128)  # NIST SP 800-38D, section 5.2.1.2; CloudHSM wants 8 bytes or more

# What cryptography's AESGCM takes; the lengths of IVs are in bytes.
_QUICK_TAG_BITS = 128
_QUICK_IVS = range(8, 128 + 1)


def _seal(tags: tuple[int, ...], key: bytes, parameter: Gcm, data: bytes) -> bytes:
    """Return IV, ciphertext and tag; an IV in the parameter is ignored."""
    iv = os.urandom(IV_BYTES)
    return iv + _seal_with(tags, key, parameter, data, iv)


def _seal_with(tags: tuple[int, ...], key: bytes, parameter: Gcm, data: bytes, iv: bytes | None = None) -> bytes:
    """Return ciphertext and tag; the session has made sure that an IV in the parameter is new."""
    _check_tag_length(parameter, tags)
    _check_length(len(data), parameter)

    sealed = AESGCM(key).encrypt(iv or parameter.iv, data, parameter.aad)
    # A shorter tag is the beginning of the whole one.
    return sealed[: len(data) + parameter.tag_bits // 8]


def _open_with_iv(tags: tuple[int, ...], key: bytes, parameter: Gcm, data: bytes) -> bytes:
    """Decrypt the result of :func:`_seal`."""
    if len(data) < IV_BYTES:
        raise HsmError(
            ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
            f"AES-GCM data of this mechanism begin with an IV of {IV_BYTES} bytes; {len(data)} were given in all.",
        )
    return _open(tags, key, parameter, data[IV_BYTES:], data[:IV_BYTES])


def _open(tags: tuple[int, ...], key: bytes, parameter: Gcm, data: bytes, iv: bytes | None = None) -> bytes:
    """Decrypt ciphertext and tag with an IV, by default the parameter's."""
    _check_tag_length(parameter, tags)
    iv = iv or parameter.iv
    if not iv:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            "AES-GCM decrypts with the IV that the data were encrypted with; give it.",
            finding=NO_FINDING,
        )

    tag_bytes = parameter.tag_bits // 8
    if len(data) < tag_bytes:
        raise HsmError(
            ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
            f"AES-GCM ciphertext ends with a tag of {tag_bytes} bytes; {len(data)} were given in all.",
        )
    _check_length(len(data) - tag_bytes, parameter)

    try:
        if len(iv) in _QUICK_IVS and parameter.tag_bits == _QUICK_TAG_BITS:
            return AESGCM(key).decrypt(iv, data, parameter.aad)

        # cryptography does not accept all lengths. pycryptodomex is imported late, because that is slow.
        from Cryptodome.Cipher import AES

        cipher = AES.new(key, AES.MODE_GCM, nonce=iv, mac_len=tag_bytes)
        cipher.update(parameter.aad)
        return cipher.decrypt_and_verify(data[:-tag_bytes], data[-tag_bytes:])
    except InvalidTag, ValueError:
        raise HsmError(
            ReturnCode.AEAD_DECRYPT_FAILED,
            "The AES-GCM tag does not match: another key, IV or AAD was used, or the data were changed.",
        ) from None


def _check_tag_length(parameter: Gcm, allowed: tuple[int, ...]) -> None:
    if parameter.tag_bits not in allowed:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"The AES-GCM tag has {one_of(allowed)} bits in this operation; {parameter.tag_bits} were asked for.",
            finding="unsupported-algorithm",
        )


def _check_length(length: int, parameter: Gcm) -> None:
    if length > parameter.max_length:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"AES-GCM takes at most {parameter.max_length} bytes of data in one operation; {length} were given. "
            "Split the data, each part with an IV of its own.",
            finding="too-much-data",
            detail="AES-GCM",
        )


def _entry(
    number: MechanismType, encrypt: Callable[..., bytes], decrypt: Callable[..., bytes], iv_bytes: int
) -> Mechanism:
    return Mechanism(
        number,
        _KEYS,
        Gcm,
        data_limit=lambda parameter: DataLimit("AES-GCM", parameter.max_length, iv_bytes + parameter.tag_bits // 8),
        encrypt=partial(encrypt, GCM_TAG_BITS),
        decrypt=partial(decrypt, GCM_TAG_BITS),
        wrap=partial(_seal, GCM_WRAP_TAG_BITS),
        unwrap=partial(decrypt, GCM_WRAP_TAG_BITS),
    )


MECHANISMS = (
    _entry(MechanismType.AES_GCM, _seal_with, _open, 0),
    _entry(MechanismType.CLOUDHSM_AES_GCM, _seal, _open_with_iv, IV_BYTES),
)
