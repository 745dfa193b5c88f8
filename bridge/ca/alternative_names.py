"""Subject alternative names, for the daemon, for ``hsmbridge certificate`` and for declared keys."""

import re
from collections.abc import Sequence
from ipaddress import ip_address

from cryptography import x509

from bridge.engine.errors import HsmError, ReturnCode

_LOCAL = ("localhost", "127.0.0.1", "::1")
_HOST = re.compile(r"(?=.{1,253}\Z)[A-Za-z0-9_]([A-Za-z0-9_-]{0,62})(\.[A-Za-z0-9_][A-Za-z0-9_-]{0,62})*")
_SCHEME = "[a-z][a-z0-9+.-]*"
_OF_A_URI = r"(?:[\w.~:/?#\[\]@!$&'()*+;=-]|%[0-9a-f]{2})"  # RFC 3986, section 2
_URI = re.compile(rf"(?i)(?:uri:|(?=urn:|mailto:|{_SCHEME}://))({_SCHEME}:{_OF_A_URI}+)", re.ASCII)
_EMAIL = re.compile(r"(?i)(?:email:)?([\w.!#$%&'*+/?^`{|}~-]+@(?:[\w-]+\.)*[\w-]+)", re.ASCII)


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


def any_name(text: str) -> x509.GeneralName:
    """Return a host, a wildcard, a URI or an e-mail address, which may have its type in front, as in keytool.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for anything else. The text is not shown, because it may have a password.
    """
    if uri := _URI.fullmatch(text):
        return x509.UniformResourceIdentifier(uri[1])
    if email := _EMAIL.fullmatch(text):
        return x509.RFC822Name(email[1])

    host = re.sub("(?i)^(dns|ip):", "", text)
    try:
        name = subject_name(host.removeprefix("*."))
    except HsmError:
        message = "Each of the names is a host without a port, a URI or an e-mail address, in ASCII."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message) from None
    return x509.DNSName(host.lower()) if host.startswith("*.") else name
