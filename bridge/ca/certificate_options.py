"""What a line of ``hsmbridge.properties`` asks of a certificate."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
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
        not_before, not_after: a time, or a span from the moment when the certificate is issued.
    """

    subject: x509.Name | None = None
    names: Sequence[x509.GeneralName] = ()
    purposes: Sequence[str] = ()
    issuer: str = ""
    not_before: datetime | timedelta | None = None
    not_after: datetime | timedelta | None = None

    @property
    def is_ca(self) -> bool:
        """Whether the key may issue certificates."""
        return CA in self.purposes

    def dates(self, now: datetime) -> tuple[datetime | None, datetime | None]:
        """Return the first and the last moment of a certificate that is issued now, as far as the line has them."""
        start = None if self.not_before is None else time_of(self.not_before, now)
        end = None if self.not_after is None else time_of(self.not_after, now)
        return start, end

    def updated(self, other: CertificateOptions) -> CertificateOptions:
        """Return these options with those of another line, whose names are added, and whose other options win."""
        given = {name: value for name, value in other._asdict().items() if value not in (None, (), "")}
        return self._replace(**given)._replace(names=(*self.names, *other.names))


DEFAULT_OPTIONS = CertificateOptions()


def time_of(moment: datetime | timedelta, now: datetime) -> datetime:
    """Return the time that an option stands for, in whole seconds."""
    if isinstance(moment, timedelta):
        return (now + moment).replace(microsecond=0)
    return moment
