"""The private CA, checked with OpenSSL."""

import subprocess
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from bridge.ca.authority import Authority
from bridge.engine.errors import ReturnCode
from support.engine.samples import in_threads, refused

NOW = datetime.now(UTC)


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    """A new CA whose server has two hosts."""
    authority = Authority(tmp_path / "certs")
    authority.create(["HSM.example.org", "192.0.2.7"], NOW)
    return authority


def verify(authority: Authority, certificate: Path, purpose: str, *options: str, at: datetime = NOW) -> str:
    """Return the output of ``openssl verify`` for a certificate, with the revocation list."""
    folder = authority.folder
    lists = ["-CAfile", str(folder / "ca.crt"), "-CRLfile", str(folder / "crl.pem"), "-crl_check", "-x509_strict"]
    time = ["-attime", str(int(at.timestamp()))]
    command = ["openssl", "verify", *lists, *time, "-purpose", purpose, *options, str(certificate)]
    run = subprocess.run(command, capture_output=True, text=True)
    assert (run.returncode == 0) == (run.stdout == f"{certificate}: OK\n")
    return run.stdout + run.stderr


def test_openssl_accepts_the_servers_certificate_for_each_of_its_hosts(authority):
    check = partial(verify, authority, authority.folder / "server.crt", "sslserver")
    for host in ("localhost", "hsm.example.org"):
        assert ": OK" in check("-verify_hostname", host)
    for address in ("127.0.0.1", "::1", "192.0.2.7"):
        assert ": OK" in check("-verify_ip", address)
    assert "hostname mismatch" in check("-verify_hostname", "other.example.org")


def test_openssl_accepts_a_clients_certificate_as_a_clients_only(authority):
    _, folder = authority.issue("build-server", None, NOW)
    assert folder == authority.folder / "clients" / "build-server"
    assert ": OK" in verify(authority, folder / "client.crt", "sslclient")
    assert "unsuitable certificate purpose" in verify(authority, folder / "client.crt", "sslserver")
    assert "unsuitable certificate purpose" in verify(authority, authority.folder / "server.crt", "sslclient")
    assert (folder / "ca.crt").read_bytes() == (authority.folder / "ca.crt").read_bytes()


def test_ca_is_valid_for_ten_years_and_other_certificates_for_825_days(authority):
    server = authority.folder / "server.crt"
    assert ": OK" in verify(authority, server, "sslserver", at=NOW + timedelta(days=824))
    assert "certificate has expired" in verify(authority, server, "sslserver", at=NOW + timedelta(days=826))
    authority.renew([], NOW + timedelta(days=3000))
    assert ": OK" in verify(authority, server, "sslserver", at=NOW + timedelta(days=3650))


def test_all_files_are_private(authority, tmp_path):
    authority.issue("alice", None, NOW)
    authority.issue("bob", tmp_path / "a" / "b", NOW)
    authority.revoke("bob", NOW)
    modes = {path.relative_to(tmp_path): path.stat().st_mode & 0o777 for path in authority.folder.rglob("*")}
    assert len(modes) > 10
    for path, mode in modes.items():
        assert mode == (0o700 if (tmp_path / path).is_dir() else 0o600), path
    assert (tmp_path / "a" / "b" / "client.key").stat().st_mode & 0o777 == 0o600
    assert (tmp_path / "a" / "b").stat().st_mode & 0o777 == 0o700


def test_keys_are_pkcs8_on_p256_and_fit_their_certificates(authority):
    _, folder = authority.issue("alice", None, NOW)
    for stem in (folder / "client", authority.folder / "server", authority.folder / "ca"):
        key = stem.with_suffix(".key").read_bytes()
        assert key.startswith(b"-----BEGIN PRIVATE KEY-----\n")
        public = x509.load_pem_x509_certificate(stem.with_suffix(".crt").read_bytes()).public_key()
        assert public.curve.name == "secp256r1"
        assert public == load_pem_private_key(key, None).public_key()


def test_revocation_list_has_exactly_the_revoked_certificates_and_a_new_number(authority):
    _, alice = authority.issue("alice", None, NOW)
    _, bob = authority.issue("bob", None, NOW)
    _, carol = authority.issue("carol", None, NOW)

    for name in ("alice", "bob"):
        (revoked,) = authority.revoke(name, NOW)
        assert revoked.name == name
        assert revoked.revoked == NOW.replace(microsecond=0)

    assert "certificate revoked" in verify(authority, alice / "client.crt", "sslclient")
    assert "certificate revoked" in verify(authority, bob / "client.crt", "sslclient")
    assert ": OK" in verify(authority, carol / "client.crt", "sslclient")
    assert [client.name for client in authority.clients() if client.revoked] == ["alice", "bob"]
    revocations = x509.load_pem_x509_crl((authority.folder / "crl.pem").read_bytes())
    assert revocations.extensions.get_extension_for_class(x509.CRLNumber).value.crl_number == 3


