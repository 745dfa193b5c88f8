"""Write PKCS#12 files that hold only certificates."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.der import EXPLICIT_0, INTEGER, OCTET_STRING, SEQUENCE, encode_identifier, encode_value
from bridge.twin.keys import PlannedKey

_SET = 0x31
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


def keystore_file(keys: Sequence[PlannedKey]) -> bytes:
    """Return a CloudHSM keystore file with the chains of keys, as the provider's ``KeyStoreFile`` describes it.

    It is neither encrypted nor has it a MAC, so that it opens with whatever password a program has. No library here
    writes that without a JVM.
    """
    chains = {each.key.label: each.chain for each in keys if each.chain}
    bags = []
    for label, chain in chains.items():
        name = label.encode().hex()
        bags.append(_bag(name, chain[0].der))
        bags += [_bag(f"{name}.{number}", issuer.der) for number, issuer in enumerate(chain[1:], 1)]

    safe = _typed(_DATA, encode_value(SEQUENCE, *bags))
    content = _typed(_DATA, encode_value(SEQUENCE, safe))
    return encode_value(SEQUENCE, encode_value(INTEGER, bytes([_PFX_VERSION])), content)


def _bag(name: str, certificate: bytes) -> bytes:
    friendly_name = _attribute(_FRIENDLY_NAME, encode_value(_BMP_STRING, name.encode("utf-16-be")))
    trusted = _attribute(_TRUSTED_KEY_USAGE, encode_identifier(_ANY_USAGE))
    value = encode_value(EXPLICIT_0, _typed(_X509_CERTIFICATE, certificate))
    attributes = encode_value(_SET, *sorted([friendly_name, trusted]))
    return encode_value(SEQUENCE, encode_identifier(_CERTIFICATE_BAG), value, attributes)


def _typed(kind: str, content: bytes) -> bytes:
    """Return bytes with their type, as both ContentInfo and CertBag have them."""
    return encode_value(
        SEQUENCE, encode_identifier(kind), encode_value(EXPLICIT_0, encode_value(OCTET_STRING, content))
    )


def _attribute(kind: str, value: bytes) -> bytes:
    return encode_value(SEQUENCE, encode_identifier(kind), encode_value(_SET, value))
