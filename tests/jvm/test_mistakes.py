"""What Java prints after the mistakes of docs/troubleshooting.md."""

import subprocess
import zipfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.store import open_home
from support.docs.messages import quoted
from support.engine.samples import new_pair
from support.jvm.runner import Runner, environment_of
from support.paths import ROOT
from support.server.daemon import running
from support.short_lived import QUICK_START, compile_java
from support.users import log_in

SOURCE = Path(__file__).parent / "mistakes/Orders.java"
STAND_IN = ROOT / "examples/production-image/aws-client/jar/src/main/java"
SIGNED = "Signed\n"

OTHER_PROVIDER = """
package com.amazonaws.cloudhsm.jce.provider;

public class CloudHsmProvider {
  public CloudHsmProvider(int onlyHere) {}
}
"""
CALLER = """
class Caller {
  public static void main(String[] arguments) {
    new com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider(1);
  }
}
"""


@pytest.fixture(scope="module")
def user(pristine_home: Path) -> Iterator[Runner]:
    """A user whose HSM has the keys ``orders``, and ``unusable``, which may not sign."""
    with running(pristine_home) as daemon:
        with closing(open_home(daemon.home)) as hsm:
            session = log_in(hsm, "alice")
            new_pair(session, TOKEN=True, LABEL="orders")
            new_pair(session, TOKEN=True, LABEL="unusable", SIGN=False)
        yield Runner(find_jdk(), environment_of(daemon.home, find_jdk()))


@pytest.fixture(scope="module")
def app(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The program's jar, which lacks the provider."""
    folder = compile_java([SOURCE], tmp_path_factory.mktemp("orders"))
    with zipfile.ZipFile(folder / "app.jar", "w") as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Main-Class: Orders\n")
        for file in folder.glob("*.class"):
            jar.write(file, file.name)
    return str(folder / "app.jar")


def java(user: Runner, *arguments: str) -> str:
    ran = user.java(*QUICK_START, *arguments)
    return ran.stdout + ran.stderr


def test_the_compiler_lacks_the_jar(user, tmp_path):
    with pytest.raises(subprocess.CalledProcessError) as failure:
        user.compile(tmp_path, {SOURCE.name: SOURCE.read_text()})

    quoted("package com.amazonaws.cloudhsm.jce.provider does not exist").assert_in(failure.value.stderr.decode())


def test_plain_java_needs_the_jar_on_its_class_path(user, app):
    output = java(user, "-cp", app, "Orders", "orders")

    quoted("NoClassDefFoundError: com/amazonaws/cloudhsm/jce/provider/CloudHsmProvider").assert_in(output)
    quoted("ClassNotFoundException: com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider").assert_in(output)
    assert java(user, "-cp", f"{jar_path()}:{app}", "Orders", "orders") == SIGNED


def test_a_start_from_a_jar_ignores_the_class_path(user, app):
    output = java(user.with_variables(CLASSPATH=str(jar_path())), "-cp", str(jar_path()), "-jar", app, "orders")

    quoted("NoClassDefFoundError: com/amazonaws/cloudhsm/jce/provider/CloudHsmProvider").assert_in(output)
    assert user.bridge("java", *QUICK_START, "-jar", app, "orders").stdout == SIGNED


def test_the_first_of_both_jars_counts(user, app, tmp_path):
    aws = compile_java(STAND_IN.rglob("*.java"), tmp_path, "--release", "17")

    quoted("UnsatisfiedLinkError").assert_in(java(user, "-cp", f"{aws}:{jar_path()}:{app}", "Orders", "orders"))
    assert java(user, "-cp", f"{jar_path()}:{aws}:{app}", "Orders", "orders") == SIGNED


def test_a_constructor_that_only_the_other_jar_has(user, tmp_path):
    user.compile(tmp_path, {"CloudHsmProvider.java": OTHER_PROVIDER, "Caller.java": CALLER}, "-d", ".")

    output = java(user, "-cp", f"{jar_path()}:{tmp_path}", "Caller")

    quoted("NoSuchMethodError: … com.amazonaws.cloudhsm").assert_in(output)


def test_the_program_does_not_add_the_provider(user, app):
    output = java(user, "-DforgetsProvider=true", "-cp", f"{jar_path()}:{app}", "Orders", "orders")

    quoted("no such provider: CloudHSM").assert_in(output)


def test_the_terminal_has_no_login(user, app):
    stranger = user.with_variables(HSM_USER="", HSM_PASSWORD="")

    quoted("Log in first").assert_in(java(stranger, "-cp", f"{jar_path()}:{app}", "Orders", "orders"))


def test_the_key_may_not_sign(user, app):
    quoted("KeyUsageException").assert_in(java(user, "-cp", f"{jar_path()}:{app}", "Orders", "unusable"))
