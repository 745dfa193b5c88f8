"""Stop, start, add and remove HSMs under the load of eight threads of a plain JVM."""

import gc
import os
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine.state.membership import Power
from support.jdk_choice import jdks
from support.server.daemon import Daemon, running
from support.server.load import PROGRAMS, QUICK, Load, assert_only_kept_keys, loading
from support.short_lived import compile_java_once

pytestmark = pytest.mark.programs

THREADS = 8
HSMS = 3
SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
SOAK_SECONDS = float(os.environ.get("HSMBRIDGE_SOAK_SECONDS", "600"))


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(PROGRAMS, tmp_path_factory)


@pytest.fixture
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    with running(pristine_home) as daemon:
        yield daemon


class Owner:
    """Runs `hsmbridge cluster` at random, and leaves at least two HSMs running."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._random = random.Random(SEED)
        self.counts: Counter[str] = Counter()
        while len(self._all()) < HSMS:
            hsm_lifecycle.add(cluster)

    def _all(self) -> dict[str, Power]:
        return {each.membership.identifier: each.membership.power for each in hsm_lifecycle.members(self._cluster)}

    def change_an_hsm(self) -> None:
        hsms = self._all()
        on = [name for name, power in hsms.items() if power is Power.ON]
        off = [name for name in hsms if name not in on]
        choices: list[tuple[Callable[[Cluster, str], object], str]] = []
        if len(on) > 2:
            name = self._random.choice(on)
            choices += [(hsm_lifecycle.stop, name), (hsm_lifecycle.remove, name)]
        if off:
            choices.append((hsm_lifecycle.start, self._random.choice(off)))
        if len(hsms) <= HSMS:
            choices.append((hsm_lifecycle.add, ""))
        act, name = self._random.choice(choices)
        act(self._cluster, name)
        self.counts[act.__name__] += 1

        # The collector closes a removed HSM's files. The tests run it so rarely that a thousand would stay open.
        gc.collect()


def assert_no_problems(load: Load, daemon: Daemon) -> None:
    """Expect correct results, only documented errors, and no error after the last change."""
    assert load.report["problems"] == [], f"HSMBRIDGE_SEED={SEED}"
    assert load.chapters[-1]["refused"] == {}
    assert_only_kept_keys(load, daemon)


def test_load_continues_while_hsms_change(daemon, classes):
    with closing(Cluster(daemon.home)) as cluster:
        owner = Owner(cluster)
        with loading(daemon.home, jdks()[0], classes, THREADS, SEED, **QUICK) as load:
            for _ in range(6):
                owner.change_an_hsm()
                load.work(20)
            load.next_chapter()
            load.work(50)
    assert_no_problems(load, daemon)


@pytest.mark.soak
@pytest.mark.timeout(SOAK_SECONDS + 600)
def test_long_load_survives_changes_and_kills_of_the_daemon(daemon, classes, capsys):
    with closing(Cluster(daemon.home)) as cluster:
        owner = Owner(cluster)
        end = time.monotonic() + SOAK_SECONDS
        with loading(daemon.home, jdks()[-1], classes, THREADS, SEED, LOAD_PAUSE_MS="5") as load:
            while time.monotonic() < end:
                owner.change_an_hsm()
                if random.random() < 0.1:
                    daemon.kill()
                    daemon.start()
                time.sleep(random.uniform(0, 2))
            time.sleep(5)
            load.next_chapter()
            load.work(1000)
    assert_no_problems(load, daemon)
    with capsys.disabled():
        print(f"\n{SOAK_SECONDS:g} s, HSMBRIDGE_SEED={SEED}, {dict(owner.counts)}")
