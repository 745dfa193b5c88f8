"""The certificates of the key pairs of ``hsmbridge.properties``, and the test CA that issues most of them."""

from __future__ import annotations

import warnings
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, cast

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes, CertificatePublicKeyTypes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from bridge.ca.alternative_names import subject_names
from bridge.ca.certificate_options import CA, PURPOSES, CertificateOptions
from bridge.ca.certificates import (
    CA_LIFE,
    LEAF_LIFE,
    Validity,
    common_name,
    key_usage,
    new_builder,
    new_key,
    root_builder,
)
from bridge.engine.keys.material import PrivateKey
from bridge.system import real_time

# A test dials a server whose CA's name begins with "hsmbridge", so this one's must not.
_TITLE = "Test CA of hsmbridge"

_DEFAULT_PURPOSES = tuple(PURPOSES[name] for name in ("serverAuth", "clientAuth", "codeSigning", "emailProtection"))
_MAX_COMMON_NAME_BYTES = 64  # RFC 5280, appendix A.1
_LAST_MOMENT = datetime(9999, 12, 31, 23, 59, 59, tzinfo=UTC)  # RFC 5280, section 4.1.2.5
_RSA_BITS = 2048
_RSA_EXPONENT = 65537


@dataclass(frozen=True)
class Signer:
    """A private key, with the subject and the key identifier by which its certificates name it."""

    key: PrivateKey = field(repr=False)
    subject: x509.Name
    identifier: bytes

    @classmethod
    def of(cls, key: PrivateKey, certificate: bytes) -> Signer:
        """Return the signer of a key that has a certificate, in DER.

        Raises:
            ValueError: if the certificate is not that of a CA.
        """
        _, subject, extensions = _parsed(certificate)
        if not _is_of_ca(extensions):
            raise ValueError("not a CA")

        identifier = extensions.get(x509.SubjectKeyIdentifier)
        if isinstance(identifier, x509.SubjectKeyIdentifier):
            return cls(key, subject, identifier.digest)
        return cls(key, subject, _identifier(key))

    def sign(self, builder: x509.CertificateBuilder) -> bytes:
        """Return a certificate in DER."""
        identifier = x509.AuthorityKeyIdentifier(self.identifier, None, None)
        builder = builder.issuer_name(self.subject).add_extension(identifier, critical=False)

        digest = SHA256() if isinstance(self.key, rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) else None
        return builder.sign(cast(CertificateIssuerPrivateKeyTypes, self.key), digest).public_bytes(Encoding.DER)


class KeyAuthority:
    """A new test CA, whose private key is never stored.

    Attributes:
        certificate: in DER.
        signer: it signs the certificates that name no other issuer.
    """

    def __init__(self, requests: Sequence[CertificateOptions], *, is_rsa: bool) -> None:
        """Create a CA whose dates and path length allow all the ``requests``."""
        now = real_time.now()
        spans = [Validity.of(now, CA_LIFE), *(_validity(each, Validity.of(now, LEAF_LIFE)) for each in requests)]
        self._validity = Validity(min(each.start for each in spans), max(each.end for each in spans))

        key = rsa.generate_private_key(_RSA_EXPONENT, _RSA_BITS) if is_rsa else new_key()
        path_length = None if any(each.is_ca for each in requests) else 0
        certificate = root_builder(_TITLE, key.public_key(), self._validity, path_length).sign(key, SHA256())

        self.certificate = certificate.public_bytes(Encoding.DER)
        self.signer = Signer(key, certificate.subject, _identifier(key))

    def certify(self, label: str, key: PrivateKey, options: CertificateOptions, issuer: Signer | None) -> bytes:
        """Return the certificate of a pair in DER; without an issuer, it signs that itself.

        A CA without dates of its own has those of the test CA, so that it is valid whenever its certificates are.
        """
        subject = _subject(label, options)
        usual = self._validity if options.is_ca else Validity.of(real_time.now(), LEAF_LIFE)
        purposes = options.purposes or _DEFAULT_PURPOSES

        public = cast(CertificatePublicKeyTypes, key.public_key())
        builder = new_builder(subject, public, _validity(options, usual), _key_usage(key, purposes), path_length=None)
        if extended := [x509.ObjectIdentifier(each) for each in purposes if each != CA]:
            # RFC 3161, section 2.3
            builder = builder.add_extension(x509.ExtendedKeyUsage(extended), PURPOSES["timeStamping"] in purposes)

        if names := _names(options):
            builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)

        return (issuer or Signer(key, subject, _identifier(key))).sign(builder)


