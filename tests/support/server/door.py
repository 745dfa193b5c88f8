"""A daemon that listens on TLS, and valid and invalid certificates for its clients."""

import datetime
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from bridge.ca.authority import Authority
from bridge.server.client import RemoteSession, connect
from support.server.daemon import Daemon, serving, short_home
from support.server.peer import Peer

NOW = datetime.datetime.now(datetime.UTC)
DAY = datetime.timedelta(days=1)


@dataclass(frozen=True)
class Door:
    """A daemon that listens on TLS, and the folder with the certificates of its clients."""

    daemon: Daemon
    clients: Path

    @property
    def address(self) -> tuple[str, int]:
        """Its host and port."""
        host, _, port = self.daemon.facts()["listen"][0].rpartition(":")
        return host, int(port)

    def client(self, name: str) -> Path:
        """Give a client a certificate, and return the folder of its files."""
        return Authority(self.daemon.home / "certs").issue(name, self.clients / name, NOW)[1]

    def connect(self, context: ssl.SSLContext) -> Peer:
        """Connect, and open a session."""
        return Peer.tls(self.address, context).open_session()

    def session(self, folder: Path) -> RemoteSession:
        """Open a session with the files of a client."""
        ca, certificate, key = (folder / name for name in ("ca.crt", "client.crt", "client.key"))
        return connect("{}:{}".format(*self.address), ca=ca, certificate=certificate, key=key)


def context_of(authority: Path, certificate: Path | None = None, key: Path | None = None) -> ssl.SSLContext:
    """Return a client's context that trusts an authority and shows a certificate, if there is one."""
    context = ssl.create_default_context(cafile=str(authority))
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if certificate is not None:
        context.load_cert_chain(certificate, key)
    return context


def context_in(folder: Path) -> ssl.SSLContext:
    """Return the context of the client whose files are in a folder."""
    return context_of(folder / "ca.crt", folder / "client.crt", folder / "client.key")


@contextmanager
def listening(pristine: Path, *options: str) -> Iterator[Door]:
    """Start a daemon that listens on TLS, over a home of its own, and stop it at the end."""
    with short_home(pristine) as home:
        Authority(home / "certs").create([], NOW)
        with serving(Daemon(home, "--listen", "127.0.0.1:0", *options)) as daemon:
            yield Door(daemon, home.parent / "clients")


def make_certificate(
    folder: Path,
    issuer: tuple[Path, Path] | None = None,
    usage: x509.ObjectIdentifier = ExtendedKeyUsageOID.CLIENT_AUTH,
    days: tuple[int, int] = (-1, 1),
) -> tuple[Path, Path]:
    """Write a certificate and its key; it is a self-signed CA without an ``issuer``, and ``days`` count from now."""
    folder.mkdir(parents=True)
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "known")])
    by = x509.load_pem_x509_certificate(issuer[0].read_bytes()).subject if issuer else name
    by_key = load_pem_private_key(issuer[1].read_bytes(), None) if issuer else key
    builder = (
        x509.CertificateBuilder(by, name, key.public_key(), x509.random_serial_number(), *(NOW + n * DAY for n in days))
        .add_extension(x509.BasicConstraints(ca=issuer is None, path_length=None), critical=True)
        .add_extension(x509.ExtendedKeyUsage([usage]), critical=False)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(by_key.public_key()), critical=False)
    )
    certificate = folder / "client.crt"
    key_file = folder / "client.key"
    certificate.write_bytes(builder.sign(by_key, hashes.SHA256()).public_bytes(Encoding.PEM))
    key_file.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    return certificate, key_file
