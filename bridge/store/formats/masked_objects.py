"""Masked objects: keys and users, encrypted for the clones of their HSM.

The format is our own, because AWS's is not published: a header (4 magic bytes, version, kind, 16 bytes of lineage), a
nonce (12 bytes), then ciphertext and tag of AES-256-GCM under the masking key, with the header as associated data.
"""

from __future__ import annotations

import json
import secrets
import struct
from collections.abc import Callable, Mapping
from typing import Self, override

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.users import User
from bridge.engine.state.storage import Masker
from bridge.store.formats.records import decode_object, decode_user, encode_object, encode_user
from bridge.store.formats.sealer import Sealer

_HEADER = struct.Struct(">4sBB16s")
_MAGIC = b"HSMM"
_VERSION = 1
_KEY = 1
_USER = 2
_NONCE = 12
# The plaintext begins with the key's handle or 0, and the length of the readable part. The secret part is last.
_CONTENT = struct.Struct(">QI")


class MaskingKey(Masker):
    """The 32-byte key that a cluster's HSMs share, with ``lineage``, its public identifier of 16 bytes."""

    key = b""
    lineage = b""

    def __init__(self, key: bytes, lineage: bytes) -> None:
        self.key = key
        self.lineage = lineage

    @classmethod
    def new(cls) -> Self:
        """Generate the key of a new cluster."""
        return cls(secrets.token_bytes(32), secrets.token_bytes(16))

    @classmethod
    def of_home(cls, sealer: Sealer) -> Self:
        """Derive the key of an old home, which has no record of it; copies of the home get the same."""
        return cls(sealer.derive(b"masking key"), sealer.derive(b"lineage")[:16])

    @override
    def mask(self, item: HsmObject | User, /) -> bytes:
        if isinstance(item, HsmObject):
            kind = _KEY
            handle = item.handle
            readable = encode_object(item)
            secret = item.material
        else:
            kind = _USER
            handle = 0
            readable = json.dumps([item.role, item.name]).encode()
            secret = encode_user(item)

        content = _CONTENT.pack(handle, len(readable)) + readable + secret
        header = _HEADER.pack(_MAGIC, _VERSION, kind, self.lineage)
        # Random nonces are good for 2^32 masked objects (NIST SP 800-38D, section 8.3).
        nonce = secrets.token_bytes(_NONCE)
        return header + nonce + AESGCM(self.key).encrypt(nonce, content, header)

    @override
    def unmask(self, blob: bytes, /) -> HsmObject | User:
        header = blob[: _HEADER.size]
        if len(header) < _HEADER.size:
            raise _unreadable_error()

        magic, version, kind, lineage = _HEADER.unpack(header)
        if magic != _MAGIC or version != _VERSION:
            raise _unreadable_error()
        if lineage != self.lineage:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                "This masked object comes from an HSM that is no clone of this one: "
                "one must be made from a backup of the other, or both from one backup.",
            )

        masked = blob[_HEADER.size :]
        try:
            content = AESGCM(self.key).decrypt(masked[:_NONCE], masked[_NONCE:], header)
            handle, length = _CONTENT.unpack_from(content)
            readable = content[_CONTENT.size : _CONTENT.size + length]
            secret = content[_CONTENT.size + length :]
            return _DECODERS[kind](handle, readable, secret)
        except InvalidTag, struct.error, KeyError, TypeError, ValueError:
            # A newer hsmbridge may have masked attributes or roles that this one lacks.
            raise _unreadable_error() from None


def _decode_user(_handle: int, readable: bytes, record: bytes) -> User:
    role, name = json.loads(readable)
    return decode_user(role, name, record)


_DECODERS: Mapping[int, Callable[[int, bytes, bytes], HsmObject | User]] = {_KEY: decode_object, _USER: _decode_user}


def _unreadable_error() -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        "Found no masked object that this HSM can open: it was changed or cut, or a newer hsmbridge made it. "
        "Extract it again, with the same version on both sides.",
    )
