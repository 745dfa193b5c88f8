"""The test CA of ``hsmbridge aws --ready``, in the forms that OpenSSL writes and people pass on."""

import base64
import os
import shlex
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

from bridge.cli.commands.aws.customer_ca import read_customer_ca
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.engine import HsmError
from support import forking
from support.cli.command import run
from support.cli.openssl import openssl
from support.needs import needs

P256 = "-newkey ec -pkeyopt ec_paramgen_curve:P-256"
AS_NOBODY = """
import os, sys
from bridge.cli.commands.aws.customer_ca import read_customer_ca
from bridge.engine import HsmError

read_customer_ca(*sys.argv[1:])  # it loads what another user may not be able to read
os.setuid(65534)
try:
    print(read_customer_ca(*sys.argv[1:]).chain)
except HsmError as error:
    print(error.message)
"""


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    new_ca("ca")


def typed(line: str) -> bytes:
    return openssl(*shlex.split(line))


def new_ca(name: str, options: str = P256) -> None:
    typed(f"req -x509 {options} -nodes -subj /CN={name} -keyout {name}.key -out {name}.crt")


def issue(name: str, extensions: str, signer: str = "-CA ca.crt -CAkey ca.key") -> None:
    Path("extensions").write_text(extensions)
    typed(f"req -new {P256} -nodes -subj /CN={name} -keyout {name}.key -out {name}.csr")
    typed(f"x509 -req -in {name}.csr {signer} -set_serial 2 -extfile extensions -out {name}.crt")


def joined(*files: str) -> str:
    Path("joined.pem").write_text("".join(Path(file).read_text() for file in files))
    return "joined.pem"


def assert_issues(certificate: str | None, key: str | None, chain: str = "ca.crt") -> None:
    """Assert that the options give this chain, and that OpenSSL accepts a server's certificate from it."""
    ca = read_customer_ca(certificate, key)
    request = typed(f"req -new {P256} -nodes -subj /CN=cluster -keyout cluster.key")
    Path("cluster.crt").write_text(ca.sign(request.decode()))

    assert ca.chain == Path(chain).read_text()
    assert typed(f"verify -auth_level 2 -purpose sslserver -CAfile {chain} cluster.crt") == b"cluster.crt: OK\n"


def refusal(certificate: str | None, key: str | None) -> str:
    with pytest.raises(HsmError) as raised:
        read_customer_ca(certificate, key)
    return raised.value.message


@pytest.mark.parametrize("kind", ["-newkey rsa:2048", P256, P256.replace("256", "384"), P256.replace("256", "521")])
@pytest.mark.parametrize("form", ["", "-traditional", "-outform DER"])
def test_the_usual_keys_work(kind, form):
    new_ca("ca", kind)
    typed(f"pkey -in ca.key {form} -out saved.key")
    assert_issues("ca.crt", "saved.key")


def test_an_ec_key_may_follow_its_parameters():
    typed("ecparam -name prime256v1 -genkey -out ca.key")
    typed("req -x509 -key ca.key -subj '/C=US/O=Our Team/emailAddress=team@example.com' -out ca.crt")
    assert_issues("ca.crt", "ca.key")


@pytest.mark.parametrize("form", ["-outform DER", "-text"])
def test_the_usual_certificates_work(form):
    typed(f"x509 -in ca.crt {form} -out saved.crt")
    assert_issues("saved.crt", "ca.key")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_from_windows_work(encoding):
    for name in ("crt", "key"):
        Path(f"saved.{name}").write_text(Path(f"ca.{name}").read_text(), encoding, newline="\r\n")
    assert_issues("saved.crt\r", "saved.key\r")


@pytest.mark.parametrize(
    "encode",
    [bytes.decode, lambda pem: pem.decode().replace("\n", "\\n"), lambda pem: base64.encodebytes(pem).decode()],
    ids=["pem", "one line", "base64"],
)
def test_a_variable_may_have_the_content(encode):
    assert_issues(encode(Path("ca.crt").read_bytes()), encode(Path("ca.key").read_bytes()))


def test_a_variable_may_have_quotes():
    key = base64.b64encode(Path("ca.key").read_bytes()).decode()
    assert read_customer_ca("ca.crt", f'"{key}"').chain == Path("ca.crt").read_text()


def test_no_message_shows_a_key_in_an_unknown_form():
    key = base64.b64encode(Path("ca.key").read_bytes()).decode()
    with pytest.raises(HsmError, match="The value of --ca-key") as refused:
        read_customer_ca("ca.crt", f"base64:{key}")
    assert key[40:60] not in refused.value.message


def test_one_file_may_have_both():
    assert_issues(joined("ca.key", "ca.crt"), None)
    assert_issues("", joined("ca.crt", "ca.key"))


def test_an_intermediate_ca_needs_its_root():
    issue("middle", "basicConstraints=CA:TRUE")
    Path("chain.crt").write_text(Path("middle.crt").read_text() + Path("ca.crt").read_text())

    assert_issues(joined("ca.crt", "middle.crt"), "middle.key", "chain.crt")
    assert "is not self-signed: add those of its issuers" in refusal("middle.crt", "middle.key")


