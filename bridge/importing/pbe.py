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

from bridge.der import algorithm, items, length_of, octets, to_der

_KEY = 1
_IV = 2
_MAC = 3
_MAX_ITERATIONS = 10_000_000
_MAX_MEMORY = 1 << 28


class Unsupported(Exception):
    """An algorithm that is not supported; the message is its object identifier."""


def password_forms(password: str) -> tuple[str, ...]:
    """Return the forms of a password to try, with a trailing zero. Java omits the zero if the password is empty."""
    if password:
        return (f"{password}\0",)
    return ("", "\0")


_HASHES = ("sha1", "sha224", "sha256", "sha384", "sha512", "sha512_224", "sha512_256")
_PRFS = {f"1.2.840.113549.2.{last}": name for last, name in enumerate(_HASHES, 7)}
"""HMAC with these (RFC 8018, appendix B.1.2)."""

_DIGESTS = {
    "1.3.14.3.2.26": "sha1",
    **{f"2.16.840.1.101.3.4.2.{last}": name for last, name in enumerate(("sha256", "sha384", "sha512", "sha224"), 1)},
}
"""Hashes of a MAC (RFC 8017, appendix B.1)."""

_PBKDF2, _PBES2_SCHEME, _PBMAC1 = (f"1.2.840.113549.1.5.{last}" for last in (12, 13, 14))
_SCRYPT = "1.3.6.1.4.1.11591.4.11"
_RC2 = "1.2.840.113549.3.2"

_Decrypt = Callable[[bytes, bytes, bytes], bytes]  # key, IV, data


def _cbc(cipher: Any, **settings: Any) -> _Decrypt:
    def decipher(key: bytes, iv: bytes, data: bytes) -> bytes:
        return unpad(cipher.new(key, cipher.MODE_CBC, iv=iv, **settings).decrypt(data), cipher.block_size)

    return decipher


def _rc2(key: bytes, iv: bytes, data: bytes) -> bytes:
    # Java up to 2020 protects certificates with keys of 40 bits.
    return _cbc(ARC2, effective_keylen=8 * len(key))(key, iv, data)


def _rc4(key: bytes, _: bytes, data: bytes) -> bytes:
    return ARC4.new(key).decrypt(data)


_des = _cbc(DES)
_triple_des = _cbc(DES3)

_PKCS12_CIPHERS = (_rc4, 16), (_rc4, 5), (_triple_des, 24), (_triple_des, 16), (_rc2, 16), (_rc2, 5)
_PKCS12 = {f"1.2.840.113549.1.12.1.{last}": cipher for last, cipher in enumerate(_PKCS12_CIPHERS, 1)}
"""The algorithms of PKCS#12 (RFC 7292, appendix C), with their key lengths in bytes."""

_PBES1 = {
    "1.2.840.113549.1.5.3": (_des, "md5"),
    "1.2.840.113549.1.5.6": (_rc2, "md5"),
    "1.2.840.113549.1.5.10": (_des, "sha1"),
    "1.2.840.113549.1.5.11": (_rc2, "sha1"),
}
"""The oldest algorithms (RFC 8018, appendix A.3), with their hashes."""

_PBES2: Mapping[str, tuple[_Decrypt, int]] = {
    "2.16.840.1.101.3.4.1.2": (_cbc(AES), 16),
    "2.16.840.1.101.3.4.1.22": (_cbc(AES), 24),
    "2.16.840.1.101.3.4.1.42": (_cbc(AES), 32),
    "1.2.840.113549.3.7": (_triple_des, 24),
    "1.3.14.3.2.7": (_des, 8),
    _RC2: (_rc2, 16),
}
"""The ciphers of PBES2, with the length of their keys in bytes."""


def decrypt_key(encrypted: bytes, text: str) -> bytes | None:
    """Decrypt a PKCS#8 key, or return None if the password is wrong. Raises Unsupported."""
    for password in password_forms(text):
        with suppress(ValueError, IndexError, TypeError):
            scheme, data = items(to_der(encrypted))
            key = decrypt(scheme, octets(data), password)
            # With a wrong password, the padding is right once in 256 times.
            if key.startswith(b"\x30") and length_of(key) == len(key):
                return key
    return None


