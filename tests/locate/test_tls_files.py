"""The certificates and keys that Java programs accept and refuse."""

import shutil
import subprocess
from pathlib import Path

import pytest

from bridge.engine.keys.private_keys import load_key_file
from support.cli.command import ALICE
from support.engine import odd_encodings
from support.jdk_choice import jdks
from support.jvm.probe import IO_EXCEPTION
from support.server.tls_server import Server


@pytest.fixture
def files(server: Server, tmp_path: Path) -> Path:
    """A copy of the client's files, which the configuration file in ``tmp_path`` names."""
    server.configure(tmp_path, "-a", server.address, files=shutil.copytree(server.client, tmp_path / "client"))
    return tmp_path / "client"


def openssl(folder: Path, command: str) -> str:
    return subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True, text=True).stdout


@pytest.mark.parametrize("new_probe", jdks(), ids=lambda jdk: jdk.name, indirect=True)
def test_client_keys_of_every_kind_are_accepted(server, new_probe, files):
    (files / "ext").write_text("extendedKeyUsage=clientAuth\nauthorityKeyIdentifier=keyid\n")
    authority = f"-CA {server.home}/certs/ca.crt -CAkey {server.home}/certs/ca.key -set_serial 77"
    probe = new_probe(files.parent, **ALICE)
    for kind, convert in (("rsa:2048", "rsa -traditional"), ("ec -pkeyopt group:P-384", "ec"), ("ed25519", "")):
        openssl(files, f"req -new -newkey {kind} -nodes -subj /CN=jvm -keyout client.key -out csr")
        openssl(files, f"x509 -req -in csr {authority} -extfile ext -out client.crt -days 2")
        assert "MODE=" in probe("session"), kind
        if convert:
            openssl(files, f"{convert} -in client.key -out client.key")
            assert "BEGIN PRIVATE KEY" not in (files / "client.key").read_text()
            assert "MODE=" in probe("session"), kind
    assert probe.end() == ""


def test_files_are_read_in_common_encodings_and_layouts(probe, files):
    ca, certificate, key = ((files / name).read_text() for name in ("ca.crt", "client.crt", "client.key"))
    sec1_key = openssl(files, "ec -in client.key")
    assert "BEGIN EC PRIVATE KEY" in sec1_key
    own = load_key_file(key.encode())
    curve = odd_encodings.der(0xA0, odd_encodings.PARAMS[own.curve.name])
    padded = odd_encodings.in_pem("EC PRIVATE KEY", odd_encodings.sec1(own, own.key_size // 8 + 1, curve)).decode()
    for names, content, encoding in (
        (["ca.crt"], ca, "utf-8-sig"),
        (["ca.crt"], ca, "utf-16"),
        (["ca.crt"], ca, "utf-32"),
        (["client.crt", "client.key"], key + certificate, "utf-16-be"),
        (["client.key"], key.replace("\n", "\r\n"), "utf-8-sig"),
        (["client.key"], padded, "ascii"),
        (["client.crt", "client.key"], key + certificate, "utf-8"),
        (["client.crt", "client.key"], f"subject=CN=J\xf6rg\n{certificate}{sec1_key}", "latin-1"),
    ):
        for name in names:
            (files / name).write_text(content, encoding=encoding)
        assert probe("default") == "CloudHSM true", (names, encoding)


def pem(label: str, body: str) -> bytes:
    return f"-----BEGIN {label}-----\n{body}\n-----END {label}-----\n".encode()


@pytest.mark.parametrize(
    ("name", "content", "reason"),
    [
        ("ca.crt", b"", "hsm_ca_file at location {}: it holds no certificate"),
        ("ca.crt", pem("CERTIFICATE", "AAAA"), "{}: it holds no certificate in PEM"),
        pytest.param("ca.crt", b"x" * (1 << 20) + b"x", "{}: it is longer than 1048576 bytes", id="long"),
        ("client.crt", None, "client_cert_path at location {}: there is no such file"),
        ("client.key", None, "client_key_path at location {}: there is no such file"),
        ("client.key", b"no key", "client_key_path at location {}: it holds no PRIVATE KEY in PEM"),
        ("client.key", b"-----BEGIN EC PRIVATE KEY-----", "with `openssl pkcs8 -topk8 -nocrypt -in {}`"),
        ("client.key", b"-----BEGIN ENCRYPTED PRIVATE KEY-----", "not a PRIVATE KEY (PKCS#8) without a password"),
        ("client.key", pem("PRIVATE KEY", "MAA="), "{}: its key is neither EC, RSA, Ed25519 nor Ed448"),
    ],
)
def test_invalid_file_is_named(probe, files, name, content, reason):
    (files / name).unlink()
    if content is not None:
        (files / name).write_bytes(content)
    assert reason.format(files / name) in probe.refuses("default", kind=IO_EXCEPTION)


def test_device_without_an_end_is_refused(probe, files):
    (files / "ca.crt").unlink()
    (files / "ca.crt").symlink_to("/dev/zero")

    assert "it is longer than 1048576 bytes" in probe.refuses("default", kind=IO_EXCEPTION)


def test_key_of_another_certificate_is_refused(probe, files):
    openssl(files, "genpkey -algorithm EC -pkeyopt group:P-256 -out client.key")
    expected = f"The key in {files}/client.key is not that of the first certificate in {files}/client.crt. Name the two"
    assert probe.refuses("default", kind=IO_EXCEPTION).startswith(expected)
