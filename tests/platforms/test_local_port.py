"""The local port, which stands in for a daemon's socket, admits only its owner and fools no client."""

import json
import os
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

import msgpack
import pytest

from bridge.contract.protocol_frames import encode_frame
from bridge.contract.release import PROTOCOL
from bridge.engine import HsmError, ReturnCode
from bridge.server import accept_loop
from bridge.server.daemon import Service
from bridge.server.local_access import LocalListeners, connect_locally
from bridge.server.metrics import Scalar
from bridge.server.status import State, read_status
from bridge.server.threaded_daemon import ThreadedDaemon
from bridge.server.timeouts import Timeouts
from bridge.store.disk.private_files import replace_file
from bridge.system import users
from platforms.daemons import LONG_NAME, assert_serves, connect_to_port, log_in, new_home, read_to_end
from platforms.programs import PATIENCE, hsmbridge, run

HELLO = encode_frame(msgpack.packb([1, "hello", [PROTOCOL], {"client": "a client that knows no secret"}]))
PATIENT = Service(timeouts=Timeouts(3600, 3600))


@pytest.fixture
def home(folder: Path) -> Path:
    return new_home(folder / LONG_NAME)


@pytest.fixture
def served(home: Path) -> Iterator[Path]:
    with closing(ThreadedDaemon(home, PATIENT)):
        yield home


def secrets_of(home: Path) -> tuple[bytes, bytes]:
    content = (home / "engine.port").read_bytes()
    return content[2:34], content[34:]


def assert_unreachable(home: Path, words: str) -> None:
    with pytest.raises(HsmError, match=words) as refusal:
        log_in(home)
    assert refusal.value.code is ReturnCode.DEVICE_REMOVED


def test_the_owner_has_the_rights_of_the_socket(served):
    with log_in(served) as session:
        assert session.cluster_home() == str(served)
        assert len(session.random(1_000_000)) == 1_000_000


def test_the_port_file_is_private_and_new_at_each_start(home):
    seen = set()
    for _ in range(2):
        with closing(ThreadedDaemon(home, Service())):
            assert (home / "engine.port").stat().st_size == 66
            assert not users.access_of_others(home / "engine.port")
            seen.update(secrets_of(home))
        assert not (home / "engine.port").exists()

    assert len(seen) == 4


def test_status_shows_the_port_and_no_tls(served):
    port = int.from_bytes((served / "engine.port").read_bytes()[:2])

    data = json.loads(hsmbridge("status", "--json", "--home", served, "--timeout", str(PATIENCE)).stdout)["data"]
    text = hsmbridge("status", "--home", served, "--timeout", str(PATIENCE)).stdout

    assert (data["state"], data["port"], data["listen"], data["tls-connections"]) == ("running", port, [], 0)
    assert "socket" not in data
    assert f"local port   127.0.0.1:{port}" in text


def test_a_secret_may_arrive_in_pieces(served):
    ours, theirs = secrets_of(served)
    with connect_to_port(served) as connection:
        connection.sendall(ours[:31])
        assert_serves(served)
        connection.sendall(ours[31:] + HELLO)
        connection.shutdown(socket.SHUT_WR)

        answer = read_to_end(connection)

    assert answer[:32] == theirs
    assert b"max_frame" in answer


@pytest.mark.parametrize("kind", ["one wrong bit", "the daemon's", "none"])
def test_a_wrong_secret_gets_no_byte(served, kind, caplog):
    ours, theirs = secrets_of(served)
    secret = {"one wrong bit": ours[:-1] + bytes([ours[-1] ^ 1]), "the daemon's": theirs, "none": b""}[kind]

    with connect_to_port(served) as connection:
        connection.sendall(secret + HELLO)
        assert read_to_end(connection) == b""

    assert read_status(served, PATIENCE).counters.scalars[Scalar.REFUSED] == 1
    (warning,) = [record for record in caplog.records if record.levelname == "WARNING"]
    assert "secret of the local port" in warning.reason


def test_a_silent_peer_is_dropped_after_its_time(home):
    with closing(ThreadedDaemon(home, Service(timeouts=Timeouts(hello=0.01)))), connect_to_port(home) as silent:
        assert read_to_end(silent) == b""


