"""The daemon that a JVM starts on demand."""

import os
import shutil
import signal
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from support.cli.command import ADMIN, ALICE, answer, run
from support.jdk_choice import jdks
from support.jvm.probe import HSMBRIDGE, IO_EXCEPTION, Probe
from support.needs import needs
from support.server.daemon import Daemon, is_alive, serving


def autostart(probe: Probe, home: Path, command: Path) -> None:
    for name, value in (("home", home), ("command", command), ("autostart", "true")):
        probe("set", f"hsmbridge.{name}", value)


def script(path: Path, text: str = "exit 9") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def test_daemon_starts_from_the_path_with_few_variables(new_probe, short_home, tmp_path):
    folder = tmp_path / "bin"
    shown = tmp_path / "environment"
    script(folder / "hsmbridge", f'cat /proc/$$/environ >{shown}\nexec {HSMBRIDGE} "$@"')
    path = f".:{folder}:{os.environ['PATH']}"
    others = {"AWS_SECRET_ACCESS_KEY": "s", "DB_PASSWORD": "s", "PYTHONPATH": "/nowhere", "LC_ALL": "C.UTF-8"}
    environment = {**ALICE, **ADMIN, **others, "HSMBRIDGE_AUTOSTART": "", "PATH": path}
    (short_home / "engine.sock").touch()  # stale
    probe = new_probe(short_home, **environment)
    assert probe("default") == "CloudHSM true"
    given = shown.read_text().rstrip("\0").split("\0")
    variables = {name: value for name, _, value in (variable.partition("=") for variable in given)}
    allowed = {"PATH", "HOME", "USER", "LOGNAME", "TZ", "TMPDIR", "VIRTUAL_ENV", "JAVA_HOME"}
    assert {name for name in variables if not name.startswith(("HSMBRIDGE_", "XDG_", "LANG", "LC_"))} <= allowed
    assert not [name for name in variables if "PASSWORD" in name]
    assert variables["HSMBRIDGE_HOME"] == str(short_home)
    assert variables["PATH"] == path.removeprefix(".:")
    assert variables["LC_ALL"] == "C.UTF-8"
    assert probe.end() == ""


def test_new_provider_does_not_reuse_a_login_that_has_ended(new_probe, short_home):
    probe = new_probe(short_home)
    with serving(Daemon(short_home)):
        probe("login", f"alice:{ALICE['HSM_PASSWORD']}")
    change = ["user", "change-password", "--username", "alice", "--role", "crypto-user"]
    answer(run(short_home, {**ADMIN, "HSMBRIDGE_NEW_PASSWORD": "a-new-password"}, *change))
    with serving(Daemon(short_home)):
        assert probe("login", "alice:a-new-password") == "CloudHSM true"


def test_autostart_can_be_disabled(probe, short_home):
    autostart(probe, short_home, HSMBRIDGE)
    probe("set", "hsmbridge.autostart", "FALSE")
    message = probe.refuses("default")
    assert message.startswith(f"Run `{HSMBRIDGE} serve --home {short_home}`: no daemon serves the HSM in {short_home}.")
    assert "(3) to start a daemon: -Dhsmbridge.autostart forbids it" in message
    assert not (short_home / "engine.sock").exists()
    probe("set", "hsmbridge.autostart", "maybe")
    assert probe.refuses("default", kind=IO_EXCEPTION) == '-Dhsmbridge.autostart must be true or false, not "maybe".'


def test_missing_command_is_reported(new_probe, short_home, tmp_path):
    jar = Path(shutil.copy(jar_path(), tmp_path))
    # Java cannot encode this path in the C locale.
    (short_home / "command").write_text("/opt/\xfc/bin/hsmbridge")
    probe = new_probe(short_home, jar, HSMBRIDGE_AUTOSTART="true", PATH=str(tmp_path), LC_ALL="C")
    message = probe.refuses("default")
    assert message.startswith(f"Run `hsmbridge serve --home {short_home}`: no daemon serves the HSM in {short_home}.\n")
    assert message.endswith(
        "No such file or directory; to start it, `hsmbridge serve --on-demand` was tried: there is no program "
        "hsmbridge on the PATH, and none beside this jar that is safe from other users; set HSMBRIDGE_COMMAND to where "
        "it is, or add the dependency io.hsmbridge:hsmbridge-runtime"
    )
    probe("set", "hsmbridge.command", tmp_path / "nothing")
    assert f"there is no program {tmp_path}/nothing; -Dhsmbridge.command names it" in probe.refuses("default")


