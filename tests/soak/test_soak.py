"""Mixed load for minutes, while workers die and daemons come and go: right results, flat memory, known latencies."""

from __future__ import annotations

import os
import random
import statistics
import time
from collections import Counter
from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from jdk_choice import jdks
from server.daemon import Daemon, running
from server.door import listening
from short_lived import compile_java_once

from bridge.jvm.jdk import release
from soak.faults import Scene
from soak.load import PROGRAMS, Load, assert_only_kept_keys, describe, loading
from soak.memory import trend, watching

THREADS = 4
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
FAULTS_SECONDS = float(os.environ.get("HSMBRIDGE_SOAK_SECONDS", "1800"))
RECOVERY_SECONDS = 10.0
UNREST_SECONDS = 5.0
"""After a disturbance, until every thread works again."""
INTERVAL, CALM, WARM_UP = 85.0, 600.0, 60.0
"""Seconds between disturbances, of peace at the end, and in which a new process may grow."""


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(PROGRAMS, tmp_path_factory)


def kill_the_server(daemon: Daemon) -> None:
    daemon.kill_server()


def kill_the_daemon(daemon: Daemon) -> None:
    daemon.kill()
    daemon.start()


def restart(daemon: Daemon) -> None:
    daemon.stop()
    daemon.start()


DISTURBANCES = (kill_the_server, restart, kill_the_daemon)


def assert_right(load: Load, first: int = 0) -> None:
    """Every result was right, every refusal documented, and none came while nothing happened, from a chapter on."""
    again = f"HSMBRIDGE_SEED={SEED}"
    assert load.report["problems"] == [], "\n".join([again, *load.report["problems"]])
    for number, chapter in enumerate(load.chapters[first::2]):
        assert chapter["refused"] == {}, f"{again}, calm chapter {number}"
        assert chapter["actions"] > 50, f"{again}, calm chapter {number}"


def latencies(chapters: list[dict[str, Any]]) -> list[str]:
    """Describe the quiet chapters, and those in which something happened."""
    calm, unrest = chapters[::2], chapters[1::2]
    p99 = statistics.median(chapter["p99"] for chapter in calm) / 1000
    lines = [f"p99 of a calm chapter, median of {len(calm)}: {p99:.2f} ms"]
    lines += [f"  calm   {describe(chapter)}" for chapter in calm]
    return lines + [f"  unrest {describe(chapter)}" for chapter in unrest]


@pytest.mark.soak
@pytest.mark.timeout(3600)
def test_twenty_minutes(pristine_home: Path, classes: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Something happens to the daemon six times, at even intervals, and nothing in the second half."""
    jdk = jdks()[-1]
    random.seed(SEED)
    with running(pristine_home) as daemon:

        def pids() -> Iterable[int]:
            return daemon.pids() if daemon.process is not None else ()

        with (
            loading(daemon.home, jdk, classes, THREADS, SEED) as load,
            watching(pids) as daemons,
            watching(lambda: [load.process.pid]) as jvm,
        ):
            for disturb in 2 * DISTURBANCES:
                time.sleep(INTERVAL - UNREST_SECONDS)
                load.next_chapter()
                disturb(daemon)
                time.sleep(UNREST_SECONDS)
                load.next_chapter()
            time.sleep(INTERVAL + CALM)
        assert_right(load)
        assert_only_kept_keys(load, daemon)
    seconds = 7 * INTERVAL + CALM
    trends = {
        # Of those that were there in all of the second half.
        "daemon, each process": trend(daemons.values(), WARM_UP, seconds, CALM - 2 * WARM_UP),
        "JVM, heap after collection": trend([load.heap], WARM_UP, seconds),
        # Its compiler is at work for minutes.
        "JVM, process": trend(jvm.values(), 5 * WARM_UP, seconds),
    }
    assert all(each.is_flat(0.05) for each in trends.values()), trends
    lines = [*latencies(load.chapters), *(f"{name}: {each}" for name, each in trends.items())]
    with capsys.disabled():
        print("\n".join(["", f"20 minutes, {THREADS} threads, JDK {release(jdk)}, HSMBRIDGE_SEED={SEED}", *lines]))


@pytest.mark.soak
@pytest.mark.timeout(FAULTS_SECONDS + 600)
def test_random_faults(pristine_home: Path, classes: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Whatever happens, all is well again ten seconds later, and nothing that returned is lost."""
    happened: Counter[str] = Counter()
    with listening(pristine_home) as door:
        with ExitStack() as stack:
            scene = Scene(door, jdks()[-1], classes, SEED, stack)
            time.sleep(UNREST_SECONDS)
            end = time.monotonic() + FAULTS_SECONDS
            while time.monotonic() < end:
                scene.next_chapter()
                happened[scene.strike()] += 1
                time.sleep(RECOVERY_SECONDS)
                scene.next_chapter()
                time.sleep(UNREST_SECONDS)
        *killed, hosted = scene.hosted
        for load in scene.remote:
            assert_right(load)
        # One that was started after a fault has no calm chapter before it.
        assert_right(hosted, first=bool(killed))
        assert_only_kept_keys(hosted, door.daemon, *killed, *scene.remote)
    with capsys.disabled():
        print(f"\n{FAULTS_SECONDS:g} s, HSMBRIDGE_SEED={SEED}, {dict(happened)}")
