"""The table of measured operations, with their implementations in plain ``cryptography``.

Each function returns an operation on ``size`` bytes. ``io.hsmbridge.speed.JcaOperations`` has the JCA versions.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, NamedTuple

from cryptography.hazmat.primitives import hashes, hmac
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.ciphers import Cipher
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.ciphers.algorithms import AES
from cryptography.hazmat.primitives.ciphers.modes import CBC, CTR

MIB = 1024 * 1024
BUFFER = 1 << 16  # Streams are encrypted in buffers of this size.
TRANSPORTS = ("in-process", "socket")  # The ways from Java to the engine, and the names of our contenders.

Work = Callable[[], object]


def _new_key(algorithm: str) -> tuple[Any, tuple[object, ...]]:
    """Return a P-256 (``EC``) or RSA-2048 key, and the arguments that follow the data in ``sign`` and ``verify``."""
    digest = hashes.SHA256()
    if algorithm == "EC":
        return ec.generate_private_key(ec.SECP256R1()), (ec.ECDSA(digest),)
    return rsa.generate_private_key(65537, 2048), (padding.PKCS1v15(), digest)


def _sign(algorithm: str, size: int) -> Work:
    key, scheme = _new_key(algorithm)
    return partial(key.sign, bytes(size), *scheme)


def _verify(algorithm: str, size: int) -> Work:
    key, scheme = _new_key(algorithm)
    data = bytes(size)
    signature = key.sign(data, *scheme)
    return partial(key.public_key().verify, signature, data, *scheme)


def _gcm(size: int) -> Work:
    key = os.urandom(32)
    data = bytes(size)
    return lambda: AESGCM(key).encrypt(os.urandom(12), data, b"")


def _stream(mode: type[CBC] | type[CTR], size: int) -> Work:
    key = os.urandom(32)
    iv = bytes(16)
    data = bytes(BUFFER)
    output = bytearray(BUFFER + 16)

    def encrypt() -> None:
        context = Cipher(AES(key), mode(iv)).encryptor()
        for piece in buffer_sizes(size):
            context.update_into(data[:piece], output)

    return encrypt


def buffer_sizes(size: int) -> Iterator[int]:
    """Yield the sizes of a stream's buffers."""
    for start in range(0, size, BUFFER):
        yield min(BUFFER, size - start)


def _hmac(size: int) -> Work:
    key = os.urandom(32)
    data = bytes(size)

    def compute() -> bytes:
        mac = hmac.HMAC(key, hashes.SHA256())
        mac.update(data)
        return mac.finalize()

    return compute


class Operation(NamedTuple):
    """A row of the table."""

    title: str
    sizes: tuple[int, ...]  # default data sizes in bytes; for find-label, numbers of keys
    openssl: tuple[str, ...] = ()  # the arguments of `openssl speed`, if it has the algorithm
    openssl_column: int = 0  # the column of its output for a key pair
    software: Callable[[int], Work] | None = None


OPERATIONS = {
    "p256-sign": Operation(
        "SHA256withECDSA, P-256",
        sizes=(32,),
        openssl=("ecdsap256",),
        software=partial(_sign, "EC"),
    ),
    "p256-verify": Operation(
        "the same, verified",
        sizes=(32,),
        openssl=("ecdsap256",),
        openssl_column=1,
        software=partial(_verify, "EC"),
    ),
    "rsa2048-sign": Operation(
        "SHA256withRSA, 2048 bits",
        sizes=(32,),
        openssl=("rsa2048",),
        software=partial(_sign, "RSA"),
    ),
    "rsa2048-verify": Operation(
        "the same, verified",
        sizes=(32,),
        openssl=("rsa2048",),
        openssl_column=1,
        software=partial(_verify, "RSA"),
    ),
    "aes256-gcm": Operation(
        "AES/GCM/NoPadding, one doFinal",
        sizes=(32, 1024, 16_000),
        openssl=("-evp", "aes-256-gcm"),
        software=_gcm,
    ),
    "aes256-cbc": Operation(
        "AES/CBC/PKCS5Padding, a stream of 64 KiB buffers",
        sizes=(64 * MIB,),
        openssl=("-evp", "aes-256-cbc"),
        software=partial(_stream, CBC),
    ),
    "aes256-ctr": Operation(
        "AES/CTR/NoPadding, a stream of 64 KiB buffers",
        sizes=(64 * MIB,),
        openssl=("-evp", "aes-256-ctr"),
        software=partial(_stream, CTR),
    ),
    "hmac-sha256": Operation(
        "HmacSHA256, one doFinal",
        sizes=(1024,),
        openssl=("-hmac", "sha256"),
        software=_hmac,
    ),
    "p256-generate": Operation("a P-256 key pair generated, and destroyed where the provider can", (0,)),
    "rsa2048-generate": Operation("an RSA key pair of 2048 bits generated, and destroyed where the provider can", (0,)),
    "aes256-generate": Operation("an AES key of 256 bits generated, and destroyed where the provider can", (0,)),
    "find-label": Operation("KeyStore.getKey by label, among this many keys", (100, 16_000)),
}


class Case(NamedTuple):
    """An operation with its data size and its number of Java threads."""

    operation: str
    size: int
    threads: int = 1

    def __str__(self) -> str:
        parts = [self.operation]
        if self.size:
            parts.append(self._size_text())
        if self.threads > 1:
            parts.append(f"{self.threads} threads")
        else:
            parts.append("1 thread")
        return ", ".join(parts)

    def _size_text(self) -> str:
        if self.size % MIB == 0:
            return f"{self.size // MIB} MiB"
        if self.operation == "find-label":
            return f"{self.size:,} keys"
        return f"{self.size:,} bytes"