@pytest.mark.parametrize(
    ("certificate", "key", "message"),
    [
        ("ca.crt", None, "so name its key in --ca-key (HSMBRIDGE_CA_KEY)"),
        (None, "ca.key", "Name the CA's certificate in --ca-cert (HSMBRIDGE_CA_CERT)"),
        ("ca.key", "ca.crt", "ca.key of --ca-cert (HSMBRIDGE_CA_CERT) has no certificate"),
        ("ca.crt", "other.key", "other.key of --ca-key (HSMBRIDGE_CA_KEY) is not the key of the certificate"),
        ("ca.crt", "missing.key", "missing.key of --ca-key (HSMBRIDGE_CA_KEY) cannot be read: No such file"),
        ("ca.crt", os.devnull, "has no private key"),
        (".", "ca.key", "Docker creates a folder if the file to mount is missing"),
    ],
)
def test_wrong_files_are_refused(certificate, key, message):
    new_ca("other")
    assert message in refusal(certificate, key)


@pytest.mark.parametrize("form", ["", "-traditional"])
def test_a_key_with_a_password_is_refused(form):
    typed(f"pkey -in ca.key {form} -aes256 -passout pass:of-the-key -out locked.key")
    assert "has a key with a password. `openssl pkey" in refusal("ca.crt", "locked.key")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("-newkey rsa:1024", "neither RSA of 2048 bits or more"),
        ("-newkey ec -pkeyopt ec_paramgen_curve:secp256k1", "nor P-256"),
        ("-newkey rsa-pss -pkeyopt rsa_keygen_bits:2048", "RSA-PSS only"),
        (f"{P256} -addext keyUsage=digitalSignature", "lacks keyCertSign"),
        (f"{P256} -addext extendedKeyUsage=clientAuth", "lacks serverAuth"),
    ],
)
def test_a_ca_that_clients_refuse_is_refused(options, message):
    new_ca("ca", options)
    assert message in refusal("ca.crt", "ca.key")


def test_a_servers_certificate_is_refused():
    issue("server", "basicConstraints=CA:FALSE", "-signkey server.key")
    assert "lacks CA:TRUE" in refusal("server.crt", "server.key")


@pytest.mark.parametrize(("days", "message"), [(-2, "expired on"), (1, "is not valid before")])
def test_a_ca_must_be_valid_now(days, message):
    key = load_pem_private_key(Path("ca.key").read_bytes(), None)
    name = x509.Name.from_rfc4514_string("CN=ca")
    start = datetime.now(UTC) + timedelta(days=days)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, start, start + timedelta(days=1))
    Path("ca.crt").write_bytes(builder.sign(key, SHA256()).public_bytes(Encoding.PEM))

    assert message in refusal("ca.crt", "ca.key")


@pytest.mark.parametrize("lines", [slice(0, -1), slice(1, -2), slice(1, 2)], ids=["no end", "cut", "one line"])
def test_no_message_shows_a_damaged_key(lines):
    key = Path("ca.key").read_text().splitlines()
    damaged = "\n".join(key[lines])

    for message in (refusal("ca.crt", damaged), refusal(damaged, "ca.key")):
        assert message.startswith("The value of --ca-")
        assert key[1] not in message


@needs("root")
@pytest.mark.parametrize(("mode", "output"), [(0o444, "BEGIN CERTIFICATE"), (0o400, "`chmod a+r` its file")])
def test_the_key_may_be_another_users(mode, output):
    with tempfile.TemporaryDirectory() as folder:  # another user cannot reach pytest's folders
        os.chmod(folder, 0o755)  # noqa: S103
        key = Path(folder, "ca.key")
        key.write_bytes(Path("ca.key").read_bytes())
        key.chmod(mode)
        done = forking.run(["-c", AS_NOBODY, Path("ca.crt").read_text(), str(key)], {})

    assert output in done.stdout, done


def test_a_refused_ca_leaves_no_home(tmp_path):
    result = run(tmp_path / "home", {"HSMBRIDGE_CA_CERT": "ca.crt"}, "aws", "--ready")

    assert result.exit_code == 1
    assert "name its key in --ca-key" in result.stderr
    assert not (tmp_path / "home").exists()


def test_a_later_start_needs_the_same_ca_or_none(tmp_path):
    new_ca("other")
    make_ready(tmp_path / "home", ca_cert="ca.crt", ca_key="ca.key")
    make_ready(tmp_path / "home", ca_cert=joined("ca.crt", "ca.key"))
    make_ready(tmp_path / "home")

    with pytest.raises(HsmError, match=r"created with --ca-cert of SHA-256 fingerprint \w+, not .* an empty volume"):
        make_ready(tmp_path / "home", ca_cert="other.crt", ca_key="other.key")


def test_a_cluster_with_a_throwaway_ca_gets_no_other(tmp_path):
    make_ready(tmp_path / "home")
    with pytest.raises(HsmError, match=r"created without --ca-cert\. .* an empty volume"):
        make_ready(tmp_path / "home", ca_cert="ca.crt", ca_key="ca.key")
