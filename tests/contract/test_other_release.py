"""Parts of different releases refuse each other, with both releases and a remedy that works.

The other release is a copy of this one, with another version and the next protocol number.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import zipfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge import __version__
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.contract.release import PROTOCOL, RELEASE
from bridge.engine import HsmError, ReturnCode
from bridge.jvm import find_jdk, jar_path
from bridge.pkcs11 import build
from bridge.server.client_sessions import Sessions
from bridge.server.home_lock import is_served
from bridge.store import read_audit
from bridge.store.home.stored_counts import read_uses
from support.cli.command import ALICE, answer, clean_environment, process, run
from support.client_trees import Tree
from support.docs.messages import quoted
from support.once import make_once
from support.paths import ROOT, TESTS
from support.ports import free_port
from support.server.daemon import Daemon
from support.server.java_shell import Fake
from support.server.peer import frame
from support.short_folder import short_folder
from support.short_lived import QUICK_START, compile_java_once

pytestmark = pytest.mark.programs

OTHER = f"hsmbridge 9.9.9 (protocol {PROTOCOL + 1})"
UNNAMED = "hsmbridge 0.8.0 or earlier (protocol 1)"
CLIENTS = ["command", "jar", "library"]


def with_next_number(rules: str) -> str:
    return rules.replace(f"release.protocol = {PROTOCOL}\n", f"release.protocol = {PROTOCOL + 1}\n")


@pytest.fixture(scope="module")
def other(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the other release's commands ``python`` and ``hsmbridge``, and its ``hsmbridge.jar``."""
    folder = tmp_path_factory.mktemp("other")
    package = shutil.copytree(ROOT / "bridge", folder / "bridge")
    (package / "__init__.py").write_text('__version__ = "9.9.9"\n')
    rules = package / "locate/rules.properties"
    rules.write_text(with_next_number(rules.read_text()))

    with zipfile.ZipFile(jar_path()) as own, zipfile.ZipFile(folder / "hsmbridge.jar", "w") as jar:
        for name in own.namelist():
            jar.writestr(name, rules.read_bytes() if name.endswith("/rules.properties") else own.read(name))

    # With -S and -P, neither the installed hsmbridge nor the checkout is on the path.
    path = os.pathsep.join([str(folder), sysconfig.get_path("purelib")])
    python = shlex.join(["env", f"PYTHONPATH={path}", sys.executable, "-SP"])
    for name, line in {"python": python, "hsmbridge": f"{python} -m bridge.cli"}.items():
        (folder / name).write_text(f'#!/bin/sh\nexec {line} "$@"\n')
        (folder / name).chmod(0o700)
    return folder


class Clients:
    """This release's clients. Each method returns all that the user sees."""

    def __init__(self, classes: Path, c_program: Path) -> None:
        self.classes = classes
        self.c_program = c_program

    def command(self, home: Path, *, endpoint: str = "", **variables: str) -> str:
        there = {"HSMBRIDGE_ENDPOINT": endpoint or f"unix:{home}/engine.sock"}
        return run(home, {**ALICE, **there, **variables}, "key", "list").output

    def jar(self, home: Path, *arguments: str, **variables: str) -> str:
        path = f"{jar_path()}{os.pathsep}{self.classes}"
        return output_of(home, find_jdk() / "bin/java", *QUICK_START, "-cp", path, "UseHsm", *arguments, **variables)

    def library(self, home: Path, **variables: str) -> str:
        return output_of(home, self.c_program, build.build(), **variables)