def _subject(label: str, options: CertificateOptions) -> x509.Name:
    return options.subject or common_name(label.encode()[:_MAX_COMMON_NAME_BYTES].decode(errors="ignore"))


def _names(options: CertificateOptions) -> list[x509.GeneralName]:
    local = subject_names(()) if PURPOSES["serverAuth"] in (options.purposes or _DEFAULT_PURPOSES) else ()
    return list(dict.fromkeys([*local, *options.names]))


def differences_from(der: bytes, label: str, options: CertificateOptions) -> list[str]:
    """Return clauses on how a pair's certificate differs from its options, except in its issuer.

    A date such as +30d has moved since, so it only says whether the certificate should have expired.
    """
    try:
        certificate, subject, extensions = _parsed(der)
    except ValueError:
        return ["is not one that hsmbridge issues"]

    purposes = {each.dotted_string for each in extensions.get(x509.ExtendedKeyUsage, ())}
    if _is_of_ca(extensions):
        purposes.add(CA)

    now = real_time.now()
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    _, wanted_end = options.dates(now)
    checks = {
        f"has the subject {subject.rfc4514_string()}": subject != _subject(label, options),
        "has other names": set(extensions.get(x509.SubjectAlternativeName, ())) != set(_names(options)),
        "has other purposes": purposes != set(options.purposes or _DEFAULT_PURPOSES),
        f"begins at {start:%Y-%m-%dT%H:%MZ}": isinstance(options.not_before, datetime) and start != options.not_before,
        f"ends at {end:%Y-%m-%dT%H:%MZ}": (
            end != wanted_end
            if isinstance(options.not_after, datetime)
            else (end <= now) != (wanted_end is not None and wanted_end <= now)
        ),
    }
    return [clause for clause, differs in checks.items() if differs]


def _parsed(der: bytes) -> tuple[x509.Certificate, x509.Name, dict[type, Any]]:
    """Return a certificate with its subject, and its extensions by their types."""
    with warnings.catch_warnings(action="ignore"):  # of what keytool allows, such as C=Unknown
        parsed = x509.load_der_x509_certificate(der)
        return parsed, parsed.subject, {type(each.value): each.value for each in parsed.extensions}


def _is_of_ca(extensions: Mapping[type, Any]) -> bool:
    return x509.BasicConstraints in extensions and bool(extensions[x509.BasicConstraints].ca)


def is_test_ca(subject: bytes) -> bool:
    """Return whether a subject, in DER, is that of a test CA."""
    return _TITLE.encode() in subject


def _identifier(key: PrivateKey) -> bytes:
    return x509.SubjectKeyIdentifier.from_public_key(cast(CertificatePublicKeyTypes, key.public_key())).digest


def _validity(options: CertificateOptions, usual: Validity) -> Validity:
    """Return the dates of a line. One that it lacks is the usual one, unless that does not fit the other."""
    start, end = options.dates(real_time.now())
    start = start or usual.start
    end = end or max(usual.end, min(start, _LAST_MOMENT - LEAF_LIFE) + LEAF_LIFE)
    if options.not_before is None and end <= start:
        start = end - LEAF_LIFE
    return Validity(start, end)


def _key_usage(key: PrivateKey, purposes: Sequence[str]) -> x509.KeyUsage:
    """Return all that the key can do. OpenSSL refuses a timestamp authority that may do more than sign."""
    is_ca = CA in purposes
    may_encrypt = not set(purposes) <= {CA, PURPOSES["timeStamping"]}
    return key_usage(
        digital_signature=True,
        content_commitment=True,
        # The JDK's Cipher wants the first for wrapping with a certificate, and the second for encrypting.
        key_encipherment=may_encrypt and isinstance(key, rsa.RSAPrivateKey),
        data_encipherment=may_encrypt and isinstance(key, rsa.RSAPrivateKey),
        key_agreement=may_encrypt and isinstance(key, ec.EllipticCurvePrivateKey),
        key_cert_sign=is_ca,
        crl_sign=is_ca,
    )
