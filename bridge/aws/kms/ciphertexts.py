"""Ciphertexts of symmetric keys, and the encryption context that is bound to them.

AWS keeps the form to itself. This one has a header, which names the key, and then an EncryptedData of CMS (RFC 5652)
with AES-256-GCM (RFC 5084), so that whoever has the key can open it with tools.
"""

from __future__ import annotations

import uuid
from collections.abc import Mapping
from functools import partial
from typing import NamedTuple

from bridge.aws.errors import AwsError

_VERSION = bytes.fromhex("0102020078")
"""In Base64 it begins with ``AQICAH``, by which programs tell KMS's ciphertexts."""

_MULTI_REGION = "mrk-"
_MATERIAL, _KEY, _IV = 32, 16, 12
_HEADER = len(_VERSION) + _MATERIAL + 1 + _KEY

_ENCRYPTED_DATA = bytes.fromhex("06092a864886f70d010706")
_DATA = bytes.fromhex("06092a864886f70d010701")
_AES_256_GCM = bytes.fromhex("060960864801650304012e")
_TAG_BYTES = bytes.fromhex("020110")


class Ciphertext(NamedTuple):
    """A ciphertext, with the identifiers of the KMS ``key`` and of its ``material``, the key in the HSM.

    ``sealed`` is IV, ciphertext and tag, as the HSM has them.
    """

    key: str
    material: str
    sealed: bytes

    def encoded(self) -> bytes:
        """Return it as callers get it."""
        iv, data = self.sealed[:_IV], self.sealed[_IV:]
        algorithm = _der(0x30, _AES_256_GCM, _der(0x30, _der(0x04, iv), _TAG_BYTES))
        content = _der(0x30, _DATA, algorithm, _der(0x80, data))
        cms = _der(0x30, _ENCRYPTED_DATA, _der(0xA0, _der(0x30, _der(0x02, b"\0"), content)))
        kind = b"\x02" if self.key.startswith(_MULTI_REGION) else b"\x01"
        header = _VERSION + bytes.fromhex(self.material) + kind + uuid.UUID(self.key.removeprefix(_MULTI_REGION)).bytes
        return header + len(cms).to_bytes(4, "big") + cms


def _der(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    size = len(content)
    if size < 0x80:
        return bytes((tag, size)) + content
    length = size.to_bytes((size.bit_length() + 7) // 8, "big")
    return bytes((tag, 0x80 | len(length))) + length + content


def decoded(blob: bytes) -> Ciphertext:
    """Read what :meth:`Ciphertext.encoded` wrote; raise ``InvalidCiphertextException`` for anything else."""
    key = uuid.UUID(bytes=blob[_HEADER - _KEY : _HEADER]) if len(blob) >= _HEADER else None
    _, found, rest = blob[_HEADER:].partition(_der(0x06, _AES_256_GCM[2:]) + bytes.fromhex("3011040c"))
    iv, data = rest[:_IV], rest[_IV + len(_TAG_BYTES) :]
    if key is not None and found and len(data) > 1:
        length = data[1] & 0x7F if data[1] & 0x80 else 0
        name = _MULTI_REGION + key.hex if blob[_HEADER - _KEY - 1] == 2 else str(key)
        read = Ciphertext(name, blob[len(_VERSION) :][:_MATERIAL].hex(), iv + data[2 + length :])
        # So nothing in it can be changed.
        if read.encoded() == blob:
            return read
    raise invalid_ciphertext()


invalid_ciphertext = partial(AwsError, "InvalidCiphertextException", "")
"""The refusal of what a key does not open, for whatever reason."""


def bound(context: Mapping[str, str] | None) -> bytes:
    """Return an encryption context as additional authenticated data.

    The pairs are in the order of their names in UTF-8; each name and each value has its length in two bytes before it.
    """
    texts = [(name.encode(), value.encode()) for name, value in (context or {}).items()]
    return b"".join(len(text).to_bytes(2, "big") + text for pair in sorted(texts) for text in pair)
