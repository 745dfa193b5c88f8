"""``hsmbridge status``, of real daemons in every state."""

import fcntl
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from prometheus_client.parser import text_string_to_metric_families

from bridge import __version__
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine.errors import HsmError
from bridge.store.formats.records import SETTINGS_NAME
from support.cli.command import answer, run
from support.server.daemon import Daemon, running, short_home
from support.tampering import execute
from support.waiting import PATIENCE, until

RUNNING = 0
NOT_ANSWERING = 1
STOPPED = 3

Samples = dict[tuple[str, tuple[tuple[str, str], ...]], float]


@pytest.fixture(scope="module")
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    """A daemon that has answered 20 requests for random bytes, and refused 3 others."""
    with running(pristine_home) as daemon:
        with daemon.alice() as peer:
            for _ in range(20):
                peer.call("random", 16)
            for _ in range(3):
                with pytest.raises(HsmError):
                    peer.call("attributes", 1)
        yield daemon


def status_text(home: Path, code: int, *options: str) -> str:
    result = run(home, {}, "status", *options)
    assert result.exit_code == code, result.output
    return result.stdout


def status_json(home: Path, code: int, *options: str) -> Any:
    envelope = json.loads(status_text(home, code, "--json", *options))
    assert envelope["error_code"] == 0
    return envelope["data"]


def stopped(home: Path) -> dict[str, object]:
    """Return the status of a home with three users, no key and no daemon."""
    metrics = {"HsmKeysTokenOccupied": 0, "HsmUsersAvailable": 1020, "HsmUsersMax": 1024}
    used = f"the HSM in {home}, because no configuration file names another"
    uses = dict.fromkeys(("commands", "java-programs", "c-programs"), used)
    clusters = [{"cluster-id": cluster_identifier(home), "region": None, "name": None, "home": str(home)}]
    return {"state": "stopped", "home": str(home), "metrics": metrics, "uses": uses, "clusters": clusters}


def samples(text: str) -> Samples:
    """Read Prometheus' text format with Prometheus' own parser."""
    return {
        (sample.name, tuple(sorted(sample.labels.items()))): sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }


def test_text_has_the_daemon_and_its_counters(daemon):
    text = status_text(daemon.home, RUNNING)
    assert f"The daemon of {daemon.home} runs (pid {daemon.facts()['pid']})." in text
    assert f"version      {__version__}, mode non-fips" in text
    assert f"worker       pid {daemon.server()}, restarts: 0" in text
    assert "TLS          not listening" in text
    assert " 0 refused, 0 malformed" in text
    row = next(line.split() for line in text.splitlines() if line.split()[:1] == ["random"])
    assert row[1:3] == ["20", "0"]
    assert 0 < float(row[3]) < 1000


def test_json_has_the_daemon_and_its_counters(daemon):
    status = status_json(daemon.home, RUNNING)
    facts = daemon.facts()
    assert status["state"] == "running"
    assert status["home"] == str(daemon.home)
    assert status["mode"] == "non-fips"
    assert {name: status[name] for name in facts} == facts
    assert 0 < status["answered-after-seconds"] < PATIENCE
    assert status["requests"]["random"]["succeeded"] == 20
    assert status["requests"]["attributes"]["failed"] == 3
    assert status["requests"]["login"]["succeeded"] >= 1
    assert "sign" not in status["requests"]
    assert status["bytes-in"] > 20 * 16
    assert status["accepted"] >= 2
    assert "problem" not in status


def test_prometheus_format_has_the_counters(daemon):
    with daemon.alice():
        text = status_text(daemon.home, RUNNING, "--prometheus")
    found = samples(text)
    assert found["hsmbridge_up", ()] == 1
    assert found["hsmbridge_worker_restarts_total", ()] == 0
    # Alice's, and that of the command.
    assert found["hsmbridge_connections", ()] >= 1
    assert found["hsmbridge_sessions", ()] >= 1
    assert found["hsmbridge_requests_total", (("method", "random"), ("outcome", "success"))] == 20
    assert found["hsmbridge_requests_total", (("method", "attributes"), ("outcome", "refusal"))] == 3
    assert found["hsmbridge_daemon_info", (("mode", "non-fips"), ("version", __version__))] == 1
    of_random = [(name, value) for (name, labels), value in found.items() if ("method", "random") in labels]
    buckets = [value for name, value in of_random if name == "hsmbridge_request_seconds_bucket"]
    assert buckets == sorted(buckets)
    assert buckets[-1] == found["hsmbridge_request_seconds_count", (("method", "random"),)] == 20
    assert found["hsmbridge_request_seconds_sum", (("method", "random"),)] > 0
    for family in text_string_to_metric_families(text):
        assert family.documentation, family.name


