"""What a line of ``hsmbridge.properties`` asks of a certificate."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from cryptography import x509

CA = "ca"
"""The one purpose that is no extended key usage."""

# RFC 5280, section 4.2.1.12
PURPOSES = {
    CA: CA,
    "serverAuth": "1.3.6.1.5.5.7.3.1",
    "clientAuth": "1.3.6.1.5.5.7.3.2",
    "codeSigning": "1.3.6.1.5.5.7.3.3",
    "emailProtection": "1.3.6.1.5.5.7.3.4",
    "timeStamping": "1.3.6.1.5.5.7.3.8",
    "OCSPSigning": "1.3.6.1.5.5.7.3.9",
}
"""By their names in keytool and OpenSSL."""


class CertificateOptions(NamedTuple):
    """The options of a line. One that the line lacks is empty.

    Attributes:
        names: the subject alternative names.
        purposes: object identifiers of extended key usages, and :data:`CA`.
        issuer: the label of the pair that signs the certificate in place of the test CA; it may be its own.
    """

    subject: x509.Name | None = None
    names: Sequence[x509.GeneralName] = ()
    purposes: Sequence[str] = ()
    issuer: str = ""
    not_before: datetime | None = None
    not_after: datetime | None = None

    @property
    def is_ca(self) -> bool:
        """Whether the key may issue certificates."""
        return CA in self.purposes

    def updated(self, other: CertificateOptions) -> CertificateOptions:
        """Return these options with those of another line, whose names are added, and whose other options win."""
        given = {name: value for name, value in other._asdict().items() if value}
        return self._replace(**given)._replace(names=(*self.names, *other.names))


DEFAULT_OPTIONS = CertificateOptions()
