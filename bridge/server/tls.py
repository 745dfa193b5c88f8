"""The daemon's TLS 1.3, with client certificates.

A client needs an unrevoked certificate from our own CA, or one from a trust anchor of the HSM. A cluster with its own
certificate, signed by the customer's CA, requires none unless it enforces mutual TLS.
"""

from __future__ import annotations

import hashlib
import logging
import socket
import ssl
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from cryptography.exceptions import InvalidSignature

from bridge.contract.protocol_frames import MalformedFrame
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.settings import TrustAnchor
from bridge.server.peer_identity import ANONYMOUS, identity_of_certificate
from bridge.store.disk.layout import CA, CERTIFICATE, KEY, REVOKED, SERVER, SERVER_KEY
from bridge.store.disk.private_files import require_private
from bridge.text import file_bytes

if TYPE_CHECKING:  # it is slow to load, and only a daemon with its own CA needs it
    from cryptography import x509

_log = logging.getLogger(__name__)

Anchors = Callable[[], Sequence[TrustAnchor]]


def server_context(certs: Path, anchors: Anchors = lambda: ()) -> ssl.SSLContext:
    """Create the server's context from the folder of ``hsmbridge certs create``.

    It reloads when its files or the HSM's trust anchors change, so revocations and renewals apply from the next
    handshake.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if a file is missing, unreadable or unusable.
    """
    paths = [certs / name for name in (CA, SERVER, SERVER_KEY, REVOKED)]
    remedy = "move that folder away and recreate it with `hsmbridge certs create`"
    return _Files(paths, anchors, _load_authority, remedy).current()


def cluster_context(identity: Path, anchors: Anchors) -> ssl.SSLContext:
    """Create the context of a cluster with its own certificate; the files in ``identity`` may not exist yet."""
    context = _Context(ssl.PROTOCOL_TLS_SERVER)
    context.files = _Files([identity / CERTIFICATE, identity / KEY], anchors, _load_cluster, "restore it from a backup")
    return context


def https_context(certificate: Path, key: Path, clients: Path | None = None) -> ssl.SSLContext:
    """Create an HTTPS server's context from PEM files; it reloads when they change.

    Args:
        certificate: the server's own, followed by any intermediate CAs.
        clients: the CAs from which every client needs a certificate; None if clients need none.

    Raises:
        HsmError: as :func:`server_context`.
    """
    paths = [certificate, key]
    if clients is not None:
        paths.append(clients)
    return _Files(paths, lambda: (), _load_https, "give others").current()


def wrap_socket(context: ssl.SSLContext, accepted: socket.socket) -> ssl.SSLSocket:
    """Wrap an accepted socket with the newest version of the context, without a handshake."""
    # The first context decides how certificates are verified. If its files are unreadable, the handshake fails.
    if isinstance(context, _Context):
        with suppress(HsmError):
            context = context.files.current()
    return context.wrap_socket(accepted, server_side=True, do_handshake_on_connect=False)


def handshake(connection: ssl.SSLSocket) -> bytes:
    """Do the TLS handshake, and return the peer's identity.

    Raises:
        MalformedFrame: if the peer does not speak TLS, or has no valid certificate.
        OSError: if it closes the connection, as health checks do.
    """
    try:
        connection.do_handshake()
    except ssl.SSLEOFError, ssl.SSLZeroReturnError:
        raise
    except ssl.SSLError as error:
        # Errors about a certificate have a field of their own.
        why = getattr(error, "verify_message", None) or error.reason or "the peer ended it"
        raise MalformedFrame(f"TLS failed: {why}.") from None

    context = connection.context
    certificate = connection.getpeercert(binary_form=True)
    if not certificate:
        return ANONYMOUS
    if isinstance(context, _Context) and context.is_revoked(certificate):
        raise MalformedFrame("TLS failed: certificate revoked.")
    return identity_of_certificate(hashlib.sha256(certificate).digest())


class _Context(ssl.SSLContext):
    """A context with its files and our CA's revocation list; OpenSSL needs such a list for every CA or for none."""

    files: _Files
    ca: x509.Certificate
    revoked: x509.CertificateRevocationList | None = None

    def is_revoked(self, der: bytes) -> bool:
        """Return whether our own CA issued a certificate and revoked it."""
        if not self.revoked:
            return False

        from cryptography import x509

        certificate = x509.load_der_x509_certificate(der)
        if self.revoked.get_revoked_certificate_by_serial_number(certificate.serial_number) is None:
            return False

        try:
            certificate.verify_directly_issued_by(self.ca)
        except ValueError, TypeError, InvalidSignature:
            return False
        return True


