"""``hsmbridge speed`` with real contenders, each measured for a moment."""

import json
import os
import signal
import tempfile
import threading
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from unittest.mock import Mock

import pytest
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ec

from bridge.engine import HsmError
from bridge.server.home_lock import LOCK
from bridge.speed import comparison
from bridge.speed.contenders import Contender, Cryptography, Jvm, OpenSsl
from bridge.speed.measured_hsm import MeasuredHsm, daemon, measured_hsm
from bridge.speed.measurement import Effort, measure
from bridge.speed.operations import BUFFER, OPERATIONS, TRANSPORTS, Case, buffer_sizes
from support import forking
from support.server.daemon import descendants, is_alive
from support.short_lived import QUICK_KEYSTORES, QUICK_START
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs

SPEED = ["-m", "bridge.cli", "speed"]
ONCE = Effort(1, 0.005)


@pytest.fixture(scope="module")
def small_hsm() -> Iterator[MeasuredHsm]:
    with measured_hsm(keys=3) as hsm:
        options = " ".join([*QUICK_START, *QUICK_KEYSTORES, "-Xmx128m"])
        yield hsm._replace(environment={**hsm.environment, "JAVA_TOOL_OPTIONS": options})


@pytest.fixture(scope="module")
def contenders(small_hsm: MeasuredHsm) -> Iterator[dict[str, Contender]]:
    with comparison.running_contenders(small_hsm, TRANSPORTS, ("jdk", "openssl", "cryptography"), 1) as running:
        yield running


@pytest.fixture
def environment() -> Iterator[dict[str, str]]:
    """Variables with a short TMPDIR, as a socket needs it. The command must leave nothing there."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        yield {"PATH": "/usr/bin:/bin", "TMPDIR": folder}
        assert list(Path(folder).rglob("hsmbridge-s*")) == []


def test_the_command_prints_five_rounds(environment):
    options = ["--size", "3", "--transport", "in-process", "--against", "cryptography", "--seconds", "0.05", "--json"]
    run = forking.run([*SPEED, "find-label", *options], environment)
    assert run.returncode == 0, run.stderr
    assert run.stderr == ""
    (found,) = json.loads(run.stdout)
    assert len(found["contenders"]["in-process"]["rates"]) == 5
    assert found["size"] == 3
    assert found["unable"] == ["cryptography"]


def test_every_operation_runs(contenders):
    for name, row in OPERATIONS.items():
        case = Case(name, 3 if name == "find-label" else 1008)
        assert contenders["in-process"].rate(case, 0) > 0
        if row.software:
            assert contenders["cryptography"].rate(case, 0) > 0, name
    assert list(buffer_sizes(2 * BUFFER + 32)) == [BUFFER, BUFFER, 32]


def test_both_transports_and_their_peers_are_compared(contenders):
    (result,) = measure([Case("p256-sign", 32, 2)], list(contenders.values()), ONCE, Mock())
    assert list(result.rates) == ["in-process", "socket", "jdk", "openssl"]
    assert result.unable == ("cryptography",)
    cases = Case("p256-sign", 1000), Case("aes256-gcm", 1000), Case("find-label", 100)
    assert list(map(contenders["openssl"].supports, cases)) == [False, True, False]  # it signs only digests
    assert not contenders["jdk"].supports(cases[2])


def test_the_verify_benchmark_really_verifies(monkeypatch):
    forger = Mock(public_key=ec.generate_private_key(ec.SECP256R1()).public_key, sign=lambda *_: bytes(64))
    monkeypatch.setattr(ec, "generate_private_key", lambda _: forger)
    with pytest.raises(InvalidSignature):
        Cryptography().rate(Case("p256-verify", 32), 0)


def test_a_jvm_that_runs_out_of_memory_reports_it(contenders):
    with pytest.raises(HsmError, match=r"socket cannot do hmac-sha256: java\.lang\.OutOfMemoryError"):
        contenders["socket"].rate(Case("hmac-sha256", 1 << 29), 0)


def test_a_daemon_that_does_not_start_reports_why():
    with measured_hsm() as hsm:
        (hsm.home / "engine.sock").mkdir()
        with pytest.raises(HsmError, match=r"engine\.sock") as failure, daemon(hsm):
            pass
    assert "serve.log" not in failure.value.message


def contents(pattern: str) -> bytes:
    """Return the joined contents of files below /proc."""
    found = b""
    for file in Path("/proc").glob(pattern):
        with suppress(FileNotFoundError, ProcessLookupError):
            found += file.read_bytes()
    return found


def test_sigterm_stops_the_jvm_and_the_daemon_at_once(environment):
    process = forking.start([*SPEED, "p256-sign", "--transport", "socket", "--seconds", "600"], environment)
    # The JVM starts a pool thread for its first batch.
    until(lambda: any(b"pool-" in contents(f"{pid}/task/*/comm") for pid in descendants(process.pid)), "it measures")
    (lock,) = Path(environment["TMPDIR"]).glob(f"hsmbridge-speed-*/hsm/{LOCK}")
    daemon = int(lock.read_text())
    assert is_alive(daemon)
    process.send_signal(signal.SIGTERM)
    assert process.wait(PATIENCE) == 128 + signal.SIGTERM
    assert not is_alive(daemon)
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, 0)


def interrupt(contender: Contender) -> None:
    """Raise an exception in the main thread during a long measurement."""
    before = signal.signal(signal.SIGUSR1, Mock(side_effect=LookupError("enough")))
    timer = threading.Timer(0.5, os.kill, (os.getpid(), signal.SIGUSR1))
    timer.start()
    try:
        with pytest.raises(LookupError):
            contender.rate(Case("p256-sign", 32, 2), 601)
    finally:
        timer.join()
        signal.signal(signal.SIGUSR1, before)


def test_an_interrupt_kills_the_contenders_processes():
    interrupt(OpenSsl(2))
    until(lambda: b"-seconds\x00601\x00" not in contents("[0-9]*/cmdline"), "openssl has ended")
    with closing(Jvm("deaf", ["sleep", "601"], {"PATH": "/usr/bin:/bin"})) as jvm:
        interrupt(jvm)
        assert jvm._process.wait(PATIENCE) == -signal.SIGKILL
