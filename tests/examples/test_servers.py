"""The example TLS servers respond as their READMEs show, with a key that never leaves the HSM."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from support.docs.pages import Block, block
from support.examples.findings import objections
from support.examples.projects import tomcat
from support.examples.terminal import KEYSTORE_PASSWORD, Terminal, terminal_for
from support.jdk_choice import jdks
from support.needs import needs

pytestmark = needs("curl", "mvn")
TLS12 = "--tls-max 1.2"
TLS13 = "--tlsv1.3"
SPRING_READY = r"Tomcat started on port (\d+) \(https\)"
TOMCAT_READY = r'Starting ProtocolHandler \["https-\S+-(\d+)"\]'


def at_port(curl: Block, port: str, options: str = "") -> str:
    """Return a README's call for the port that the server got."""
    return f"{curl.text.replace('8443', port).rstrip()} {options}"


@pytest.fixture(scope="module")
def spring(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Terminal]:
    """The terminal of somebody who has created the key, and built the Spring Boot service."""
    with terminal_for(pristine_home, tmp_path_factory.mktemp("spring"), "tls-server") as terminal:
        terminal.types(block("tls-server-key").text)
        terminal.builds(block("tls-server-build").text, tmp_path_factory)
        yield terminal


@pytest.mark.parametrize("jdk", jdks(), ids=lambda home: f"jdk{release(home)}")
def test_spring_boot_serves_tls_12_and_13(jdk, spring):
    call = block("tls-server-call")
    path = f"{jdk}/bin:{spring.environment['PATH']}"

    with spring.serves(block("tls-server-run").text, SPRING_READY, SERVER_PORT="0", PATH=path) as ready:
        block("tls-server-answer").assert_shows(spring.types(at_port(call, ready[1])))
        assert spring.types(at_port(call, ready[1], TLS12)) == "hello, nobody known, over TLSv1.2\n"

    assert objections(spring.home) == {}


@pytest.mark.soak
def test_spring_boot_can_require_a_client_certificate(spring):
    with spring.serves(block("mutual-tls-run").text, SPRING_READY, SERVER_PORT="0") as ready:
        with_certificate = spring.types(at_port(block("mutual-tls-call"), ready[1]))
        without = spring.run(at_port(block("tls-server-call"), ready[1]))

    block("mutual-tls-answer").assert_shows(with_certificate)
    assert without.returncode in (35, 52, 55, 56)  # curl's errors of TLS, and of a connection that the server ends


@pytest.mark.parametrize(
    ("version", "settings"),
    [
        ("9.0.98", "server.xml"),
        pytest.param("11.0.24", "server.xml", marks=pytest.mark.soak),
        pytest.param("9.0.98", "server-attributes.xml", marks=pytest.mark.soak),  # the connector's old attributes
    ],
)
def test_tomcat_serves_tls(version, settings, pristine_home, tmp_path):
    with terminal_for(pristine_home, tmp_path, "tomcat") as terminal:
        installed = str(tomcat(version, tmp_path, terminal.environment))
        terminal.types(block("tomcat-key").text)
        (terminal.folder / "conf" / settings).replace(terminal.folder / "conf/server.xml")

        with terminal.serves(block("tomcat-run").text, TOMCAT_READY, CATALINA_HOME=installed, HTTPS_PORT="0") as ready:
            for tls in TLS12, TLS13:
                block("tomcat-answer").assert_shows(terminal.types(at_port(block("tomcat-call"), ready[1], tls)))

        assert KEYSTORE_PASSWORD not in (terminal.folder / "server.log").read_text()
        assert objections(terminal.home) == {}
