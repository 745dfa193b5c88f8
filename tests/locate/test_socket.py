"""Java programs and the socket in the home; the message if there is no HSM."""

import json
import os
import shutil
import subprocess
import tempfile
from base64 import b64decode, b64encode
from collections.abc import Iterator, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import ReturnCode
from bridge.jvm import jar_path
from support import forking
from support.cli.command import ADMIN, ALICE, answer, clean_environment, run
from support.docs.messages import quoted
from support.jdk_choice import jdks
from support.jvm.probe import HSMBRIDGE, IO_EXCEPTION, UNREACHABLE, short_copy
from support.jvm.tools import NO_FILE, Tools
from support.needs import needs
from support.server.daemon import Daemon, running, serving
from support.server.java_shell import Fake, frame
from support.short_lived import QUICK_START, for_tool
from support.transport import security_properties

INTERNAL = "com.amazonaws.cloudhsm.jce.jni.exception.InternalException"
RULE = "must be available on at least 2 HSMs"


@pytest.fixture(scope="module")
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    with short_copy(pristine_home) as home, serving(Daemon(home, HSMBRIDGE_CLUSTERS=f"blue={home}")) as one:
        yield one


def test_error_has_the_remedy_and_all_attempts(probe):
    with tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as home:
        probe("set", "hsmbridge.home", home)
        assert probe.refuses("default").splitlines() == [
            f"Run `{HSMBRIDGE} init --home {home}`: there is no HSM in {home} yet. If your HSM is in a container, "
            "log in to it instead: set the variables that `docker exec CONTAINER hsmbridge aws login` prints.",
            "No HSM can be reached. Tried:",
            "(1) an engine in this JVM: there is none, since Python did not start it",
            f"(2) the configuration file {home}/cloudhsm-jce.cfg: there is none",
            "(3) to start a daemon: HSMBRIDGE_AUTOSTART forbids it",
            f"(4) the socket {home}/engine.sock: No such file or directory",
        ]
        assert os.listdir(home) == []
        Path(home, "engine.sock").touch()
        assert probe.refuses("default").endswith(f"(4) the socket {home}/engine.sock: Connection refused")
        Path(home, "clusters").mkdir()
        remedy = f" configure --cluster-id CLUSTER --home {home}`: the HSMs in {home} belong to clusters.\n"
        assert remedy in probe.refuses("default")


def test_socket_of_the_home_is_used_with_the_cluster_identifier(probe, daemon):
    probe("set", "hsmbridge.home", daemon.home)
    assert f"HOME={daemon.home}, MODE=non-fips" in probe("session")
    assert probe("default") == "CloudHSM true"
    assert probe("configured", "blue", "", "") == "blue true"
    assert "There is no cluster 'red'" in probe.refuses("configured", "red", "", "")


def test_configured_cluster_without_a_customer_ca_uses_the_socket(probe, daemon, tmp_path):
    cluster = ("--cluster-id", cluster_identifier(daemon.home), "--endpoint", "http://127.0.0.1:1")
    answer(run(daemon.home, {}, "configure", "--config", tmp_path / "own.cfg", *cluster))
    probe("set", "hsmbridge.home", daemon.home)
    probe("set", "hsmbridge.config", tmp_path / "own.cfg")
    assert f"HOME={daemon.home}" in probe("session")


def test_session_rules_reach_the_daemon(probe, daemon, tmp_path):
    def set_options(**options: bool) -> None:
        (tmp_path / "own.cfg").write_text(json.dumps({"clusters": [{"cluster": {"options": options}}]}))

    answer(run(daemon.home, ADMIN, "configure", "--enable-clear-key-extraction-in-software"))
    probe("set", "hsmbridge.home", daemon.home)
    assert probe("tokenKey") == "in clear"
    # AWS's option switches the check off when it is true.
    assert probe("tokenKey", "blue", "", "true") == "in clear"
    assert RULE in probe.refuses("tokenKey", "blue", "", "false", kind=INTERNAL)
    probe("set", "hsmbridge.config", tmp_path / "own.cfg")
    set_options(disable_key_availability_check=False)
    assert RULE in probe.refuses("tokenKey", kind=INTERNAL)
    assert probe("tokenKey", "", "", "true") == "in clear"
    set_options(enable_clear_key_extraction_in_software=False)
    assert probe("tokenKey") == "inside"


