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
_SINGLE_REGION_KEY = b"\x01"
_MULTI_REGION_KEY = b"\x02"

# The header has the version, the material's ID, the kind of key, and the key's UUID.
_MATERIAL_START = len(_VERSION)
_KIND_START = _MATERIAL_START + 32
_KEY_START = _KIND_START + 1
_HEADER_BYTES = _KEY_START + 16

_IV_BYTES = 12

# DER's tags
_INTEGER = 0x02
_OCTET_STRING = 0x04
_SEQUENCE = 0x30
_IMPLICIT_0 = 0x80
_EXPLICIT_0 = 0xA0

_LONG_FORM = 0x80  # in the first byte of a length: the other bits count the bytes that follow

# Constant parts, in DER
_ENCRYPTED_DATA = bytes.fromhex("06092a864886f70d010706")  # 1.2.840.113549.1.7.6
_DATA = bytes.fromhex("06092a864886f70d010701")  # 1.2.840.113549.1.7.1
_AES_256_GCM = bytes.fromhex("060960864801650304012e")  # 2.16.840.1.101.3.4.1.46
_TAG_LENGTH = bytes.fromhex("020110")  # 16 bytes
_BEFORE_IV = _AES_256_GCM + bytes.fromhex("3011040c")  # the tags and lengths of GCMParameters and its nonce


class Ciphertext(NamedTuple):
    """The IDs of the KMS key and of its material in the HSM, and the HSM's output: IV, ciphertext and tag."""

    key: str
    material: str
    sealed: bytes

    def encode(self) -> bytes:
        """Return the ``CiphertextBlob``."""
        iv = self.sealed[:_IV_BYTES]
        data = self.sealed[_IV_BYTES:]
        gcm_parameters = _der(_SEQUENCE, _der(_OCTET_STRING, iv), _TAG_LENGTH)
        algorithm = _der(_SEQUENCE, _AES_256_GCM, gcm_parameters)
        content = _der(_SEQUENCE, _DATA, algorithm, _der(_IMPLICIT_0, data))
        version = _der(_INTEGER, b"\0")
        encrypted_data = _der(_SEQUENCE, version, content)
        cms = _der(_SEQUENCE, _ENCRYPTED_DATA, _der(_EXPLICIT_0, encrypted_data))

        kind = _MULTI_REGION_KEY if self.key.startswith(_MULTI_REGION) else _SINGLE_REGION_KEY
        key_uuid = uuid.UUID(self.key.removeprefix(_MULTI_REGION))
        header = _VERSION + bytes.fromhex(self.material) + kind + key_uuid.bytes
        return header + len(cms).to_bytes(4, "big") + cms


def _der(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    size = len(content)
    if size < _LONG_FORM:
        return bytes((tag, size)) + content

    length = size.to_bytes((size.bit_length() + 7) // 8, "big")
    return bytes((tag, _LONG_FORM | len(length))) + length + content


def decode_ciphertext(blob: bytes) -> Ciphertext:
    """Parse a ``CiphertextBlob``.

    Raises:
        AwsError: ``InvalidCiphertextException`` unless it is exactly what :meth:`Ciphertext.encode` writes.
    """
    _, found, rest = blob[_HEADER_BYTES:].partition(_BEFORE_IV)
    iv = rest[:_IV_BYTES]
    content = rest[_IV_BYTES + len(_TAG_LENGTH) :]
    if not found or len(content) < 2:
        raise invalid_ciphertext()

    data_start = 2  # after DER's tag and the first byte of the length
    if content[1] & _LONG_FORM:
        data_start += content[1] - _LONG_FORM

    key_uuid = uuid.UUID(bytes=blob[_KEY_START:_HEADER_BYTES])
    if blob[_KIND_START:_KEY_START] == _MULTI_REGION_KEY:
        key = _MULTI_REGION + key_uuid.hex
    else:
        key = str(key_uuid)

    parsed = Ciphertext(key, blob[_MATERIAL_START:_KIND_START].hex(), iv + content[data_start:])
    if parsed.encode() != blob:  # rejects any change outside the encrypted data
        raise invalid_ciphertext()
    return parsed


def context_aad(context: Mapping[str, str] | None) -> bytes:
    """Return an encryption context as authenticated data: sorted UTF-8 pairs, each text with a two-byte length."""
    texts = [(name.encode(), value.encode()) for name, value in (context or {}).items()]
    return b"".join(len(text).to_bytes(2, "big") + text for pair in sorted(texts) for text in pair)
