"""Mutations of every parameter of bytes are refused with documented exceptions only, and leak nothing."""

import os
import time
from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from provider.drivers import run_driver
from support.jdk_choice import jdks
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs


def fuzz(home: Path, jdk: Path, classes: Path, cases: int, seed: int) -> None:
    seed = int(os.environ.get("HSMBRIDGE_SEED", seed))
    report = run_driver(Path(__file__).with_name("driver.py"), home, jdk, PATIENCE + cases / 10, classes, cases, seed)
    assert report["problems"] == [], f"HSMBRIDGE_SEED={seed}\n" + "\n".join(report["problems"])
    assert report["cases"] == cases
    assert report["refused"] > cases / 2, report
    assert report["left"] == {"keys": 0, "sessions": 0}, f"HSMBRIDGE_SEED={seed}"


def test_fixed_mutations_are_refused_cleanly(home, classes):
    fuzz(home, jdks()[0], classes, cases=600, seed=1)


@pytest.mark.soak
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_many_new_mutations_are_refused_cleanly(home, classes, jdk):
    fuzz(home, jdk, classes, cases=100_000, seed=time.time_ns() % 1_000_000)
