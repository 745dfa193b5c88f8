"""Put the certificates of a twin's key files where programs look for them: in the HSM, and in a keystore file."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.der import EXPLICIT_0, INTEGER, OCTET_STRING, SEQUENCE, encode_identifier, encode_value
from bridge.engine import Attribute
from bridge.engine.limits import MAX_CERTIFICATE_FIELD_BYTES, MAX_CERTIFICATES
from bridge.engine.model.objects import Certificate
from bridge.engine.model.profiles import HsmType
from bridge.importing import certificates
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey

KEYSTORE = "twin.p12"
"""The name of the keystore file in a home."""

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


def stored_certificates(keys: Sequence[PlannedKey], hsm_type: HsmType, differences: Differences) -> list[Certificate]:
    """Return objects for the HSM's certificate storage, without handles: the keys' certificates, then issuers."""
    with_chain = [each for each in keys if each.chain]
    if with_chain and hsm_type is HsmType.HSM1_MEDIUM:
        differences.add(f"certificates are only in {KEYSTORE}, because an {hsm_type} has no storage for them")
        return []

    leaves = [_object(each.chain[0], each.key.label, each.key.attributes[Attribute.ID]) for each in with_chain]
    issuers = dict.fromkeys(issuer for each in with_chain for issuer in each.chain[1:])
    objects = leaves + [_object(issuer, "", b"") for issuer in issuers]

    stored = list(filter(_fits, objects))[:MAX_CERTIFICATES]
    if len(stored) < len(objects):
        differences.add(f"some certificates are only in {KEYSTORE}, because they exceed the HSM's storage")
    return stored


def _object(certificate: certificates.Certificate, label: str, key_id: object) -> Certificate:
    assert isinstance(key_id, bytes)  # noqa: S101 - for mypy
    fields = certificate.encoded_fields
    return Certificate(0, certificate.der, fields.subject, label, key_id, fields.issuer, fields.serial_number)


def _fits(certificate: Certificate) -> bool:
    return all(len(getattr(certificate, name)) <= limit for name, limit in MAX_CERTIFICATE_FIELD_BYTES.items())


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
