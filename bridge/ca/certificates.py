"""Build and sign the certificates of the private CA, with EC P-256 keys; it reads no clock and no file."""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.types import CertificatePublicKeyTypes, PrivateKeyTypes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

_CA_LIFE = timedelta(days=3652)
_LEAF_LIFE = timedelta(days=825)
_SKEW = timedelta(minutes=5)  # for hosts whose clock is behind


@dataclass(frozen=True)
class Issuer:
    """A CA with its key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @classmethod
    def new(cls, now: datetime, title: str = "hsmbridge CA") -> Issuer:
        """Create a CA that is valid for ten years; its name begins with the title."""
        key = new_key()
        # Clients could mistake two CAs of one name for each other.
        name = f"{title} {secrets.token_hex(4)}"
        builder = _certificate(_common_name(name), key.public_key(), now, now + _CA_LIFE, _usage(ca=True))
        certificate = builder.issuer_name(_common_name(name)).sign(key, SHA256())
        return cls(certificate, key)

    def issue(
        self, name: str, key: ec.EllipticCurvePublicKey, now: datetime, hosts: x509.SubjectAlternativeName | None = None
    ) -> x509.Certificate:
        """Sign a client certificate, or a server certificate if there are ``hosts``."""
        extensions: list[x509.ExtensionType] = [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])]
        if hosts:
            extensions = [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), hosts]
        return self.sign(_common_name(name), key, now, _usage(ca=False), extensions)

    def sign(
        self,
        subject: x509.Name,
        key: CertificatePublicKeyTypes,
        now: datetime,
        usage: x509.KeyUsage,
        extensions: Iterable[x509.ExtensionType],
    ) -> x509.Certificate:
        """Sign a certificate for a key of any type; the further extensions are not critical."""
        # OpenSSL would blame the wrong certificate, if one were valid for longer than its CA.
        end = min(now + _LEAF_LIFE, self.certificate.not_valid_after_utc)

        builder = _certificate(subject, key, now, end, usage).issuer_name(self.certificate.subject)
        for extension in (self._identifier(), *extensions):
            builder = builder.add_extension(extension, critical=False)
        return builder.sign(self.key, SHA256())

    def revocations(
        self, old: x509.CertificateRevocationList | None, serials: Iterable[int], now: datetime
    ) -> x509.CertificateRevocationList:
        """Sign a revocation list with the entries of the old one and new serial numbers."""
        number = 1
        if old is not None:
            number += old.extensions.get_extension_for_class(x509.CRLNumber).value.crl_number

        builder = (
            x509.CertificateRevocationListBuilder()
            .issuer_name(self.certificate.subject)
            .last_update(now - _SKEW)
            # The daemon reads only this file, so the list stays valid until it is replaced.
            .next_update(self.certificate.not_valid_after_utc)
            .add_extension(x509.CRLNumber(number), critical=False)
            .add_extension(self._identifier(), critical=False)
        )

        for entry in old or ():
            builder = builder.add_revoked_certificate(entry)
        for serial in serials:
            entry = x509.RevokedCertificateBuilder().serial_number(serial).revocation_date(now).build()
            builder = builder.add_revoked_certificate(entry)
        return builder.sign(self.key, SHA256())

    def _identifier(self) -> x509.AuthorityKeyIdentifier:
        return x509.AuthorityKeyIdentifier.from_issuer_public_key(self.key.public_key())


def new_key() -> ec.EllipticCurvePrivateKey:
    """Generate an EC P-256 key."""
    return ec.generate_private_key(ec.SECP256R1())


def private_pem(key: PrivateKeyTypes) -> bytes:
    """Return a private key in PKCS#8, PEM."""
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def _usage(*, ca: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not ca,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=ca,
        crl_sign=ca,
        encipher_only=False,
        decipher_only=False,
    )


def _certificate(
    subject: x509.Name, key: CertificatePublicKeyTypes, now: datetime, end: datetime, usage: x509.KeyUsage
) -> x509.CertificateBuilder:
    ca = usage.key_cert_sign
    path_length = 0 if ca else None
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _SKEW)
        .not_valid_after(end)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(x509.BasicConstraints(ca=ca, path_length=path_length), critical=True)
        .add_extension(usage, critical=True)
    )


def _common_name(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
