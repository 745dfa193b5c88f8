"""The provider's jar in a plain JVM, which starts the installed command for a test's HSM or for a daemon."""

import json
import os
import signal
import subprocess
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from bridge.store import default_home
from platforms.plain_java import java_command, write_twin
from platforms.programs import command, hsmbridge, jdk_tool, run, until

LOGIN = {"HSM_USER": "alice", "HSM_PASSWORD": "alice-password", "HSMBRIDGE_ADMIN_PASSWORD": "admin-password"}


@pytest.fixture(autouse=True)
def command_on_the_path(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(Path(command()[0]).parent), prepend=os.pathsep)


@pytest.fixture
def home(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The default home, with an HSM and no daemon."""
    monkeypatch.delenv("HSMBRIDGE_HOME")
    for name, value in LOGIN.items():
        monkeypatch.setenv(name, value)
    hsmbridge("init")
    yield default_home()
    hsmbridge("serve", "--stop", exit_code=None)


def test_a_test_has_a_twin_a_drill_and_a_report(folder):
    write_twin(folder)

    ended = run(*java_command("TwinDrill"))

    assert ended.stdout.splitlines() == ["survived: true", "encoded: null", "left: false"]
    assert "hsmbridge twin: " in ended.stderr
    assert "TwinDrill.java:" in ended.stderr
    until(lambda: not any((folder / "tmp").iterdir()), "the temporary folder is empty")


@pytest.mark.windows
def test_a_killed_jvm_leaves_no_process_and_no_home(folder):
    with subprocess.Popen(java_command("Waiting"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jvm:
        processes = jvm.stdout.readline().split()
        jvm.kill()
    assert processes

    run(*java_command("Ended"), *processes)
    assert not list((folder / "tmp").rglob("hsm.db"))


def test_keytool_jarsigner_and_a_program_share_a_daemon_on_demand(home, folder):
    provider = ("-J-cp", f"-J{jar_path()}", "-addprovider", "CloudHSM")
    store = (*provider, "-storetype", "CloudHSM", "-keystore", folder / "keys.store", "-storepass", "store-password")
    new_key = ("-genkeypair", "-alias", "signer", "-dname", "CN=signer", "-keyalg", "RSA")
    with zipfile.ZipFile(folder / "app.jar", "w") as jar:
        jar.writestr("text", "to be signed")

    run(jdk_tool("keytool"), *new_key, *store)
    assert (home / "serve.json").exists()
    run(jdk_tool("jarsigner"), *store, folder / "app.jar", "signer")

    with zipfile.ZipFile(folder / "app.jar") as jar:
        assert "META-INF/SIGNER.RSA" in jar.namelist()
    assert "signer" in run(*java_command("Aliases")).stdout


def test_without_a_daemon_the_message_names_the_home(home, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_AUTOSTART", "false")

    message = run(*java_command("Aliases"), exit_code=1).stderr

    assert "Run `hsmbridge serve`: no daemon serves the HSM in " in message
    assert os.path.join(home.parent.name, home.name) in message


@pytest.mark.windows
def test_a_killed_daemon_is_replaced(home):
    hsmbridge("serve")
    pid = json.loads((home / "serve.json").read_bytes())["pid"]
    os.kill(pid, signal.SIGTERM)  # Windows ends it at once
    run(*java_command("Ended"), str(pid))
    assert (home / "engine.port").exists()

    assert run(*java_command("Aliases")).stdout == "[]\n"


@pytest.mark.windows
def test_a_user_is_known_whose_domain_is_named_wrongly_as_over_ssh(home, folder, monkeypatch):
    hsmbridge("serve")
    monkeypatch.setenv("USERDOMAIN", "WORKGROUP")
    # In an elevated shell, a new file does not tell who the user is. Here, none can be made.
    *java, program = java_command("Aliases")

    assert run(*java, f"-Djava.io.tmpdir={folder / 'missing'}", program).stdout == "[]\n"
