"""Connect to a daemon, as a program of its owner or with TLS 1.3."""

from __future__ import annotations

import socket
import ssl
from codecs import BOM_UTF8
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from operator import itemgetter
from pathlib import Path
from typing import override

from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.hsm_address import reachable_address
from bridge.locate.rules import RULES
from bridge.pem import blocks, certificates
from bridge.server.listeners import Address, parse_address
from bridge.server.local_access import connect_locally
from bridge.store import default_home
from bridge.store.disk.layout import CA, CERTIFICATES, CUSTOMER_CA, IDENTITY, clusters_in
from bridge.store.disk.private_files import require_private
from bridge.system import sockets, users
from bridge.system.closing import close_on_error
from bridge.system.path_checks import exists
from bridge.system.temporary_files import secret_copy
from bridge.text import MAX_FILE_BYTES, base64_bytes, file_bytes, path_setting, setting

UNIX = "unix:"
CA_DATA = "HSMBRIDGE_TLS_CA_DATA"
_CA_FILE = "HSMBRIDGE_TLS_CA"

# The errors that the right CA can cause too (OpenSSL's x509_vfy.h).
_NOT_THE_CA = (
    9,  # X509_V_ERR_CERT_NOT_YET_VALID
    10,  # X509_V_ERR_CERT_HAS_EXPIRED
    62,  # X509_V_ERR_HOSTNAME_MISMATCH
    64,  # X509_V_ERR_IP_ADDRESS_MISMATCH
)


class UnusableFile(HsmError):
    """A certificate or key cannot be read; ``reason`` is a clause."""

    def __init__(self, path: Path | None, reason: str) -> None:
        super().__init__(
            ReturnCode.TOKEN_NOT_PRESENT, f"{path} cannot be used ({reason}): name a readable file in PEM."
        )
        self.path = path
        self.reason = reason


class TlsOptionNeeded(HsmError):
    """A refusal whose remedy is an option that names a TLS file. Commands without these options add their own way."""


def dial(endpoint: str, ca: Path | None, certificate: Path | None, key: Path | None, timeout: float) -> socket.socket:
    """Connect to a daemon; :func:`bridge.server.client.connect` describes the arguments.

    Raises:
        HsmError: ``DEVICE_REMOVED`` if no trusted daemon answers; ``TOKEN_NOT_PRESENT`` if a TLS file is unusable;
            ``ARGUMENTS_BAD`` if the address is invalid, or a file that TLS needs is not named.
    """
    try:
        if endpoint.startswith(UNIX):
            return _connect_as_owner(Path(endpoint.removeprefix(UNIX)), timeout)
        return connect_tls(parse_address(endpoint), client_contexts(ca, certificate, key), timeout)
    except ssl.SSLCertVerificationError as error:
        if ca is None and setting(CA_DATA):
            variable = CA_DATA
            where = f"in {CA_DATA}"
            refusal = HsmError
        else:
            variable = _CA_FILE
            where = "with --hsm-ca-cert"
            refusal = TlsOptionNeeded

        if _is_login(endpoint, ca, certificate) and error.verify_code not in _NOT_THE_CA:
            remedy = RULES["error.old_login"] % (endpoint, variable)
            raise HsmError(ReturnCode.DEVICE_REMOVED, f"{remedy}.") from None
        raise refusal(
            ReturnCode.DEVICE_REMOVED,
            f"The daemon at {endpoint} could not be authenticated ({error.verify_message}): "
            f"name its CA {where}, and the host as its certificate does.",
        ) from None
    except OSError as error:
        place = f"{endpoint} ({failure_reason(error)})"
        if _is_login(endpoint, ca, certificate):
            raise HsmError(ReturnCode.DEVICE_REMOVED, f"{RULES['error.stopped_login'] % place}.") from None
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"No daemon answers at {place}: start it with `hsmbridge serve`, or name another.",
        ) from None


def _is_login(endpoint: str, ca: Path | None, certificate: Path | None) -> bool:
    """Return whether the variables name the server and its CA, and no client, as those of ``aws login`` do."""
    is_from_variables = endpoint == setting("HSMBRIDGE_ENDPOINT") and ca in (None, path_setting(_CA_FILE))
    return is_from_variables and not has_client_identity(endpoint, certificate)


def failure_reason(error: OSError) -> str:
    """Describe a connection error in a few words."""
    if isinstance(error, TimeoutError):
        return "it took too long"
    if isinstance(error, ssl.SSLError):
        return error.reason or "TLS failed"
    return error.strerror or type(error).__name__


