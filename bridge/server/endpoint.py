"""Connect to a daemon, at its Unix domain socket or at its port with TLS 1.3."""

from __future__ import annotations

import os
import socket
import ssl
from codecs import BOM_UTF8
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryFile

from cryptography.x509 import load_der_x509_certificate
from cryptography.x509.oid import ExtensionOID, NameOID

from bridge.engine.errors import HsmError, ReturnCode
from bridge.overriding import override
from bridge.pem import blocks, certificates
from bridge.server.listeners import Address, parse_address
from bridge.server.peer_identity import uid_of
from bridge.store import default_home
from bridge.store.certificate_files import CA
from bridge.store.files import require_private
from bridge.store.home import CERTIFICATES
from bridge.text import base64_bytes, file_bytes, path_setting, setting

UNIX = "unix:"
"""How an endpoint begins that is a Unix domain socket."""

CA_DATA = "HSMBRIDGE_TLS_CA_DATA"
"""The variable that holds the CA's certificate itself, and counts more than ``HSMBRIDGE_TLS_CA``."""

_ROOT = 0

_HSM = "HSM:"
"""How the name in the certificate of a cluster begins."""


def dial(endpoint: str, ca: Path | None, certificate: Path | None, key: Path | None, timeout: float) -> socket.socket:
    """Connect to a daemon; :func:`bridge.server.client.connect` describes the arguments.

    Raises ``ARGUMENTS_BAD``; ``DEVICE_REMOVED`` if nobody answers there, or nobody who can be trusted;
    ``TOKEN_NOT_PRESENT`` if a file of TLS is missing or cannot be used.
    """
    try:
        if endpoint.startswith(UNIX):
            return _unix(Path(endpoint.removeprefix(UNIX)), timeout)
        return _tls(parse_address(endpoint), client_contexts(ca, certificate, key), timeout)
    except ssl.SSLCertVerificationError as error:
        where = f"in {CA_DATA}" if ca is None and setting(CA_DATA) else "with --hsm-ca-cert"
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"The daemon at {endpoint} did not show who it is ({error.verify_message}): name its CA "
            f"{where}, and the host as its certificate does.",
        ) from None
    except OSError as error:
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"No daemon answers at {endpoint} ({reason(error)}): start it with `hsmbridge serve`, or name another.",
        ) from None


def reason(error: OSError) -> str:
    """Return in a few words what happened to a connection."""
    if isinstance(error, TimeoutError):
        return "it took too long"
    if isinstance(error, ssl.SSLError):
        return error.reason or "TLS failed"
    return error.strerror or type(error).__name__


def _unix(path: Path, timeout: float) -> socket.socket:
    for what in (path.absolute().parent, path):
        if what.exists():
            _require_own(what.stat().st_uid, str(what))
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.settimeout(timeout)
        connection.connect(os.fspath(path))
        _require_own(uid_of(connection), f"the daemon at {path}")
    except BaseException:
        connection.close()
        raise
    return connection


def _require_own(uid: int, what: str) -> None:
    """Refuse what belongs to others than this user and root: no password is sent there."""
    if uid not in (os.getuid(), _ROOT):
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"{what} belongs to user {uid}, and this program runs as user {os.getuid()}, so that no password is sent "
            "there: use a home of your own, or a daemon that listens for TLS.",
        )


def _tls(address: Address, contexts: Sequence[ssl.SSLContext], timeout: float) -> socket.socket:
    refusals = {}
    for context in contexts:
        try:
            # wrap_socket takes the descriptor over, so this closes it only after an error.
            with socket.create_connection(address, timeout) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                return context.wrap_socket(connection, server_hostname=address.host)
        except ssl.SSLCertVerificationError as error:
            refusals[context] = error
    # Report the error of the context that checks the host's name: the other may only say "not a cluster".
    raise next(refusals[context] for context in contexts if context.check_hostname)


def client_contexts(ca: Path | None, certificate: Path | None, key: Path | None) -> Sequence[ssl.SSLContext]:
    """Return the contexts of a client, to be tried in turn.

    One is for servers whose certificate names their host, and one for clusters that were initialised with the CA. The
    files, and what is wrong with them, are as for :func:`dial`.
    """
    named = ca or authority_data() or path_setting("HSMBRIDGE_TLS_CA")
    shown = certificate or path_setting("HSMBRIDGE_TLS_CERT"), key or path_setting("HSMBRIDGE_TLS_KEY")
    if named is None and shown == (None, None):
        raise without_certificate()
    files = named or default_home() / CERTIFICATES / CA, *shown
    contexts = _context(*files), _known_by_authority(_context(*files))
    # Clients of clusters seldom have a certificate, and those of other servers always do.
    return contexts if files[1] else contexts[::-1]


