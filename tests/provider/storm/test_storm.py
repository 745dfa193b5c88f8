"""Sixteen threads use every service of the provider at once: no wrong result, no deadlock, no leak."""

import os
import time
from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from provider.drivers import run_driver
from support.jdk_choice import jdks
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

THREADS = 16
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))


def storm(home: Path, jdk: Path, classes: Path, seconds: int) -> None:
    driver = Path(__file__).with_name("driver.py")
    report = run_driver(driver, home, jdk, seconds + 3 * PATIENCE, classes, seconds, SEED, THREADS)
    assert report["problems"] == [], f"HSMBRIDGE_SEED={SEED}\n" + "\n".join(report["problems"])
    assert report["actions"] >= 12 * THREADS, report
    assert report["abandoned"] > 0, report
    assert report["keys"] == [0, 0], f"HSMBRIDGE_SEED={SEED}"
    assert report["leaks"] == {}, f"HSMBRIDGE_SEED={SEED}"


@pytest.mark.both_transports
def test_threads_get_correct_results_and_leak_nothing(home, classes):
    storm(home, jdks()[0], classes, seconds=1)


@pytest.mark.soak
@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_threads_get_correct_results_for_a_minute(home, classes, jdk):
    storm(home, jdk, classes, seconds=60)