def output_of(home: Path, *command: object, **variables: str) -> str:
    environment = clean_environment(home, {**ALICE, **variables})
    environment["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{environment['PATH']}"
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.run(list(map(str, command)), env=environment, text=True, **streams).stdout


@pytest.fixture(scope="module")
def clients(tmp_path_factory: pytest.TempPathFactory) -> Clients:
    def compile_(folder: Path) -> None:
        source = TESTS / "client/token_info.c"
        subprocess.run([*build.compiler(), f"-I{build.HEADERS}", source, "-o", folder / "info", "-ldl"], check=True)

    classes = compile_java_once(Path(__file__).with_name("java"), tmp_path_factory)
    return Clients(classes, make_once(tmp_path_factory, "token-info", compile_) / "info")


@pytest.fixture
def home(pristine_home: Path) -> Iterator[Path]:
    """A home whose path a shell must quote. Its daemon ends with the test."""
    with short_folder() as folder:
        copy = shutil.copytree(pristine_home, folder / "it's a home")
        yield copy
        process(copy, {}, "serve", "--stop")


@pytest.fixture
def served(home: Path, other: Path) -> Path:
    """The home, for which a program has started the other release's daemon."""
    assert output_of(home, other / "hsmbridge", "serve", "--on-demand") == ""
    return home


def pid_of(home: Path) -> int:
    return Daemon(home).facts()["pid"]


@pytest.mark.parametrize("client", CLIENTS)
def test_a_client_names_both_releases_and_leaves_the_daemon_and_the_home_alone(clients, served, client):
    before = pid_of(served), list(read_audit(served)), read_uses(served)

    printed = getattr(clients, client)(served)

    assert printed.count(f"This {client} is {RELEASE}, but the daemon of {served} is {OTHER}. ") == 1
    quoted("This … is hsmbridge …, but the daemon of … is hsmbridge").assert_in(printed)
    assert (pid_of(served), list(read_audit(served)), read_uses(served)) == before


@pytest.mark.parametrize(("client", "success"), [("jar", "connected\n"), ("library", "0x0\n")])
def test_the_remedy_works(clients, served, client, success):
    connect = getattr(clients, client)
    (remedy,) = re.findall(r"`(hsmbridge serve .+?)`", connect(served))

    assert output_of(served.with_name("no-home"), "sh", "-c", remedy) == ""

    assert connect(served).endswith(success)


@pytest.mark.parametrize("client", ["jar", "library"])
def test_a_client_names_the_command_that_starts_the_daemon_of_another_release(clients, home, other, client):
    command = other / "hsmbridge"

    printed = getattr(clients, client)(home, HSMBRIDGE_COMMAND=str(command))

    assert f"is {OTHER}. " in printed
    assert f"The next daemon comes from the command {command}." in printed


def test_a_configured_library_shows_the_message_beside_its_log(clients, served):
    (served / "cloudhsm-pkcs11.cfg").write_text(json.dumps({"clusters": [], "logging": {"log_type": "file"}}))

    assert clients.library(served).count(f"but the daemon of {served} is {OTHER}. ") == 1


@pytest.mark.parametrize("client", CLIENTS)
def test_a_daemon_that_names_no_release_is_of_protocol_1(clients, home, client):
    words_of_0_8 = "This daemon speaks version 1 of the protocol, and the client does not: use the jar that…"
    with closing(Fake(home / "engine.sock", None)) as daemon:
        daemon.hook = lambda request: frame(request[0], ReturnCode.FUNCTION_FAILED, words_of_0_8)

        assert f"but the daemon of {home} is {UNNAMED}. " in getattr(clients, client)(home)


def test_another_failure_of_hello_does_not_blame_the_release():
    class Failing:
        def find(self, _identifier):
            raise HsmError(ReturnCode.FUNCTION_FAILED, "The home is locked.")

    with pytest.raises(HsmError, match="The home is locked") as error:
        Sessions(Failing(), {}, None, None).hello(b"uid 0", ((PROTOCOL,), {}))

    assert error.value.code is ReturnCode.DEVICE_ERROR


@pytest.mark.parametrize("client", CLIENTS)
def test_a_server_behind_tls_gets_another_remedy(clients, home, other, client):
    port = free_port()
    files = home.with_name("client")
    assert run(home, {}, "certs", "create").exit_code == 0
    assert run(home, {}, "certs", "client", "app", "--out", files).exit_code == 0
    output_of(home, other / "hsmbridge", "serve", "--listen", port)
    entry = {
        "hsm_ca_file": str(files / "ca.crt"),
        "client_cert_path": str(files / "client.crt"),
        "client_key_path": str(files / "client.key"),
        "servers": [{"hostname": "127.0.0.1", "port": port}],
    }
    for name in ("jce", "pkcs11"):
        (files / f"cloudhsm-{name}.cfg").write_text(json.dumps({"clusters": [{"cluster": entry}]}))
    for_command = {
        "endpoint": f"127.0.0.1:{port}",
        "HSMBRIDGE_TLS_CA": entry["hsm_ca_file"],
        "HSMBRIDGE_TLS_CERT": entry["client_cert_path"],
        "HSMBRIDGE_TLS_KEY": entry["client_key_path"],
    }

    printed = getattr(clients, client)(files, **(for_command if client == "command" else {}))

    assert f"is {OTHER}. Use one version for both: upgrade the older one" in printed
    quoted("This … is hsmbridge …, but the server … is hsmbridge").assert_in(printed)


def test_status_shows_the_daemon_and_the_remedy(served):
    status = answer(run(served, {}, "status", "--json"))
    text = run(served, {}, "status")

    assert (status["state"], status["version"], status["command-version"]) == ("running", "9.9.9", __version__)
    assert f"is {OTHER}. " in status["problem"]
    assert text.exit_code == 0
    assert f"runs (pid {pid_of(served)})" in text.stdout
    assert text.stdout.count("hsmbridge serve --stop") == 1


def test_serve_does_not_replace_the_daemon(served):
    pid = pid_of(served)

    ran = process(served, {}, "serve")

    assert ran.returncode == 1
    assert f"is {OTHER}. " in ran.stderr
    assert pid_of(served) == pid
    assert is_served(served)


def test_the_server_of_aws_names_the_daemon_of_a_cluster_and_leaves_it(home, other):
    outer = home.with_name("aws")
    make_ready(outer)
    (cluster,) = (outer / "clusters").iterdir()
    output_of(cluster, other / "hsmbridge", "serve", "--on-demand")
    pid = pid_of(cluster)

    try:
        ran = process(outer, {}, "aws", "--listen", "127.0.0.1:0")
        assert f"but the daemon of {cluster} is {OTHER}. " in ran.stderr
        assert pid_of(cluster) == pid
    finally:
        process(outer, {}, "aws", "--stop")

    assert not is_served(cluster)


def test_a_jar_starts_no_hsm_with_the_command_of_another_release(clients, home, other, tmp_path):
    command = other / "hsmbridge"

    printed = clients.jar(home, "temporary", HSMBRIDGE_COMMAND=str(command), TMPDIR=str(tmp_path))

    assert f"This jar is {RELEASE}, but the command {command} is {OTHER}. " in printed
    quoted("This jar is hsmbridge …, but the command … is hsmbridge").assert_in(printed)
    assert list(tmp_path.rglob("hsm.db")) == []


def test_a_command_that_does_not_know_hello_is_of_protocol_1(clients, home, tmp_path):
    command = tmp_path / "hsmbridge"
    command.write_text("""#!/bin/sh\nwhile read -r line; do echo '{"error": "There is no HSM."}'; done\n""")
    command.chmod(0o700)

    assert f"the command {command} is {UNNAMED}. " in clients.jar(home, "temporary", HSMBRIDGE_COMMAND=str(command))


def test_python_refuses_a_jvm_that_has_the_jar_of_another_release(home, other):
    program = "import sys, jpype, bridge.jvm; jpype.startJVM(classpath=[sys.argv[1]]); bridge.jvm.start()"

    printed = output_of(home, sys.executable, "-c", program, other / "hsmbridge.jar")

    assert f"but the jar in its JVM is hsmbridge {__version__} (protocol {PROTOCOL + 1}). Take that jar off" in printed


def test_a_jar_refuses_a_python_of_another_release_that_does_not_look_itself(home, other):
    program = (
        "import sys, jpype, bridge.jvm; jpype.startJVM(classpath=[sys.argv[1]])\n"
        "bridge.jvm.host.PROTOCOL -= 1; bridge.jvm.start()"
    )

    printed = output_of(home, other / "python", "-c", program, jar_path())

    assert f"This jar is {RELEASE}, but the Python package that hosts this JVM is {OTHER}. " in printed


@pytest.mark.parametrize(
    ("preparation", "release"),
    [("", OTHER), ("describe = r.Relay._describe; r.Relay._describe = lambda it: [*describe(it)][1:]", UNNAMED)],
)
def test_a_library_refuses_the_relay_of_another_release(clients, other, tmp_path, preparation, release):
    build.build()
    tree = Tree(tmp_path / "tree")
    program = f"import sys, bridge.client.relay as r\n{preparation}\nr.main(*sys.argv[1:])"
    relay = shlex.join([str(other / "python"), "-c", program, str(tree.root)])
    (tree.root / "libexec/relay").write_text(f'#!/bin/sh\nexec {relay} "$@"\n')

    ran = tree.run(clients.c_program, tree.module)

    assert ran.stderr.count(f"This library is {RELEASE}, but the client that it uses is {release}. Run `") == 1
    quoted("but the client that it uses is hsmbridge").assert_in(ran.stderr)
    assert ran.returncode == 1
