"""Subject alternative names, for the daemon's certificates and for ``hsmbridge certificate``."""

import re
from collections.abc import Sequence
from ipaddress import ip_address

from cryptography import x509

from bridge.engine.errors import HsmError, ReturnCode

_LOCAL = ("localhost", "127.0.0.1", "::1")
_HOST = re.compile(r"(?=.{1,253}\Z)[A-Za-z0-9_]([A-Za-z0-9_-]{0,62})(\.[A-Za-z0-9_][A-Za-z0-9_-]{0,62})*")


def subject_names(hosts: Sequence[str]) -> x509.SubjectAlternativeName:
    """Return the names of a server: localhost, 127.0.0.1, ::1 and the hosts.

    Raises:
        HsmError: like :func:`subject_name`.
    """
    return x509.SubjectAlternativeName([subject_name(host) for host in dict.fromkeys((*_LOCAL, *hosts))])


def subject_name(host: str) -> x509.GeneralName:
    """Return a host as a name for a certificate.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` unless it is a name or an address.
    """
    try:
        return x509.IPAddress(ip_address(host))
    except ValueError:
        if _HOST.fullmatch(host):
            return x509.DNSName(host.lower())
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"{host!r} is neither the name nor the address of a host: give it without a port."
        ) from None
