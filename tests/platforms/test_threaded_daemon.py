"""A daemon in threads: many in one process, and each leaves nothing behind."""

import gc
import json
import os
import shutil
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

import msgpack
import pytest

from bridge.cluster import Cluster, faults
from bridge.cluster.fault_settings import order
from bridge.contract.protocol_frames import encode_frame
from bridge.contract.release import PROTOCOL
from bridge.engine import HsmError, ReturnCode
from bridge.server import accept_loop, control
from bridge.server.accept_loop import Server
from bridge.server.connection_handler import Connection
from bridge.server.daemon import Service
from bridge.server.home_lock import AlreadyServed, is_served
from bridge.server.listeners import Address
from bridge.server.local_access import connect_locally
from bridge.server.status import State, read_status
from bridge.server.threaded_daemon import ThreadedDaemon
from bridge.store.disk.throwaway import mark_as_throwaway
from platforms.daemons import PASSWORD, assert_serves, log_in, new_home, read_to_end
from platforms.programs import PATIENCE, hsmbridge, run, until


@pytest.fixture
def home(folder: Path) -> Path:
    return new_home(folder / "home")


def serving(home: Path, **options) -> closing[ThreadedDaemon]:
    return closing(ThreadedDaemon(home, Service(**options)))


def instances(kind: type) -> list:
    gc.collect()
    return [each for each in gc.get_objects() if type(each) is kind]


def send(connection: socket.socket, *request: object) -> None:
    connection.sendall(encode_frame(msgpack.packb([1, *request])))


def test_closing_drops_the_clients_and_frees_the_home(home):
    threads = set(threading.enumerate())

    with serving(home) as daemon, log_in(home) as session:
        daemon.close()

        assert set(threading.enumerate()) <= threads
        assert not is_served(home)
        assert not {"engine.sock", "engine.port", "serve.json", "hsm.db-wal"} & set(os.listdir(home))
        shutil.rmtree(home)
        with pytest.raises(HsmError) as lost:
            session.random(1)
        assert lost.value.code is ReturnCode.DEVICE_REMOVED


@pytest.mark.posix
def test_closing_leaves_no_descriptor(home):
    gc.collect()
    before = os.listdir("/dev/fd")

    with serving(home) as daemon, log_in(home):
        daemon.close()

    assert os.listdir("/dev/fd") == before


def test_closed_daemons_leave_no_objects(home):
    before = len(instances(Server)), len(instances(Cluster))

    for _ in range(5):
        with serving(home):
            assert_serves(home)

    assert (len(instances(Server)), len(instances(Cluster))) == before


def test_closing_does_not_wait_for_a_delayed_operation(home, monkeypatch):
    begun = threading.Event()
    can_have_faults = faults.can_have_faults

    def note(name: str) -> bool:
        if name == "random":
            begun.set()
        return can_have_faults(name)

    monkeypatch.setattr(faults, "can_have_faults", note)
    with ThreadPoolExecutor(1) as pool, serving(home) as daemon, log_in(home) as session:
        with closing(Cluster(home)) as cluster:
            order(cluster, slow=3_600_000)
        answer = pool.submit(session.random, 1)
        assert begun.wait(PATIENCE)

        daemon.close()

        assert answer.exception().code is ReturnCode.DEVICE_REMOVED


def test_closing_does_not_wait_for_peers_that_stall(home):
    (home / "identity").mkdir()
    with serving(home, listen=[Address("127.0.0.1", 0)], on_demand=True) as daemon, ExitStack() as stack:
        deaf = stack.enter_context(connect_locally(home / "engine.sock", PATIENCE))
        send(deaf, "hello", [PROTOCOL], {})
        send(deaf, "login", "alice", PASSWORD)
        for _ in range(100):
            send(deaf, "random", 1_000_000)

        host, _, port = read_status(home, PATIENCE).facts["listen"][0].partition(":")
        half = stack.enter_context(socket.create_connection((host, int(port)), PATIENCE))
        half.sendall(b"\x16")
        until(lambda: sum(each.is_waiting for each in instances(Connection)) == 2, "both tie up a thread")

        daemon.close()

        assert read_to_end(half) == b""


