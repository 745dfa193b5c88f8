"""RSA encryption: PKCS#1 v1.5 and OAEP (RFC 8017, section 7), raw, and the wrapping of keys of any length."""

from __future__ import annotations

import secrets

from cryptography.hazmat.primitives.asymmetric.padding import MGF1, OAEP, PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.limits import AES_KEY_BITS
from bridge.engine.mechanisms.aes_keywrap import SEMIBLOCK, integrity_error, unwrap_zero_padded, wrap_zero_padded
from bridge.engine.mechanisms.numbers import MechanismType, check_data_length
from bridge.engine.mechanisms.parameter_hashes import hash_of
from bridge.engine.mechanisms.parameters import Oaep, Parameter, RsaAesKeyWrap
from bridge.quoting import one_of

_PKCS1 = PKCS1v15()
PKCS1_PADDING_BYTES = 11
_SHORTEST_KEYWRAP = 2 * SEMIBLOCK


def encrypt_pkcs1(key: RSAPublicKey, parameter: None, data: bytes) -> bytes:
    """Encrypt with PKCS#1 v1.5 padding.

    Raises:
        HsmError: ``DATA_LEN_RANGE`` for more than (modulus bytes - 11) bytes.
    """
    _check_data(key, "PKCS#1 v1.5", len(data), key.key_size // 8 - PKCS1_PADDING_BYTES)
    return key.encrypt(data, _PKCS1)


def decrypt_pkcs1(key: RSAPrivateKey, parameter: None, data: bytes) -> bytes:
    """Undo :func:`encrypt_pkcs1`.

    Raises:
        HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` unless the data is as long as the modulus.
        HsmError: ``ENCRYPTED_DATA_INVALID`` unless it is below the modulus.
    """
    # Wrong padding is not an error: OpenSSL then returns bytes that follow from key and ciphertext and look random
    # (implicit rejection), so that nobody learns which ciphertexts are well padded.
    return _decrypt(key, _PKCS1, data)


def encrypt_oaep(key: RSAPublicKey, parameter: Oaep, data: bytes) -> bytes:
    """Encrypt with OAEP.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for an unknown hash.
        HsmError: ``DATA_LEN_RANGE`` for more than (modulus bytes - 2 * hash bytes - 2) bytes.
    """
    padding_bytes = 2 * hash_of(parameter.hash).digest_size + 2
    _check_data(key, "OAEP", len(data), key.key_size // 8 - padding_bytes)
    return key.encrypt(data, _oaep(parameter))


def decrypt_oaep(key: RSAPrivateKey, parameter: Oaep, data: bytes) -> bytes:
    """Undo :func:`encrypt_oaep`.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for an unknown hash.
        HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` unless the data is as long as the modulus.
        HsmError: ``ENCRYPTED_DATA_INVALID`` if it was made with another key or parameter, or was changed.
    """
    return _decrypt(key, _oaep(parameter), data)


def decrypts_with_mgf1_sha1(key: object, parameter: Parameter | None, data: bytes) -> bool:
    """Return whether data begin with a ciphertext of OAEP that differs from the parameter only by SHA-1 for MGF1."""
    if not isinstance(key, RSAPrivateKey) or not isinstance(parameter, Oaep | RsaAesKeyWrap):
        return False
    if parameter.mgf_hash == MechanismType.SHA_1:
        return False

    try:
        decrypt_oaep(key, Oaep(parameter.hash, MechanismType.SHA_1, parameter.label), data[: key.key_size // 8])
    except HsmError:
        return False
    return True


def _decrypt(key: RSAPrivateKey, padding: OAEP | PKCS1v15, data: bytes) -> bytes:
    if len(data) != key.key_size // 8:
        raise _wrong_ciphertext_length(key, data)

    try:
        return key.decrypt(data, padding)
    except ValueError:
        raise HsmError(
            ReturnCode.ENCRYPTED_DATA_INVALID,
            "RSA decryption failed: another key or other parameters were used to encrypt, or the data were changed.",
        ) from None


def _oaep(parameter: Oaep) -> OAEP:
    return OAEP(MGF1(hash_of(parameter.mgf_hash)), hash_of(parameter.hash), parameter.label or None)


def encrypt_raw(key: RSAPublicKey, parameter: None, data: bytes) -> bytes:
    """Raise a big-endian number below the modulus to the public exponent.

    Raises:
        HsmError: ``DATA_LEN_RANGE`` if it is longer than the modulus, ``DATA_INVALID`` if it is not below it.
    """
    size = key.key_size // 8
    _check_data(key, "without padding", len(data), size)

    numbers = key.public_numbers()
    base = int.from_bytes(data, "big")
    if base >= numbers.n:
        raise _not_below_modulus(ReturnCode.DATA_INVALID)
    return pow(base, numbers.e, numbers.n).to_bytes(size, "big")


def decrypt_raw(key: RSAPrivateKey, parameter: None, data: bytes) -> bytes:
    """Raise a big-endian number below the modulus to the private exponent.

    Raises:
        HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` if it is longer than the modulus.
        HsmError: ``ENCRYPTED_DATA_INVALID`` if it is not below it.
    """
    size = key.key_size // 8
    if len(data) > size:
        raise _wrong_ciphertext_length(key, data)

    numbers = key.private_numbers()
    base = int.from_bytes(data, "big")
    if base >= numbers.public_numbers.n:
        raise _not_below_modulus(ReturnCode.ENCRYPTED_DATA_INVALID)

    # Loading pycryptodomex takes as long as the rest of the engine, and few processes need it.
    from Cryptodome.PublicKey import RSA

    public = numbers.public_numbers
    # The key was checked at import. pycryptodomex blinds the number (RFC 8017, section 5.1.2).
    known = RSA.construct((public.n, public.e, numbers.d, numbers.p, numbers.q), consistency_check=False)
    result: bytes = known._decrypt_to_bytes(base)  # type: ignore[attr-defined] # its types leave it out
    return result


def wrap_with_aes(key: RSAPublicKey, parameter: RsaAesKeyWrap, payload: bytes) -> bytes:
    """Wrap a payload under a temporary AES key (RFC 5649), and that key under the RSA key.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for an unknown hash or size of AES key.
        HsmError: ``KEY_SIZE_RANGE`` if the payload is empty.
    """
    oaep = _inner_oaep(parameter)
    temporary = secrets.token_bytes(parameter.aes_bits // 8)
    return encrypt_oaep(key, oaep, temporary) + wrap_zero_padded(temporary, None, payload)


def unwrap_with_aes(key: RSAPrivateKey, parameter: RsaAesKeyWrap, wrapped: bytes) -> bytes:
    """Undo :func:`wrap_with_aes`, for any size of the temporary key.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for an unknown hash or size of AES key.
        HsmError: ``WRAPPED_KEY_LEN_RANGE`` for an impossible length.
        HsmError: ``WRAPPED_KEY_INVALID`` if either part is wrong; the message does not say which.
    """
    oaep = _inner_oaep(parameter)
    size = key.key_size // 8
    # Check the length first, so that its refusal does not reveal whether the RSA part was right.
    if len(wrapped) < size + _SHORTEST_KEYWRAP or (len(wrapped) - size) % SEMIBLOCK:
        raise HsmError(
            ReturnCode.WRAPPED_KEY_LEN_RANGE,
            f"A wrapped key has {size} bytes for the temporary AES key, "
            f"then a multiple of {SEMIBLOCK}, at least {_SHORTEST_KEYWRAP}; {len(wrapped)} were given in all.",
        )

    try:
        temporary = key.decrypt(wrapped[:size], _oaep(oaep))
    except ValueError:
        raise integrity_error() from None
    if 8 * len(temporary) not in AES_KEY_BITS:
        raise integrity_error()

    return unwrap_zero_padded(temporary, None, wrapped[size:])


def _inner_oaep(parameter: RsaAesKeyWrap) -> Oaep:
    if parameter.aes_bits not in AES_KEY_BITS:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"The temporary AES key has {one_of(AES_KEY_BITS)} bits; {parameter.aes_bits} were asked for.",
            finding=NO_FINDING,
        )
    return Oaep(parameter.hash, parameter.mgf_hash, parameter.label)


def _check_data(key: RSAPublicKey, padding: str, length: int, limit: int) -> None:
    check_data_length(f"RSA {padding} with a {key.key_size}-bit key takes", length, limit)


def _wrong_ciphertext_length(key: RSAPrivateKey, data: bytes) -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
        f"The ciphertext of a {key.key_size}-bit RSA key has {key.key_size // 8} bytes; {len(data)} were given.",
    )


def _not_below_modulus(code: ReturnCode) -> HsmError:
    return HsmError(code, "RSA without padding takes a number below the modulus; this one is not.", finding=NO_FINDING)