def _connect_as_owner(path: Path, timeout: float) -> socket.socket:
    for what in (path.absolute().parent, path):
        if exists(what) and not users.has_trusted_owner(what):
            raise _other_users_error(str(what), f"the user {users.owner_name(what)}")

    with close_on_error(connect_locally(path, timeout)) as connection:
        uid = sockets.peer_user(connection)
        if uid not in (sockets.own_user(), 0):
            raise _other_users_error(f"The daemon at {path}", f"user {uid}")
        return connection


def _other_users_error(what: str, owner: str) -> HsmError:
    return HsmError(
        ReturnCode.DEVICE_REMOVED,
        f"{what} belongs to {owner}, and this program runs as {users.user_name()}, so no password is sent there: "
        "use a home of your own, or a daemon that listens for TLS.",
    )


def connect_tls(address: Address, contexts: Sequence[ssl.SSLContext], timeout: float) -> socket.socket:
    """Connect with the first of the contexts that trusts the server.

    Raises:
        OSError: if the server cannot be reached in ``timeout`` seconds, or no context trusts it.
    """
    refusals = []
    for context in contexts:
        try:
            # wrap_socket takes the descriptor over, so this closes it only after an error.
            with sockets.connect_to_port(*reachable_address(*address), timeout) as connection:
                return context.wrap_socket(connection, server_hostname=address.host)
        except ssl.SSLCertVerificationError as error:
            refusals.append((context.check_hostname, error))

    # OpenSSL checks the host's name before the CA's signature, so the context without that check names a foreign CA.
    telling = [(checks_name, error) for checks_name, error in refusals if not isinstance(error, _NoCluster)]
    _, refusal = min(telling, key=itemgetter(0))
    raise refusal


def client_files(
    ca: Path | bytes | None, certificate: Path | None, key: Path | None
) -> tuple[Path | bytes, Path | None, Path | None]:
    """Return these files; for each None, what the variables or the home name.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if no file is named; and as :func:`ca_data`.
    """
    authority = ca or ca_data() or path_setting(_CA_FILE)
    certificate = certificate or path_setting("HSMBRIDGE_TLS_CERT")
    key = key or path_setting("HSMBRIDGE_TLS_KEY")
    if authority is None and certificate is None and key is None:
        raise missing_certificate_error()
    return authority or default_home() / CERTIFICATES / CA, certificate, key


def client_contexts(ca: Path | bytes | None, certificate: Path | None, key: Path | None) -> Sequence[ssl.SSLContext]:
    """Return :func:`contexts_of` the :func:`client_files`; keep the key private.

    Raises:
        HsmError: as those two, and :func:`require_private`.
    """
    authority, certificate, key = client_files(ca, certificate, key)
    if certificate and key:
        with _reading(key):
            require_private(key)
    return contexts_of(authority, certificate, key)


def contexts_of(ca: Path | bytes, certificate: Path | None, key: Path | None) -> Sequence[ssl.SSLContext]:
    """Return two TLS contexts to try in turn: one checks the host name, the other accepts clusters of the CA.

    Args:
        ca: a PEM file, or certificates in DER.

    Raises:
        UnusableFile: if one of the files cannot be read.
        HsmError: ``ARGUMENTS_BAD`` if only one of ``certificate`` and ``key`` is given.
    """
    for_hosts = _context(ca, certificate, key)
    for_clusters = _trust_clusters(_context(ca, certificate, key))

    # Clients of clusters seldom have a certificate; clients of other servers always do.
    if certificate:
        return for_hosts, for_clusters
    return for_clusters, for_hosts


def ca_data() -> bytes | None:
    """Return the certificates of :data:`CA_DATA` in DER; None if it is not set.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it holds none.
    """
    value = setting(CA_DATA)
    if not value:
        return None

    try:
        if "-----" in value:
            data = value.encode()
        else:
            data = base64_bytes(value)
        data = _certificates_in_der(data)
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=data)
    except ssl.SSLError, ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{RULES['error.ca_data'] % CA_DATA}.") from None
    return data


def trusts_home(home: Path) -> bool:
    """Return whether the variables name the CA of a home, or of one of its clusters."""
    try:
        trusted = ca_data() or _read_certificates(path_setting(_CA_FILE))
    except HsmError:
        return False

    files = [home / CERTIFICATES / CA, *(each / IDENTITY / CUSTOMER_CA for each in (home, *clusters_in(home).values()))]
    return any(own in trusted for own in filter(None, map(_read_certificates, files)))


