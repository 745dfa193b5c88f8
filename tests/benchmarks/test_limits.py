"""The rule for a miss, and the results of ``make bench``, with made-up times."""

import json
import math
import random
from collections import Counter
from collections.abc import Iterable
from itertools import chain, count, cycle, repeat
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from benchmarks.checking import EFFORT, check
from benchmarks.command import bench
from benchmarks.limits import BENCHMARKS
from benchmarks.tasks import Setup, Task
from benchmarks.verdicts import Limit, Row, Verdict, median_interval, rate_at_least, time_at_most
from bridge.speed.measured_hsm import find_softhsm2
from bridge.speed.turns import Turn


def taking(seconds: Iterable[float], name: str = "ours") -> Task:
    return Task(name, lambda _: iter(seconds).__next__)


PEER = taking(repeat(1.0), "peer")


@pytest.fixture(autouse=True)
def results_in_a_temporary_folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)


def result_of(limit: Limit, seconds_per_round: float = 0.25) -> Row:
    (row,) = check([limit], EFFORT, clock=count(step=seconds_per_round).__next__)
    return row


def noisy_verdicts(ratio: float, bound: float) -> Counter[Verdict]:
    """Check 120 limits on a machine whose speed drifts by half, varies by 5 %, and stalls in one turn of twenty."""
    chance = random.Random(1)
    moments = count()

    def noise() -> float:
        drift = 1.25 + 0.25 * math.sin(next(moments) / 10)
        stall = 3 if chance.random() < 0.05 else 1
        return drift * stall * chance.lognormvariate(0, 0.05)

    limit = time_at_most(bound, taking(ratio * noise() for _ in count()), taking(noise() for _ in count()))
    return Counter(result_of(limit).verdict for _ in range(120))


@pytest.mark.parametrize(
    ("size", "risk", "ranks"),
    [(4, 1 / 32, (0, math.inf)), (5, 1 / 32, (1, 5)), (20, 0.025, (6, 15)), (100, 0.025, (40, 61))],
)
def test_the_interval_has_the_ranks_of_the_sign_test(size, risk, ranks):
    assert median_interval(range(size, 0, -1), risk) == ranks


def test_noise_does_not_hide_that_a_limit_is_met():
    assert noisy_verdicts(1.0, 1.25) == {Verdict.MET: 120}


def test_noise_does_not_hide_work_that_takes_half_as_long_again():
    assert noisy_verdicts(1.5, 1.25) == {Verdict.MISSED: 120}


def test_noise_alone_is_no_miss_even_at_the_bound():
    assert Verdict.MISSED not in noisy_verdicts(1.25, 1.25)


@pytest.mark.parametrize(
    ("limit", "verdict", "rounds"),
    [
        (time_at_most(2, taking(repeat(2.0)), PEER), Verdict.MET, 5),
        (time_at_most(2, taking(repeat(2.1)), PEER), Verdict.MISSED, 10),
        (rate_at_least(2, taking(repeat(0.5)), PEER), Verdict.MET, 5),
        (rate_at_least(2, taking(repeat(0.6)), PEER), Verdict.MISSED, 10),
        (time_at_most(2, taking(chain([9.0], repeat(1.0))), PEER), Verdict.MET, 9),
        (Limit(taking(repeat(9.0)), PEER), Verdict.NO_LIMIT, 5),
    ],
)
def test_the_rounds_end_as_soon_as_a_limit_is_decided(limit, verdict, rounds):
    row = result_of(limit)

    assert row.verdict is verdict
    assert len(row.rounds) == rounds


@pytest.mark.parametrize(
    ("seconds", "seconds_per_round", "rounds"), [([1.0, 2.5], 10, 12), ([1.0, 2.5], 0.25, 36), ([3.5, 1.0], 10, 36)]
)
def test_too_noisy_comes_later_for_quick_work_and_for_a_likely_miss(seconds, seconds_per_round, rounds):
    row = result_of(time_at_most(2, taking(cycle(seconds)), PEER), seconds_per_round)

    assert row.verdict is Verdict.TOO_NOISY
    assert len(row.rounds) == rounds


