"""The table of measured operations, and how ``cryptography`` does them alone: no HSM, no Java.

Each function makes an operation for data of so many bytes. ``io.hsmbridge.speed.Works`` does the same ones with JCA.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from functools import partial
from itertools import repeat
from typing import NamedTuple

from cryptography.hazmat.primitives import hashes, hmac
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import NoDigestInfo, Prehashed
from cryptography.hazmat.primitives.ciphers import Cipher
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.ciphers.algorithms import AES
from cryptography.hazmat.primitives.ciphers.modes import CBC, CTR

BUFFER = 1 << 16
"""Bytes of a stream that are encrypted at once."""


def p256_sign(size: int) -> Callable[[], object]:
    """ECDSA on P-256 with SHA-256."""
    key, scheme, data = ec.generate_private_key(ec.SECP256R1()), ec.ECDSA(hashes.SHA256()), bytes(size)
    return lambda: key.sign(data, scheme)


def p256_sign_digest(size: int) -> Callable[[], object]:
    """The same of a digest, as an HSM is given it; of no other size."""
    key, scheme, digest = ec.generate_private_key(ec.SECP256R1()), ec.ECDSA(Prehashed(hashes.SHA256())), bytes(32)
    return lambda: key.sign(digest, scheme)


def p256_verify(size: int) -> Callable[[], object]:
    """The same, verified."""
    key, scheme, data = ec.generate_private_key(ec.SECP256R1()), ec.ECDSA(hashes.SHA256()), bytes(size)
    public, signature = key.public_key(), key.sign(data, scheme)
    return lambda: public.verify(signature, data, scheme)


def rsa2048_sign(size: int) -> Callable[[], object]:
    """RSA PKCS#1 v1.5 with SHA-256."""
    key, scheme, data = rsa.generate_private_key(65537, 2048), padding.PKCS1v15(), bytes(size)
    return lambda: key.sign(data, scheme, hashes.SHA256())


def rsa2048_sign_digest(size: int) -> Callable[[], object]:
    """The same of a DigestInfo, as an HSM is given it; of no other size."""
    key, scheme, given, info = rsa.generate_private_key(65537, 2048), padding.PKCS1v15(), NoDigestInfo(), bytes(51)
    return lambda: key.sign(info, scheme, given)


def rsa2048_verify(size: int) -> Callable[[], object]:
    """The same, verified."""
    key, scheme, data = rsa.generate_private_key(65537, 2048), padding.PKCS1v15(), bytes(size)
    public, signature = key.public_key(), key.sign(data, scheme, hashes.SHA256())
    return lambda: public.verify(signature, data, scheme, hashes.SHA256())


def aes256_gcm(size: int) -> Callable[[], object]:
    """AES-GCM with a random IV."""
    key, data = os.urandom(32), bytes(size)
    return lambda: AESGCM(key).encrypt(os.urandom(12), data, b"")


def _stream(mode: type[CBC] | type[CTR], size: int) -> Callable[[], object]:
    key, iv, given, room = os.urandom(32), bytes(16), bytes(BUFFER), bytearray(BUFFER + 16)

    def encrypted() -> None:
        context = Cipher(AES(key), mode(iv)).encryptor()
        for piece in pieces(size):
            context.update_into(given[:piece], room)

    return encrypted


aes256_cbc, aes256_ctr = partial(_stream, CBC), partial(_stream, CTR)


def pieces(size: int) -> Iterator[int]:
    """Return the lengths in bytes of a stream's buffers."""
    whole, rest = divmod(size, BUFFER)
    yield from repeat(BUFFER, whole)
    if rest:
        yield rest


def hmac_sha256(size: int) -> Callable[[], object]:
    """HMAC with SHA-256."""
    key, data = os.urandom(32), bytes(size)

    def code() -> bytes:
        made = hmac.HMAC(key, hashes.SHA256())
        made.update(data)
        return made.finalize()

    return code


MIB = 1024 * 1024

TRANSPORTS = ("in-process", "socket")
"""How Java reaches the engine: the names of our own contenders."""


class Operation(NamedTuple):
    """One row.

    Attributes:
        sizes: in bytes, of the data in one operation; for ``find-label`` the number of keys; those measured unless
            the user says otherwise.
        openssl: the algorithm for ``openssl speed``, empty if it has none such.
        openssl_column: which of the rates that it prints for a key pair.
        software: makes the same of a size with ``cryptography`` alone.
        profiled: whether it can be done layer by layer.
    """

    title: str
    sizes: tuple[int, ...]
    openssl: tuple[str, ...] = ()
    openssl_column: int = 0
    software: Callable[[int], Callable[[], object]] | None = None
    profiled: bool = False


OPERATIONS = {
    "p256-sign": Operation("SHA256withECDSA, P-256", (32,), ("ecdsap256",), 0, p256_sign, True),
    "p256-verify": Operation("the same, verified", (32,), ("ecdsap256",), 1, p256_verify),
    "rsa2048-sign": Operation("SHA256withRSA, 2048 bits", (32,), ("rsa2048",), 0, rsa2048_sign, True),
    "rsa2048-verify": Operation("the same, verified", (32,), ("rsa2048",), 1, rsa2048_verify),
    "aes256-gcm": Operation(
        "AES/GCM/NoPadding, one doFinal", (32, 1024, 16_000), ("-evp", "aes-256-gcm"), 0, aes256_gcm, True
    ),
    "aes256-cbc": Operation(
        "AES/CBC/PKCS5Padding, a stream of 64 KiB buffers", (64 * MIB,), ("-evp", "aes-256-cbc"), 0, aes256_cbc, True
    ),
    "aes256-ctr": Operation(
        "AES/CTR/NoPadding, a stream of 64 KiB buffers", (64 * MIB,), ("-evp", "aes-256-ctr"), 0, aes256_ctr, True
    ),
    "hmac-sha256": Operation("HmacSHA256, one doFinal", (1024,), ("-hmac", "sha256"), 0, hmac_sha256, True),
    "p256-generate": Operation("a P-256 key pair generated, and destroyed where the provider can", (0,)),
    "rsa2048-generate": Operation("an RSA key pair of 2048 bits generated, and destroyed where the provider can", (0,)),
    "aes256-generate": Operation("an AES key of 256 bits generated, and destroyed where the provider can", (0,)),
    "find-label": Operation("KeyStore.getKey by label, among so many keys", (100, 16_000)),
}


class Case(NamedTuple):
    """An operation with the size of its data, and how many threads of Java do it at the same time."""

    operation: str
    size: int
    threads: int = 1

    def __str__(self) -> str:
        """Return what a table says."""
        unit = "keys" if self.operation == "find-label" else "bytes"
        size = f"{self.size // MIB} MiB" if self.size and self.size % MIB == 0 else f"{self.size:,} {unit}"
        threads = f"{self.threads} threads" if self.threads > 1 else "1 thread"
        return ", ".join([self.operation, *([size] if self.size else []), threads])
