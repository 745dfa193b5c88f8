"""``hsmbridge serve`` and ``status``, with this system's means and with only those of Windows."""

import json
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from bridge.engine import HsmError, ReturnCode
from bridge.server import control
from bridge.server.client import connect
from bridge.server.home_lock import is_served
from bridge.system.resources import allow_open_files
from platforms.daemons import assert_serves, connect_to_port, log_in, new_home, read_to_end
from platforms.programs import PATIENCE, command, hsmbridge, until

# Python for Windows lacks all these, and a shutdown there wakes no thread that reads.
_LIKE_WINDOWS = """
import _socket, os, select
del os.fork, _socket.AF_UNIX, _socket.socketpair
for name in ("epoll", "kqueue", "poll"):
    vars(select).pop(name, None)

import socket

def shutdown(self, how):
    if how != socket.SHUT_RD:
        _socket.socket.shutdown(self, socket.SHUT_WR)

socket.socket.shutdown = shutdown
"""

# A test's HSM that never looks for a request to stop.
_HANGS_AMONG_OTHERS = """
import pathlib, sys
from bridge.server.home_lock import HomeLock
HomeLock(pathlib.Path("home")).write_name()
print(flush=True)
sys.stdin.read()
print("still running")
"""


@pytest.fixture
def like_windows(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Take away from the test's programs what Windows lacks."""
    if hasattr(os, "fork"):
        (folder / "site").mkdir()
        (folder / "site" / "sitecustomize.py").write_text(_LIKE_WINDOWS)
        monkeypatch.setenv("PYTHONPATH", str(folder / "site"), prepend=os.pathsep)


@pytest.fixture(params=[pytest.param("own means", marks=pytest.mark.posix), "like Windows"])
def both_ways(request: pytest.FixtureRequest) -> None:
    if request.param == "like Windows":
        request.getfixturevalue("like_windows")


@pytest.fixture
def home(folder: Path) -> Iterator[Path]:
    yield new_home(folder / "home")
    control.stop(folder / "home")


def status(exit_code: int = 0) -> dict:
    return json.loads(hsmbridge("status", "--json", "--timeout", str(PATIENCE), exit_code=exit_code).stdout)["data"]


def record(home: Path) -> dict:
    return json.loads((home / "serve.json").read_bytes())


def test_a_background_daemon_serves_until_it_is_stopped(both_ways, home):
    started = hsmbridge("serve")
    assert started.stdout + started.stderr == ""
    assert status()["state"] == "running"

    with log_in(home) as session:
        hsmbridge("serve", "--stop")
        with pytest.raises(HsmError):
            session.random(1)

    assert status(exit_code=3)["state"] == "stopped"
    assert not list(home.glob("engine.*"))
    messages = [json.loads(line)["message"] for line in (home / "serve.log").read_bytes().splitlines()]
    assert {"serving", "login", "stopped"} <= set(messages)


def test_a_foreground_daemon_logs_to_standard_error(both_ways, home):
    with subprocess.Popen([*command(), "serve", "--foreground"], stdin=-1, stdout=-1, stderr=-1) as daemon:
        until((home / "serve.json").exists, "it serves")
        assert_serves(home)
        control.stop(home)
        _, log = daemon.communicate(timeout=PATIENCE)

    assert daemon.returncode == 0
    assert b'"message": "login"' in log


def test_without_fork_there_is_one_process_and_a_port(like_windows, home):
    hsmbridge("serve", "--on-demand")

    facts = record(home)

    assert facts["worker"] == facts["pid"]
    assert "socket" not in facts
    assert facts["on-demand"]


def test_parallel_starts_on_demand_share_one_daemon(like_windows, home):
    with ThreadPoolExecutor(3) as pool:
        started = list(pool.map(lambda _: hsmbridge("serve", "--on-demand"), range(3)))

    assert [each.stderr for each in started] == [""] * 3
    assert (home / "serve.log").read_bytes().count(b'"serving"') == 1
    assert_serves(home)


def test_a_users_daemon_replaces_one_on_demand_but_no_other(like_windows, home):
    hsmbridge("serve", "--on-demand")

    hsmbridge("serve")

    assert not record(home)["on-demand"]
    assert "already" in hsmbridge("serve", exit_code=1).stderr


def test_a_killed_daemon_is_replaced(like_windows, home):
    hsmbridge("serve", "--on-demand")
    os.kill(record(home)["pid"], getattr(signal, "SIGKILL", signal.SIGTERM))
    until(lambda: not is_served(home), "it has ended")

    hsmbridge("serve", "--on-demand")

    assert_serves(home)


def test_the_caller_gets_the_reason_of_a_failed_start(like_windows, home):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        refused = hsmbridge("serve", "--listen", str(port), exit_code=1)

    assert f"Cannot listen on 127.0.0.1:{port}" in refused.stderr
    assert not is_served(home)


def test_a_passphrase_and_relative_homes_reach_the_daemon(like_windows, folder, monkeypatch):
    home = new_home(folder / "home", "a secret phrase")
    other = new_home(folder / "other", "a secret phrase")
    monkeypatch.setenv("HSMBRIDGE_CLUSTERS", "cluster-2=other")

    monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", "another phrase")
    assert "passphrase" in hsmbridge("serve", exit_code=1).stderr

    monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", "a secret phrase")
    with ExitStack() as stack:
        stack.callback(control.stop, home)
        hsmbridge("serve")
        session = stack.enter_context(log_in(home, cluster="cluster-2"))
        assert Path(session.cluster_home()) == other


def test_the_passphrase_reaches_a_daemon_whose_own_home_needs_none(both_ways, folder, home, monkeypatch):
    other = new_home(folder / "other", "a secret phrase")
    monkeypatch.setenv("HSMBRIDGE_CLUSTERS", f"cluster-2={other}")
    monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", "a secret phrase")

    hsmbridge("serve")

    assert_serves(home, cluster="cluster-2")


def test_tls_works_beside_the_local_port(like_windows, folder, home):
    hsmbridge("certs", "create")
    hsmbridge("certs", "client", "laptop", "--out", "client")
    hsmbridge("serve", "--listen", "0")
    (address,) = record(home)["listen"]
    ca, certificate, key = (folder / "client" / name for name in ("ca.crt", "client.crt", "client.key"))
    # As PowerShell saves it.
    key.write_bytes(key.read_text().encode("utf-16"))

    session = connect(address, ca=ca, certificate=certificate, key=key, timeout=PATIENCE)

    assert "alice" in {user.name for user in session.users()}
    session.close()
    assert not list((folder / "tmp").iterdir())


def test_a_silent_peer_that_never_closes_loses_its_place(like_windows, home):
    hsmbridge("serve", "--timeout", "6")

    with connect_to_port(home) as silent:
        assert read_to_end(silent) == b""
        until(lambda: status()["connections"] <= 1, "only the connection of status is left")


def test_more_clients_than_select_can_take_are_refused(like_windows, home):
    hsmbridge("serve")
    allow_open_files(1024)

    with ExitStack() as stack:
        first = stack.enter_context(log_in(home))
        with pytest.raises(HsmError) as refusal:  # noqa: PT012
            for _ in range(600):
                stack.callback(connect(f"unix:{home / 'engine.sock'}", timeout=PATIENCE).close)

        assert refusal.value.code is ReturnCode.SESSION_COUNT
        assert "accepts 448 connections" in refusal.value.message
        assert first.random(1)
        with connect_to_port(home) as stranger:
            stranger.sendall(bytes(32))
            assert read_to_end(stranger) == b""
        assert b"accepts 448 connections" in (home / "serve.log").read_bytes()


@pytest.mark.posix
def test_without_fork_a_signal_stops_the_daemon(like_windows, home):
    hsmbridge("serve")

    os.kill(record(home)["pid"], signal.SIGTERM)

    until(lambda: not is_served(home), "it has ended")
    assert not (home / "serve.json").exists()


@pytest.fixture
def impatient_without_signals(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(os, "fork", raising=False)
    monkeypatch.setattr(control, "_KILL_SECONDS", 0)


def suspend(pid: int) -> None:
    if sys.platform == "win32":
        import ctypes

        import win32api
        import win32con

        process = win32api.OpenProcess(win32con.PROCESS_ALL_ACCESS, False, pid)
        assert ctypes.windll.ntdll.NtSuspendProcess(ctypes.c_void_p(int(process))) == 0
    else:
        os.kill(pid, signal.SIGSTOP)


def test_without_fork_a_daemon_that_hangs_is_killed(like_windows, home, impatient_without_signals):
    hsmbridge("serve")
    suspend(record(home)["pid"])

    assert control.stop(home)

    hsmbridge("serve")
    assert_serves(home)


def test_a_process_with_other_work_is_never_killed(folder, impatient_without_signals, monkeypatch):
    home = new_home(folder / "home")
    monkeypatch.setattr(control, "_STOP_SECONDS", 0.1)

    with subprocess.Popen([sys.executable, "-c", _HANGS_AMONG_OTHERS], stdin=-1, stdout=-1, text=True) as process:
        process.stdout.readline()
        with pytest.raises(HsmError, match="does not end"):
            control.stop(home)

        assert process.communicate()[0] == "still running\n"
