"""Give key pairs their IDs, and choose the certificates for the HSM's storage."""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Sequence

from bridge.engine import Attribute
from bridge.engine.keys.attribute_rules import PRIVATE
from bridge.engine.limits import MAX_CERTIFICATE_FIELD_BYTES, MAX_CERTIFICATES
from bridge.engine.model.objects import Certificate
from bridge.engine.model.profiles import HsmType
from bridge.importing import certificates
from bridge.properties.settings import Properties
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey

KEYSTORE = "twin.p12"
"""The name of the keystore file in a home."""

_ID_BYTES = 8


def with_ids(keys: Sequence[PlannedKey]) -> list[PlannedKey]:
    """Give an ID to each pair with a key file or a certificate, which PKCS#11 programs join by their IDs.

    An entry that has an ID keeps it, even an empty one: production's key has the same.
    """
    ids = {}
    labels = Counter[str]()
    for each in keys:
        has_id = each.key.attributes[Attribute.ID] or each.node["attributes"].get("id") is not None
        if each.key.object_class is PRIVATE and (each.file or each.is_certified) and not has_id:
            labels[each.key.label] += 1
            ids[each.pair] = hashlib.sha256(f"{labels[each.key.label]} {each.key.label}".encode()).digest()[:_ID_BYTES]

    return [
        each.with_id(ids[each.pair]) if each.pair in ids and not each.key.attributes[Attribute.ID] else each
        for each in keys
    ]


def note_missing_certificates(
    keys: Sequence[PlannedKey], hsm_type: HsmType, properties: Properties, differences: Differences
) -> None:
    """Note the certificates that PKCS#11 programs will not find, or cannot join to their keys."""
    file = "the keystore file" if properties.wants_files else KEYSTORE
    certified = [each for each in keys if each.is_certified]
    if certified and hsm_type is HsmType.HSM1_MEDIUM:
        differences.add(f"certificates are only in {file}, because an {hsm_type} has no storage for them")
        return

    given = _objects([each for each in certified if each.certificate is None])
    issued = [each.certificate for each in certified if each.certificate is not None]
    has_test_ca = any(not each.issuer for each in issued)
    if len(given) + len(issued) + has_test_ca > MAX_CERTIFICATES or not all(map(_fits, given)):
        differences.add(f"some certificates are only in {file}, because they exceed the HSM's storage")

    for each in certified:
        if properties.pkcs11 and not each.key.attributes[Attribute.ID]:
            differences.add(
                "SunPKCS11 does not show the pairs that have no ID in production. "
                "If they get one there, write `certificate.LABEL = id=0x01` for each",
                each.key.label,
            )


def stored_certificates(keys: Sequence[PlannedKey], hsm_type: HsmType) -> list[Certificate]:
    """Return objects for the HSM's certificate storage, without handles: the keys' certificates, then issuers."""
    if hsm_type is HsmType.HSM1_MEDIUM:
        return []
    return list(filter(_fits, _objects([each for each in keys if each.chain])))[:MAX_CERTIFICATES]


def _objects(with_chain: Sequence[PlannedKey]) -> list[Certificate]:
    leaves = [_object(each.chain[0], each.key.label, each.key.attributes[Attribute.ID]) for each in with_chain]
    own = {each.chain[0] for each in with_chain}
    issuers = dict.fromkeys(issuer for each in with_chain for issuer in each.chain[1:] if issuer not in own)
    return leaves + [_object(issuer, "", b"") for issuer in issuers]


def _object(certificate: certificates.Certificate, label: str, key_id: object) -> Certificate:
    assert isinstance(key_id, bytes)  # noqa: S101 - for mypy
    fields = certificate.encoded_fields
    return Certificate(0, certificate.der, fields.subject, label, key_id, fields.issuer, fields.serial_number)


def _fits(certificate: Certificate) -> bool:
    return all(len(getattr(certificate, name)) <= limit for name, limit in MAX_CERTIFICATE_FIELD_BYTES.items())