def test_closed_sessions_are_not_counted(daemon):
    with daemon.peer(), daemon.peer():
        assert status_json(daemon.home, RUNNING)["sessions"] >= 2

    def none_left() -> bool:
        # The command has a session too.
        status = status_json(daemon.home, RUNNING)
        return bool(status["sessions"] <= 1 and status["connections"] <= 1)

    until(none_left, "ended sessions are not counted")


def test_without_a_daemon_the_exit_code_is_three(home):
    assert status_json(home, STOPPED) == stopped(home)
    found = samples(status_text(home, STOPPED, "--prometheus"))
    assert found.pop(("hsmbridge_up", ())) == 0
    assert {name for name, _ in found} == {
        f"hsmbridge_hsm_{n}" for n in ("keys_token_occupied", "users_available", "users_max")
    }
    uses, daemon = status_text(home, STOPPED).splitlines()[:2]
    assert daemon == f"The daemon of {home} does not run: `hsmbridge serve --home {home}` starts it."
    assert uses.startswith(f"Commands, Java programs and C programs use the HSM in {home}, because no ")


def test_metrics_survive_the_removal_of_the_first_hsm(home):
    answer(run(home, {}, "cluster", "add-hsm"))
    before = run(home, {}, "status", "--json").stdout
    assert '"HsmUsersAvailable": 1020' in before
    answer(run(home, {}, "cluster", "remove-hsm", "127.0.1.1"))
    assert run(home, {}, "status", "--json").stdout == before


def test_damaged_settings_do_not_crash(home):
    execute(home, "UPDATE records SET readable = x'7b' WHERE name = ?", [SETTINGS_NAME])
    assert run(home, {}, "status").exit_code == 3
    assert "is not what was written" in run(home, {}, "audit", "show", "--hsm", "x").stderr


def test_files_of_a_killed_daemon_are_ignored(pristine_home):
    with running(pristine_home) as daemon:
        daemon.kill()
        assert (daemon.home / "serve.json").exists()
        assert status_json(daemon.home, STOPPED) == stopped(daemon.home)
        daemon.start()
        assert status_json(daemon.home, RUNNING)["state"] == "running"


def test_restart_is_counted_and_keeps_the_counters(pristine_home):
    with running(pristine_home) as daemon:
        with daemon.peer() as peer:
            for _ in range(5):
                peer.call("info")
        before = status_json(daemon.home, RUNNING)
        daemon.kill_server()
        status = status_json(daemon.home, RUNNING)
        assert status["restarts"] == 1
        assert status["requests"]["info"]["succeeded"] > before["requests"]["info"]["succeeded"] >= 5
        assert status["connections"] <= 1
        assert "restarts: 1" in status_text(daemon.home, RUNNING)
        assert samples(status_text(daemon.home, RUNNING, "--prometheus"))["hsmbridge_worker_restarts_total", ()] == 1


def test_suspended_daemon_is_reported_as_not_answering(pristine_home):
    with running(pristine_home) as daemon:
        stopped = daemon.pids()
        for pid in stopped:
            os.kill(pid, signal.SIGSTOP)
        try:
            status = status_json(daemon.home, NOT_ANSWERING, "--timeout", "0.3")
            assert status["state"] == "not answering"
            assert status["problem"] == f"It did not answer on {daemon.socket} within 0.3 s."
            assert "runs, but does not answer" in status_text(daemon.home, NOT_ANSWERING, "--timeout", "0.1")
            found = samples(status_text(daemon.home, NOT_ANSWERING, "--prometheus", "--timeout", "0.1"))
            assert found["hsmbridge_up", ()] == 0
            assert found["hsmbridge_worker_restarts_total", ()] == 0
        finally:
            for pid in stopped:
                os.kill(pid, signal.SIGCONT)
        assert status_json(daemon.home, RUNNING)["state"] == "running"


