"""docs/java/local-service.md: services that have AWS's jar in their builds run on the HSM of their tests' file."""

import os
import re
import sys
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from gradle import find_gradle

from bridge.jvm import find_jdk
from support.docs.pages import block
from support.examples.builds import ALARM, Project, project_of
from support.examples.projects import GRADLE_HOME, REPOSITORY, exclusive, output_of
from support.examples.terminal import Terminal
from support.needs import needs
from support.ports import free_port
from support.short_lived import QUICK_START

pytestmark = needs("curl", "mvn")

TOMCAT_READY = r"Tomcat started on port (\d+)"
WITH_HSMBRIDGE = block("local-maven").text.removesuffix("mvn spring-boot:run\n")
"""What the page puts before a command."""

OWN_LOGIN = "export ORDERS_HSM_USER=orders ORDERS_HSM_PASSWORD=test-password"
PROGRAM_WITH_ADDRESS = """
import com.amazonaws.cloudhsm.jce.provider.*;
import java.security.KeyStore;
import java.util.Collections;

public class Aliases {
  public static void main(String[] args) throws Exception {
    var server = CloudHsmServer.builder().withHostIP("127.0.0.1").withPort(Integer.parseInt(args[0])).build();
    var cluster = CloudHsmCluster.builder().withClusterUniqueIdentifier("production");
    cluster.withServer(server).withHsmCAFilePath(args[1]);
    var provider = new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster.build()).build());

    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    System.out.println(Collections.list(keys.aliases()));
  }
}
"""


@contextmanager
def developer_of(project: Project) -> Iterator[Terminal]:
    """Open a terminal in a project's folder, create its HSM, and load the variables."""
    user_folder = project.folder.parents[1]
    programs = (Path(sys.executable).parent, find_jdk() / "bin", Path(find_gradle().command).parent)
    build_options = " ".join((*QUICK_START, f"-Dmaven.repo.local={REPOSITORY}"))
    variables = {
        "HOME": str(user_folder),
        "PATH": os.pathsep.join([*map(str, programs), os.environ["PATH"]]),
        "JAVA_HOME": str(find_jdk()),
        "LANG": "C.UTF-8",
        "MAVEN_OPTS": build_options,
        "GRADLE_OPTS": f"{build_options} -Dorg.gradle.daemon=false",
        "GRADLE_USER_HOME": str(GRADLE_HOME),
        "SERVER_PORT": "0",
    }
    terminal = Terminal(user_folder / "records-hsm", project.folder, variables)

    init = block("local-init").text.rstrip()
    terminal.types(f"HSMBRIDGE_ADMIN_PASSWORD=admin-password {init} >init.log")
    terminal.types(block("local-login").text)
    try:
        yield terminal
    finally:
        terminal.run("hsmbridge serve --stop")


def at_port(ready: re.Match[str], command: str) -> str:
    """Return a command of the page for the port that the service got."""
    return re.sub("8080|8443", ready[1], command)


def package(project: Project, *arguments: str) -> None:
    output_of(project.maven("package", "-Dmaven.test.skip", *arguments))


@pytest.fixture
def records(tmp_path_factory) -> Project:
    return project_of("local-service", tmp_path_factory)


@pytest.mark.parametrize("start", [block("local-maven"), block("local-gradle")], ids=["maven", "gradle"])
def test_a_record_decrypts_after_a_restart(records, start):
    # Download first, so that the wait for the service is not a wait for the network.
    if "mvn" in start.text:
        output_of(records.build_as(block("local-service-example")))
    else:
        output_of(records.gradle("test", "resolveMainClassName"))
    assert records.outcomes() == ["passed"]

    with developer_of(records) as developer, exclusive(REPOSITORY):
        with developer.serves(start.text, TOMCAT_READY) as port:
            developer.types(at_port(port, block("local-store").text))
        developer.types("hsmbridge serve --stop")  # as when the laptop restarts

        with developer.serves(start.text, TOMCAT_READY) as port:
            record = developer.types(at_port(port, block("local-read").text))
        report = developer.types(block("local-report").text)

    block("local-init-output").assert_shows((records.folder / "init.log").read_text())
    block("local-record").assert_shows(record)
    block("local-report-output").assert_shows(report)
    assert "1 decrypt AES" in report
    assert record.encode() not in (records.folder / "data/1.bin").read_bytes()


