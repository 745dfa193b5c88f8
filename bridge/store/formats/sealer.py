"""Seal records with AES-256-GCM, under a separate key for each version of each record.

The key is HKDF-Expand (RFC 5869) of the master key over the record's name and generation. Both, and the readable part,
are associated data, so changing or swapping records breaks the seal. Each key is used once, which keeps AES-GCM far
from its limits (NIST SP 800-38D, section 8.3).
"""

from __future__ import annotations

import secrets

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hmac import HMAC

_NONCE = 12
_FIRST_BLOCK = b"\x01"  # HKDF-Expand gives 32 bytes with one HMAC, of its info and this number


class SealBroken(Exception):
    """A stored record was changed."""


class Sealer:
    """Seals and opens the records of one HSM, with the master key (32 bytes) and its identifier (16 bytes)."""

    def __init__(self, master_key: bytes, home_id: bytes) -> None:
        self._master = HMAC(master_key, SHA256())
        self.home_id = home_id
        self._ledger = HMAC(self.derive(b"ledger entries"), SHA256())
        self._chain = HMAC(self.derive(b"audit chain"), SHA256())

    def seal(self, name: bytes, generation: int, readable: bytes, secret: bytes) -> bytes:
        """Encrypt the secret part and authenticate the rest; return nonce (12 bytes), ciphertext and tag."""
        key, bound = self._context(name, generation, readable)
        nonce = secrets.token_bytes(_NONCE)
        return nonce + AESGCM(key).encrypt(nonce, secret, bound)

    def open(self, name: bytes, generation: int, readable: bytes, sealed: bytes) -> bytes:
        """Return the secret part of a record.

        Raises:
            SealBroken: if any argument differs from the sealed one.
        """
        key, bound = self._context(name, generation, readable)
        try:
            return AESGCM(key).decrypt(sealed[:_NONCE], sealed[_NONCE:], bound)
        except InvalidTag, ValueError:
            raise SealBroken from None

    def entry(self, name: bytes, generation: int) -> int:
        """Return the ledger's number for one version of a record."""
        return int.from_bytes(_mac(self._ledger, generation.to_bytes(8, "big") + name), "big")

    def link(self, previous: bytes, sequence: int, content: bytes) -> bytes:
        """Return a record's link in the audit log's chain (32 bytes)."""
        return _mac(self._chain, previous + sequence.to_bytes(8, "big") + content)

    def _context(self, name: bytes, generation: int, readable: bytes) -> tuple[bytes, bytes]:
        """Return the key and the associated data for one version of a record."""
        version = self.home_id + generation.to_bytes(8, "big") + len(name).to_bytes(2, "big") + name
        return self.derive(b"record" + version), version + readable

    def derive(self, info: bytes) -> bytes:
        """Derive a key (32 bytes) for a purpose from the master key; it does not depend on the passphrase."""
        return _mac(self._master, b"hsmbridge " + info + _FIRST_BLOCK)


def _mac(keyed: HMAC, data: bytes) -> bytes:
    """Compute an HMAC with a copy of a context, which takes a third of the time that a new one does."""
    mac = keyed.copy()
    mac.update(data)
    return mac.finalize()
