"""The format of symmetric ciphertexts, and of the encryption context as authenticated data.

AWS does not publish its format. Ours has a header with the key's ID, followed by a CMS EncryptedData (RFC 5652) with
AES-256-GCM (RFC 5084), so that standard tools can decrypt it with the key.
"""

from __future__ import annotations

import uuid
from collections.abc import Mapping
from typing import NamedTuple

from bridge.aws.kms.errors import invalid_ciphertext

_VERSION = bytes.fromhex("0102020078")  # In Base64 it starts with AQICAH, by which programs recognize KMS.

_MULTI_REGION = "mrk-"
_MATERIAL_BYTES = 32
_KEY_BYTES = 16
_IV_BYTES = 12
_HEADER = len(_VERSION) + _MATERIAL_BYTES + 1 + _KEY_BYTES

_ENCRYPTED_DATA = bytes.fromhex("06092a864886f70d010706")
_DATA = bytes.fromhex("06092a864886f70d010701")
_AES_256_GCM = bytes.fromhex("060960864801650304012e")
_TAG_BYTES = bytes.fromhex("020110")


class Ciphertext(NamedTuple):
    """The IDs of the KMS key and of its material in the HSM, and the HSM's output: IV, ciphertext and tag."""

    key: str
    material: str
    sealed: bytes

    def encode(self) -> bytes:
        """Return the ``CiphertextBlob``."""
        iv = self.sealed[:_IV_BYTES]
        data = self.sealed[_IV_BYTES:]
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


def decode_ciphertext(blob: bytes) -> Ciphertext:
    """Parse a ``CiphertextBlob``; raises ``InvalidCiphertextException``."""
    key = uuid.UUID(bytes=blob[_HEADER - _KEY_BYTES : _HEADER]) if len(blob) >= _HEADER else None
    _, found, rest = blob[_HEADER:].partition(_der(0x06, _AES_256_GCM[2:]) + bytes.fromhex("3011040c"))
    iv = rest[:_IV_BYTES]
    data = rest[_IV_BYTES + len(_TAG_BYTES) :]
    if key is not None and found and len(data) > 1:
        length = data[1] & 0x7F if data[1] & 0x80 else 0
        name = _MULTI_REGION + key.hex if blob[_HEADER - _KEY_BYTES - 1] == 2 else str(key)
        parsed = Ciphertext(name, blob[len(_VERSION) :][:_MATERIAL_BYTES].hex(), iv + data[2 + length :])
        if parsed.encode() == blob:  # rejects any change outside the encrypted data
            return parsed
    raise invalid_ciphertext()


def context_aad(context: Mapping[str, str] | None) -> bytes:
    """Return an encryption context as authenticated data: sorted UTF-8 pairs, each text with a two-byte length."""
    texts = [(name.encode(), value.encode()) for name, value in (context or {}).items()]
    return b"".join(len(text).to_bytes(2, "big") + text for pair in sorted(texts) for text in pair)
