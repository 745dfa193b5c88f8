"""Mixed load for minutes, while daemons die and restart: correct results, flat memory, known latencies."""

import os
import statistics
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from bridge.jvm.jdk import release
from soak.faults import Scene
from soak.memory import sample_memory, trend
from support.jdk_choice import jdks
from support.server.daemon import running
from support.server.door import listening
from support.server.load import DISTURBANCES, PROGRAMS, Load, assert_only_kept_keys, loading, quantile
from support.short_lived import compile_java_once

THREADS = 4
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
FAULTS_SECONDS = float(os.environ.get("HSMBRIDGE_SOAK_SECONDS", "1800"))
RECOVERY_SECONDS = 10.0
UNREST_SECONDS = 5.0  # after a disturbance, until every thread works again
INTERVAL = 85.0  # seconds between disturbances
CALM = 600.0  # seconds without a disturbance at the end
WARM_UP = 60.0  # seconds for a new process
WARM_UP_OPERATIONS = 70_000  # until the daemon's bounded tables of recent requests are full
TREND_SECONDS = 1200.0  # the time to which each rate of growth is scaled


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(PROGRAMS, tmp_path_factory)


def assert_right(load: Load, first: int = 0) -> None:
    """Check that all results were correct, all refusals documented, and calm chapters had none."""
    again = f"HSMBRIDGE_SEED={SEED}"
    assert load.report["problems"] == [], "\n".join([again, *load.report["problems"]])
    for number, chapter in enumerate(load.chapters[first::2]):
        assert chapter["refused"] == {}, f"{again}, calm chapter {number}"
        assert chapter["actions"] > 0, f"{again}, calm chapter {number}"


def describe(chapter: dict[str, Any]) -> str:
    times = "median {:.2f} ms, p99 {:.2f} ms, longest {:.0f} ms".format(*(quantile(chapter, q) for q in (0.5, 0.99, 1)))
    return f"{chapter['actions']} operations, {times}, {sum(chapter['refused'].values())} refused"


def latencies(chapters: list[dict[str, Any]]) -> list[str]:
    """Describe the quiet chapters, and those in which something happened."""
    calm = chapters[::2]
    unrest = chapters[1::2]
    p99 = statistics.median(quantile(chapter, 0.99) for chapter in calm)
    lines = [f"p99 of a calm chapter, median of {len(calm)}: {p99:.2f} ms"]
    lines += [f"  calm   {describe(chapter)}" for chapter in calm]
    return lines + [f"  unrest {describe(chapter)}" for chapter in unrest]


def warm_up(load: Load) -> None:
    """Wait for work and not for time, because a slow machine fills the daemon's tables later."""
    for _ in range(WARM_UP_OPERATIONS // 1000):
        load.work(1000)


@pytest.mark.soak
@pytest.mark.timeout(3600)
def test_memory_stays_flat_for_twenty_minutes(pristine_home, classes, capsys):
    """Something happens to the daemon six times, at even intervals, and then nothing for ten minutes."""
    jdk = jdks()[-1]
    with running(pristine_home) as daemon:
        with (
            loading(daemon.home, jdk, classes, THREADS, SEED) as load,
            sample_memory(lambda: [load.process.pid]) as jvm,
        ):
            for disturb in 2 * DISTURBANCES:
                time.sleep(INTERVAL - UNREST_SECONDS)
                load.next_chapter()
                disturb(daemon)
                time.sleep(UNREST_SECONDS)
                load.next_chapter()
            warm_up(load)
            with sample_memory(daemon.pids) as daemons:
                time.sleep(CALM)
        assert_right(load)
        assert_only_kept_keys(load, daemon)
    trends = {
        # Of those that were there for most of the calm time.
        "daemon, each process": trend(daemons.values(), 0, TREND_SECONDS, CALM - 2 * WARM_UP),
        "JVM, heap after collection": trend([load.heap], WARM_UP, TREND_SECONDS),
        # Its compiler is at work for minutes.
        "JVM, process": trend(jvm.values(), 5 * WARM_UP, TREND_SECONDS),
    }
    assert all(each.is_flat(0.05) for each in trends.values()), trends
    lines = [*latencies(load.chapters), *(f"{name}: {each}" for name, each in trends.items())]
    with capsys.disabled():
        print("\n".join(["", f"Memory, {THREADS} threads, JDK {release(jdk)}, HSMBRIDGE_SEED={SEED}", *lines]))


@pytest.mark.soak
@pytest.mark.timeout(FAULTS_SECONDS + 600)
def test_load_recovers_from_random_faults(pristine_home, classes, capsys):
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
