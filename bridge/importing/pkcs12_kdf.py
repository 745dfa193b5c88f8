"""The key derivation of PKCS#12. It loads no cipher, so that a test's keystore file is written quickly."""

from __future__ import annotations

from typing import Any

# The purposes of derived bytes (RFC 7292, appendix B.3).
KEY = 1
IV = 2
MAC = 3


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

        addend = int.from_bytes((part * block)[:block]) + 1
        blocks = b"".join(_add(blocks[at : at + block], addend) for at in range(0, len(blocks), block))
    return result[:length]


def _add(block: bytes, addend: int) -> bytes:
    """Add a number to a block, and drop the carry."""
    total = int.from_bytes(block) + addend
    modulus = 1 << 8 * len(block)
    return (total % modulus).to_bytes(len(block))


def _fill_blocks(data: bytes, block: int) -> bytes:
    """Repeat data up to a whole number of blocks."""
    count = (len(data) + block - 1) // block
    return (data * block)[: count * block]
