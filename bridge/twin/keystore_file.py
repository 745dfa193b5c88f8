"""Write PKCS#12 files that hold only certificates. No library here does that without a JVM.

They are not encrypted. Without a password they have no MAC either, and so open with whatever password a program has.
Entries can be added to any PKCS#12 file: they become a further part of it, and its earlier parts stay as they are.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from collections.abc import Mapping, Sequence
from functools import cache

from bridge.der import (
    EXPLICIT_0,
    INTEGER,
    NULL,
    OCTET_STRING,
    SEQUENCE,
    encode_identifier,
    encode_value,
    items,
    octets,
    parts,
    to_der,
)
from bridge.importing.certificates import Certificate
from bridge.importing.pkcs12_kdf import MAC, derive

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

_identifier = cache(encode_identifier)


def keystore_file(chains: Mapping[str, Sequence[Certificate]], password: str, onto: bytes = b"") -> bytes:
    """Return a CloudHSM keystore file with chains by their aliases, as the provider's ``KeyStoreFile`` describes it.

    Args:
        onto: a file that lacks these aliases, and that the password opens. It stays without one if it has none.
    """
    entries = {}
    for label, chain in chains.items():
        name = label.encode(errors="backslashreplace").hex()
        entries[name] = chain[0].der
        entries |= {f"{name}.{number}": issuer.der for number, issuer in enumerate(chain[1:], 1)}

    mark = _attribute(_DESCRIPTION, encode_value(_UTF8_STRING, _MARK))
    return _file(_bags(entries, mark), password, onto)


def trust_store(certificates: Mapping[str, Certificate], password: str, onto: bytes = b"") -> bytes:
    """Return a file with certificates by their aliases, each of which the JDK trusts; see :func:`keystore_file`."""
    return _file(_bags({alias: each.der for alias, each in certificates.items()}), password, onto)


def has_password(content: bytes) -> bool:
    """Return whether a PKCS#12 file has a MAC. Without one, ours open with any password."""
    _version, _auth_safe, *mac_data = items(to_der(content))
    return bool(mac_data)


def _file(bags: Sequence[bytes], password: str, onto: bytes) -> bytes:
    safes = []
    iterations = _ITERATIONS if password else 0
    if onto:
        _version, auth_safe, *mac_data = items(to_der(onto))
        _content_type, earlier = items(auth_safe)
        safes = parts(to_der(octets(earlier)))
        # The password must not become easier to guess.
        iterations = max([_ITERATIONS, *items(mac_data[0])[2:]]) if mac_data else 0

    content = encode_value(SEQUENCE, *safes, _typed(_DATA, encode_value(SEQUENCE, *bags)))
    fields = [_integer(_PFX_VERSION), _typed(_DATA, content)]
    if iterations:
        fields.append(_mac_data(content, password, iterations))
    return encode_value(SEQUENCE, *fields)


def _mac_data(content: bytes, password: str, iterations: int) -> bytes:
    salt = secrets.token_bytes(_SALT_BYTES)
    key = derive(hashlib.sha256, MAC, f"{password}\0", salt, iterations, hashlib.sha256().digest_size)

    algorithm = encode_value(SEQUENCE, encode_identifier(_SHA256), NULL)
    digest_info = encode_value(SEQUENCE, algorithm, encode_value(OCTET_STRING, hmac.digest(key, content, "sha256")))
    return encode_value(SEQUENCE, digest_info, encode_value(OCTET_STRING, salt), _integer(iterations))


def _integer(number: int) -> bytes:
    return encode_value(INTEGER, number.to_bytes(number.bit_length() // 8 + 1))


def _bags(certificates: Mapping[str, bytes], *marks: bytes) -> list[bytes]:
    """Encode each certificate once: an issuer stands in the chains of all pairs below it."""
    kind = encode_identifier(_CERTIFICATE_BAG)
    trusted = _attribute(_TRUSTED_KEY_USAGE, encode_identifier(_ANY_USAGE))
    values = {der: encode_value(EXPLICIT_0, _typed(_X509_CERTIFICATE, der)) for der in set(certificates.values())}

    bags = []
    for name, der in certificates.items():
        friendly_name = _attribute(_FRIENDLY_NAME, encode_value(_BMP_STRING, name.encode("utf-16-be", "surrogatepass")))
        attributes = encode_value(_SET, *sorted([friendly_name, trusted, *marks]))
        bags.append(encode_value(SEQUENCE, kind, values[der], attributes))
    return bags


def _typed(kind: str, content: bytes) -> bytes:
    """Return bytes with their type, as both ContentInfo and CertBag have them."""
    return encode_value(
        SEQUENCE, encode_identifier(kind), encode_value(EXPLICIT_0, encode_value(OCTET_STRING, content))
    )


def _attribute(kind: str, value: bytes) -> bytes:
    return encode_value(SEQUENCE, _identifier(kind), encode_value(_SET, value))
