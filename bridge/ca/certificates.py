"""Build and sign the certificates of the private CA, with EC P-256 keys; it reads no clock and no file."""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.types import CertificatePublicKeyTypes, PrivateKeyTypes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

CA_LIFE = timedelta(days=3652)
LEAF_LIFE = timedelta(days=825)
_SKEW = timedelta(minutes=5)  # for hosts whose clock is behind

_USAGES = (
    "digital_signature",
    "content_commitment",
    "key_encipherment",
    "data_encipherment",
    "key_agreement",
    "key_cert_sign",
    "crl_sign",
    "encipher_only",
    "decipher_only",
)


class Validity(NamedTuple):
    """The first and the last moment of a certificate."""

    start: datetime
    end: datetime

    @classmethod
    def of(cls, now: datetime, life: timedelta) -> Validity:
        """Return that of a certificate that is issued now."""
        return cls(now - _SKEW, now + life)


@dataclass(frozen=True)
class Issuer:
    """A CA with its key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @classmethod
    def new(cls, now: datetime, title: str = "hsmbridge CA") -> Issuer:
        """Create a CA that is valid for ten years; its name begins with the title."""
        key = new_key()
        builder = root_builder(title, key.public_key(), Validity.of(now, CA_LIFE), path_length=0)
        return cls(builder.sign(key, SHA256()), key)

    def issue(
        self, name: str, key: ec.EllipticCurvePublicKey, now: datetime, hosts: x509.SubjectAlternativeName | None = None
    ) -> x509.Certificate:
        """Sign a client certificate, or a server certificate if there are ``hosts``."""
        extensions: list[x509.ExtensionType] = [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])]
        if hosts:
            extensions = [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), hosts]

        # OpenSSL would blame the wrong certificate, if one were valid for longer than its CA.
        validity = Validity.of(now, min(LEAF_LIFE, self.certificate.not_valid_after_utc - now))

        builder = new_builder(common_name(name), key, validity, key_usage(digital_signature=True), path_length=None)
        for extension in (self._identifier(), *extensions):
            builder = builder.add_extension(extension, critical=False)
        return builder.issuer_name(self.certificate.subject).sign(self.key, SHA256())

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


def key_usage(**allowed: bool) -> x509.KeyUsage:
    """Return the extension, with false for each usage that is not named."""
    return x509.KeyUsage(**dict.fromkeys(_USAGES, False) | allowed)


def root_builder(
    title: str, key: CertificatePublicKeyTypes, validity: Validity, path_length: int | None
) -> x509.CertificateBuilder:
    """Return the certificate of a root CA, ready to be signed. ``path_length`` limits the CAs below it."""
    # Clients could mistake two CAs of one name for each other.
    name = common_name(f"{title} {secrets.token_hex(4)}")
    return new_builder(name, key, validity, key_usage(key_cert_sign=True, crl_sign=True), path_length).issuer_name(name)


def new_builder(
    subject: x509.Name,
    key: CertificatePublicKeyTypes,
    validity: Validity,
    usage: x509.KeyUsage,
    path_length: int | None,
) -> x509.CertificateBuilder:
    """Return a certificate without its issuer. It is that of a CA if the key may sign certificates."""
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(validity.start)
        .not_valid_after(validity.end)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(x509.BasicConstraints(ca=usage.key_cert_sign, path_length=path_length), critical=True)
        .add_extension(usage, critical=True)
    )


def common_name(name: str) -> x509.Name:
    """Return the subject ``CN=name``."""
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
