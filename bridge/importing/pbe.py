"""Password-based encryption and integrity of PKCS#12 (RFC 7292, appendices B and C) and PKCS#5 (RFC 8018).

``cryptography`` silently returns only one key of a PKCS#12 file with several, as Java writes them. So this module
decrypts the bags itself, with pycryptodomex.
"""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from Cryptodome.Cipher import AES, ARC2, ARC4, DES, DES3
from Cryptodome.Util.Padding import unpad

from bridge.der import SEQUENCE, algorithm, items, length_of, octets, to_der
from bridge.importing.pkcs12_kdf import IV, KEY, MAC, derive

_MAX_ITERATIONS = 10_000_000
_MAX_MEMORY = 1 << 28


class Unsupported(Exception):
    """An algorithm that is not supported; the message is its object identifier."""


def password_forms(password: str) -> tuple[str, ...]:
    """Return the forms of a password to try, with a trailing zero. Java omits the zero if the password is empty."""
    if password:
        return (f"{password}\0",)
    return ("", "\0")


PRFS = {
    "1.2.840.113549.2.7": "sha1",  # id-hmacWithSHA1
    "1.2.840.113549.2.8": "sha224",  # id-hmacWithSHA224
    "1.2.840.113549.2.9": "sha256",  # id-hmacWithSHA256
    "1.2.840.113549.2.10": "sha384",  # id-hmacWithSHA384
    "1.2.840.113549.2.11": "sha512",  # id-hmacWithSHA512
    "1.2.840.113549.2.12": "sha512_224",  # id-hmacWithSHA512-224
    "1.2.840.113549.2.13": "sha512_256",  # id-hmacWithSHA512-256
}
"""HMAC with these (RFC 8018, appendix B.1.2)."""

_DIGESTS = {
    "1.3.14.3.2.26": "sha1",  # id-sha1
    "2.16.840.1.101.3.4.2.1": "sha256",  # id-sha256
    "2.16.840.1.101.3.4.2.2": "sha384",  # id-sha384
    "2.16.840.1.101.3.4.2.3": "sha512",  # id-sha512
    "2.16.840.1.101.3.4.2.4": "sha224",  # id-sha224
}
"""Hashes of a MAC (RFC 8017, appendix B.1)."""

_PBKDF2 = "1.2.840.113549.1.5.12"  # id-PBKDF2
_PBES2_SCHEME = "1.2.840.113549.1.5.13"  # id-PBES2
_PBMAC1 = "1.2.840.113549.1.5.14"  # id-PBMAC1
_SCRYPT = "1.3.6.1.4.1.11591.4.11"  # id-scrypt
_RC2 = "1.2.840.113549.3.2"  # rc2CBC

_Decrypt = Callable[[bytes, bytes, bytes], bytes]  # key, IV, data


def _cbc(cipher: Any, **settings: Any) -> _Decrypt:
    def decipher(key: bytes, iv: bytes, data: bytes) -> bytes:
        padded = cipher.new(key, cipher.MODE_CBC, iv=iv, **settings).decrypt(data)
        return unpad(padded, cipher.block_size)

    return decipher


def _rc2(key: bytes, iv: bytes, data: bytes) -> bytes:
    # Java up to 2020 protects certificates with keys of 40 bits.
    return _cbc(ARC2, effective_keylen=8 * len(key))(key, iv, data)


def _rc4(key: bytes, _: bytes, data: bytes) -> bytes:
    return ARC4.new(key).decrypt(data)


_des = _cbc(DES)
_triple_des = _cbc(DES3)

_PKCS12: Mapping[str, tuple[_Decrypt, int]] = {
    "1.2.840.113549.1.12.1.1": (_rc4, 16),  # pbeWithSHAAnd128BitRC4
    "1.2.840.113549.1.12.1.2": (_rc4, 5),  # pbeWithSHAAnd40BitRC4
    "1.2.840.113549.1.12.1.3": (_triple_des, 24),  # pbeWithSHAAnd3-KeyTripleDES-CBC
    "1.2.840.113549.1.12.1.4": (_triple_des, 16),  # pbeWithSHAAnd2-KeyTripleDES-CBC
    "1.2.840.113549.1.12.1.5": (_rc2, 16),  # pbeWithSHAAnd128BitRC2-CBC
    "1.2.840.113549.1.12.1.6": (_rc2, 5),  # pbeWithSHAAnd40BitRC2-CBC
}
"""The algorithms of PKCS#12 (RFC 7292, appendix C), with their key lengths in bytes."""

_PBES1 = {
    "1.2.840.113549.1.5.3": (_des, "md5"),  # pbeWithMD5AndDES-CBC
    "1.2.840.113549.1.5.6": (_rc2, "md5"),  # pbeWithMD5AndRC2-CBC
    "1.2.840.113549.1.5.10": (_des, "sha1"),  # pbeWithSHA1AndDES-CBC
    "1.2.840.113549.1.5.11": (_rc2, "sha1"),  # pbeWithSHA1AndRC2-CBC
}
"""The oldest algorithms (RFC 8018, appendix A.3), with their hashes."""

_PBES2: Mapping[str, tuple[_Decrypt, int]] = {
    "2.16.840.1.101.3.4.1.2": (_cbc(AES), 16),  # aes128-CBC-PAD
    "2.16.840.1.101.3.4.1.22": (_cbc(AES), 24),  # aes192-CBC-PAD
    "2.16.840.1.101.3.4.1.42": (_cbc(AES), 32),  # aes256-CBC-PAD
    "1.2.840.113549.3.7": (_triple_des, 24),  # des-EDE3-CBC
    "1.3.14.3.2.7": (_des, 8),  # desCBC
    _RC2: (_rc2, 16),
}
"""The ciphers of PBES2, with the length of their keys in bytes."""


