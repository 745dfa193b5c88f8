"""The units of examples/systemd, and the daemon as they run it."""

import os
import re
import shlex
import socket
import subprocess
import sys
from pathlib import Path

import click
import pytest

from bridge.cli import cli
from support import forking
from support.cli.command import clean_environment
from support.needs import needs
from support.server.daemon import MAIN, descendants, running, short_home
from support.server.peer import Peer
from support.waiting import PATIENCE

UNITS = Path(__file__).parents[2] / "examples" / "systemd"
KINDS = ["", "user"]


def value(unit: Path, name: str) -> str:
    """Return the only value of a setting."""
    (found,) = re.findall(f"^{name}=(.*)", unit.read_text(), re.MULTILINE)
    return found


@pytest.mark.parametrize("kind", KINDS, ids=["system", "user"])
def test_the_units_have_only_sections_and_settings(kind):
    for suffix in ("service", "socket"):
        for line in (UNITS / kind / f"hsmbridge.{suffix}").read_text().splitlines():
            assert re.match(r"$|#|\[\w+\]$|[A-Za-z0-9]+=", line)


@needs("systemd-analyze")
@pytest.mark.parametrize("kind", KINDS, ids=["system", "user"])
def test_the_units_pass_systemds_checks(tmp_path, short, kind):
    # systemd-analyze also checks that the program exists.
    for unit in (UNITS / kind).glob("hsmbridge.*"):
        text = unit.read_text()
        if unit.suffix == ".service":
            text = text.replace(value(unit, "ExecStart").split()[0], sys.executable)
        (tmp_path / unit.name).write_text(text)
    assert sys.executable in (tmp_path / "hsmbridge.service").read_text()
    command = ["systemd-analyze", "verify", "--man=no", *(["--user"] if kind else [])]
    result = subprocess.run(
        [*command, *map(str, tmp_path.glob("hsmbridge.*"))],
        env={**os.environ, "XDG_RUNTIME_DIR": str(short), "HOME": str(short)},
        capture_output=True,
        text=True,
    )
    # It only warns about unknown settings.
    assert result.returncode == 0
    assert result.stdout == ""
    assert result.stderr == ""


@pytest.mark.parametrize("kind", KINDS, ids=["system", "user"])
def test_the_units_match_the_command_and_its_socket(kind):
    service, listener = (UNITS / kind / f"hsmbridge.{suffix}" for suffix in ("service", "socket"))
    program, verb, *options = shlex.split(value(service, "ExecStart"))
    assert Path(program).name == "hsmbridge"
    assert cli.get_command(click.Context(cli), verb).make_context(verb, options).params["foreground"] is True
    home = value(service, "Environment").removeprefix("HSMBRIDGE_HOME=")
    assert value(listener, "ListenStream") == f"{home}/engine.sock"
    assert value(listener, "SocketMode") == "0600"
    assert value(service, "Type") == "notify"


def activate(home: Path, listener: socket.socket) -> forking.Process:
    """Start a daemon as systemd does: descriptor 3 listens, and a variable names the process that it is for."""
    code = f"import os; os.dup2(0, 3); os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS='1'); {MAIN}"
    with (home / "stderr.txt").open("wb") as errors:
        streams = {"stdin": listener.fileno(), "stderr": errors.fileno()}
        return forking.start(["-c", code, "serve", "--foreground"], clean_environment(home, {}), **streams)


def test_systemds_socket_is_served_and_not_removed(pristine_home):
    with short_home(pristine_home) as home, socket.create_server(f"{home}/engine.sock", family=socket.AF_UNIX) as one:
        inode = (home / "engine.sock").stat().st_ino
        for _ in range(2):
            with Peer.unix(home / "engine.sock") as peer:  # the client comes before the daemon
                daemon = activate(home, one)
                assert peer.open_session().call("info")["HOME"] == str(home)
                assert len(descendants(daemon.pid)) == 1
            daemon.terminate()
            assert daemon.wait(PATIENCE) == 0, (home / "stderr.txt").read_text()
            assert not (home / "serve.json").exists()
            assert (home / "engine.sock").stat().st_ino == inode


def test_an_abstract_socket_is_refused(pristine_home):
    with short_home(pristine_home) as home, socket.create_server(f"\0{home}", family=socket.AF_UNIX) as listener:
        assert activate(home, listener).wait(PATIENCE) == 1
        assert (home / "stderr.txt").read_text().endswith("name a file in ListenStream=.\n")


def test_systemd_is_notified_of_start_and_stop(pristine_home, short):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(short / "notify"))
        manager.settimeout(PATIENCE)
        with running(pristine_home, NOTIFY_SOCKET=str(short / "notify")):
            assert manager.recv(99) == b"READY=1"
        assert manager.recv(99) == b"STOPPING=1"
