"""Write PKCS#12 files that hold only certificates. No library here does that without a JVM.

They are not encrypted. Without a password they have no MAC either, and so open with whatever password a program has.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from collections.abc import Mapping, Sequence

from bridge.der import EXPLICIT_0, INTEGER, NULL, OCTET_STRING, SEQUENCE, encode_identifier, encode_value
from bridge.importing.certificates import Certificate
from bridge.importing.pkcs12_kdf import MAC, derive
from bridge.twin.keys import PlannedKey

_SET = 0x31
_UTF8_STRING = 0x0C
_BMP_STRING = 0x1E

# RFC 7292, appendix D.
_PFX_VERSION = 3
_DATA = "1.2.840.113549.1.7.1"
_CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3"
_X509_CERTIFICATE = "1.2.840.113549.1.9.22.1"
_FRIENDLY_NAME = "1.2.840.113549.1.9.20"
# The JDK ignores a certificate without a key unless it has this attribute.
_TRUSTED_KEY_USAGE = "2.16.840.1.113894.746875.1.1"
_ANY_USAGE = "2.5.29.37.0"
# As in the provider's KeyStoreMarks.
_DESCRIPTION = "2.5.4.13"
_MARK = b"hsmbridge: a certificate of a CloudHSM keystore"

_SHA256 = "2.16.840.1.101.3.4.2.1"
_SALT_BYTES = 20
_ITERATIONS = 2048


def keystore_file(keys: Sequence[PlannedKey], trusted: Mapping[str, Certificate], password: str = "") -> bytes:
    """Return a CloudHSM keystore file with the chains of keys, as the provider's ``KeyStoreFile`` describes it."""
    chains: dict[str, Sequence[Certificate]] = {alias: [each] for alias, each in trusted.items()}
    chains |= {each.key.label: each.chain for each in keys if each.chain}

    entries = {}
    for label, chain in chains.items():
        name = label.encode(errors="backslashreplace").hex()
        entries[name] = chain[0].der
        entries |= {f"{name}.{number}": issuer.der for number, issuer in enumerate(chain[1:], 1)}

    mark = _attribute(_DESCRIPTION, encode_value(_UTF8_STRING, _MARK))
    return _file([_bag(name, der, mark) for name, der in entries.items()], password)


def trust_store(certificates: Mapping[str, bytes], password: str) -> bytes:
    """Return a file with certificates by their aliases, each of which the JDK trusts."""
    return _file([_bag(alias, der) for alias, der in certificates.items()], password)


def _file(bags: Sequence[bytes], password: str) -> bytes:
    content = encode_value(SEQUENCE, _typed(_DATA, encode_value(SEQUENCE, *bags)))

    parts = [encode_value(INTEGER, bytes([_PFX_VERSION])), _typed(_DATA, content)]
    if password:
        parts.append(_mac_data(content, password))
    return encode_value(SEQUENCE, *parts)


def _mac_data(content: bytes, password: str) -> bytes:
    salt = secrets.token_bytes(_SALT_BYTES)
    key = derive(hashlib.sha256, MAC, f"{password}\0", salt, _ITERATIONS, hashlib.sha256().digest_size)

    algorithm = encode_value(SEQUENCE, encode_identifier(_SHA256), NULL)
    digest_info = encode_value(SEQUENCE, algorithm, encode_value(OCTET_STRING, hmac.digest(key, content, "sha256")))
    iterations = encode_value(INTEGER, _ITERATIONS.to_bytes(2))
    return encode_value(SEQUENCE, digest_info, encode_value(OCTET_STRING, salt), iterations)


def _bag(name: str, certificate: bytes, *marks: bytes) -> bytes:
    friendly_name = _attribute(_FRIENDLY_NAME, encode_value(_BMP_STRING, name.encode("utf-16-be", "surrogatepass")))
    trusted = _attribute(_TRUSTED_KEY_USAGE, encode_identifier(_ANY_USAGE))
    value = encode_value(EXPLICIT_0, _typed(_X509_CERTIFICATE, certificate))
    attributes = encode_value(_SET, *sorted([friendly_name, trusted, *marks]))
    return encode_value(SEQUENCE, encode_identifier(_CERTIFICATE_BAG), value, attributes)


def _typed(kind: str, content: bytes) -> bytes:
    """Return bytes with their type, as both ContentInfo and CertBag have them."""
    return encode_value(
        SEQUENCE, encode_identifier(kind), encode_value(EXPLICIT_0, encode_value(OCTET_STRING, content))
    )


def _attribute(kind: str, value: bytes) -> bytes:
    return encode_value(SEQUENCE, encode_identifier(kind), encode_value(_SET, value))
