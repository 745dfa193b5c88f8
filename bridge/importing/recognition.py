"""Tell files with keys from other files, without loading the readers, which is slow."""

from __future__ import annotations

import re
from contextlib import suppress

from bridge.text import ascii_text, base64_bytes, hex_bytes

JKS_MAGIC = bytes.fromhex("feedfeed")
JAVA_MAGIC = (JKS_MAGIC, bytes.fromhex("cececece"))
"""The first bytes of JKS and of JCEKS."""

_DER_START = re.compile(rb"\x30(?:[\x80-\x84]|[\x20-\x7f]\x02\x01[\x00\x01])")
"""A long sequence, or a short one that begins with a key's version. A text that begins with "0" is neither."""
_MARKS_IN_TEXT = re.compile(r"-----BEGIN [A-Z ]*(?:PRIVATE KEY|CERTIFICATE|PKCS7|PKCS12|PFX|CMS)-----|<RSAKeyValue")


def is_key_file(data: bytes) -> bool:
    """Return whether bytes are meant as a file with keys or certificates, even a damaged one."""
    if data[:4] in JAVA_MAGIC:
        return True
    if _DER_START.match(data):
        return not _is_public(data)

    text = ascii_text(data)
    if _MARKS_IN_TEXT.search(text):
        return True

    for decode in (hex_bytes, base64_bytes):
        with suppress(ValueError):
            inner = decode(text)
            return inner != b"" and is_key_file(inner)
    return False


def _is_public(der: bytes) -> bool:
    """Return whether DER is a public key, a request for a certificate, or a revocation list."""
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.serialization import load_der_public_key
    from cryptography.x509 import InvalidVersion, load_der_x509_crl, load_der_x509_csr

    for load in (load_der_public_key, load_der_x509_csr, load_der_x509_crl):
        with suppress(ValueError, UnsupportedAlgorithm, InvalidVersion):
            load(der)
            return True
    return False