def authority_data() -> bytes | None:
    """Return the certificates of :data:`CA_DATA` in DER; None if it is not set. Raises HsmError if it holds none."""
    if not (value := setting(CA_DATA)):
        return None
    try:
        data = value.encode() if "-----" in value else base64_bytes(value)
        data = b"".join(block.content for block in blocks(certificates(data).encode())) or data
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=data)
    except (ssl.SSLError, ValueError):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{CA_DATA} holds no certificate: set it to the CA's certificate in Base64 or PEM, as `hsmbridge aws "
            "login` prints it. The path of a file goes into HSMBRIDGE_TLS_CA.",
        ) from None
    return data


def without_certificate() -> HsmError:
    """Return the refusal of a client that shows no certificate to a daemon that wants one."""
    return HsmError(
        ReturnCode.ARGUMENTS_BAD,
        "A daemon is reached over TLS with a client certificate and its private key: name their files with "
        "--client-cert and --client-key; `hsmbridge certs client` makes them. For a cluster that AWS's interfaces made "
        "its customer's CA is enough: name that with --hsm-ca-cert.",
    )


def shows_certificate(endpoint: str, certificate: Path | None) -> bool:
    """Tell whether a client shows who it is in a way that every daemon takes; the arguments are as for :func:`dial`."""
    return endpoint.startswith(UNIX) or bool(certificate or path_setting("HSMBRIDGE_TLS_CERT"))


def _context(ca: Path | bytes, certificate: Path | None, key: Path | None) -> ssl.SSLContext:
    if (certificate is None) != (key is None):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            "A client certificate goes with its private key: name their files with --client-cert and --client-key; "
            "`hsmbridge certs client` makes them.",
        )
    path = ca
    try:
        trusted = ca if isinstance(ca, bytes) else certificates(file_bytes(ca))
        if not trusted:
            raise ValueError("it holds no certificate")
        context = ssl.create_default_context(cadata=trusted)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        if certificate is None or key is None:
            return context
        path = key
        require_private(key)
        path = certificate
        with _plain(certificate) as plain, _plain(key) as plain_key:
            # OpenSSL would ask on the terminal for the password of an encrypted key.
            context.load_cert_chain(plain, plain_key, password=_no_password)
        return context
    except (OSError, ValueError) as error:
        what = reason(error) if isinstance(error, OSError) else str(error)
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT, f"{path!s} cannot be used ({what}): name a readable file in PEM."
        ) from None


@contextmanager
def _plain(path: Path) -> Iterator[str]:
    """Give the path of a PEM file to OpenSSL; of one in UTF-16 or with a byte-order mark, that of a copy in ASCII."""
    data = file_bytes(path)
    if b"\0" not in data and not data.startswith(BOM_UTF8):
        yield str(path)
        return
    # The copy has no name, so that no private key stays on the disk.
    with TemporaryFile() as copy:
        copy.writelines(block.text.encode() for block in blocks(data))
        copy.seek(0)
        yield f"/dev/fd/{copy.fileno()}"


def _no_password() -> str:
    raise ValueError("its private key has a password")


def _known_by_authority(context: ssl.SSLContext) -> ssl.SSLContext:
    """Have a client's context recognise a cluster by its customer's CA, and not by the name of a host."""
    context.check_hostname = False
    # Such a certificate has no extensions.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.sslsocket_class = _Socket
    context.sslobject_class = _Object
    return context


class _Socket(ssl.SSLSocket):
    @override
    def do_handshake(self, block: bool = False) -> None:
        super().do_handshake(block)
        _require_cluster(self)


class _Object(ssl.SSLObject):
    @override
    def do_handshake(self) -> None:
        super().do_handshake()
        _require_cluster(self)


def _require_cluster(connection: ssl.SSLSocket | ssl.SSLObject) -> None:
    """Refuse a server that is not a cluster: its certificate may be for another host."""
    certificate = load_der_x509_certificate(connection.getpeercert(binary_form=True) or b"")
    names = [str(name.value) for name in certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)]
    named = any(each.oid == ExtensionOID.SUBJECT_ALTERNATIVE_NAME for each in certificate.extensions)
    if named or not any(name.startswith(_HSM) for name in names):
        error = ssl.SSLCertVerificationError("the certificate is not that of a cluster")
        error.verify_message = "certificate of no cluster"
        raise error
