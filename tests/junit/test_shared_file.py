"""A file in another module's jar, and tests that lack it. See ``cases/Shared.java``."""

import socket
import zipfile
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, pkcs12

from bridge.ca.certificates import Issuer
from bridge.server.daemon import Service
from bridge.server.threaded_daemon import ThreadedDaemon
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.docs.messages import quoted
from support.machine import TWIN
from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["newest"], indirect=True)]

LOGIN = "user.app = test-password\nenvironment-login = app\n"
TWIN_FILE = "für tests/a+b 100%.json"
IS_MISSING = "hsmbridge.properties is not on the class path"


@pytest.fixture(scope="module")
def keystore():
    key = ec.generate_private_key(ec.SECP256R1())
    return pkcs12.serialize_key_and_certificates(b"partner", key, None, None, BestAvailableEncryption(b"changeit"))


def with_jar(junit, jar, entries):
    jar.parent.mkdir(exist_ok=True)
    with zipfile.ZipFile(jar, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in entries.items():
            archive.writestr(name, content)
    return replace(junit, jars=[*junit.jars, jar])


def test_the_keystore_and_the_twin_come_from_a_jar_in_a_folder_with_an_odd_name(junit, keystore, tmp_path):
    file = f"{LOGIN}import.classpath:hsm/keys.p12 = changeit\ntwin = {TWIN_FILE}"
    entries = {"hsmbridge.properties": file, "hsm/keys.p12": keystore, TWIN_FILE: TWIN}

    run = with_jar(junit, tmp_path / "Grüße #1 +100%20 it's!" / "support.jar", entries).run("Shared$WithTheFile")

    assert list(run.traces.values()) == [[""], [""]], run.end


def test_an_annotation_names_a_twin_in_a_jar(junit, tmp_path):
    run = with_jar(junit, tmp_path / "support.jar", {TWIN_FILE: TWIN}).run("Shared$NamingAFile")

    assert list(run.traces.values()) == [[""]]


@pytest.mark.parametrize("other", ["für tests/", "META-INF/MANIFEST.MF", "hsmbridge.properties"])
def test_an_annotation_names_a_folder_that_its_jar_need_not_list(junit, other, tmp_path):
    run = with_jar(junit, tmp_path / "support.jar", {other: "", TWIN_FILE: TWIN}).run("Shared$NamingAFolder")

    assert list(run.traces.values()) == [[""]]


def test_an_error_names_the_jar(junit, keystore, tmp_path):
    jar = tmp_path / "support.jar"

    run = with_jar(junit, jar, {"hsmbridge.properties": "import.keys.p12 = mistyped", "keys.p12": keystore}).run(
        "Shared$WithTheFile"
    )

    assert f"{jar}!/hsmbridge.properties, line 1: Wrong password for {jar}!/keys.p12" in run.end


def test_a_module_with_its_own_file_is_told_that_other_jars_are_not_searched(junit, keystore, tmp_path):
    with_support = with_jar(junit, tmp_path / "support.jar", {"keys.p12": keystore})

    run = with_support.run("Shared$WithTheFile", file="import.classpath:keys.p12 = changeit")

    quoted("The rest of the class path is not searched").assert_in(run.end)


def test_a_file_in_a_nested_jar_imports_from_the_working_directory(junit, keystore):
    (junit.project / "packed.properties").write_text(f"{LOGIN}import.outside.p12 = changeit")
    (junit.project / "outside.p12").write_bytes(keystore)

    run = junit.run("Shared$InANestedJar")

    assert list(run.traces.values()) == [[""]]


def test_an_error_in_a_nested_jar_names_its_url_and_the_limit(junit):
    (junit.project / "packed.properties").write_text("import.inside.p12 = changeit")

    ((trace,),) = junit.run("Shared$InANestedJar").traces.values()

    assert "jar:file:/app.jar!/lib/support.jar!/hsmbridge.properties, line 1: " in trace
    assert "only in a folder or a plain jar" in trace


@pytest.fixture(scope="module")
def without_file(junit):
    authority = Issuer.new(datetime.now(UTC), "Production").certificate
    (junit.project / "production.crt").write_bytes(authority.public_bytes(Encoding.PEM))

    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))  # it does not listen, so it refuses connections
        return junit.run("Shared$Lacking", "Shared$OnItsOwnHsm", options=[f"-Dunused.port={unused.getsockname()[1]}"])


@pytest.mark.parametrize(
    "test",
    ["createsAProvider", "lacksProductionsCa", "reachesNoServer", "asksForItsHsm", "logsIn", "logsInWithoutVariables"],
)
def test_a_suite_that_lacks_the_file_is_told_how_to_share_or_create_it(without_file, test):
    (trace,) = without_file.traces[f"Shared$Lacking.{test}"]
    message = trace.partition("\n\tat ")[0]

    quoted("is not on the class path of these tests").assert_in(message)
    assert IS_MISSING in message
    assert "move it to a module or to test fixtures" in message
    assert "src/test/resources" in message


def test_junits_error_for_a_parameter_gets_that_cause_on_the_console(without_file):
    (trace,) = without_file.traces["Shared$Lacking.takesItsHsm"]

    quoted("No ParameterResolver registered for parameter [io.hsmbridge.testing.TestHsm").assert_in(trace)
    assert f"as a parameter, but has none. {IS_MISSING}" in without_file.errors


def test_a_suite_that_reaches_the_developers_own_hsm_is_told_so_too(junit, tmp_path):
    home = tmp_path / "home"
    create(home, plan_of(), admin_password=b"admin-password", user="alice", password=b"her-password")

    with closing(ThreadedDaemon(home, Service())):
        run = junit.run("Shared$OnTheDevelopersHsm", variables={"HSMBRIDGE_HOME": str(home)})

    ((trace,),) = run.traces.values()
    assert "Log in first" in trace
    assert IS_MISSING in trace


def test_a_temporary_hsm_does_not_miss_the_file(without_file):
    (trace,) = without_file.traces["Shared$OnItsOwnHsm.logsIn"]

    assert "Incorrect credentials" in trace
    assert IS_MISSING not in trace
