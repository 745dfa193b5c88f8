"""Encodings of signatures and digests."""

from __future__ import annotations

from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

_HEADER_BYTES = 2
"""The tag and the length of a DER value of less than 128 bytes."""

_LONG_LENGTH = 0x80
"""From here on, the first byte of a DER length only counts the bytes that follow."""

# DigestInfo ::= SEQUENCE { digestAlgorithm AlgorithmIdentifier, digest OCTET STRING }, up to the digest's bytes.
_DIGEST_INFO = {
    "sha1": bytes.fromhex("3021300906052b0e03021a05000414"),
    "sha224": bytes.fromhex("302d300d06096086480165030402040500041c"),
    "sha256": bytes.fromhex("3031300d060960864801650304020105000420"),
    "sha384": bytes.fromhex("3041300d060960864801650304020205000430"),
    "sha512": bytes.fromhex("3051300d060960864801650304020305000440"),
}


def digest_info(name: str, digest: bytes) -> bytes:
    """Return the DigestInfo that RSA PKCS#1 v1.5 signs (RFC 8017, section 9.2, note 1).

    Args:
        name: the hash as :mod:`hashlib` names it, such as ``sha256``.
    """
    return _DIGEST_INFO[name] + digest


def ecdsa_to_raw(signature: bytes, size: int) -> bytes:
    """Convert the HSM's DER signature to r and s, each of ``size`` bytes."""
    # OpenSSL wrote it, so it is a valid SEQUENCE { r INTEGER, s INTEGER }. A parser takes three times as long.
    r_start = 2 * _HEADER_BYTES
    if signature[1] >= _LONG_LENGTH:
        r_start += 1  # on secp521r1, the sequence's length takes another byte
    r_end = r_start + signature[r_start - 1]

    r = signature[r_start:r_end]
    s = signature[r_end + _HEADER_BYTES :]
    return r[-size:].rjust(size, b"\0") + s[-size:].rjust(size, b"\0")


def ecdsa_to_der(signature: bytes) -> bytes:
    """Convert r and s to DER."""
    size = len(signature) // 2
    r = int.from_bytes(signature[:size], "big")
    s = int.from_bytes(signature[size:], "big")
    return encode_dss_signature(r, s)