def decrypt_key(encrypted: bytes, text: str) -> bytes | None:
    """Decrypt an ``EncryptedPrivateKeyInfo``; return None if the password is wrong, or the key is damaged.

    Raises:
        Unsupported: for an unknown algorithm.
    """
    for password in password_forms(text):
        with suppress(ValueError, IndexError, TypeError):
            encryption_algorithm, encrypted_data = items(to_der(encrypted))
            key = decrypt(encryption_algorithm, octets(encrypted_data), password)
            # With a wrong password, the padding is right once in 256 times.
            if key[:1] == bytes([SEQUENCE]) and length_of(key) == len(key):
                return key
    return None


def decrypt(scheme: bytes, data: bytes, password: str) -> bytes:
    """Decrypt with a DER ``AlgorithmIdentifier``, and one of the :func:`password_forms`.

    Raises:
        ValueError: for a wrong password or damage. Damage may also raise IndexError, TypeError or OverflowError.
        Unsupported: for an unknown algorithm.
    """
    name, parameters = algorithm(scheme)
    if name == _PBES2_SCHEME:
        return _decrypt_pbes2(parameters, data, password)
    if name not in _PBES1 and name not in _PKCS12:
        raise Unsupported(name)

    encoded_salt, iteration_count = items(parameters)
    salt = octets(encoded_salt)
    iterations = _check_iterations(iteration_count)

    if name in _PBES1:
        decipher, digest = _PBES1[name]
        derived = _utf_8(password) + salt
        for _ in range(iterations):
            derived = hashlib.new(digest, derived).digest()
        key = derived[:8]
        iv = derived[8:16]
    else:
        decipher, length = _PKCS12[name]
        key = derive(hashlib.sha1, KEY, password, salt, iterations, length)
        iv = derive(hashlib.sha1, IV, password, salt, iterations, 8)
    return decipher(key, iv, data)


def verify_mac(mac: bytes, content: bytes, password: str) -> bool:
    """Check the integrity of a file's content with its MAC, a ``MacData`` in DER.

    Raises:
        ValueError: for damage, like :func:`decrypt`.
        Unsupported: for an unknown algorithm.
    """
    digest_info, mac_salt, *optional = items(mac)
    digest_algorithm, expected = items(digest_info)
    name, parameters = algorithm(digest_algorithm)

    if name == _PBMAC1:
        computed = _pbmac1(parameters, content, password)
    elif name in _DIGESTS:
        digest = _DIGESTS[name]
        iterations = 1
        if optional:
            iterations = _check_iterations(*optional)
        key_length = hashlib.new(digest).digest_size
        key = derive(getattr(hashlib, digest), MAC, password, octets(mac_salt), iterations, key_length)
        computed = hmac.digest(key, content, digest)
    else:
        raise Unsupported(name)
    return hmac.compare_digest(computed, octets(expected))


def _utf_8(password: str) -> bytes:
    return password.removesuffix("\0").encode(errors="surrogateescape")


def _decrypt_pbes2(parameters: bytes, data: bytes, password: str) -> bytes:
    key_derivation_func, encryption_scheme = items(parameters)
    name, encoded_iv = algorithm(encryption_scheme)
    if name not in _PBES2:
        raise Unsupported(name)

    decipher, length = _PBES2[name]
    if name == _RC2:
        encoded_iv = items(encoded_iv)[-1]  # after the optional rc2ParameterVersion
    iv = octets(encoded_iv)
    key = _derive_pbes2_key(key_derivation_func, password, length)
    return decipher(key, iv, data)


def _pbmac1(parameters: bytes, content: bytes, password: str) -> bytes:
    key_derivation_func, message_auth_scheme = items(parameters)
    key = _derive_pbes2_key(key_derivation_func, password, None)
    return hmac.digest(key, content, _prf(message_auth_scheme))


def _prf(scheme: bytes) -> str:
    """Return the hash of an HMAC."""
    name, _ = algorithm(scheme)
    if name not in PRFS:
        raise Unsupported(name)
    return PRFS[name]


def _derive_pbes2_key(derivation: bytes, password: str, length: int | None) -> bytes:
    """Derive a key of ``length`` bytes; None stands for PBKDF2's own keyLength, and for 32 with scrypt."""
    name, parameters = algorithm(derivation)
    secret = _utf_8(password)
    if name == _SCRYPT:
        salt, cost, block_size, parallelization, *_ = items(parameters)
        return hashlib.scrypt(
            secret, salt=octets(salt), n=cost, r=block_size, p=parallelization, maxmem=_MAX_MEMORY, dklen=length or 32
        )
    if name != _PBKDF2:
        raise Unsupported(name)

    # Both keyLength, a number, and prf are optional.
    salt, iteration_count, *optional = items(parameters)
    digest = "sha1"
    if optional and isinstance(optional[-1], bytes):
        prf = optional.pop()
        digest = _prf(prf)

    salt = octets(salt)
    iterations = _check_iterations(iteration_count)
    key_length = length or optional[0]
    return hashlib.pbkdf2_hmac(digest, secret, salt, iterations, key_length)


def _check_iterations(iterations: int) -> int:
    if not 1 <= iterations <= _MAX_ITERATIONS:
        raise ValueError("iterations")
    return iterations