def run(monkeypatch: pytest.MonkeyPatch, options: str, *chosen: Limit) -> Result:
    monkeypatch.setitem(BENCHMARKS, "provider", chosen)
    return CliRunner().invoke(bench, f"--benchmark provider {options}", catch_exceptions=False)


def saved_results() -> list[dict[str, object]]:
    return json.loads(Path("build/bench/results.json").read_text())


def test_one_slow_start_of_a_program_is_no_miss(monkeypatch):
    starts = iter([3.0, 1.0])
    ours = Task("ours", lambda _: repeat(next(starts)).__next__)

    result = run(monkeypatch, "", time_at_most(2, ours, PEER))

    assert [row["verdict"] for row in saved_results()] == ["met"]
    assert result.exit_code == 0


def test_limits_share_what_they_start_with_the_options_until_the_end(monkeypatch):
    events = []

    def prepare(setup: Setup) -> Turn:
        events.append(setup.seconds)
        setup.callback(events.append, "stopped")
        return lambda: 1.0

    limit = time_at_most(2, Task("ours", prepare), PEER)
    run(monkeypatch, "--seconds 2", limit, limit)

    assert events == [2, "stopped"]


def test_json_has_the_result(monkeypatch):
    ours = taking([1.0, 2.0, 2.0, 2.0, 2.0, 3.0])._replace(note=lambda _: "9 MiB")

    run(monkeypatch, "--rounds 6", time_at_most(4, ours, PEER))

    (found,) = saved_results()
    assert found == {
        "what": "ours",
        "against": "peer, time",
        "value": 2.0,
        "spread": 1.0,
        "limit": 4,
        "at_most": True,
        "note": "9 MiB",
        "met": True,
        "verdict": "met",
        "ratio": 2.0,
        "interval": [1.0, 3.0],
        "rounds": 6,
        "seconds": 2.0,
    }


@pytest.mark.parametrize(("seconds", "met"), [(0.5, True), (2.0, False)])
def test_json_has_seconds_for_opening_a_home(monkeypatch, seconds, met):
    name = "opening a home of 16,002 keys, to the first signature"
    (opening,) = [limit for limit in BENCHMARKS["provider"] if limit.ours.name == name]
    limit = opening._replace(ours=taking(repeat(seconds)), theirs=taking(repeat(0.25)), bound=5)

    run(monkeypatch, "", limit)

    (found,) = saved_results()
    expected = {"against": "", "value": seconds, "limit": 1.25, "at_most": True, "met": met, "ratio": 4 * seconds}
    assert {key: found[key] for key in expected} == expected


@pytest.mark.parametrize(("bound", "verdict", "exit_code"), [(2, "met", 0), (3, "missed", 1)])
def test_a_line_shows_the_ratio_with_its_limit_and_verdict(bound, verdict, exit_code, monkeypatch):
    result = run(monkeypatch, "", rate_at_least(bound, taking(repeat(0.5)), PEER))

    lines = [" ".join(line.split()) for line in result.stdout.splitlines()]
    assert f"ours 500.0 ms peer, rate 2.00 2.00 to 2.00 at least {bound}.00 {verdict}" in lines
    assert result.exit_code == exit_code


def test_json_leaves_out_a_limit_whose_peer_is_missing(monkeypatch):
    monkeypatch.setenv("PATH", "")
    softhsm2 = Task("softhsm2", lambda _: find_softhsm2())

    result = run(monkeypatch, "", time_at_most(1, PEER, softhsm2), time_at_most(1, PEER, PEER))

    assert [row["against"] for row in saved_results()] == ["peer, time"]
    assert "SoftHSM2 is missing" in result.stdout
