"""Daemons and their processes are killed, stopped and started under the load of eight threads of a plain JVM.

Every request gives a right result or a documented exception, and afterwards all works again without anybody's help, in
as much memory as before.
"""

from __future__ import annotations

import os
import random
import signal
import sys
import time
from pathlib import Path

import pytest
from cli.command import process
from jdk_choice import jdks
from short_lived import QUICK_START, compile_java_once
from soak.load import PROGRAMS, Load, assert_only_kept_keys, describe, loading

from bridge.server.metrics import Scalar, read
from server.daemon import Daemon, descendants, is_alive, memory, short_home, until

THREADS = 8
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
QUICK = {"JDK_JAVA_OPTIONS": f"{QUICK_START[0]} -XX:+AlwaysPreTouch", "LOAD_PAUSE_MS": "20"}
"""With the whole heap in memory from the beginning, the process grows only by what is beside it."""
MIB = 1 << 20


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(PROGRAMS, tmp_path_factory)


def kill_the_server(daemon: Daemon) -> None:
    rng = random.Random(SEED)
    for _ in range(2):
        time.sleep(rng.uniform(0.05, 0.4))
        daemon.kill_server()


def kill_the_daemon(daemon: Daemon) -> None:
    for pause in (0.0, 0.6):
        time.sleep(0.3)
        daemon.kill()
        time.sleep(pause)
        daemon.start()


def restart(daemon: Daemon) -> None:
    for pause in (0.0, 0.5):
        time.sleep(0.3)
        daemon.stop()
        time.sleep(pause)
        daemon.start()


def used(daemon: Daemon, load: Load) -> list[int]:
    """Return the bytes of memory of all processes."""
    return [memory(pid) for pid in (*daemon.pids(), load.process.pid)]


def test_load_goes_on(daemon: Daemon, classes: Path) -> None:
    """Every result is right, every refusal documented, and there are none once the daemon is left in peace."""
    again = f"HSMBRIDGE_SEED={SEED}"
    disturbances = (kill_the_server, kill_the_daemon, restart)
    with loading(daemon.home, jdks()[0], classes, THREADS, SEED, **QUICK) as load:
        for disturb in disturbances:
            load.next_chapter()
            disturb(daemon)
            load.next_chapter()
            load.work(100)
        heap, processes = load.work(200), used(daemon, load)
        assert load.work(300) - heap < MIB / 8
        assert all(late - early < 2 * MIB for early, late in zip(processes, used(daemon, load), strict=True))
    assert load.report["problems"] == [], "\n".join([again, *load.report["problems"]])
    before, *chapters = load.chapters
    assert before["refused"] == {}
    for disturb, disturbed, after in zip(disturbances, chapters[::2], chapters[1::2], strict=True):
        print(f"{disturb.__name__}: {describe(disturbed)}; {disturbed['refused']}")
        assert after["refused"] == {}, (disturb, again)
    errors = daemon.errors.read_text()
    assert "Traceback" not in errors, errors
    assert_only_kept_keys(load, daemon)


def test_the_client_starts_a_daemon_by_itself(pristine_home: Path, classes: Path) -> None:
    """Nobody started one, and when it is killed nobody but the client starts another."""
    bridge = str(Path(sys.executable).parent / "hsmbridge")
    environment = {"HSMBRIDGE_AUTOSTART": "true", "HSMBRIDGE_COMMAND": bridge}
    with short_home(pristine_home) as home:
        daemon = Daemon(home)
        try:
            with loading(home, jdks()[0], classes, THREADS, SEED, **QUICK, **environment) as load:
                load.next_chapter()
                time.sleep(0.3)
                pid = daemon.facts()["pid"]
                os.kill(pid, signal.SIGKILL)
                until(lambda: daemon.facts()["pid"] != pid, "there is a new daemon")
                load.work(100)
                load.next_chapter()
                load.work(100)
            assert load.report["problems"] == [], "\n".join(load.report["problems"])
            assert load.chapters[2]["refused"] == {}
            assert_only_kept_keys(load, daemon)
        finally:
            pid = daemon.facts()["pid"]
            family = [pid, *descendants(pid)]
            process(home, {}, "serve", "--stop")
            until(lambda: not any(map(is_alive, family)), "the daemon ends")


def test_a_stopped_client_leaves_nothing(daemon: Daemon, classes: Path) -> None:
    """A JVM that is killed: its session ends, and with it its session keys."""
    with loading(daemon.home, jdks()[-1], classes, THREADS, SEED, **QUICK) as load:
        time.sleep(0.3)
        assert sessions(daemon) == 1
        load.kill()
    until(lambda: sessions(daemon) == 0, "the session ends")
    assert_only_kept_keys(load, daemon)


def sessions(daemon: Daemon) -> int:
    """Return how many sessions a daemon says that it has."""
    return read(daemon.home / "serve.metrics").scalars[Scalar.SESSIONS]