INSTALLATIONS = [
    ("venv/lib/python3.11/site-packages/bridge/jvm/hsmbridge.jar", "venv/bin/hsmbridge"),
    ("checkout/bridge/jvm/hsmbridge.jar", "checkout/.venv/bin/hsmbridge"),
    ("project/build/lib/renamed.jar", "project/venv/bin/hsmbridge"),
]


def copy_jar(path: Path) -> None:
    path.parent.mkdir(parents=True)
    shutil.copy(jar_path(), path)


@pytest.mark.parametrize(("jar", "command"), INSTALLATIONS)
def test_command_near_the_jar_is_used_unless_others_can_change_it(probe, tmp_path, jar, command):
    wanted = script(tmp_path / command)
    copy_jar(tmp_path / jar)
    assert probe("program", tmp_path / jar) == str(wanted)
    wanted.parent.chmod(0o777)
    assert probe("program", tmp_path / jar) == "null"


@needs("root")
@pytest.mark.parametrize(("jar", "command"), INSTALLATIONS)
def test_command_of_another_user_is_used_only_with_that_users_jar(probe, tmp_path, jar, command):
    wanted = script(tmp_path / command)
    copy_jar(tmp_path / jar)
    os.chown(wanted, 65534, 65534)
    assert probe("program", tmp_path / jar) == "null"
    os.chown(tmp_path / jar, 65534, 65534)
    assert probe("program", tmp_path / jar) == str(wanted)


def test_command_that_created_the_home_is_used_unless_others_can_change_it(probe, tmp_path):
    jar = Path(shutil.copy(jar_path(), tmp_path))
    home = tmp_path / "home"
    assert run(home, {**ADMIN, **ALICE}, "init").exit_code == 0
    probe("set", "hsmbridge.home", home)
    assert probe("program", jar) == str(HSMBRIDGE)
    home.chmod(0o777)
    assert probe("program", jar) == "null"
    home.chmod(0o700)
    moved = script(tmp_path / "gone" / "bin" / "hsmbridge")
    (home / "command").write_text(str(moved))
    assert probe("program", jar) == str(moved)
    # After an installation is gone, others may make a folder of its name.
    moved.parent.chmod(0o777)
    assert probe("program", jar) == "null"


def test_failed_start_is_reported_and_not_repeated_at_once(probe, short_home, tmp_path):
    text = 'echo "args: $*; home: $HSMBRIDGE_HOME; user: $HSM_USER; input: $(cat | wc -c)" >&2; echo no; exit 7'
    autostart(probe, short_home, script(tmp_path / "a command; with blanks", f"echo x >> {tmp_path}/count; {text}"))
    assert f"exit code 7: args: serve --on-demand; home: {short_home}; user: ; input: 0" in probe.refuses("default")
    assert (tmp_path / "count").read_text() == "x\n"  # although one provider tries several times to connect


def test_child_that_keeps_standard_error_open_does_not_block(probe, short_home, tmp_path):
    autostart(probe, short_home, script(tmp_path / "command", "sleep 600 & echo $! >&2; exit 1"))
    message = probe.refuses("default")
    child = int(message.partition("exit code 1: ")[2])

    assert is_alive(child)
    os.kill(child, signal.SIGTERM)


def test_many_threads_start_one_new_daemon(new_probe, short_home, tmp_path):
    command = script(tmp_path / "command", f'echo x >> {tmp_path}/count; exec {HSMBRIDGE} "$@"')
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    with serving(Daemon(short_home)):
        probe("hold")
    assert probe("threads", 8) == "[CloudHSM true]"
    assert (tmp_path / "count").read_text() == "x\n"


def test_first_provider_restarts_its_daemon(new_probe, short_home):
    """The start needs random numbers for a file name, which must not come from the daemon."""
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(HSMBRIDGE))
    with serving(Daemon(short_home)):
        assert probe("first") == "1"
    assert probe("random") != probe("random")


def test_interrupt_does_not_stop_the_start(probe, short_home, tmp_path):
    autostart(probe, short_home, script(tmp_path / "command", f'sleep 0.3; exec {HSMBRIDGE} "$@"'))
    assert probe("startInterrupted", 200) == "CloudHSM true true"


@pytest.mark.parametrize("new_probe", jdks(), ids=lambda jdk: jdk.name, indirect=True)
def test_undeployed_application_leaves_no_class_behind(new_probe, short_home):
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(HSMBRIDGE))
    assert probe("unloads", jar_path()) == "true"
