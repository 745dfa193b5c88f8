"""The certificates that the daemon's TLS accepts, in real handshakes over a socket pair."""

import socket
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from bridge.ca.authority import Authority
from bridge.contract.protocol_frames import MalformedFrame
from bridge.engine import ReturnCode
from bridge.engine.model.settings import TrustAnchor
from bridge.server.peer_identity import peer_name
from bridge.server.tls import handshake, server_context, wrap_socket
from support.engine.samples import refused
from support.server.door import NOW, context_in, context_of, make_certificate

Files = tuple[Path, Path]


class Site:
    """A CA with a client, a foreign CA that may be a trust anchor, and the server's context."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder / "certs"
        self.authority = Authority(folder / "certs")
        self.authority.create([], NOW)
        self.issued, files = self.authority.issue("alice", None, NOW)
        self.alice = context_in(files)
        self.ca = self.folder / "ca.crt", self.folder / "ca.key"
        self.foreign_ca = make_certificate(folder / "foreign")
        self.anchors: list[TrustAnchor] = []
        self.server = server_context(self.folder, lambda: tuple(self.anchors))

    def trust_foreign_ca(self) -> None:
        self.anchors.append(TrustAnchor(1, self.foreign_ca[0].read_text()))

    def connect(self, client: ssl.SSLContext | Files, host: str = "localhost") -> str:
        """Return the server's name for the client, or its reason for a refusal."""
        context = client if isinstance(client, ssl.SSLContext) else context_of(self.ca[0], *client)
        inner, outer = socket.socketpair()

        def serve() -> str:
            with wrap_socket(self.server, inner) as connection:
                try:
                    name = peer_name(handshake(connection))
                except MalformedFrame as refusal:
                    return str(refusal)
                connection.sendall(b".")
                return name

        with ThreadPoolExecutor(1) as pool:
            served = pool.submit(serve)
            with suppress(OSError), context.wrap_socket(outer, server_hostname=host) as connection:
                connection.recv(1)
                assert not connection.session.has_ticket, "a resumed session would skip the check for revocation"
            return served.result()

    def accepts(self, client: ssl.SSLContext | Files, host: str = "localhost") -> bool:
        return self.connect(client, host).startswith("certificate sha256 ")


@pytest.fixture
def site(tmp_path: Path) -> Site:
    return Site(tmp_path)


@pytest.fixture(params=["no anchor", "anchor"])
def any_site(site: Site, request: pytest.FixtureRequest) -> Site:
    """With a trust anchor, hsmbridge checks revocation itself; without one, OpenSSL does."""
    if request.param == "anchor":
        site.trust_foreign_ca()
    return site


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_a_client_is_identified_by_its_certificates_hash(site, host):
    assert site.connect(site.alice, host) == f"certificate sha256 {site.issued.fingerprint}"


def test_only_valid_client_certificates_of_a_trusted_ca_are_accepted(any_site, tmp_path):
    issuer = any_site.foreign_ca if any_site.anchors else any_site.ca
    valid = make_certificate(tmp_path / "valid", issuer)
    assert any_site.accepts(valid)
    invalid = {
        "none": (),
        "self-signed": make_certificate(tmp_path / "own"),
        "of another CA": make_certificate(tmp_path / "stranger", make_certificate(tmp_path / "other")),
        "of a CA with the same name": make_certificate(tmp_path / "forged", (issuer[0], valid[1])),
        "expired": make_certificate(tmp_path / "expired", issuer, days=(-2, -1)),
        "not valid yet": make_certificate(tmp_path / "future", issuer, days=(1, 2)),
        "for servers": make_certificate(tmp_path / "server", issuer, ExtendedKeyUsageOID.SERVER_AUTH),
        "the server's own": (any_site.folder / "server.crt", any_site.folder / "server.key"),
        "issued by a client": make_certificate(tmp_path / "below", valid),
    }
    assert [name for name, files in invalid.items() if any_site.accepts(files)] == []


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion.TLSv1")
@pytest.mark.parametrize("version", ["TLSv1_2", "TLSv1_1", "TLSv1"])
def test_older_versions_are_refused(site, version):
    site.alice.set_ciphers("ALL:@SECLEVEL=0")
    site.alice.minimum_version = ssl.TLSVersion.MINIMUM_SUPPORTED
    site.alice.maximum_version = ssl.TLSVersion[version]
    assert "UNSUPPORTED_PROTOCOL" in site.connect(site.alice)


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_revocation_applies_from_the_next_handshake(any_site, host):
    bob = context_in(any_site.authority.issue("bob", None, NOW)[1])
    assert any_site.accepts(any_site.alice, host)
    any_site.authority.revoke("alice", NOW)
    assert "certificate revoked" in any_site.connect(any_site.alice, host)
    assert any_site.accepts(bob, host)


def test_a_renewed_server_certificate_applies_without_a_restart(site):
    assert "ALERT_BAD_CERTIFICATE" in site.connect(site.alice, "hsm.example.org")
    site.authority.renew(["hsm.example.org"], NOW)
    assert site.accepts(site.alice, "hsm.example.org")


def test_an_invalid_revocation_list_keeps_everybody_out(any_site, tmp_path, caplog):
    Authority(tmp_path / "other").create([], NOW)
    path = any_site.folder / "crl.pem"
    good = path.read_bytes()
    foreign = (tmp_path / "other/crl.pem").read_bytes()
    for content in (None, b"", b"nonsense", foreign):
        path.unlink()
        if content is not None:
            path.write_bytes(content)
        assert not any_site.accepts(any_site.alice)
        path.write_bytes(good)
        assert any_site.accepts(any_site.alice)
    assert "TLS refused" in caplog.text


@pytest.mark.parametrize("name", ["ca.crt", "server.crt", "server.key", "crl.pem"])
def test_a_damaged_or_missing_file_is_refused_at_the_start(site, name):
    (site.folder / name).write_bytes(b"-----BEGIN NONSENSE-----\n")
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "cannot be used"):
        server_context(site.folder)
    (site.folder / name).unlink()
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "hsmbridge certs create"):
        server_context(site.folder)


def test_a_readable_key_is_made_private(site):
    (site.folder / "server.key").chmod(0o604)
    server_context(site.folder)
    assert (site.folder / "server.key").stat().st_mode & 0o777 == 0o600


def test_handshakes_succeed_while_other_certificates_are_revoked(site):
    for name in "abcde":
        site.authority.issue(name, None, NOW)
    with ThreadPoolExecutor(4) as pool:
        results = pool.map(site.accepts, [site.alice] * 40)
        for name in "abcde":
            site.authority.revoke(name, NOW)
        assert all(results)


def test_unchanged_files_are_not_read_again(site):
    assert site.accepts(site.alice)
    assert site.server.files.current() is site.server


def test_python_with_openssl_1_1_1_serves_tls(tmp_path, monkeypatch):
    """Such a Python lacks only this constant (Python's documentation of ssl)."""
    monkeypatch.delattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", raising=False)
    site = Site(tmp_path)

    assert site.connect(site.alice).startswith("certificate sha256 ")
