"""The example TLS servers respond, with a key that never leaves the HSM."""

import http.client
import shutil
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest
from jdk_choice import jdks
from jvm.conftest import Runner
from needs import needs
from short_lived import QUICK_START

from bridge.jvm import find_jdk, jar_path
from bridge.jvm.jdk import release
from examples.conftest import KEYSTORE_PASSWORD, Served, ServerKey
from examples.findings import objections
from examples.projects import copy_of, package, running, tomcat

pytestmark = needs("mvn")
TLS12 = ssl.TLSVersion.TLSv1_2
TLS13 = ssl.TLSVersion.TLSv1_3


def get(port: int, trusted: Path, version: ssl.TLSVersion, client: tuple[Path, Path] | None = None) -> tuple[int, str]:
    """Request a server's first page over one version of TLS."""
    context = ssl.create_default_context(cafile=str(trusted))
    context.minimum_version = context.maximum_version = version
    if client is not None:
        context.load_cert_chain(*client)
    with closing(http.client.HTTPSConnection("127.0.0.1", port, timeout=20, context=context)) as connection:
        connection.request("GET", "/")
        response = connection.getresponse()
        return response.status, response.read().decode()


@pytest.fixture(scope="module")
def spring_jar(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The Spring Boot service as one jar, with the stand-in for AWS's jar inside."""
    return package("tls-server", tmp_path_factory) / "tls-server.jar"


@contextmanager
def spring(
    jdk: Path, jar: Path, served: Served, key: ServerKey, folder: Path, *arguments: str, **more: str
) -> Iterator[int]:
    """Run the Spring Boot service on a free port."""
    environment = {**served.environment, "KEYSTORE": str(key.keystore), **more}
    ours_first = f"-Xbootclasspath/a:{jar_path()}"
    command = [str(jdk / "bin" / "java"), *QUICK_START, ours_first, "-jar", str(jar), "--server.port=0", *arguments]
    with running(command, folder, environment, r"Tomcat started on port (\d+) \(https\)") as ready:
        yield int(ready[1])


@pytest.mark.parametrize("jdk", jdks(), ids=lambda home: f"jdk{release(home)}")
def test_spring_boot_serves_tls_12_and_13(jdk, spring_jar, served, server_key, tmp_path):
    with spring(jdk, spring_jar, served, server_key, tmp_path) as port:
        for version, name in (TLS12, "TLSv1.2"), (TLS13, "TLSv1.3"):
            assert get(port, server_key.certificate, version) == (200, f"hello, nobody known, over {name}\n")
    assert objections(served.home) == {}


@pytest.mark.soak
def test_spring_boot_can_require_a_client_certificate(spring_jar, served, server_key, tmp_path):
    client = client_certificate(tmp_path)
    trusted = tmp_path / "clients.p12"
    imported = Runner(find_jdk(), served.environment).run(
        [
            *(str(find_jdk() / "bin" / "keytool"), "-importcert", "-noprompt", "-alias", "client"),
            *("-file", str(client[0]), "-keystore", str(trusted), "-storetype", "PKCS12"),
            *("-storepass:env", "KEYSTORE_PASSWORD"),
        ],
        tmp_path,
    )
    assert imported.returncode == 0, imported
    mutual = ("--spring.profiles.active=mutual",)
    with spring(find_jdk(), spring_jar, served, server_key, tmp_path, *mutual, TRUSTSTORE=str(trusted)) as port:
        assert get(port, server_key.certificate, TLS13, client) == (200, "hello, CN=client, over TLSv1.3\n")
        with pytest.raises((ssl.SSLError, ConnectionError, http.client.RemoteDisconnected)):
            get(port, server_key.certificate, TLS13)


def client_certificate(folder: Path) -> tuple[Path, Path]:
    """Create a software key and a self-signed certificate for a client."""
    files = folder / "client.crt", folder / "client.key"
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=client"]
    subprocess.run([*request, "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


@pytest.mark.parametrize(
    ("version", "settings"),
    [
        ("9.0.98", "server.xml"),
        pytest.param("11.0.24", "server.xml", marks=pytest.mark.soak),
        pytest.param("9.0.98", "server-attributes.xml", marks=pytest.mark.soak),  # the connector's old attributes
    ],
)
def test_tomcat_serves_tls(version, settings, served, server_key, tmp_path):
    installed = tomcat(version, tmp_path, served.environment)
    base = copy_of("tomcat", tmp_path)
    shutil.copy(installed / "conf" / "web.xml", base / "conf")
    shutil.copy(server_key.keystore, base / "conf")
    (base / "conf" / settings).replace(base / "conf" / "server.xml")
    environment = {
        **served.environment,
        "CATALINA_HOME": str(installed),
        "CATALINA_BASE": str(base),
        "CLOUDHSM_JAR": str(jar_path()),
        "JAVA_OPTS": " ".join(QUICK_START),
        "HTTPS_PORT": "0",
        "KEY_ALIAS": "tls",
    }
    command = [str(installed / "bin" / "catalina.sh"), "run"]
    with running(command, tmp_path, environment, r'Starting ProtocolHandler \["https-\S+-(\d+)"\]') as ready:
        for tls in TLS12, TLS13:
            status, page = get(int(ready[1]), server_key.certificate, tls)
            assert status == 200
            assert page.splitlines()[-1] == "<p>served with a key in the HSM"
    assert KEYSTORE_PASSWORD not in (tmp_path / "server.log").read_text()
    assert objections(served.home) == {}