def test_name_is_free_again_after_revocation_or_expiry(authority, tmp_path):
    authority.issue("alice", tmp_path / "1", NOW)
    with refused(ReturnCode.ARGUMENTS_BAD, "has a certificate already", "certs revoke alice"):
        authority.issue("alice", tmp_path / "2", NOW)
    assert not (tmp_path / "2").exists()

    authority.revoke("alice", NOW)
    second, _ = authority.issue("alice", tmp_path / "2", NOW)
    third, _ = authority.issue("alice", tmp_path / "3", NOW + timedelta(days=826))

    assert {client.serial for client in authority.revoke("alice", NOW)} == {second.serial, third.serial}
    with refused(ReturnCode.ARGUMENTS_BAD, "revoked already"):
        authority.revoke("alice", NOW)


def test_existing_files_are_not_overwritten(authority, tmp_path):
    before = {path: path.read_bytes() for path in authority.folder.rglob("*") if path.is_file()}
    with refused(ReturnCode.ACTION_PROHIBITED, "There is a CA"):
        authority.create([], NOW)

    for present in ("client.key", "client.crt", "ca.crt"):
        out = tmp_path / present.replace(".", "-")
        out.mkdir()
        (out / present).write_text("precious")
        with refused(ReturnCode.ACTION_PROHIBITED, f"{present} exists already"):
            authority.issue("alice", out, NOW)
        assert [path.name for path in out.iterdir()] == [present]
        assert (out / present).read_text() == "precious"
    assert {path: path.read_bytes() for path in authority.folder.rglob("*") if path.is_file()} == before


@pytest.mark.parametrize("name", ["", ".", "../x", "a/b", "-x", "a b", "x" * 65, "ü", "a\n"])
def test_invalid_client_name_is_refused(authority, name):
    with refused(ReturnCode.ARGUMENTS_BAD, "is not a valid client name"):
        authority.issue(name, None, NOW)
    assert authority.clients() == []


@pytest.mark.parametrize("host", ["", "a b", "host:2223", "https://host", "-a", "a..b", "x" * 254, "1.2.3.4/8"])
def test_invalid_host_is_refused(tmp_path, host):
    with refused(ReturnCode.ARGUMENTS_BAD, "is neither the name nor the address"):
        Authority(tmp_path / "certs").create([host], NOW)
    assert list(tmp_path.iterdir()) == []


def test_renewal_keeps_the_key_and_the_hosts_unless_others_are_given(authority):
    key = (authority.folder / "server.key").read_bytes()

    def hosts(certificate: x509.Certificate) -> list[str]:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        return [str(name.value) for name in names]

    local = ["localhost", "127.0.0.1", "::1"]
    assert hosts(authority.renew([], NOW)) == [*local, "hsm.example.org", "192.0.2.7"]
    assert hosts(authority.renew(["other.example.org", "localhost"], NOW)) == [*local, "other.example.org"]
    assert (authority.folder / "server.key").read_bytes() == key
    assert ": OK" in verify(authority, authority.folder / "server.crt", "sslserver")


def test_missing_ca_is_reported_with_the_remedy(tmp_path):
    authority = Authority(tmp_path / "certs")
    for act in (
        lambda: authority.renew([], NOW),
        lambda: authority.issue("alice", None, NOW),
        lambda: authority.clients(),
        lambda: authority.revoke("alice", NOW),
    ):
        with refused(ReturnCode.TOKEN_NOT_PRESENT, "hsmbridge certs create"):
            act()


def test_a_key_that_others_can_read_becomes_private(authority):
    (authority.folder / "ca.key").chmod(0o640)
    authority.issue("alice", None, NOW)
    assert (authority.folder / "ca.key").stat().st_mode & 0o777 == 0o600


def test_concurrent_revocations_lose_nothing(authority):
    names = [f"client-{number}" for number in range(8)]
    for name in names:
        authority.issue(name, None, NOW)
    assert not any(in_threads(*(partial(authority.revoke, name, NOW) for name in names)))
    assert {client.name for client in authority.clients()} == set(names)
    assert all(client.revoked for client in authority.clients())


def test_a_key_beside_the_cas_certificate_is_not_given_to_clients(authority):
    ca = authority.folder / "ca.crt"
    certificate = ca.read_text()
    ca.write_text((authority.folder / "ca.key").read_text() + certificate)
    _, folder = authority.issue("alice", None, NOW)
    assert (folder / "ca.crt").read_text() == certificate


def test_damaged_file_is_named_and_utf_16_is_accepted(authority):
    for name in ("ca.crt", "ca.key", "crl.pem"):
        path = authority.folder / name
        content = path.read_text()
        path.write_text(content, encoding="utf-16")
        authority.issue(f"{name}-in-UTF-16", None, NOW)
        path.write_text("words")
        with refused(ReturnCode.DEVICE_ERROR, f"{name} is damaged"):
            authority.issue("alice", None, NOW)
        path.write_text(content)
