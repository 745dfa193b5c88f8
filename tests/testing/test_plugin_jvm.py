"""pytest with a JVM that the project has started, and with classes that log in themselves."""

import shutil
import subprocess
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

START = """
import atexit, signal, jpype, pytest

signal.signal(signal.SIGINT, signal.default_int_handler)  # a run in the background of a script ignores it

def start():
    jpype.startJVM("--enable-native-access=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", classpath=["Logins"])
    atexit.register(lambda: print("At exit:", jpype.JClass("Nulls").notices(None)))
"""

IN_OWN_JVM = """
import os, signal, threading

import jpype
import pytest
from jpype import JClass

from bridge import jvm
from bridge.testing.hsm import TemporaryHsm
from conftest import start


@pytest.mark.parametrize("turn", range(2))
def test_new_provider_gets_the_hsm(cloudhsm, turn):
    if not jpype.isJVMStarted():
        start()
    JClass("Logins").register()
    JClass("Logins").generate()
    assert "generate" in str(cloudhsm.report()["operations"])


@pytest.mark.parametrize("turn", range(2))
def test_may_call_start(cloudhsm, turn):
    provider = jvm.start()
    JClass("Logins").generate()
    JClass("Logins").login(provider, f"{cloudhsm.user}:{cloudhsm.password}")


@pytest.fixture(scope="class")
def projects_provider():
    with TemporaryHsm() as own:
        jvm.start(own.home, own.user, own.password)
        key = JClass("Logins").generate()
        yield
        JClass("Logins").sign(key)
        jvm.stop()


def test_sets_the_projects_provider_aside(projects_provider, cloudhsm, cloudhsm_provider):
    assert JClass("Nulls").notices(None)
    JClass("Logins").generate()
    assert "generate" in str(cloudhsm.report()["operations"])


def test_signal(cloudhsm_provider):
    threading.Timer(0.1, os.kill, [os.getpid(), signal.Signals[os.environ["SIGNAL"]]]).start()
    JClass("java.lang.Thread").sleep(600_000)


def test_does_not_run():
    pass
"""

WITH_JAR_OF_AWS = """
import jpype, pytest

jpype.startJVM("--enable-native-access=ALL-UNNAMED", classpath=["aws"])

def test_needs_no_provider(cloudhsm):
    pass

@pytest.mark.cloudhsm
def test_marked():
    pass
"""

FILE = """
user.orders = orders-password
user.batch = batch-password
key.receipts = ec secp256r1 owner=batch
"""