def test_a_record_from_an_ide_decrypts_in_the_jar_that_ships(records):
    package(records)
    with zipfile.ZipFile(records.folder / "target/records.jar") as jar:
        jar.extractall(records.folder / "unpacked")

    with developer_of(records) as developer:
        options = developer.types(block("local-ide-options").text).strip()
        # Started from a desktop, it has neither the terminal's variables nor hsmbridge on its PATH.
        variables = {"PATH": os.defpath, "HSM_USER": "records", "HSM_PASSWORD": "test-password", "SERVER_PORT": "0"}
        ide = Terminal(developer.home, records.folder, variables)
        main = (
            f"{find_jdk()}/bin/java {options} -cp 'target/classes:unpacked/BOOT-INF/lib/*' com.example.records.Records"
        )
        with ide.serves(main, TOMCAT_READY) as port:
            developer.types(at_port(port, block("local-store").text))

        with developer.serves(f"{WITH_HSMBRIDGE}java -jar target/records.jar", TOMCAT_READY) as port:
            block("local-record").assert_shows(developer.types(at_port(port, block("local-read").text)))

        with_a_wrong_path = developer.run("JAVA_TOOL_OPTIONS=-Xbootclasspath/a:no.jar java -jar target/records.jar")

    assert "Picked up JAVA_TOOL_OPTIONS: -Xbootclasspath/a:no.jar" in with_a_wrong_path.stderr
    assert f"UnsatisfiedLinkError: {ALARM}" in with_a_wrong_path.stdout


def test_tests_in_the_same_terminal_leave_the_home_alone(records):
    output_of(records.maven("test"))

    with developer_of(records) as developer, exclusive(REPOSITORY):
        log = developer.types("mvn --batch-mode test 2>&1")
        report = developer.types("hsmbridge report --json")

    assert "1 encrypt AES" in log
    assert '"verdict": "empty"' in report


def test_a_key_that_an_update_has_added_encrypts(records):
    records.edit("src/main/java/com/example/records/RecordCipher.java", "records-key", "archive-key")
    package(records)

    with developer_of(records) as developer:
        new_line = block("local-new-key").text
        records.edit("src/test/resources/hsmbridge.properties", "key.records", f"{new_line}key.records")
        block("local-update-output").assert_shows(developer.types(block("local-update").text))
        with developer.serves(f"{WITH_HSMBRIDGE}java -jar target/records.jar", TOMCAT_READY) as port:
            developer.types(at_port(port, block("local-store").text))
            block("local-record").assert_shows(developer.types(at_port(port, block("local-read").text)))


def test_a_service_with_its_own_login_needs_the_variables_unset(tmp_path_factory):
    project = project_of("spring-boot", tmp_path_factory)
    package(project)
    start = f"{WITH_HSMBRIDGE}java -jar target/orders.jar"

    with developer_of(project) as developer:
        developer.types(OWN_LOGIN)
        refused = developer.run(start)

        developer.types(block("local-own-login").text)
        started = developer.types(start)

    assert "Explict login unavailable" in refused.stdout
    assert "Started Orders" in started


def test_https_works_with_the_homes_keystore_and_a_line_in_java_security(tmp_path_factory):
    project = project_of("spring-https", tmp_path_factory)
    project.edit("src/main/java/com/example/shop/Shop.java", "Security.addProvider(new CloudHsmProvider());", "")
    project.write("hsm.security", "security.provider.13=com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider\n")
    output_of(project.maven("test-compile"))
    start = block("local-maven").text.replace('" mvn', ' -Djava.security.properties=hsm.security" mvn')

    with developer_of(project) as developer, exclusive(REPOSITORY):
        developer.types(block("local-keystore").text)
        with developer.serves(start, TOMCAT_READY) as port:
            answer = developer.types(at_port(port, block("local-https").text))
        for_an_ide = developer.types(block("local-keystore-values").text)

    assert answer == "Welcome"
    assert set(for_an_ide.split()) == {
        f"SERVER_SSL_KEYSTORE={developer.home}/keystore.p12",
        "SERVER_SSL_KEYSTOREPASSWORD=changeit",
    }


def test_a_program_that_names_an_address_reaches_the_daemon(records):
    # The stand-in for AWS's jar lacks the classes of a configuration, so this program has no build.
    records.write("Aliases.java", PROGRAM_WITH_ADDRESS)
    port = str(free_port())

    with developer_of(records) as developer:
        developer.types(block("local-certificates").text)
        developer.types(block("local-listen").text.replace("2223", port))
        aliases = developer.types(f'java -cp "$(hsmbridge jar)" Aliases.java {port} ~/records-hsm/laptop/ca.crt')

    assert aliases == "[records-key]\n"


def test_quarkus_takes_hsmbridges_jar_only_with_the_option(tmp_path_factory):
    project = project_of("quarkus", tmp_path_factory)
    (version,) = re.findall("<quarkus.version>(.*)<", (project.folder / "pom.xml").read_text())
    build = (f"io.quarkus:quarkus-maven-plugin:{version}:build", "-Dquarkus.analytics.disabled=true")
    start = f"{WITH_HSMBRIDGE}java -jar target/quarkus-app/quarkus-run.jar"

    with developer_of(project) as developer:
        developer.types(block("local-own-login").text + OWN_LOGIN)
        package(project, *build)
        without = developer.run(start)

        package(project, *build, block("local-quarkus").text.strip())
        with developer.serves(start, "started in"):
            log = (project.folder / "server.log").read_text()

    assert ALARM in without.stderr
    assert ALARM not in log
