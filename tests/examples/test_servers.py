"""The example TLS servers respond as their READMEs show, with a key that never leaves the HSM."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from bridge.production.collection import collect
from bridge.production.report import report_of
from support.docs.messages import quoted
from support.docs.pages import Block, block
from support.examples.findings import objections
from support.examples.projects import tomcat
from support.examples.terminal import KEYSTORE_PASSWORD, Terminal, terminal_for
from support.jdk_choice import jdks
from support.needs import needs, tomcat_native
from support.paths import ROOT
from support.short_lived import compile_java

pytestmark = needs("curl", "mvn")
TLS12 = "--tls-max 1.2"
TLS13 = "--tlsv1.3"
SPRING_READY = r"Tomcat started on port (\d+) \(https\)"
TOMCAT_READY = r'Starting ProtocolHandler \["https-\S+-(\d+)"\]'
JSSE = 'sslImplementationName="org.apache.tomcat.util.net.jsse.JSSEImplementation"'
TOMCAT_JSSE = ROOT / "examples/remedies/tls/TomcatJsse.java"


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


def with_openssl(folder: Path) -> dict[str, str]:
    """Return the variables with which any JDK finds Tomcat Native, and OpenSSL under the names that Tomcat asks for."""
    for name in "libssl.so", "libcrypto.so":
        (folder / name).symlink_to(tomcat_native() / f"{name}.3")
    return {"LD_LIBRARY_PATH": f"{folder}:{tomcat_native()}"}


def replace_in(file: Path, old: str, new: str) -> None:
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


@pytest.mark.soak
@needs("libtcnative", "jdk24+")
@pytest.mark.parametrize(("version", "listener"), [("9.0.98", "Apr"), ("11.0.24", "OpenSSL")], ids=["native", "ffm"])
def test_tomcat_with_openssl_starts_only_with_the_jdks_tls(version, listener, pristine_home, tmp_path):
    with terminal_for(pristine_home, tmp_path, "tomcat") as terminal:
        installed = str(tomcat(version, tmp_path, terminal.environment))
        variables = {"CATALINA_HOME": installed, "HTTPS_PORT": "0", "JAVA_HOME": str(jdks()[-1])}
        variables |= with_openssl(tmp_path)
        terminal.types(block("tomcat-key").text)
        settings = terminal.folder / "conf/server.xml"
        element = f'<Listener className="org.apache.catalina.core.{listener}LifecycleListener"/>'
        replace_in(settings, "<Service ", f"{element}<Service ")

        with terminal.serves(block("tomcat-run").text, TOMCAT_READY, **variables) as ready:
            block("tomcat-answer").assert_shows(terminal.types(at_port(block("tomcat-call"), ready[1])))

        replace_in(settings, JSSE, "")
        with terminal.serves(block("tomcat-run").text, "Server startup in", **variables) as ended:
            assert "Failed to initialize component [Connector" in ended.string
            quoted("OpenSSLContext.addCertificate").assert_in(ended.string)

        lib = Path(installed, "lib")
        compile_java([TOMCAT_JSSE], lib, "--release", "17", libraries=list(lib.glob("*.jar")))
        replace_in(settings, "SSLEnabled=", 'sslImplementationName="TomcatJsse" SSLEnabled=')
        with terminal.serves(block("tomcat-run").text, TOMCAT_READY, **variables) as ready:
            block("tomcat-answer").assert_shows(terminal.types(at_port(block("tomcat-call"), ready[1])))

        notes = {note["row"]: note for note in report_of(collect(terminal.home))["notes"]}
        assert "`TomcatJsse`" in notes["null-encoding"]["remedy"]


def add_tomcat_jsse(terminal: Terminal, customizer: str) -> None:
    """Copy the remedy into the service, with its bean for the profile ``jsse``."""
    bean = f"""
      @org.springframework.context.annotation.Bean
      @org.springframework.context.annotation.Profile("jsse")
      {customizer} jsse() {{
        return TomcatJsse::configure;
      }}
    """
    package = terminal.folder / "src/main/java/com/example/tls"
    (package / "TomcatJsse.java").write_text(f"package com.example.tls;\n{TOMCAT_JSSE.read_text()}")
    replace_in(package / "TlsServer.java", "class TlsServer {", f"class TlsServer {{{bean}")


@pytest.mark.soak
def test_the_newest_spring_boot_keeps_mutual_tls_with_the_bean(pristine_home, tmp_path, tmp_path_factory):
    with terminal_for(pristine_home, tmp_path, "tls-server") as terminal:
        terminal.types(block("tls-server-key").text)
        add_tomcat_jsse(terminal, "org.springframework.boot.tomcat.TomcatConnectorCustomizer")
        terminal.builds(block("tls-server-build").text, tmp_path_factory)

        run = block("mutual-tls-run").text
        with terminal.serves(run, SPRING_READY, SERVER_PORT="0", SPRING_PROFILES_INCLUDE="jsse") as ready:
            assert "jsse" in ready.string.partition("profile")[2].splitlines()[0]
            block("mutual-tls-answer").assert_shows(terminal.types(at_port(block("mutual-tls-call"), ready[1])))


@pytest.mark.soak
@needs("libtcnative")
def test_spring_boot_3_with_tomcat_native_starts_only_with_the_bean(pristine_home, tmp_path, tmp_path_factory):
    run = block("tls-server-run").text
    variables = with_openssl(tmp_path)

    with terminal_for(pristine_home, tmp_path, "tls-server") as terminal:
        terminal.types(block("tls-server-key").text)
        replace_in(terminal.folder / "pom.xml", "4.2.1", "3.2.12")
        replace_in(terminal.folder / "pom.xml", "starter-webmvc", "starter-web")
        add_tomcat_jsse(terminal, "org.springframework.boot.web.embedded.tomcat.TomcatConnectorCustomizer")
        terminal.builds(block("tls-server-build").text, tmp_path_factory)

        with terminal.serves(run, SPRING_READY, SERVER_PORT="0", SPRING_PROFILES_ACTIVE="jsse", **variables) as ready:
            block("tls-server-answer").assert_shows(terminal.types(at_port(block("tls-server-call"), ready[1])))
        with terminal.serves(run, r"OpenSSLContext\.addCertificate", SERVER_PORT="0", **variables) as failure:
            assert "Tomcat started" not in failure.string
