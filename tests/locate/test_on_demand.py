"""A daemon that is started because a JVM needs it."""

from __future__ import annotations

import json
import os
import shutil
import signal
import time
from pathlib import Path

import pytest
from cli.command import ADMIN, ALICE, process
from jdk_choice import jdks

from bridge.jvm import jar_path
from locate.conftest import HSMBRIDGE, NewProbe, Probe, with_command


def pid(home: Path) -> int:
    """Return the process of the daemon that serves a home."""
    return int(json.loads((home / "serve.json").read_text())["pid"])


def script(path: Path, text: str) -> Path:
    """Write a program in the place of ``hsmbridge``."""
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def test_starts_from_the_path_and_again_when_it_is_gone(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    folder, shown = tmp_path / "bin", tmp_path / "environment"
    folder.mkdir()
    script(folder / "hsmbridge", f'cat /proc/$$/environ >{shown}\nexec {HSMBRIDGE} "$@"')
    path = f".:{folder}:{os.environ['PATH']}"
    others = {"AWS_SECRET_ACCESS_KEY": "s", "DB_PASSWORD": "s", "PYTHONPATH": "/nowhere", "LC_ALL": "C.UTF-8"}
    environment = {**ALICE, **ADMIN, **others, "HSMBRIDGE_AUTOSTART": "", "PATH": path}
    (short_home / "engine.sock").touch()  # which nobody serves any more
    probe = new_probe(short_home, **environment)
    assert probe("default") == "CloudHSM true"
    first = pid(short_home)
    given = shown.read_text().rstrip("\0").split("\0")
    variables = {name: value for name, _, value in (variable.partition("=") for variable in given)}
    allowed = {"PATH", "HOME", "USER", "LOGNAME", "TZ", "TMPDIR", "VIRTUAL_ENV", "JAVA_HOME"}
    assert {name for name in variables if not name.startswith(("HSMBRIDGE_", "XDG_", "LANG", "LC_"))} <= allowed
    assert not [name for name in variables if "PASSWORD" in name]
    assert variables["HSMBRIDGE_HOME"] == str(short_home)
    assert variables["PATH"] == path.removeprefix(".:")
    assert variables["LC_ALL"] == "C.UTF-8"

    assert new_probe(short_home, **environment)("default") == "CloudHSM true"
    assert pid(short_home) == first
    assert process(short_home, {}, "serve", "--stop").returncode == 0
    assert probe("default") == "CloudHSM true"
    assert pid(short_home) != first
    assert probe.end() == ""


def test_a_new_provider_takes_no_login_that_has_ended(new_probe: NewProbe, short_home: Path) -> None:
    probe = new_probe(short_home, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(HSMBRIDGE))
    probe("login", f"alice:{ALICE['HSM_PASSWORD']}")
    assert process(short_home, {}, "serve", "--stop").returncode == 0
    new = "alice-s-new-password"
    change = ["user", "change-password", "--username", "alice", "--role", "crypto-user"]
    assert process(short_home, {**ADMIN, "HSMBRIDGE_NEW_PASSWORD": new}, *change).returncode == 0
    assert probe("login", f"alice:{new}") == "CloudHSM true"


def test_is_off_with_one_setting(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    path = with_command(tmp_path / "bin")
    probe = new_probe(short_home, HSMBRIDGE_AUTOSTART="FALSE", PATH=path)
    assert "(3) to start a daemon: HSMBRIDGE_AUTOSTART forbids it" in probe.refuses("default")
    probe = new_probe(short_home, HSMBRIDGE_AUTOSTART="true", PATH=path)
    probe("set", "hsmbridge.autostart", "false")
    assert "-Dhsmbridge.autostart forbids it" in probe.refuses("default")
    assert not (short_home / "engine.sock").exists()


def test_without_the_command_says_so(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    jar = Path(shutil.copy(jar_path(), tmp_path))
    # In this locale Java cannot name it.
    (short_home / "command").write_text("/opt/\xfc/bin/hsmbridge")
    probe = new_probe(short_home, jar, HSMBRIDGE_AUTOSTART="true", PATH=str(tmp_path), LC_ALL="C")
    message = probe.refuses("default")
    assert message.startswith(f"Run `hsmbridge serve --home {short_home}`: no daemon serves the HSM in {short_home}.\n")
    assert message.endswith(
        "No such file or directory; to start it, `hsmbridge serve --on-demand` was tried: there is no program "
        "hsmbridge on the PATH or beside this jar; set HSMBRIDGE_COMMAND to where it is"
    )
    probe("set", "hsmbridge.command", tmp_path / "nothing")
    assert f"there is no program {tmp_path}/nothing; -Dhsmbridge.command names it" in probe.refuses("default")


def program(path: Path) -> Path:
    """Make a program that nobody runs."""
    path.parent.mkdir(parents=True, exist_ok=True)
    return script(path, "exit 9")


@pytest.mark.parametrize(
    ("jar", "command"),
    [
        ("venv/lib/python3.11/site-packages/bridge/jvm/hsmbridge.jar", "venv/bin/hsmbridge"),
        ("checkout/bridge/jvm/hsmbridge.jar", "checkout/.venv/bin/hsmbridge"),
        ("project/build/lib/renamed.jar", "project/venv/bin/hsmbridge"),
    ],
)
def test_the_jar_knows_its_installation(shared_probe: Probe, tmp_path: Path, jar: str, command: str) -> None:
    wanted = program(tmp_path / command)
    (tmp_path / jar).parent.mkdir(parents=True)
    shutil.copy(jar_path(), tmp_path / jar)
    assert shared_probe("program", tmp_path / jar) == str(wanted)
    # Where others may write, they could have put it there.
    wanted.parent.chmod(0o777)
    assert shared_probe("program", tmp_path / jar) == "null"
    wanted.parent.chmod(0o755)
    if os.geteuid() == 0:
        os.chown(wanted, 65534, 65534)
        assert shared_probe("program", tmp_path / jar) == "null"
        os.chown(tmp_path / jar, 65534, 65534)
        assert shared_probe("program", tmp_path / jar) == str(wanted)


def test_a_copied_jar_finds_the_program_that_made_the_home(shared_probe: Probe, tmp_path: Path) -> None:
    jar, home = Path(shutil.copy(jar_path(), tmp_path)), tmp_path / "home"
    assert process(home, {**ADMIN, **ALICE}, "init").returncode == 0
    shared_probe("set", "hsmbridge.home", home)
    assert shared_probe("program", jar) == str(HSMBRIDGE)
    home.chmod(0o777)
    assert shared_probe("program", jar) == "null"
    home.chmod(0o700)
    moved = program(tmp_path / "gone" / "bin" / "hsmbridge")
    (home / "command").write_text(str(moved))
    assert shared_probe("program", jar) == str(moved)
    # After an installation is gone, others may make a folder of its name.
    moved.parent.chmod(0o777)
    assert shared_probe("program", jar) == "null"
    shared_probe("set", "hsmbridge.home", "")


def test_the_command_gets_no_input_and_the_two_arguments(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    text = 'echo "args: $*; home: $HSMBRIDGE_HOME; user: $HSM_USER; input: $(cat | wc -c)" >&2; echo no; exit 7'
    command = script(tmp_path / "a command; with blanks", text)
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    assert (
        f"was tried: it ended with exit code 7: args: serve --on-demand; home: {short_home}; user: ; input: 0"
    ) in probe.refuses("default")


def test_a_start_that_failed_is_not_repeated_at_once(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    command = script(tmp_path / "command", f"echo x >> {tmp_path}/count; exit 1")
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    probe.refuses("default")
    # One provider tries several times to connect.
    assert (tmp_path / "count").read_text() == "x\n"


def test_a_command_whose_child_keeps_standard_error_does_not_hold_the_jvm_up(
    new_probe: NewProbe, short_home: Path, tmp_path: Path
) -> None:
    command = script(tmp_path / "command", "sleep 20 & echo $! >&2; exit 1")
    probe = new_probe(short_home, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    begin = time.monotonic()
    message = probe.refuses("default")
    assert time.monotonic() - begin < 10
    os.kill(int(message.partition("exit code 1: ")[2]), 15)


def test_a_session_goes_on_with_one_new_daemon_for_many_threads(
    new_probe: NewProbe, short_home: Path, tmp_path: Path
) -> None:
    command = script(tmp_path / "command", f'echo x >> {tmp_path}/count; exec {HSMBRIDGE} "$@"')
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    assert probe("hold") == ""
    assert process(short_home, {}, "serve", "--stop").returncode == 0
    assert not (short_home / "engine.sock").exists()
    assert probe("threads", 8) == "8"
    assert (tmp_path / "count").read_text() == "x\nx\n"


def test_a_provider_in_the_first_place_starts_its_daemon_again(new_probe: NewProbe, short_home: Path) -> None:
    """To start it takes random numbers, for the name of a file; they must not be asked of the daemon."""
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(HSMBRIDGE))
    assert probe("first") == "1"
    os.kill(pid(short_home), signal.SIGKILL)
    begin = time.monotonic()
    assert probe("random") != probe("random")
    assert time.monotonic() - begin < 20


def test_an_interrupt_does_not_stop_the_start(new_probe: NewProbe, short_home: Path, tmp_path: Path) -> None:
    command = script(tmp_path / "command", f'sleep 0.5; exec {HSMBRIDGE} "$@"')
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    assert probe("startInterrupted", 300) == "CloudHSM true true"


@pytest.mark.parametrize("new_probe", jdks(), ids=lambda jdk: jdk.name, indirect=True)
def test_an_application_that_is_gone_leaves_no_class_behind(new_probe: NewProbe, short_home: Path) -> None:
    probe = new_probe(short_home, **ALICE, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(HSMBRIDGE))
    assert probe("unloads", jar_path()) == "true"
