"""Put the certificates of a twin's key files where programs look for them: in the HSM, and in a keystore file."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.engine import Attribute
from bridge.engine.limits import MAX_CERTIFICATE_FIELD_BYTES, MAX_CERTIFICATES
from bridge.engine.model.objects import Certificate
from bridge.engine.model.profiles import HsmType
from bridge.importing import certificates
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey

KEYSTORE = "twin.p12"
"""The name of the keystore file in a home."""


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