def test_a_stop_from_another_process_ends_only_the_daemon_of_that_home(folder, home):
    other = new_home(folder / "other")

    with serving(home) as daemon, serving(other), log_in(home), log_in(other) as session:
        hsmbridge("serve", "--stop")
        daemon.wait()

        assert not (home / "serve.stop").exists()
        assert session.random(1)


def test_a_stop_is_noticed_before_the_next_check(home, monkeypatch):
    monkeypatch.setattr(accept_loop, "_CHECK_SECONDS", 3600)
    with serving(home):
        assert_serves(home)

        assert control.stop(home)


def test_a_request_to_stop_an_earlier_daemon_does_not_stop_the_next(home):
    with serving(home):
        earlier = (home / "serve.lock").read_bytes()

    with serving(home):
        (home / "serve.stop").write_bytes(earlier)
        assert_serves(home)
        assert_serves(home)


@pytest.mark.parametrize("on_demand", [True, False])
def test_only_a_daemon_on_demand_makes_way_for_another(home, on_demand):
    with serving(home, on_demand=on_demand):
        assert control.stop_if_on_demand(home) is on_demand
        assert is_served(home) is not on_demand


def test_a_second_daemon_is_refused_and_leaves_the_first_alone(home):
    with serving(home):
        with pytest.raises(AlreadyServed):
            serving(home)

        assert read_status(home, PATIENCE).state is State.RUNNING


def test_a_failed_start_frees_the_home(home):
    with pytest.raises(HsmError, match="hsmbridge certs create"):
        serving(home, listen=[Address("127.0.0.1", 0)])

    assert not is_served(home)
    assert not (home / "hsm.db-wal").exists()


def test_an_idle_daemon_ends(home):
    with serving(home, idle_seconds=0.01) as daemon:
        daemon.wait()

        assert not is_served(home)


@pytest.mark.posix
def test_a_daemon_whose_home_was_moved_ends(folder, home):
    with serving(home) as daemon:
        moved = home.rename(folder / "moved")
        daemon.wait()

        assert not is_served(moved)


def test_the_home_of_tests_that_have_ended_is_served_no_more(folder):
    (folder / "hsm-1").mkdir()
    mark = mark_as_throwaway(folder / "hsm-1")
    home = new_home(folder / "hsm-1" / "home")

    with serving(home) as daemon:
        os.close(mark)
        daemon.wait()

    with pytest.raises(HsmError, match="tests that have ended"):
        serving(home)


def test_a_defect_in_a_thread_ends_only_its_daemon(folder, home, monkeypatch, caplog):
    other = new_home(folder / "other")

    with serving(home) as daemon, serving(other):
        with monkeypatch.context() as patch:
            patch.setattr(Connection, "serve", None)
            with pytest.raises(HsmError):
                log_in(home)
            daemon.wait()

        assert "a thread failed" in caplog.text
        assert_serves(other)


_TWO_HOMES = """
import logging, sys
from pathlib import Path
from bridge.engine import Role
from bridge.server.client import connect
from bridge.server.daemon import Service
from bridge.server.threaded_daemon import ThreadedDaemon, prepare_process

prepare_process()
daemons = [ThreadedDaemon(Path(name), Service()) for name in ("home", "other")]
session = connect("unix:other/engine.sock")
session.login(Role.CRYPTO_USER, "alice", sys.stdin.buffer.read())
session.close()
logging.warning("not a daemon's")
for daemon in daemons:
    daemon.close()
"""


def test_each_daemon_logs_into_its_own_home(folder, home):
    other = new_home(folder / "other")

    ended = run(sys.executable, "-c", _TWO_HOMES, typed=PASSWORD.decode())

    def messages(home: Path) -> list[str]:
        return [json.loads(line)["message"] for line in (home / "serve.log").read_bytes().splitlines()]

    assert messages(home) == ["serving", "stopped"]
    assert messages(other) == ["serving", "login", "stopped"]
    assert ended.stderr == "not a daemon's\n"
