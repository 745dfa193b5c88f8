"""The proxy's HTTPS server: one process per home."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import ExitStack, closing
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple, override

from cryptography import x509
from cryptography.x509.oid import NameOID

from bridge.aws.http.app import application
from bridge.aws.http.server import Connection, HttpServer, Launcher
from bridge.aws.http.server_files import ServerInfo, new_server_info
from bridge.aws.xks.credentials import PATH, Credentials
from bridge.aws.xks.operations import ExternalKeys, check_health
from bridge.aws.xks.request_handling import Proxy
from bridge.ca.authority import Authority
from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode, Session, SessionRules
from bridge.server.home_lock import RECORD, HomeLock, is_served
from bridge.server.listeners import Address, tcp_listener
from bridge.server.tls import https_context
from bridge.store import Passphrase, require_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import CA, CERTIFICATES, SERVER, SERVER_KEY
from bridge.store.disk.sqlite import DATABASE
from bridge.system.files import make_private_folder
from bridge.system.path_checks import exists
from bridge.system.process_privacy import forget_secrets

ADDRESS = Address("127.0.0.1", 2226)  # Next to CloudHSM's ports. It is fixed, because KMS stores it.

_HTTPS = 443
_FOLDER = "xks"

_log = logging.getLogger(__name__)


class Files(NamedTuple):
    """PEM files: the server's certificate chain, its private key, and the CA that clients trust (None if public)."""

    certificate: Path
    key: Path
    ca: Path | None = None


class Clients(NamedTuple):
    """Allowed clients: a PEM file with their CAs, and their common name, e.g. ``cks.kms.eu-west-1.amazonaws.com``."""

    ca: Path
    name: str


class Options(NamedTuple):
    """Server options. ``files`` default to those of ``hsmbridge certs``. Without ``clients``, a signature suffices."""

    listen: Address = ADDRESS
    files: Files | None = None
    clients: Clients | None = None


def path_of(home: Path) -> Path:
    """Return the path of the proxy's folder in a home, for commands that must create nothing.

    Raises:
        HsmError: if there is no HSM in ``home``.
    """
    require_home(home)
    return home.resolve() / _FOLDER


def folder_of(home: Path) -> Path:
    """Return the proxy's folder in a home, creating it if needed.

    Raises:
        HsmError: if there is no HSM in ``home``, or the disk fails.
    """
    folder = path_of(home)
    with translate_errors(home):
        make_private_folder(folder, exist_ok=True)
    return folder


def record_of(home: Path) -> Path:
    """Return the file in which a running proxy records its address and variables."""
    return home / _FOLDER / RECORD


def is_proxy_running(home: Path) -> bool:
    """Return whether a home's proxy runs. It keeps one session with the cluster."""
    with translate_errors(home):
        return is_served(home / _FOLDER)


def credentials(home: Path) -> Credentials:
    """Return the access keys of a home's proxy."""
    return Credentials(folder_of(home) / "credentials")


def create_launcher(
    home: Path, passphrase: Passphrase, log_in: Callable[[Session], None], options: Options
) -> Launcher:
    """Return the launcher of a home's proxy. ``log_in`` logs its crypto user in."""
    folder = folder_of(home)
    return Launcher("xks", folder, lambda: _Server(home.resolve(), folder, passphrase, log_in, options))


class _Server:
    """See :class:`bridge.aws.http.server.Server`."""

    def __init__(
        self, home: Path, folder: Path, passphrase: Passphrase, log_in: Callable[[Session], None], options: Options
    ) -> None:
        self._home = home
        self._clients = options.clients

        with ExitStack() as undo:
            self._lock = HomeLock(folder, str(home / DATABASE))
            undo.callback(self._lock.release)

            self._files = options.files or _default_files(home)
            client_ca = self._clients.ca if self._clients else None
            self._tls = https_context(self._files.certificate, self._files.key, client_ca)
            self._host = _host_name(self._files.certificate)

            self._credentials = credentials(home)
            if not self._credentials.files():
                self._credentials.add()

            self._cluster = undo.enter_context(closing(Cluster(home, passphrase)))
            self._session = self._cluster.open_session(SessionRules(min_hsms=1, internal=True))
            log_in(self._session)

            self._listener = undo.enter_context(tcp_listener(options.listen))
            self._undo = undo.pop_all()

    def run(self, ready: Callable[[], None]) -> None:
        """Serve until stopped, then clean up."""
        forget_secrets()
        self._lock.write_pid()
        self._lock.write_record(self._server_info())

        check = partial(check_health, self._cluster, self._session)
        proxy = Proxy(ExternalKeys(self._session), check, self._credentials.secret)
        address = Address(*self._listener.getsockname()[:2])
        _log.info("serving", extra={"home": str(self._home), "listen": str(address)})

        try:
            protocol: type[asyncio.Protocol] = Connection
            if self._clients:
                protocol = _require_client_name(self._clients.name)
            app = application(proxy.answer, proxy.refuse)
            settings = {"http": protocol, "ssl_context_factory": lambda *_: self._tls}
            HttpServer(app, ready, self._lock.is_wanted, **settings).serve_at(self._listener)
        finally:
            self._session.close()
            self._cluster.close()
            _log.info("stopped")
            self._lock.clean_up()

    def _server_info(self) -> ServerInfo:
        port = self._listener.getsockname()[1]
        url = f"https://{self._host}"
        if port != _HTTPS:
            url += f":{port}"

        newest_credential = list(self._credentials.files().values())[-1]
        variables = {
            "XKS_PROXY_URI_ENDPOINT": url,
            "XKS_PROXY_URI_PATH": PATH,
            "XKS_PROXY_CREDENTIALS": str(newest_credential),
        }
        if self._files.ca:
            variables["XKS_PROXY_CA"] = str(self._files.ca)
        return new_server_info(url, variables)

    def close(self) -> None:
        """Release the lock, the address and the login. A background process keeps its own copies."""
        self._undo.close()


def _default_files(home: Path) -> Files:
    """Return the files of ``hsmbridge certs create``, creating them if needed."""
    folder = home / CERTIFICATES
    if not exists(folder):
        Authority(folder).create((), datetime.now(UTC))
    return Files(folder / SERVER, folder / SERVER_KEY, folder / CA)


def _host_name(certificate: Path) -> str:
    """Return the first DNS name in a certificate, because KMS requires a host name."""
    found = x509.load_pem_x509_certificate(certificate.read_bytes())
    try:
        names = found.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        return names.get_values_for_type(x509.DNSName)[0]
    except x509.ExtensionNotFound, IndexError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The certificate {certificate} names no host.") from None


def _require_client_name(name: str) -> type[asyncio.Protocol]:
    """Return a protocol that drops clients without this common name (specification, "Authentication")."""

    class CheckedConnection(Connection):
        @override
        def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
            super().connection_made(transport)
            certificate = transport.get_extra_info("ssl_object").getpeercert(binary_form=True)
            subject = x509.load_der_x509_certificate(certificate).subject
            names = [str(each.value) for each in subject.get_attributes_for_oid(NameOID.COMMON_NAME)]
            if names != [name]:
                _log.warning("a client has another certificate", extra={"names": names})
                transport.abort()

    return CheckedConnection