def decrypt(scheme: bytes, data: bytes, password: str) -> bytes:
    """Decrypt with a DER ``AlgorithmIdentifier``. Raises ValueError for a wrong password or damage, or Unsupported."""
    name, parameters = algorithm(scheme)
    if name == _PBES2_SCHEME:
        return _decrypt_pbes2(parameters, data, password)
    if name not in _PBES1 and name not in _PKCS12:
        raise Unsupported(name)
    encoded, times = items(parameters)
    salt = octets(encoded)
    iterations = _check_iterations(times)
    if name in _PBES1:
        decipher, digest = _PBES1[name]
        key = _utf_8(password) + salt
        for _ in range(iterations):
            key = hashlib.new(digest, key).digest()
        return decipher(key[:8], key[8:16], data)
    decipher, length = _PKCS12[name]
    key, iv = (
        derive(hashlib.sha1, purpose, password, salt, iterations, size) for purpose, size in ((_KEY, length), (_IV, 8))
    )
    return decipher(key, iv, data)


def verify_mac(mac: bytes, content: bytes, password: str) -> bool:
    """Check the integrity of a file's content with its MAC, a ``MacData`` in DER; raises as :func:`decrypt`."""
    info, salt, *iterations = items(mac)
    scheme, expected = items(info)
    name, parameters = algorithm(scheme)
    if name == _PBMAC1:
        computed = _pbmac1(parameters, content, password)
    elif name in _DIGESTS:
        digest = _DIGESTS[name]
        times = _check_iterations(*iterations or [1])
        key = derive(getattr(hashlib, digest), _MAC, password, octets(salt), times, hashlib.new(digest).digest_size)
        computed = hmac.digest(key, content, digest)
    else:
        raise Unsupported(name)
    return hmac.compare_digest(computed, octets(expected))


def derive(digest: Any, purpose: int, password: str, salt: bytes, iterations: int, length: int) -> bytes:
    """Derive bytes from a password (RFC 7292, appendix B.2). ``digest`` is a constructor of :mod:`hashlib`."""
    block = digest().block_size
    blocks = _fill_blocks(salt, block) + _fill_blocks(password.encode("utf-16-be", "surrogatepass"), block)
    result = b""
    while len(result) < length:
        part = digest(bytes([purpose]) * block + blocks).digest()
        for _ in range(iterations - 1):
            part = digest(part).digest()
        result += part
        add = int.from_bytes((part * block)[:block], "big") + 1
        blocks = b"".join(
            ((int.from_bytes(blocks[at : at + block], "big") + add) % (1 << 8 * block)).to_bytes(block, "big")
            for at in range(0, len(blocks), block)
        )
    return result[:length]


def _utf_8(password: str) -> bytes:
    return password.removesuffix("\0").encode(errors="surrogateescape")


def _fill_blocks(data: bytes, block: int) -> bytes:
    return (data * block)[: -(-len(data) // block) * block]


def _decrypt_pbes2(parameters: bytes, data: bytes, password: str) -> bytes:
    derivation, scheme = items(parameters)
    name, encoded = algorithm(scheme)
    if name not in _PBES2:
        raise Unsupported(name)
    decipher, length = _PBES2[name]
    # RC2 has its version in front of the IV.
    iv = octets(items(encoded)[-1] if name == _RC2 else encoded)
    return decipher(_derive_pbes2_key(derivation, password, length), iv, data)


def _pbmac1(parameters: bytes, content: bytes, password: str) -> bytes:
    derivation, scheme = items(parameters)
    return hmac.digest(_derive_pbes2_key(derivation, password, None), content, _prf(scheme))


def _prf(scheme: bytes) -> str:
    """Return the hash of an HMAC."""
    name, _ = algorithm(scheme)
    if name not in _PRFS:
        raise Unsupported(name)
    return _PRFS[name]


def _derive_pbes2_key(derivation: bytes, password: str, length: int | None) -> bytes:
    name, parameters = algorithm(derivation)
    secret = _utf_8(password)
    if name == _SCRYPT:
        salt, n, r, p, *_ = items(parameters)
        return hashlib.scrypt(secret, salt=octets(salt), n=n, r=r, p=p, maxmem=_MAX_MEMORY, dklen=length or 32)
    if name != _PBKDF2:
        raise Unsupported(name)
    salt, iterations, *rest = items(parameters)
    prf = _prf(rest.pop()) if rest and isinstance(rest[-1], bytes) else "sha1"
    return hashlib.pbkdf2_hmac(prf, secret, octets(salt), _check_iterations(iterations), length or rest[0])


def _check_iterations(iterations: int) -> int:
    if not 1 <= iterations <= _MAX_ITERATIONS:
        raise ValueError("iterations")
    return iterations