def _read_certificates(file: Path | None) -> bytes:
    """Return the certificates of a file in DER; nothing if it has none."""
    try:
        return _certificates_in_der(file_bytes(file, MAX_FILE_BYTES)) if file else b""
    except OSError, ValueError:
        return b""


def _certificates_in_der(data: bytes) -> bytes:
    """Convert certificates from PEM, and return other data as they are."""
    return b"".join(block.content for block in blocks(certificates(data).encode())) or data


def missing_certificate_error() -> HsmError:
    """Return the error for a client without a certificate at a daemon that requires one."""
    return TlsOptionNeeded(
        ReturnCode.ARGUMENTS_BAD,
        "A daemon is reached over TLS with a client certificate and its private key: "
        "name their files with --client-cert and --client-key; `hsmbridge certs client` makes them. "
        "For a cluster that AWS's interfaces made its customer's CA is enough: name that with --hsm-ca-cert.",
    )


def has_client_identity(endpoint: str, certificate: Path | None) -> bool:
    """Return whether a client uses the local socket or has a certificate; every daemon accepts both."""
    return endpoint.startswith(UNIX) or bool(certificate or path_setting("HSMBRIDGE_TLS_CERT"))


def _context(ca: Path | bytes, certificate: Path | None, key: Path | None) -> ssl.SSLContext:
    if (certificate is None) != (key is None):
        raise TlsOptionNeeded(
            ReturnCode.ARGUMENTS_BAD,
            "A client certificate requires its private key: name their files with --client-cert and --client-key; "
            "`hsmbridge certs client` makes them.",
        )

    if isinstance(ca, bytes):
        with _reading(None):
            context = _context_trusting(ca)
    else:
        with _reading(ca):
            context = _context_trusting(certificates(file_bytes(ca)))
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if certificate is None or key is None:
        return context

    with _reading(key), _ascii_path(key) as plain_key, _reading(certificate), _ascii_path(certificate) as plain:
        # OpenSSL would ask on the terminal for the password of an encrypted key.
        context.load_cert_chain(plain, plain_key, password=_refuse_password)
    return context


def _context_trusting(trusted: str | bytes) -> ssl.SSLContext:
    if not trusted:
        raise ValueError("it holds no certificate")
    return ssl.create_default_context(cadata=trusted)


@contextmanager
def _reading(path: Path | None) -> Iterator[None]:
    """Turn the errors of a block into UnusableFile."""
    try:
        yield
    except OSError as error:
        raise UnusableFile(path, failure_reason(error)) from None
    except ValueError as error:
        raise UnusableFile(path, str(error)) from None


@contextmanager
def _ascii_path(path: Path) -> Iterator[str]:
    """Yield a PEM file's path for OpenSSL, or that of an ASCII copy if it has UTF-16 or a byte-order mark."""
    data = file_bytes(path)
    if b"\0" not in data and not data.startswith(BOM_UTF8):
        yield str(path)
        return

    with secret_copy("".join(block.text for block in blocks(data)).encode()) as copy:
        yield copy


def _refuse_password() -> str:
    raise ValueError("its private key has a password")


def _trust_clusters(context: ssl.SSLContext) -> ssl.SSLContext:
    """Make a context recognise a cluster by its customer's CA instead of its host name."""
    context.check_hostname = False
    # Such a certificate has no extensions.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.sslsocket_class = _ClusterSocket
    return context


class _ClusterSocket(ssl.SSLSocket):
    @override
    def do_handshake(self, block: bool = False) -> None:
        super().do_handshake(block)
        _require_cluster(self)


class _NoCluster(ssl.SSLCertVerificationError):
    """The server's certificate is from the CA, but is not that of a cluster."""

    verify_message = "not a cluster's certificate"


def _require_cluster(connection: ssl.SSLSocket) -> None:
    """Refuse a server that is not a cluster: its certificate may be for another host."""
    # Slow to load, and not needed for a local socket.
    from cryptography.x509 import load_der_x509_certificate
    from cryptography.x509.oid import ExtensionOID, NameOID

    certificate = load_der_x509_certificate(connection.getpeercert(binary_form=True) or b"")
    names = [str(name.value) for name in certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)]
    has_host_names = any(each.oid == ExtensionOID.SUBJECT_ALTERNATIVE_NAME for each in certificate.extensions)
    if has_host_names or not any(name.startswith(RULES["server.cluster_name_prefix"]) for name in names):
        raise _NoCluster("the certificate is not that of a cluster")
