"""Masked objects: whole keys and users, encrypted for the clones of the HSM that they come from.

A masked object is a header (4 bytes that mark it, version, kind, 16 bytes of the lineage), a nonce (12 bytes), and the
ciphertext with its tag (16 bytes): AES-256-GCM under the masking key, with the header as associated data. The format is
this HSM's own, as AWS's is not published.
"""

from __future__ import annotations

import json
import secrets
import struct
from collections.abc import Callable, Mapping
from typing import Self

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.objects import HsmObject
from bridge.engine.storage import Masker
from bridge.engine.users import User
from bridge.overriding import override
from bridge.store.codec import decode_object, decode_user, encode_object, encode_user
from bridge.store.seal import Sealer

_HEADER = struct.Struct(">4sBB16s")
_MARK, _VERSION = b"HSMM", 1
_KEY, _USER = 1, 2
_NONCE = 12
# The number of a key, or 0, and the length of the readable part, before that part and the secret one.
_CONTENT = struct.Struct(">QI")


class MaskingKey(Masker):
    """The masking key of a cluster, 32 bytes: its HSMs have it in common.

    ``lineage`` is 16 bytes that are equal exactly where the keys are, and tell nothing of them.
    """

    key = b""
    lineage = b""

    def __init__(self, key: bytes, lineage: bytes) -> None:
        self.key = key
        self.lineage = lineage

    @classmethod
    def new(cls) -> Self:
        """Make the key of a new cluster."""
        return cls(secrets.token_bytes(32), secrets.token_bytes(16))

    @classmethod
    def of_home(cls, sealer: Sealer) -> Self:
        """Return the key of a home without a record of it, which every copy of the home has too."""
        return cls(sealer.derive(b"masking key"), sealer.derive(b"lineage")[:16])

    @override
    def mask(self, what: HsmObject | User, /) -> bytes:
        if isinstance(what, HsmObject):
            kind, content = _KEY, _content(what.handle, encode_object(what), what.material)
        else:
            readable = json.dumps([what.role.value, what.name]).encode()
            kind, content = _USER, _content(0, readable, encode_user(what))
        header = _HEADER.pack(_MARK, _VERSION, kind, self.lineage)
        # Random nonces are good for 2^32 masked objects (NIST SP 800-38D, section 8.3).
        nonce = secrets.token_bytes(_NONCE)
        return header + nonce + AESGCM(self.key).encrypt(nonce, content, header)

    @override
    def unmask(self, blob: bytes, /) -> HsmObject | User:
        header, masked = blob[: _HEADER.size], blob[_HEADER.size :]
        if len(header) < _HEADER.size:
            raise _unreadable()
        mark, version, kind, lineage = _HEADER.unpack(header)
        if (mark, version) != (_MARK, _VERSION):
            raise _unreadable()
        if lineage != self.lineage:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                "This masked object comes from an HSM that is no clone of this one: one must be made from a backup of "
                "the other, or both from one backup.",
            )
        try:
            content = AESGCM(self.key).decrypt(masked[:_NONCE], masked[_NONCE:], header)
            number, length = _CONTENT.unpack_from(content)
            start = _CONTENT.size
            return _DECODERS[kind](number, content[start : start + length], content[start + length :])
        except (InvalidTag, struct.error, KeyError, TypeError, ValueError):
            # A newer hsmbridge may have masked attributes or roles that this one does not know.
            raise _unreadable() from None


def _content(number: int, readable: bytes, secret: bytes) -> bytes:
    return _CONTENT.pack(number, len(readable)) + readable + secret


def _decode_user(_number: int, readable: bytes, record: bytes) -> User:
    role, name = json.loads(readable)
    return decode_user(role, name, record)


_DECODERS: Mapping[int, Callable[[int, bytes, bytes], HsmObject | User]] = {_KEY: decode_object, _USER: _decode_user}


def _unreadable() -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        "This is no masked object that this HSM can open: it was changed or cut, or a newer hsmbridge made it. "
        "Extract it again, with the same version on both sides.",
    )
