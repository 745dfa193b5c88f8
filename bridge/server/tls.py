"""TLS 1.3 of the daemon, for clients that show a certificate.

That is one which our own CA gave and did not take back, or one of an authority that the HSM trusts. A cluster that has
a certificate of its own, signed by its customer's CA, needs none as long as it does not enforce mutual TLS.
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
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature

from bridge.contract.wire import MalformedFrame
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.settings import TrustAnchor
from bridge.server.peer_identity import STRANGER, identity_of_certificate
from bridge.store.certificate_files import CA, CERTIFICATE, KEY, REVOKED, SERVER, SERVER_KEY
from bridge.store.files import require_private

_log = logging.getLogger(__name__)

Anchors = Callable[[], Sequence[TrustAnchor]]


def server_context(certs: Path, anchors: Anchors = lambda: ()) -> ssl.SSLContext:
    """Make the server's context from the folder of ``hsmbridge certs create``.

    The context notices when its files or the HSM's trust anchors change. So the next handshake refuses a revoked
    certificate, or shows a renewed one, without a restart. Raises ``TOKEN_NOT_PRESENT`` if a file is missing,
    unreadable or unusable.
    """
    paths = [certs / name for name in (CA, SERVER, SERVER_KEY, REVOKED)]
    remedy = "move that folder away and make it anew with `hsmbridge certs create`"
    return _Files(paths, anchors, _of_authority, remedy).current()


def cluster_context(identity: Path, anchors: Anchors) -> ssl.SSLContext:
    """Make the context of a cluster that has its own certificate; the files in ``identity`` may come later."""
    context = _Context(ssl.PROTOCOL_TLS_SERVER)
    paths = [identity / CERTIFICATE, identity / KEY]
    context.files = _Files(paths, anchors, _of_cluster, "bring it back from a backup")
    return context


def https_context(certificate: Path, key: Path, clients: Path | None = None) -> ssl.SSLContext:
    """Make the context of an HTTPS server from PEM files; it reloads them and raises as :func:`server_context` does.

    ``certificate`` has the server's, and those between it and its CA. Every client must show a certificate of the CAs
    in ``clients``, unless that is None.
    """
    paths = [certificate, key, *filter(None, [clients])]
    return _Files(paths, lambda: (), _of_https, "give others").current()


def wrapped(context: ssl.SSLContext, accepted: socket.socket) -> ssl.SSLSocket:
    """Return the server's side of a connection, before the handshake, with the newest version of the context."""
    # A connection checks certificates as its first context says. If its files cannot be read, the handshake refuses
    # the client and logs why.
    if isinstance(context, _Context):
        with suppress(HsmError):
            context = context.files.current()
    return context.wrap_socket(accepted, server_side=True, do_handshake_on_connect=False)


def shake_hands(connection: ssl.SSLSocket) -> bytes:
    """Begin TLS, and return who the peer is.

    Raises Malformed if the peer does not speak TLS, or shows no certificate that lets it in. Raises OSError if it has
    ended the connection, as some do who only look whether there is a server.
    """
    try:
        connection.do_handshake()
    except (ssl.SSLEOFError, ssl.SSLZeroReturnError):
        raise
    except ssl.SSLError as error:
        # Errors about a certificate have a field of their own.
        why = getattr(error, "verify_message", None) or error.reason or "the peer ended it"
        raise MalformedFrame(f"TLS failed: {why}.") from None
    context, shown = connection.context, connection.getpeercert(binary_form=True)
    if not shown:
        return STRANGER
    if isinstance(context, _Context) and context.revokes(x509.load_der_x509_certificate(shown)):
        raise MalformedFrame("TLS failed: certificate revoked.")
    return identity_of_certificate(hashlib.sha256(shown).digest())


class _Context(ssl.SSLContext):
    """A context that knows its files, and which certificates our own CA revoked.

    OpenSSL wants a revocation list for every CA or for none, and we have none for the trust anchors.
    """

    files: _Files
    ca: x509.Certificate
    revoked: x509.CertificateRevocationList | None = None

    def revokes(self, certificate: x509.Certificate) -> bool:
        """Tell whether our own CA issued a certificate and revoked it."""
        if not self.revoked or self.revoked.get_revoked_certificate_by_serial_number(certificate.serial_number) is None:
            return False
        try:
            certificate.verify_directly_issued_by(self.ca)
        except (ValueError, TypeError, InvalidSignature):
            return False
        return True


@dataclass
class _Files:
    """The files of a context; makes a new context when they or the HSM's trust anchors have changed."""

    paths: Sequence[Path]
    anchors: Anchors
    read: Callable[..., _Context]
    """Makes the context; takes the anchors, and then the paths."""
    remedy: str
    _seen: object = None
    _context: _Context | None = None

    def current(self) -> _Context:
        try:
            anchors = self.anchors()
            seen = [(stat.st_ino, stat.st_mtime_ns, stat.st_size) for stat in map(Path.stat, self.paths)], anchors
            if self._context is None or seen != self._seen:
                context = self.read(anchors, *self.paths)
                context.files = self
                context.sni_callback = self._choose
                self._context, self._seen = context, seen
            return self._context
        except FileNotFoundError as error:
            message = f"There is no file {error.filename}: make the certificates with `hsmbridge certs create`."
        except (ssl.SSLError, ValueError) as error:
            reason = (isinstance(error, ssl.SSLError) and error.reason) or "unreadable"
            message = f"The certificates in {self.paths[0].parent} cannot be used ({reason}): {self.remedy}."
        except OSError as error:
            message = f"{error.filename or self.paths[0].parent} cannot be read ({error.strerror})."
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)

    def _choose(self, connection: ssl.SSLObject, _name: str | None, _context: ssl.SSLContext) -> int | None:
        # OpenSSL calls this for every handshake, whether the client names a server or not.
        try:
            connection.context = self.current()
        except HsmError as error:
            _log.error("TLS refused", extra={"reason": error.message})
            return ssl.ALERT_DESCRIPTION_INTERNAL_ERROR
        return None


def _of_cluster(anchors: Sequence[TrustAnchor], certificate: Path, key: Path) -> _Context:
    """Return a context for clients that need no certificate."""
    context = _new_context(certificate, key)
    if anchors:
        context.verify_mode = ssl.CERT_OPTIONAL
        _trust(context, anchors)
    return context


def _of_authority(anchors: Sequence[TrustAnchor], ca: Path, server: Path, server_key: Path, revoked: Path) -> _Context:
    """Return a context for the clients of our own CA and of the trust anchors."""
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


def _of_https(_anchors: Sequence[TrustAnchor], certificate: Path, key: Path, clients: Path | None = None) -> _Context:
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
    """Return a context with the server's certificate and key; :meth:`_Files.current` explains its errors."""
    require_private(key)
    context = _Context(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    # A resumed session would skip the check for revoked certificates.
    context.num_tickets = 0
    context.options |= ssl.OP_NO_TICKET | ssl.OP_NO_COMPRESSION | ssl.OP_NO_RENEGOTIATION
    # When a daemon stops, it reads no more. Clients are to see a clean end then, and no alert.
    context.options |= ssl.OP_IGNORE_UNEXPECTED_EOF
    context.load_cert_chain(certificate, key)
    return context
