"""The steps of AWS's guide for TLS offload with Apache (user guide, "third-offload-linux-openssl"), in both modes."""

import json
import os
import shutil
import signal
import socket
import ssl
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from support.client_trees import Cluster, Tree, answers, running_cluster
from support.needs import needs
from support.ports import free_port
from support.waiting import PATIENCE, until

pytestmark = needs("apache2")

_NEW_KEYS = {
    "rsa": """key generate-asymmetric-pair rsa \\
--public-exponent 65537 \\
--modulus-size-bits 2048 \\
--public-label tls_rsa_pub \\
--private-label tls_rsa_private \\
--private-attributes sign=true""",
    "ec": """key generate-asymmetric-pair ec \\
    --curve prime256v1 \\
    --public-label tls_ec_pub \\
    --private-label tls_ec_private \\
    --private-attributes sign=true""",
}
_SESSION = """login --username alice --role crypto-user
{new_key}
key generate-file --encoding reference-pem --path web_server_fake_pem.key --filter attr.label=tls_{kind}_private
quit
"""
_REQUEST = "openssl req -engine cloudhsm -new -key web_server_fake_pem.key -out web_server.csr"
_FIELDS = "US\nWashington\nSeattle\nExample\nWeb\nlocalhost\n\n\n\n"
_CERTIFY = (
    "openssl x509 -engine cloudhsm -req -days 365 -in web_server.csr -signkey web_server_fake_pem.key "
    "-out web_server.crt"
)

_SUITES = (
    "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-GCM-SHA384:DHE-RSA-AES128-GCM-SHA256:DHE-RSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-SHA384:ECDHE-RSA-AES128-SHA256:ECDHE-RSA-AES256-SHA384:DHE-RSA-AES128-SHA:DHE-RSA-AES256-SHA:"
    "DHE-RSA-AES128-SHA256:DHE-RSA-AES256-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES256-SHA384:"
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES128-SHA256:ECDHE-ECDSA-AES256-SHA:ECDHE-ECDSA-AES128-SHA"
)
_CONFIGURATION = """\
LoadModule mpm_{mpm}_module /usr/lib/apache2/modules/mod_mpm_{mpm}.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so
ServerName localhost
Listen 127.0.0.1:{port}
User #65534
Group #65534
DefaultRuntimeDir .
PidFile pid
ErrorLog errors
DocumentRoot .

SSLCryptoDevice cloudhsm
SSLCipherSuite {suites}
<VirtualHost 127.0.0.1:{port}>
    SSLEngine on
    SSLCertificateFile localhost.crt
    SSLCertificateKeyFile localhost.key
</VirtualHost>
"""


@pytest.fixture(scope="module", params=[(), ("--as-aws",)], ids=["ordinary", "strict"])
def two_hsms(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    with running_cluster("--hsms", "2", *request.param) as running:
        yield running


def make_certificate(tree: Tree, kind: str) -> None:
    """Follow the guide's second step: the key, its reference file, a request and a certificate."""
    session = _SESSION.format(new_key=_NEW_KEYS[kind], kind=kind)
    *_, written = answers(tree.ok("cloudhsm-cli", "interactive", stdin=session))
    assert written == {"message": "Successfully generated key file"}

    tree.ok(*_REQUEST.split(), stdin=_FIELDS)
    tree.ok(*_CERTIFY.split())


class Apache:
    """A running Apache, whose workers are another user if root has started it."""

    def __init__(self, folder: Path, port: int) -> None:
        self.folder = folder
        self.port = port

    def errors(self) -> str:
        return (self.folder / "errors").read_text()

    def wait_for_start(self, number: int) -> None:
        until(lambda: self.errors().count("resuming normal operations") == number, "it serves")

    def send_signal(self, number: int) -> None:
        os.kill(int((self.folder / "pid").read_text()), number)

    def fetch(self, version: ssl.TLSVersion) -> bytes:
        """Return the page, from a server that proves that it has the certificate's key."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.folder / "localhost.crt")
        context.minimum_version = version
        context.maximum_version = version
        with (
            socket.create_connection(("127.0.0.1", self.port), PATIENCE) as plain,
            context.wrap_socket(plain, server_hostname="localhost") as tls,
            tls.makefile("rb") as answer,
        ):
            tls.sendall(b"GET /page HTTP/1.0\r\nHost: localhost\r\n\r\n")
            return answer.read().partition(b"\r\n\r\n")[2]


@contextmanager
def apache(tree: Tree, mpm: str) -> Iterator[Apache]:
    """Follow the third step, and run Apache in the background, as its service does."""
    with tempfile.TemporaryDirectory() as name:  # another user cannot reach pytest's folders
        folder = Path(name)
        folder.chmod(0o755)
        shutil.copy(tree.root.parent / "web_server.crt", folder / "localhost.crt")
        shutil.copy(tree.root.parent / "web_server_fake_pem.key", folder / "localhost.key")
        (folder / "page").write_text("hello")
        (folder / "page").chmod(0o644)

        server = Apache(folder, free_port())
        (folder / "apache.conf").write_text(_CONFIGURATION.format(mpm=mpm, port=server.port, suites=_SUITES))
        tree.ok("apache2", "-d", folder, "-f", "apache.conf", "-k", "start")
        try:
            server.wait_for_start(1)
            yield server
        finally:
            if (folder / "pid").exists():
                server.send_signal(signal.SIGTERM)
                until(lambda: not (folder / "pid").exists(), "it stops")


@pytest.mark.parametrize(("kind", "mpm"), [("rsa", "event"), ("ec", "prefork")])
def test_apache_serves_https_with_a_key_of_the_hsm(new_tree, two_hsms, kind, mpm):
    new_tree.use(two_hsms)
    make_certificate(new_tree, kind)
    versions = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3) * 3

    with apache(new_tree, mpm) as server:
        assert [server.fetch(version) for version in versions] == [b"hello"] * 6

        server.send_signal(signal.SIGUSR1)  # as logrotate does
        server.wait_for_start(2)
        assert [server.fetch(version) for version in versions] == [b"hello"] * 6
        assert json.loads(two_hsms.run_here("report", "--json"))["data"]["verdict"] == "passes"

        new_tree.cli(f"key delete --filter attr.label=tls_{kind}_private")
        with pytest.raises(ssl.SSLError):
            server.fetch(ssl.TLSVersion.TLSv1_3)
    two_hsms.run_here("report", "--clear")
