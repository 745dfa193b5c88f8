"""A daemon's counters, which other processes read."""

import os
from bisect import bisect_right
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import starmap
from pathlib import Path

import pytest

from bridge.engine.errors import ReturnCode
from bridge.server.metrics import BOUNDS, BUCKETS, Counters, Scalar, read, write_totals
from support.engine.samples import refused

METHODS = ["info", "sign", "find"]


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "serve.metrics"


@pytest.fixture
def counters(path: Path) -> Counters:
    return Counters(path, METHODS)


def test_threads_and_a_successor_process_all_count(path, counters):

    def work() -> None:
        for number in range(5000):
            counters.count("sign", number % 10 == 0, 1_000_000, 100, 50)
            counters.add(Scalar.ACCEPTED)

    with ThreadPoolExecutor(4) as threads:
        for done in [threads.submit(work) for _ in range(4)]:
            done.result()
    if not (child := os.fork()):
        counters.count("sign", False, 1_000_000, 100, 50)
        counters.put(connections=3)
        os._exit(0)
    os.waitpid(child, 0)
    snapshot = read(path)
    assert snapshot.requests["sign"][:2] == (18_001, 2000)
    assert snapshot.requests["sign"].seconds == pytest.approx(20.001)
    counted = [snapshot.scalars[each] for each in (Scalar.BYTES_IN, Scalar.BYTES_OUT, Scalar.ACCEPTED)]
    assert counted == [2_000_100, 1_000_050, 20_000]
    assert snapshot.scalars[Scalar.CONNECTIONS] == 3


def test_each_duration_lands_in_its_bucket(path, counters):
    durations = [0, 1, 4095, 5000, 100_000, 1_000_000, 17_000_000_000, 18_000_000_000, 2**63]
    for nanoseconds in durations:
        counters.count("find", False, nanoseconds, 1, 1)
    expected = Counter(bisect_right(BOUNDS, nanoseconds / 1e9) for nanoseconds in durations)
    assert read(path).requests["find"].buckets == tuple(expected[bucket] for bucket in range(BUCKETS))
    assert expected[0] == 3
    assert expected[BUCKETS - 1] == 2


def test_a_quantile_is_exact_to_a_factor_of_two(path, counters):
    for number in range(1000):
        counters.count("info", False, 10_000_000 if number < 20 else 50_000, 1, 1)
    requests = read(path).requests["info"]
    assert 50e-6 <= requests.quantile(0.5) <= 100e-6
    assert 10e-3 <= requests.quantile(0.99) <= 20e-3
    counters.count("sign", False, 2**40, 1, 1)
    assert read(path).requests["sign"].quantile(0.5) == float("inf")


def test_replacing_the_file_does_not_disturb_its_old_user(path, counters):
    Counters(path, ["other"])
    counters.count("info", False, 1, 1, 1)
    assert read(path).requests["other"].succeeded == 0


@pytest.mark.usefixtures("counters")
def test_a_damaged_or_foreign_file_is_refused(path):
    good = path.read_bytes()
    changes = (b"metrics 1", b"metrics 2"), (b'"slots": 1', b'"slots": 2'), (b'"slots"', b'"spots"')
    cut = b"", good[:-1], good[:-8], good[:4096]
    for content in (*cut, b"nonsense", good + b"\0", b"[]".ljust(4096) + good[4096:], *starmap(good.replace, changes)):
        path.write_bytes(content)
        with refused(ReturnCode.FUNCTION_FAILED, "restart the daemon"):
            read(path)


def test_too_many_method_names_are_refused(tmp_path):
    with pytest.raises(ValueError, match="do not fit"):
        Counters(tmp_path / "m", ["m" * 100] * 50)
    assert list(tmp_path.iterdir()) == []


def test_failure_to_write_the_totals_is_only_logged(tmp_path, caplog):
    write_totals(tmp_path / "removed", {})
    assert "the number of sessions cannot be written" in caplog.text
