"""Encodings of signatures and digests."""

from __future__ import annotations

from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

_DIGEST_INFO = {
    "sha1": bytes.fromhex("3021300906052b0e03021a05000414"),
    "sha224": bytes.fromhex("302d300d06096086480165030402040500041c"),
    "sha256": bytes.fromhex("3031300d060960864801650304020105000420"),
    "sha384": bytes.fromhex("3041300d060960864801650304020205000430"),
    "sha512": bytes.fromhex("3051300d060960864801650304020305000440"),
}


def digest_info(name: str, digest: bytes) -> bytes:
    """Return the DigestInfo that RSA PKCS#1 v1.5 signs (RFC 8017, section 9.2, note 1)."""
    return _DIGEST_INFO[name] + digest


def ecdsa_to_raw(signature: bytes, size: int) -> bytes:
    """Convert the HSM's DER signature to r and s, each of ``size`` bytes."""
    # OpenSSL wrote it: a sequence of two numbers, each after its tag and length. A parser takes three times as long.
    start = 4 if signature[1] < 0x80 else 5
    end = start + signature[start - 1]
    r = signature[start:end]
    s = signature[end + 2 :]
    return r[-size:].rjust(size, b"\0") + s[-size:].rjust(size, b"\0")


def ecdsa_to_der(signature: bytes) -> bytes:
    """Convert r and s to DER."""
    size = len(signature) // 2
    return encode_dss_signature(int.from_bytes(signature[:size], "big"), int.from_bytes(signature[size:], "big"))
