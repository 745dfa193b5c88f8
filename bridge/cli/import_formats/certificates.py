"""X.509 certificates as files hold them, and which of them issued which.

``cryptography`` refuses certificates that the JDK and OpenSSL read, such as those of old Java versions. Here a
certificate stays the bytes that it is, and only what links it to others is looked at.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.der import RSA_ALGORITHMS, items, length_of, octets, to_der


@dataclass(frozen=True)
class Certificate:
    """One certificate, equal to others with the same bytes."""

    der: bytes

    @cached_property
    def _fields(self) -> list[bytes]:
        """Those behind the serial number: algorithm, issuer, validity, subject, public key."""
        fields = items(items(self.der)[0])
        # Certificates of version 1 do not say their version.
        return fields[1 if isinstance(fields[0], int) else 2 :]

    @cached_property
    def issuer(self) -> str:
        """The name of who issued it, in the form in which equal names are equal."""
        return _name(self._fields[1])

    @cached_property
    def subject(self) -> str:
        """The name of whom it is for."""
        return _name(self._fields[3])

    @cached_property
    def ends(self) -> str:
        """When it expires, in a form to compare."""
        end: bytes = items(self._fields[2])[1]
        moment = octets(end).decode("ascii")
        return moment if end[0] == 0x18 else ("19" if moment >= "50" else "20") + moment

    @cached_property
    def public_key(self) -> bytes:
        """Its public key, in the one form of :func:`comparable`."""
        return comparable(self._fields[4])

    @property
    def is_for_pss(self) -> bool:
        """Whether it is for an RSA key that makes RSASSA-PSS signatures only (RFC 4055)."""
        return bool(items(items(self._fields[4])[0])[0] == RSA_ALGORITHMS[1])


@lru_cache
def parsed(der: bytes) -> Certificate:
    """Return a certificate, of which a file may have many copies; raises ValueError if it is damaged."""
    length = length_of(der)
    certificate = Certificate(to_der(der) if length is None else der[:length])
    try:
        _ = certificate.issuer, certificate.subject, certificate.ends, certificate.public_key
    except (IndexError, TypeError) as error:
        raise ValueError from error
    return certificate


def comparable(public_key: bytes) -> bytes:
    """Return a SubjectPublicKeyInfo in the one form that equal keys share, whatever their points and parameters are."""
    try:
        key = load_der_public_key(public_key)
        return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    except (ValueError, UnsupportedAlgorithm):
        return public_key


def by_subject(certificates: Iterable[Certificate]) -> Mapping[str, Sequence[Certificate]]:
    """Return certificates by whom they are for."""
    found: dict[str, list[Certificate]] = {}
    for certificate in dict.fromkeys(certificates):
        found.setdefault(certificate.subject, []).append(certificate)
    return found


def chain_from(leaf: Certificate, issuers: Mapping[str, Sequence[Certificate]]) -> tuple[Certificate, ...]:
    """Follow issuers from a certificate, as far as the others reach.

    Names link them, as in the JDK. Of several with the name, it is one whose key made the signature, rather one whose
    own issuer is there too, and that is valid longest.
    """
    chain, passed = [leaf], {leaf.subject}
    while (name := chain[-1].issuer) not in passed and name in issuers:
        passed.add(name)
        found = issuers[name]
        if len(found) > 1:
            from bridge.jvm import keystores

            found = [issuer for issuer in found if keystores.is_signed_by(chain[-1].der, issuer.der)] or found
        chain.append(max(found, key=lambda issuer: (issuer.issuer in issuers, issuer.ends)))
    return tuple(chain)


def _name(der: bytes | int) -> str:
    if isinstance(der, int):
        raise TypeError  # of a damaged certificate
    # Loaded only now, because it takes as long as the engine.
    from bridge.jvm import keystores

    return keystores.canonical_name(der)
