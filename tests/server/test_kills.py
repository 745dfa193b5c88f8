"""Kill, stop and start daemons under the load of eight threads of a plain JVM.

Every request gets a correct result or a documented exception, and afterwards all works again, in as much memory as
before.
"""

import os
import time
from pathlib import Path

import pytest

from support.jdk_choice import jdks
from support.server.daemon import Daemon, memory
from support.server.load import DISTURBANCES, PROGRAMS, QUICK, Load, assert_only_kept_keys, loading
from support.short_lived import compile_java_once

pytestmark = pytest.mark.programs

THREADS = 8
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
MIB = 1 << 20


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(PROGRAMS, tmp_path_factory)


def memory_of_all(daemon: Daemon, load: Load) -> list[int]:
    return [memory(pid) for pid in (*daemon.pids(), load.process.pid)]


def test_load_recovers_from_kills_and_restarts(daemon, classes):
    again = f"HSMBRIDGE_SEED={SEED}"
    with loading(daemon.home, jdks()[0], classes, THREADS, SEED, **QUICK) as load:
        for disturb in DISTURBANCES:
            load.next_chapter()
            load.work(20)
            disturb(daemon)
            load.next_chapter()
            load.work(100)
        heap = load.work(200)
        processes = memory_of_all(daemon, load)
        assert load.work(300) - heap < MIB / 8
        assert all(late - early < 2 * MIB for early, late in zip(processes, memory_of_all(daemon, load), strict=True))
    assert load.report["problems"] == [], "\n".join([again, *load.report["problems"]])
    before, *chapters = load.chapters
    assert before["refused"] == {}
    for disturb, after in zip(DISTURBANCES, chapters[1::2], strict=True):
        assert after["refused"] == {}, (disturb, again)
    errors = daemon.errors.read_text()
    assert "Traceback" not in errors, errors
    assert_only_kept_keys(load, daemon)
