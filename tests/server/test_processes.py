"""Starting, stopping, killing and replacing a daemon's processes."""

import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from subprocess import CompletedProcess

import pytest
from click.testing import CliRunner

from bridge.cli import cli
from bridge.engine import ReturnCode
from bridge.server.daemon import Service
from bridge.server.home_lock import LOCK, LOG
from bridge.server.timeouts import Timeouts
from server.calls import AES, PAIR, M
from server.held_generation import HELD_GENERATION
from support.cli.command import process
from support.engine.samples import refused
from support.server.daemon import Daemon, descendants, is_alive, running, short_home, with_constants
from support.server.peer import Peer, frame
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs


def test_there_are_two_processes(pristine_home):
    with running(pristine_home) as daemon:
        assert daemon.pids() == [daemon.facts()["pid"], daemon.server()]
        assert daemon.facts()["socket"] == str(daemon.socket)


@pytest.mark.parametrize("victim", ["server", "supervisor"])
def test_a_kill_ends_sessions_and_keeps_token_keys(daemon, victim):
    with daemon.alice() as peer:
        token_key = peer.call("generateKey", M.AES_KEY_GEN, {**AES, "TOKEN": True})
        peer.call("generateKey", M.AES_KEY_GEN, AES)
        server = daemon.server()
        if victim == "server":
            os.kill(server, signal.SIGKILL)  # the supervisor keeps listening, so the next client waits
        else:
            daemon.kill()
            until(lambda: not is_alive(server), "the serving process exits too")
            with pytest.raises(ConnectionRefusedError):
                Peer.unix(daemon.socket)
            daemon.start()
        assert peer.is_ended()
        with refused(ReturnCode.SESSION_HANDLE_INVALID):
            daemon.peer(session=peer.token)
    with daemon.alice() as later:
        assert later.call("find", {}) == [token_key]


def test_repeated_kills_are_logged_and_leave_no_half_pair(daemon):
    with daemon.alice() as peer:  # the kills may come before any other pair is made
        peer.call("generateKeyPair", M.EC_KEY_PAIR_GEN, {**PAIR, "TOKEN": True}, {"TOKEN": True})

    victims = []
    for number in range(6):
        with daemon.alice() as doomed:
            request = frame(7, "generateKeyPair", M.EC_KEY_PAIR_GEN, {**PAIR, "TOKEN": True}, {"TOKEN": True})
            doomed.socket.sendall(request * 5)
            time.sleep(0.004 * number)
            victims.append(daemon.server())
            daemon.kill_server()
    assert daemon.facts()["restarts"] == 6
    log = map(json.loads, daemon.errors.read_text().splitlines())
    assert [line["worker"] for line in log if line["level"] == "ERROR"] == victims
    with daemon.alice() as later:
        private_keys = later.call("find", {"CLASS": 3})
        assert private_keys
        assert len(later.call("find", {"CLASS": 2})) == len(private_keys)
        for key in private_keys:
            assert later.call("sign", key, M.ECDSA, None, bytes(32))


