"""Seal records with AES-256-GCM, under a separate key for each version of each record.

The key is HKDF-Expand (RFC 5869) of the master key over the record's name and generation. Both, and the readable part,
are associated data, so changing or swapping records breaks the seal. Each key is used once, which keeps AES-GCM far
from its limits (NIST SP 800-38D, section 8.3).
"""

from __future__ import annotations

import hashlib
import hmac
import secrets

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand

_NONCE = 12


class SealBroken(Exception):
    """A stored record was changed."""


class Sealer:
    """Seals and opens the records of one HSM, with the master key (32 bytes) and its identifier (16 bytes)."""

    def __init__(self, master_key: bytes, home_id: bytes) -> None:
        self._master = master_key
        self.home_id = home_id
        self._ledger_key = self.derive(b"ledger entries")
        self._chain_key = self.derive(b"audit chain")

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
        digest = hmac.digest(self._ledger_key, generation.to_bytes(8, "big") + name, hashlib.sha256)
        return int.from_bytes(digest, "big")

    def link(self, previous: bytes, sequence: int, content: bytes) -> bytes:
        """Return a record's link in the audit log's chain (32 bytes)."""
        return hmac.digest(self._chain_key, previous + sequence.to_bytes(8, "big") + content, hashlib.sha256)

    def _context(self, name: bytes, generation: int, readable: bytes) -> tuple[bytes, bytes]:
        """Return the key and the associated data for one version of a record."""
        version = self.home_id + generation.to_bytes(8, "big") + len(name).to_bytes(2, "big") + name
        return self.derive(b"record" + version), version + readable

    def derive(self, info: bytes) -> bytes:
        """Derive a key (32 bytes) for a purpose from the master key; it does not depend on the passphrase."""
        return HKDFExpand(hashes.SHA256(), 32, b"hsmbridge " + info).derive(self._master)