LOGINS = """
import subprocess

import pytest
from jpype import JClass, JPackage

without_file = pytest.mark.cloudhsm(properties="")


@pytest.fixture
def program(cloudhsm_provider):
    return JClass("Logins")


@pytest.mark.parametrize("turn", [1, 2, pytest.param(3, marks=without_file), pytest.param(4, marks=without_file)])
def test_logs_in_once(cloudhsm, program, turn):
    earlier = program.generate()
    provider = program.register()
    program.login(provider, f"{cloudhsm.user}:{cloudhsm.password}")
    program.sign(earlier)
    with pytest.raises(Exception, match="AlreadyLoggedIn"):
        program.login(provider, f"{cloudhsm.user}:{cloudhsm.password}")


@without_file
def test_wrong_password(program):
    with pytest.raises(Exception, match="--cloudhsm-properties"):
        program.login(program.register(), "alice:wrong-password")
    with pytest.raises(Exception, match="Log in first"):
        program.generate()


def test_forgotten_login(program):
    program.register()
    with pytest.raises(Exception, match="environment-login = USER"):
        program.generate()


@pytest.mark.cloudhsm(properties="with-variables")
def test_login_beside_productions_variables(program):
    provider = program.register()
    program.generate()
    with pytest.raises(Exception, match="remove environment-login"):
        program.login(provider, "orders:orders-password")


@pytest.mark.parametrize("is_own", [False, pytest.param(True, marks=without_file)])
def test_configured_server(cloudhsm, is_own):
    api = JPackage("com.amazonaws.cloudhsm.jce.provider")
    port, ca = (cloudhsm.port, str(cloudhsm.ca_file)) if is_own else (9, "/missing.crt")
    server = api.CloudHsmServer.builder().withHostIP("127.0.0.1").withPort(port).build()
    cluster = api.CloudHsmCluster.builder().withClusterUniqueIdentifier("main").withHsmCAFilePath(ca).withServer(server)
    provider = api.CloudHsmProvider(api.CloudHsmProviderConfig.builder().withCluster(cluster.build()).build())
    JClass("Logins").login(provider, f"{cloudhsm.user}:{cloudhsm.password}")
    assert "wrong-address" not in str(cloudhsm.report())


def test_other_process(cloudhsm):
    subprocess.run(["hsmbridge", "java", "-cp", "Logins", "Logins"], check=True)


@pytest.mark.parametrize("turn", range(3))
def test_static_initializer(cloudhsm, program, turn):
    once = JClass("Once")
    program.sign(once.DECLARED)
    assert cloudhsm.operations("receipts") == {"sign": 1}

    for _ in range(2):
        program.generate()
    if turn:
        with pytest.raises(Exception, match="a key ends with the test"):
            program.sign(once.GENERATED)

    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(None, None)
    keys.getKey("receipts", None).destroy()
    with pytest.raises(Exception, match=r"it was destroyed.*somebody else.$"):
        program.sign(once.DECLARED)
    if not turn:  # a logout would end the generated key before its test does
        return

    own = program.generate()
    once.PROVIDER.logout()
    program.login(once.PROVIDER, "batch:batch-password")
    with pytest.raises(Exception, match=r"its session ended.*somebody else.$"):
        program.sign(own)


@without_file
def test_static_provider_needs_its_file(program):
    JClass("java.security.KeyPairGenerator").getInstance("EC", JClass("Once").PROVIDER).generateKeyPair()
"""


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with a folder for each class."""
    folder = tmp_path_factory.mktemp("classes")
    for name in ("Logins", "Nulls"):
        source = Path(__file__).parent / f"java/{name}.java"
        subprocess.run([find_jdk() / "bin/javac", "-cp", jar_path(), "-d", folder / name, source], check=True)
    return folder


@pytest.mark.parametrize(
    ("start", "signal"),
    [
        pytest.param("start()", "SIGINT", id="conftest"),
        pytest.param("jvm = pytest.fixture(start, scope='session', autouse=True)", "SIGTERM", id="fixture"),
        pytest.param("", "SIGINT", id="test"),
    ],
)
def test_all_works_in_the_projects_jvm(machine, tmp_path, classes, start, signal):
    shutil.copytree(classes, tmp_path, dirs_exist_ok=True)
    (tmp_path / "conftest.py").write_text(START + start)
    machine.environment["SIGNAL"] = signal

    output = run(machine, tmp_path, IN_OWN_JVM, "--cloudhsm-classpath=Nulls")

    assert " 5 passed in " in output, output
    assert {"SIGINT": "KeyboardInterrupt", "SIGTERM": "Interrupted: SIGTERM"}[signal] in output
    assert "At exit: True" in output


def test_the_jar_of_aws_stops_only_tests_that_would_get_a_provider(machine, tmp_path):
    source = tmp_path / "CloudHsmProvider.java"
    source.write_text("package com.amazonaws.cloudhsm.jce.provider; public class CloudHsmProvider {}")
    subprocess.run([find_jdk() / "bin/javac", "-d", tmp_path / "aws", source], check=True)

    output = run(machine, tmp_path, WITH_JAR_OF_AWS)

    assert " 1 passed, 1 error in " in output, output
    assert "ERROR test_it.py::test_marked" in output


def test_a_class_registers_the_provider_and_logs_in(machine, tmp_path, classes):
    shutil.copytree(classes, tmp_path, dirs_exist_ok=True)
    (tmp_path / "file").write_text(FILE)
    (tmp_path / "with-variables").write_text(FILE + "environment-login = orders")

    output = run(machine, tmp_path, LOGINS, "--cloudhsm-classpath=Logins", "--cloudhsm-properties=file")

    assert "= 1 failed, 13 passed in " in output, output
    assert "FAILED test_it.py::test_static_provider_needs_its_file" in output
    assert "Give both the same marker cloudhsm and the same file" in output