def test_damaged_status_files_are_reported(pristine_home):
    with running(pristine_home) as daemon:
        (daemon.home / "serve.metrics").unlink()
        (daemon.home / "serve.metrics").write_text("nonsense")
        record = (daemon.home / "serve.json").read_bytes()
        status = status_json(daemon.home, RUNNING)
        assert "restart the daemon" in status["problem"]
        assert "requests" not in status
        assert "restart the daemon" in status_text(daemon.home, RUNNING)
        assert samples(status_text(daemon.home, RUNNING, "--prometheus"))["hsmbridge_up", ()] == 1
        for content in (b"nonsense", b"[]", b'{"worker": [3]}', b"\xff"):
            (daemon.home / "serve.json").write_bytes(content)
            assert "is not what a daemon writes" in status_json(daemon.home, RUNNING)["problem"]
            assert "is not what a daemon writes" in status_text(daemon.home, RUNNING)
        (daemon.home / "serve.json").write_bytes(record)


@contextmanager
def fake_daemon(home: Path, behave: Callable[[socket.socket], None]) -> Iterator[None]:
    """Hold a home's lock as a daemon does, and misbehave on its socket."""

    def serve() -> None:
        with listener.accept()[0] as connection:
            behave(connection)

    with open(home / "serve.lock", "w") as lock, socket.socket(socket.AF_UNIX) as listener:
        fcntl.flock(lock, fcntl.LOCK_EX)
        listener.bind(str(home / "engine.sock"))
        listener.listen()
        threading.Thread(target=serve, daemon=True).start()
        yield


def drip(connection: socket.socket) -> None:
    """Send one byte at a time, so that no single wait is long."""
    with suppress(OSError):
        connection.sendall(b"\0\0\1\0")
        for _ in range(100):
            connection.sendall(b"\x90")
            time.sleep(0.05)


@pytest.mark.parametrize(
    ("reply", "problem"),
    [
        (None, "It ended the connection instead of answering."),
        (b"", "It ended the connection instead of answering."),
        *((reply, "not a daemon of hsmbridge") for reply in (b"HTTP/1.1 400", b"\0\0\0\1\xc1", b"\0\0\0\1\x05")),
        (b"\0\0\0\x09\x93\0\xcc\xb1\xa4full", "It refuses: full"),
    ],
)
def test_wrong_reply_is_reported(pristine_home, reply, problem):
    def behave(connection: socket.socket) -> None:
        if reply is not None and connection.recv(99) and reply:
            connection.sendall(reply)

    with short_home(pristine_home) as home, fake_daemon(home, behave):
        assert problem in status_json(home, NOT_ANSWERING)["problem"]


def test_timeout_covers_the_whole_exchange(pristine_home):
    with short_home(pristine_home) as home, fake_daemon(home, drip):
        assert "within 0.5 s" in status_json(home, NOT_ANSWERING, "--timeout", "0.5")["problem"]


def test_prometheus_and_jpype_are_not_loaded(home):
    code = (
        "import sys; from bridge.cli import cli\n"
        "try: cli(['status'])\n"
        "except SystemExit as end: print(end.code, 'prometheus_client' in sys.modules, 'jpype' in sys.modules)"
    )
    environment = {**os.environ, "HSMBRIDGE_HOME": str(home)}
    result = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, text=True, check=True)
    assert result.stdout.splitlines()[-1] == "3 False False"


def test_without_an_hsm_init_is_suggested(tmp_path):
    home = tmp_path / "none"
    uses, advice = status_text(home, STOPPED).splitlines()
    assert uses.startswith("Commands, Java programs and C programs use no HSM, because ")
    assert advice.startswith(f"There is no HSM in {home}: create one with `hsmbridge init --home {home}`")


def test_only_cluster_is_named_with_the_reason(home, tmp_path):
    cluster = tmp_path / "many" / "clusters" / "blue"
    shutil.copytree(home, cluster)
    assert f" use the HSM in {cluster}, because it is the only " in run(tmp_path / "many", {}, "status").stdout
