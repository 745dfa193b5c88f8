"""RSA signatures: PKCS#1 v1.5 (RFC 8017, section 8.2) and PSS (section 8.1)."""

from __future__ import annotations

import hmac

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.padding import MGF1, PSS, PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
from cryptography.hazmat.primitives.asymmetric.utils import NoDigestInfo, Prehashed

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.mechanisms.numbers import check_data_length, check_signature_length
from bridge.engine.mechanisms.parameter_hashes import hash_of
from bridge.engine.mechanisms.parameters import Pss
from bridge.engine.mechanisms.rsa_encryption import PKCS1_PADDING_BYTES, decrypt_raw, encrypt_raw

_PKCS1 = PKCS1v15()
_AS_GIVEN = NoDigestInfo()


def sign_pkcs1(key: RSAPrivateKey, parameter: None, data: bytes) -> bytes:
    """Sign data without hashing it, usually a DigestInfo.

    Raises:
        HsmError: ``DATA_LEN_RANGE`` for more than (modulus bytes - 11) bytes.
    """
    limit = key.key_size // 8 - PKCS1_PADDING_BYTES
    check_data_length(f"RSA PKCS#1 v1.5 with a {key.key_size}-bit key signs", len(data), limit)
    return key.sign(data, _PKCS1, _AS_GIVEN)


def verify_pkcs1(key: RSAPublicKey, parameter: None, data: bytes, signature: bytes) -> None:
    """Verify a signature.

    Raises:
        HsmError: ``SIGNATURE_LEN_RANGE`` unless it is as long as the modulus.
        InvalidSignature: if it does not match.
    """
    _check_length(key, signature)
    if not data:
        # OpenSSL 4.0 recovers no empty data, so compare the whole block: 00 01 FF … FF 00.
        padding = b"\x00\x01".ljust(len(signature) - 1, b"\xff") + b"\x00"
        verify_raw(key, parameter, padding, signature)
        return

    signed = key.recover_data_from_signature(signature, _PKCS1, None)
    if not hmac.compare_digest(signed, data):
        raise InvalidSignature


def sign_raw(key: RSAPrivateKey, parameter: None, data: bytes) -> bytes:
    """Sign a big-endian number below the modulus as it is.

    Raises:
        HsmError: ``DATA_LEN_RANGE`` if it is longer than the modulus, ``DATA_INVALID`` if it is not below it.
    """
    try:
        return decrypt_raw(key, parameter, data)
    except HsmError as error:
        if error.code is ReturnCode.ENCRYPTED_DATA_LEN_RANGE:
            raise HsmError(ReturnCode.DATA_LEN_RANGE, error.message, finding=NO_FINDING) from None
        raise HsmError(ReturnCode.DATA_INVALID, error.message) from None


def verify_raw(key: RSAPublicKey, parameter: None, data: bytes, signature: bytes) -> None:
    """Verify a signature without padding.

    Raises:
        HsmError: ``SIGNATURE_LEN_RANGE`` unless it is as long as the modulus.
        InvalidSignature: if it does not match.
    """
    _check_length(key, signature)
    try:
        signed = encrypt_raw(key, parameter, signature)
    except HsmError:
        raise InvalidSignature from None

    if not hmac.compare_digest(signed, data.rjust(len(signed), b"\0")):
        raise InvalidSignature


def sign_pss(key: RSAPrivateKey, parameter: Pss, data: bytes) -> bytes:
    """Sign a digest of the parameter's hash.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for an unknown hash, or a salt that is too long.
        HsmError: ``DATA_LEN_RANGE`` if the digest has another length than that hash makes.
    """
    padding, prehashed = _pss_scheme(key, parameter, data)
    return key.sign(data, padding, prehashed)


def verify_pss(key: RSAPublicKey, parameter: Pss, data: bytes, signature: bytes) -> None:
    """Verify a signature whose salt has the parameter's length.

    Raises:
        HsmError: ``SIGNATURE_LEN_RANGE`` unless it is as long as the modulus, and as :func:`sign_pss`.
        InvalidSignature: if it does not match.
    """
    padding, prehashed = _pss_scheme(key, parameter, data)
    _check_length(key, signature)
    key.verify(signature, data, padding, prehashed)


def _pss_scheme(key: RSAPrivateKey | RSAPublicKey, parameter: Pss, digest: bytes) -> tuple[PSS, Prehashed]:
    prehashed = Prehashed(hash_of(parameter.hash))
    padding = PSS(MGF1(hash_of(parameter.mgf_hash)), parameter.salt_length)
    if len(digest) != prehashed.digest_size:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"RSA PSS signs a digest of the hash that its parameter names, {prehashed.digest_size} bytes; "
            f"{len(digest)} were given.",
            finding=NO_FINDING,
        )

    limit = key.key_size // 8 - prehashed.digest_size - 2
    if parameter.salt_length > limit:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"The salt of RSA PSS with a {key.key_size}-bit key and this hash has at most {limit} bytes; "
            f"{parameter.salt_length} were asked for.",
            finding=NO_FINDING,
        )
    return padding, prehashed


def _check_length(key: RSAPublicKey, signature: bytes) -> None:
    check_signature_length(signature, key.key_size // 8, f"a {key.key_size}-bit RSA key")
