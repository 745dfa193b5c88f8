"""X.509 certificates from files, and building chains from them.

``cryptography`` rejects some certificates that the JDK and OpenSSL accept, such as those of old Java versions. So this
module keeps the original bytes, and parses only the fields that link certificates.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import NamedTuple

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.der import (
    GENERALIZED_TIME,
    RSASSA_PSS,
    TbsCertificate,
    certificate_fields,
    items,
    length_of,
    octets,
    tag_of,
    to_der,
)
from bridge.importing.names import Name, canonical_name


class EncodedFields(NamedTuple):
    """The fields by which PKCS#11 finds a certificate, in DER."""

    serial_number: bytes
    issuer: bytes
    subject: bytes


@dataclass(frozen=True)
class Certificate:
    """One certificate, equal to others with the same bytes."""

    der: bytes

    @cached_property
    def _fields(self) -> TbsCertificate:
        return certificate_fields(self.der)

    @cached_property
    def issuer(self) -> Name:
        """The issuer's name, in canonical form."""
        return canonical_name(self._fields.issuer)

    @cached_property
    def subject(self) -> Name:
        """The subject's name, in canonical form."""
        return canonical_name(self._fields.subject)

    @cached_property
    def encoded_fields(self) -> EncodedFields:
        """Serial number, issuer and subject as they are in the certificate."""
        return EncodedFields(self._fields.serial_number, self._fields.issuer, self._fields.subject)

    @cached_property
    def expiry(self) -> str:
        """The end of validity, as a sortable string."""
        _not_before, not_after, *_ = items(self._fields.validity)
        moment = octets(not_after).decode("ascii")
        if tag_of(not_after) == GENERALIZED_TIME:
            return moment

        # A UTCTime has two digits for the year (RFC 5280, section 4.1.2.5.1).
        century = "19" if moment >= "50" else "20"
        return century + moment

    @cached_property
    def public_key(self) -> bytes:
        """The normalized public key."""
        return normalize_public_key(self._fields.subject_public_key_info)

    @property
    def is_for_pss(self) -> bool:
        """Whether it is for an RSA key that makes RSASSA-PSS signatures only (RFC 4055)."""
        algorithm_identifier, *_ = items(self._fields.subject_public_key_info)
        algorithm, *_parameters = items(algorithm_identifier)
        return bool(algorithm == RSASSA_PSS)


@lru_cache
def parse_certificate(der: bytes) -> Certificate:
    """Parse a certificate, cached because a file may hold many copies.

    Raises:
        ValueError: if it is damaged.
    """
    length = length_of(der)
    if length is None:
        certificate = Certificate(to_der(der))
    else:
        certificate = Certificate(der[:length])

    # Read the lazy fields now, so that damage shows here.
    try:
        _ = certificate.issuer, certificate.subject, certificate.expiry, certificate.public_key
    except (IndexError, TypeError) as error:
        raise ValueError from error
    return certificate


def normalize_public_key(public_key: bytes) -> bytes:
    """Re-encode a SubjectPublicKeyInfo, so that equal keys have equal bytes."""
    try:
        key = load_der_public_key(public_key)
        return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    except ValueError, UnsupportedAlgorithm:
        return public_key


def by_subject(certificates: Iterable[Certificate]) -> Mapping[Name, Sequence[Certificate]]:
    """Group certificates by subject."""
    found: dict[Name, list[Certificate]] = {}
    for certificate in dict.fromkeys(certificates):
        found.setdefault(certificate.subject, []).append(certificate)
    return found


def chain_from(leaf: Certificate, issuers: Mapping[Name, Sequence[Certificate]]) -> tuple[Certificate, ...]:
    """Build a chain by following issuer names, as the JDK does.

    Among issuers with the same name, prefer the one that signed, then one whose own issuer is present, then the one
    that expires last.
    """
    chain = [leaf]
    visited = {leaf.subject}
    while (name := chain[-1].issuer) not in visited and name in issuers:
        visited.add(name)
        found = issuers[name]
        if len(found) > 1:
            found = _signers(chain[-1], found) or found
        chain.append(max(found, key=lambda issuer: (issuer.issuer in issuers, issuer.expiry)))
    return tuple(chain)


def _signers(certificate: Certificate, issuers: Sequence[Certificate]) -> list[Certificate]:
    """Return the issuers whose key has signed a certificate. Without a JDK, which reads old ones too, none is known."""
    from bridge.jvm import keystores  # JPype is slow to load
    from bridge.jvm.jdk import NoJdk

    try:
        return [issuer for issuer in issuers if keystores.is_signed_by(certificate.der, issuer.der)]
    except NoJdk:
        return []