def test_silent_peers_make_way_for_the_owner(served, monkeypatch):
    monkeypatch.setattr(accept_loop, "_MAX_SILENT", 5)
    with log_in(served) as earlier, ExitStack() as stack:
        silent = [stack.enter_context(connect_to_port(served)) for _ in range(5)]

        assert_serves(served)

        assert earlier.random(1)
        with ThreadPoolExecutor(5) as pool:
            ends = pool.map(read_to_end, silent)
            for _ in range(5):
                stack.enter_context(connect_to_port(served))
            assert list(ends) == [b""] * 5


def test_a_stranger_on_a_dead_daemons_port_gets_only_the_old_secret(home):
    old_secret = os.urandom(32)

    def echo(listener: socket.socket) -> bytes:
        connection, _ = listener.accept()
        with connection:
            first = connection.recv(32)
            connection.sendall(first)
            return first + read_to_end(connection)

    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as pool:
        replace_file(home / "engine.port", listener.getsockname()[1].to_bytes(2) + old_secret + os.urandom(32))
        received = pool.submit(echo, listener)

        assert_unreachable(home, "is not the daemon")

        assert received.result() == old_secret


@pytest.mark.parametrize("name", ["short", LONG_NAME])
def test_a_start_replaces_what_a_dead_daemon_has_left(folder, name):
    home = new_home(folder / name)
    (home / "engine.sock").touch()
    replace_file(home / "engine.port", bytes(66))

    with closing(ThreadedDaemon(home, Service())):
        assert_serves(home)

    assert not list(home.glob("engine.*"))


def test_without_socket_and_port_file_no_daemon_runs(home):
    assert_unreachable(home, "No daemon answers")


@pytest.mark.parametrize("size", [0, 65, 67])
def test_a_port_file_of_another_size_is_refused(served, size):
    replace_file(served / "engine.port", ((served / "engine.port").read_bytes() + b"x")[:size])

    assert_unreachable(served, "is not what a daemon writes")


@pytest.mark.posix
@pytest.mark.parametrize("mode", [0o640, 0o602])
def test_a_port_file_that_is_too_open_is_refused(served, mode):
    (served / "engine.port").chmod(mode)

    assert_unreachable(served, f"mode {mode:04o}, which is too open")
    assert read_status(served).state is State.NOT_ANSWERING


@pytest.mark.real_windows
def test_a_port_file_that_everyone_may_read_is_refused(served):
    run("icacls", served / "engine.port", "/grant", "*S-1-1-0:R")

    assert_unreachable(served, "which is too open")


@pytest.mark.posix
@pytest.mark.second_user
def test_the_port_file_of_another_user_is_refused(served):
    os.chown(served / "engine.port", 12345, -1)

    assert_unreachable(served, "belongs to the user .*12345.*no password")


@pytest.mark.second_user
def test_another_user_gets_neither_the_secret_nor_an_answer(as_second_user, served):
    port = read_status(served, PATIENCE).facts["port"]
    if os.name == "posix":
        served.chmod(0o755)

    with as_second_user():
        with pytest.raises(PermissionError):
            (served / "engine.port").read_bytes()
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection:
            connection.sendall(HELLO)
            assert read_to_end(connection) == b""


def test_no_other_program_can_take_the_port(served):
    port = read_status(served, PATIENCE).facts["port"]

    with socket.socket() as rival:
        rival.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        with pytest.raises(OSError):  # noqa: PT011 - the code differs between systems
            rival.bind(("127.0.0.1", port))


@pytest.mark.posix
@pytest.mark.parametrize(("length", "names"), [(102, {"sock"}), (103, {"sock", "port"}), (108, {"port"})])
def test_a_port_is_added_where_java_on_a_mac_cannot_use_the_socket(length, names):
    path = Path("h" * (length - len("/engine.sock")), "engine.sock")
    path.parent.mkdir()

    with ExitStack() as stack:
        for listener in LocalListeners(path).sockets:
            stack.enter_context(listener)

        assert {file.suffix[1:] for file in path.parent.iterdir()} == names


@pytest.mark.posix
def test_a_long_link_to_a_short_path_leads_to_the_socket(folder):
    Path(LONG_NAME).symlink_to(new_home(folder / "h"))

    with closing(ThreadedDaemon(folder / "h", Service())), connect_locally(Path(LONG_NAME, "engine.sock"), PATIENCE):
        assert_serves(folder / LONG_NAME)
