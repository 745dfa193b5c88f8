"""The test CA that certifies the key pairs of ``hsmbridge.properties``."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import cast

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.asymmetric.types import CertificatePublicKeyTypes
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from bridge.ca.alternative_names import subject_name, subject_names
from bridge.ca.certificates import Issuer
from bridge.ca.identity import Identity
from bridge.ca.subjects import MAX_COMMON_NAME_BYTES, parse_subject
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.material import PublicKey

# A test dials a server whose CA's name begins with "hsmbridge", so this one's must not.
_TITLE = "Test CA of hsmbridge"

_PURPOSES = (
    ExtendedKeyUsageOID.SERVER_AUTH,
    ExtendedKeyUsageOID.CLIENT_AUTH,
    ExtendedKeyUsageOID.CODE_SIGNING,
    ExtendedKeyUsageOID.EMAIL_PROTECTION,
)


def parse_identity(subject: str, hosts: Sequence[str]) -> Identity:
    """Parse a subject such as ``CN=a, O=Example, Inc.`` or ``/O=Example/CN=a``, and the names or addresses of hosts.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a certificate cannot have them.
    """
    return Identity(parse_subject(subject) if subject else None, tuple(map(_host, hosts)))


def _host(text: str) -> x509.GeneralName:
    host = re.sub("(?i)^(dns|ip):", "", text)  # as keytool and OpenSSL have it
    try:
        name = subject_name(host.removeprefix("*."))
    except HsmError:
        # The text is not shown, because a password may have slipped into it.
        message = "Each of the names is the name or the address of a host, without a port."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message) from None
    return x509.DNSName(host.lower()) if host.startswith("*.") else name


class KeyAuthority:
    """A new CA, whose private key is never stored. ``certificate`` is in DER."""

    def __init__(self) -> None:
        self._issuer = Issuer.new(datetime.now(UTC), _TITLE)
        self.certificate = self._issuer.certificate.public_bytes(Encoding.DER)

    def certify(self, label: str, key: PublicKey, identity: Identity) -> bytes:
        """Return a certificate in DER, for signatures and for both sides of TLS."""
        common_name = label.encode()[:MAX_COMMON_NAME_BYTES].decode(errors="ignore")
        subject = identity.subject or x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])
        names = x509.SubjectAlternativeName(dict.fromkeys([*subject_names(()), *identity.names]))
        usage = x509.KeyUsage(
            digital_signature=True,
            content_commitment=True,
            key_encipherment=isinstance(key, rsa.RSAPublicKey),
            data_encipherment=False,
            key_agreement=isinstance(key, ec.EllipticCurvePublicKey),
            key_cert_sign=False,
            crl_sign=False,
            encipher_only=False,
            decipher_only=False,
        )

        extensions = [x509.ExtendedKeyUsage(_PURPOSES), names]
        public = cast(CertificatePublicKeyTypes, key)
        return self._issuer.sign(subject, public, datetime.now(UTC), usage, extensions).public_bytes(Encoding.DER)