def test_pending_requests_are_answered_before_a_stop(pristine_home):
    constants = f"accept_loop._DRAIN_SECONDS = supervisor._STOP_SECONDS = 600{HELD_GENERATION}"
    with with_constants(pristine_home, constants=constants) as daemon:
        with daemon.alice() as idle, daemon.alice() as working:
            sent = working.send("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048}, {})
            until((daemon.home / "begun").exists, "the generation begins")
            daemon.process.send_signal(signal.SIGTERM)
            assert idle.is_ended()

            (daemon.home / "released").touch()
            assert len(working.result(sent)) == 2
            assert working.is_ended()

        assert daemon.process.wait(PATIENCE) == 0
        assert not (daemon.home / "serve.json").exists()


def test_stopping_does_not_wait_for_stalled_peers(pristine_home):
    with with_constants(pristine_home, constants="accept_loop._DRAIN_SECONDS = 0.3") as daemon:
        with daemon.alice() as deaf, daemon.alice() as half:
            deaf.socket.sendall(frame(1, "random", 1_000_000) * 4)
            half.socket.sendall(frame(1, "info")[:-1])
            deaf.socket.recv(1)
            daemon.stop()
        assert "is killed" not in daemon.errors.read_text()


def assert_refused(ran: CompletedProcess[str], path: Path) -> None:
    assert ran.returncode == 1, ran.stderr
    assert str(path) in ran.stderr
    assert "Traceback" not in ran.stderr


def test_one_home_has_one_daemon(daemon):
    second = process(daemon.home, {}, "serve", "--foreground")
    assert_refused(second, daemon.home)
    daemon.assert_serves()


@pytest.mark.parametrize("name", [LOCK, LOG])
def test_a_symbolic_link_for_lock_or_log_is_refused(pristine_home, tmp_path, name):
    with short_home(pristine_home) as home:
        (home / name).symlink_to(tmp_path / "elsewhere")
        assert_refused(process(home, {}, "serve"), home / name)
        assert not (tmp_path / "elsewhere").exists()


def test_parallel_starts_on_demand_share_one_daemon(pristine_home):
    with short_home(pristine_home) as home:
        with ThreadPoolExecutor(5) as pool:
            ran = list(pool.map(lambda _: process(home, {}, "serve", "--on-demand"), range(5)))
        assert [(each.stderr, each.returncode) for each in ran] == [("", 0)] * 5
        daemon = Daemon(home)
        daemon.assert_serves()
        pid = daemon.facts()["pid"]
        workers = descendants(pid)
        assert process(home, {}, "serve", "--stop").returncode == 0
        until(lambda: not any(map(is_alive, [pid, *workers])), "all of it ends")
        assert process(home, {}, "serve", "--stop").returncode == 0, "nothing to stop is not an error"


def test_a_start_waits_for_a_stopping_daemon(daemon):
    with ExitStack() as stack:
        for peer in [stack.enter_context(daemon.alice()) for _ in range(3)]:  # these delay the old daemon's exit
            peer.send("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 3072}, {})
        time.sleep(0.05)
        daemon.process.send_signal(signal.SIGTERM)
        ran = process(daemon.home, {}, "serve", "--on-demand")
    assert ran.returncode == 0
    assert ran.stderr == ""
    assert daemon.process.wait(PATIENCE) == 0
    daemon.assert_serves()
    assert process(daemon.home, {}, "serve", "--stop").returncode == 0


def test_a_users_daemon_replaces_one_started_on_demand(pristine_home):
    with short_home(pristine_home) as home:
        assert process(home, {}, "certs", "create").returncode == 0
        assert process(home, {}, "serve", "--on-demand").returncode == 0
        daemon = Daemon(home)
        first = daemon.facts()["pid"]
        with daemon.alice():
            ran = process(home, {}, "serve", "--listen", "0")
            assert ran.returncode == 0
            assert "Replacing the daemon that a program has started" in ran.stderr
        facts = daemon.facts()
        assert facts["pid"] != first
        assert len(facts["listen"]) == 1
        for arguments, code in (("--on-demand",), 0), ((), 1):
            assert process(home, {}, "serve", *arguments).returncode == code
            assert daemon.facts()["pid"] == facts["pid"]
        assert process(home, {}, "serve", "--stop").returncode == 0


def test_only_one_of_two_starts_replaces_a_daemon_on_demand(pristine_home):
    with short_home(pristine_home) as home:
        for _ in range(2):
            assert process(home, {}, "serve", "--on-demand").returncode == 0
            (home / LOG).unlink()
            with ThreadPoolExecutor(2) as pool:
                ran = list(pool.map(lambda _: process(home, {}, "serve"), range(2)))
            assert sorted(each.returncode for each in ran) == [0, 1]
            assert (home / LOG).read_text().count('"serving"') == 1, "nobody ends the other one's"
            assert process(home, {}, "serve", "--stop").returncode == 0


@pytest.mark.parametrize(
    ("options", "seconds"), [(["--on-demand"], 300), (["--on-demand", "--idle-exit", "9"], 9), ([], None)]
)
def test_only_a_daemon_on_demand_has_a_default_idle_exit(home, monkeypatch, options, seconds):
    served: list[Service] = []
    monkeypatch.setattr("bridge.server.daemon_startup.serve", lambda home, service, passphrase: served.append(service))
    monkeypatch.setenv("HSMBRIDGE_HOME", str(home))
    assert CliRunner().invoke(cli, ["serve", "--foreground", *options]).exit_code == 0
    assert served[0].idle_seconds == seconds


def test_the_option_sets_both_time_outs(home, monkeypatch):
    served: list[Service] = []
    monkeypatch.setattr("bridge.server.daemon_startup.serve", lambda home, service, passphrase: served.append(service))
    monkeypatch.setenv("HSMBRIDGE_HOME", str(home))
    assert CliRunner().invoke(cli, ["serve", "--foreground", "--timeout", "6"]).exit_code == 0
    assert served[0].timeouts == Timeouts(frame=6, hello=2)


@pytest.mark.parametrize("address", ["abc", "host:", "1:2:x", "70000"])
def test_an_invalid_address_is_a_usage_error(home, address):
    ran = process(home, {}, "serve", "--listen", address)
    assert ran.returncode == 2
    assert f"{address!r} is not an address" in ran.stderr


def test_an_idle_daemon_exits(pristine_home):
    with with_constants(pristine_home, "--idle-exit", "4", constants="accept_loop._CHECK_SECONDS = 0.05") as daemon:
        with daemon.alice():
            time.sleep(4.2)
            pids = daemon.pids()
            assert daemon.process.poll() is None
        assert daemon.process.wait(PATIENCE) == 0
        assert not any(map(is_alive, pids))