@needs("root")
def test_another_user_cannot_use_the_home(pristine_home, probe_classes):
    with running(pristine_home) as daemon:
        home = daemon.home
        folder = daemon.home.parent
        shutil.copy(jar_path(), shutil.copytree(probe_classes, folder / "classes"))
        for path in (folder, folder / "classes", *(folder / "classes").rglob("*")):
            path.chmod(0o755)
        java = [jdks()[-1] / "bin" / "java", *QUICK_START, "-cp", "classes:classes/*", "io.hsmbridge.locate.Probe"]
        nobody = {"user": 65534, "group": 65534, "extra_groups": [], "env": clean_environment(home, ALICE)}
        attempt = partial(subprocess.check_output, java, input=b64encode(b"default") + b"\n", cwd=folder, **nobody)
        message = b64decode(attempt()).decode()
        assert f"{IO_EXCEPTION}\nThe configuration file {home}/cloudhsm-jce.cfg cannot be read (permission" in message
        home.chmod(0o755)
        message = b64decode(attempt()).decode()
        assert message.startswith(f"{UNREACHABLE}\nChoose a home of your own with HSMBRIDGE_HOME, or have the owner ")
        assert message.endswith(f"\n(3) the socket {home}/engine.sock: Permission denied")


def test_hosted_jvm_uses_its_host_and_ignores_addresses(short_home, probe_classes):
    # A hosted JVM ignores a damaged file.
    (short_home / "cloudhsm-jce.cfg").write_text("{")
    environment = {**ALICE, "HSMBRIDGE_HOME": str(short_home), "JAVA_HOME": str(jdks()[-1]), "PATH": "/usr/bin:/bin"}
    program = ["java", *QUICK_START, "-cp", str(probe_classes), "io.hsmbridge.locate.Hosted"]
    ran = forking.run(["-m", "bridge.cli", *program], environment)
    assert ran.returncode == 0, ran.stderr
    made, found, refused, not_found = ran.stdout.splitlines()
    assert made == "blue AES"
    assert found == "AES"
    assert RULE in refused
    assert not_found.startswith(quoted("Key does not meet the availability requirements").text)


def test_jar_needs_only_java_base_and_java_logging():
    jdeps = [jdks()[-1] / "bin" / "jdeps", *for_tool(*QUICK_START), "--print-module-deps", "--ignore-missing-deps"]
    assert subprocess.check_output([*jdeps, jar_path()], text=True) == "java.base,java.logging\n"


@pytest.mark.parametrize("new_probe", jdks(), ids=lambda jdk: jdk.name, indirect=True)
def test_password_has_the_same_bytes_in_every_locale(new_probe, short_home):
    password = "p\xe4ssw\xf6rd \u20ac\n"
    with closing(Fake(short_home / "engine.sock", lambda _: b"")) as fake:
        for locale in ("C", "C.UTF-8"):
            new_probe(short_home, HSM_USER="alice\n", HSM_PASSWORD=password, LC_ALL=locale)("hold")
    assert [request[2:] for request in fake.requests if request[1] == "login"] == [["alice", password.encode()]] * 2


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: jdk.name)
def test_wrong_password_is_tried_once_though_the_jdk_creates_the_provider_twice(jdk, short_home):
    logins = []

    def refuse_login(request: Sequence[Any]) -> bytes | None:
        if request[1] != "login":
            return fake.honest(request)
        logins.append(request)
        return frame(request[0], ReturnCode.PIN_INCORRECT, "Wrong password.")

    options = [f"-J-Djava.security.properties={security_properties(jdk)}", "-J-classpath", f"-J{jar_path()}"]
    tools = Tools(jdk, short_home, clean_environment(short_home, ALICE))
    with closing(Fake(short_home / "engine.sock", refuse_login)) as fake:
        fake.hook = refuse_login
        assert "Wrong password." in tools.stock("keytool", *options, "-list", *NO_FILE, code=1)
    assert len(logins) == 1