@dataclass
class _Files:
    """The files of a context; creates a new context when they or the HSM's trust anchors change."""

    paths: Sequence[Path]
    anchors: Anchors
    read: Callable[..., _Context]  # creates the context from the anchors and the paths
    remedy: str
    _version: object = None
    _context: _Context | None = None

    def current(self) -> _Context:
        """Return the newest context.

        Raises:
            HsmError: ``TOKEN_NOT_PRESENT`` if a file is missing, unreadable or unusable.
        """
        try:
            return self._load_if_changed()
        except FileNotFoundError as error:
            message = f"There is no file {error.filename}: create the certificates with `hsmbridge certs create`."
        except (ssl.SSLError, ValueError) as error:
            reason = "unreadable"
            if isinstance(error, ssl.SSLError) and error.reason:
                reason = error.reason
            message = f"The certificates in {self.paths[0].parent} cannot be used ({reason}): {self.remedy}."
        except OSError as error:
            message = f"{error.filename or self.paths[0].parent} cannot be read ({error.strerror})."
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)

    def _load_if_changed(self) -> _Context:
        anchors = self.anchors()
        stamps = [(stat.st_ino, stat.st_mtime_ns, stat.st_size) for stat in map(Path.stat, self.paths)]
        version = (stamps, anchors)
        if self._context is not None and version == self._version:
            return self._context

        for path in self.paths:
            _require_size(path)
        context = self.read(anchors, *self.paths)
        context.files = self
        context.sni_callback = self._select_context

        self._context = context
        self._version = version
        return self._context

    def _select_context(self, connection: ssl.SSLObject, _name: str | None, _context: ssl.SSLContext) -> int | None:
        # OpenSSL calls this for every handshake, whether the client names a server or not.
        try:
            connection.context = self.current()
        except HsmError as error:
            _log.error("TLS refused", extra={"reason": error.message})
            return ssl.ALERT_DESCRIPTION_INTERNAL_ERROR
        return None


def _load_cluster(anchors: Sequence[TrustAnchor], certificate: Path, key: Path) -> _Context:
    """Create a context in which a client certificate is optional."""
    context = _new_context(certificate, key)
    if anchors:
        context.verify_mode = ssl.CERT_OPTIONAL
        _trust(context, anchors)
    return context


def _load_authority(
    anchors: Sequence[TrustAnchor], ca: Path, server: Path, server_key: Path, revoked: Path
) -> _Context:
    """Create a context for the clients of our own CA and of the trust anchors."""
    from cryptography import x509

    context = _new_context(server, server_key)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(ca)
    context.ca = x509.load_pem_x509_certificate(ca.read_bytes())
    context.revoked = x509.load_pem_x509_crl(revoked.read_bytes())

    if not anchors:
        context.verify_flags |= ssl.VERIFY_X509_STRICT | ssl.VERIFY_CRL_CHECK_LEAF
        context.load_verify_locations(revoked)
        return context

    key: Any = context.ca.public_key()
    if not context.revoked.is_signature_valid(key):
        raise ValueError("somebody else signed the list of revoked certificates")
    _trust(context, anchors)
    return context


def _require_size(path: Path) -> None:
    """Raise OSError for a file beyond the limit. OpenSSL would read all of it, and a device without end."""
    try:
        file_bytes(path)
    except OSError as error:
        error.filename = str(path)
        raise


def _load_https(_anchors: Sequence[TrustAnchor], certificate: Path, key: Path, clients: Path | None = None) -> _Context:
    context = _new_context(certificate, key)
    if clients:
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(clients)
    return context


def _trust(context: _Context, anchors: Sequence[TrustAnchor]) -> None:
    # Certificates of others may lack fields that ours have, and an anchor may be an intermediate CA.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    for anchor in anchors:
        try:
            context.load_verify_locations(cadata=anchor.certificate)
        except ssl.SSLError as error:
            # The clients of other anchors still get in.
            _log.error("a trust anchor cannot be used", extra={"anchor": anchor.reference, "reason": error.reason})


def _new_context(certificate: Path, key: Path) -> _Context:
    require_private(key)

    context = _Context(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_3

    # A resumed session would skip the check for revoked certificates.
    context.num_tickets = 0
    context.options |= ssl.OP_NO_TICKET | ssl.OP_NO_COMPRESSION | ssl.OP_NO_RENEGOTIATION
    # A stopping daemon reads no more; clients should then see a clean end, not an alert.
    # OpenSSL 1.1.1 has no such option, and sends no such alert.
    context.options |= getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)

    context.load_cert_chain(certificate, key)
    return context
