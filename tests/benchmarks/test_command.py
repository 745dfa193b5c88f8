"""``make bench`` with made-up times: its summary, exit code and chart."""

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner, Result

from benchmarks import earlier_commit, kms, limits, service
from benchmarks.command import bench
from benchmarks.installation import THIS, Installation
from benchmarks.tasks import Task
from benchmarks.verdicts import time_at_most


def taking(seconds: float, name: str) -> Task:
    return Task(name, lambda _: lambda: seconds)


PEER = taking(1.0, "softhsm2")


@pytest.fixture(autouse=True)
def made_up_benchmarks(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(limits.BENCHMARKS, "engine", [time_at_most(1, taking(0.5, "quick & easy"), PEER)])
    monkeypatch.setitem(limits.BENCHMARKS, "twin", [time_at_most(1, taking(4.0, "slow"), PEER)])


def run(names: str, *arguments: str) -> Result:
    options = [f"--benchmark={name}" for name in names.split()]
    return CliRunner().invoke(bench, [*options, *arguments], catch_exceptions=False)


def summary(result: Result) -> list[str]:
    return result.stdout.partition("== Summary")[2].splitlines()[1:]


def test_a_miss_is_named_and_fails_the_run():
    result = run("twin engine")

    assert summary(result) == ["1 met", "1 missed", "  slow: 4.00 (softhsm2, time, at most 1.00)"]
    assert result.exit_code == 1


def test_a_slow_spell_that_ends_during_the_run_is_no_miss(monkeypatch):
    machine = {"seconds": 4.0}

    def recover(_setup):
        machine["seconds"] = 0.5
        return lambda: 0.5

    early = Task("early", lambda _: lambda: machine["seconds"])
    monkeypatch.setitem(limits.BENCHMARKS, "twin", [time_at_most(1, early, PEER)])
    monkeypatch.setitem(limits.BENCHMARKS, "engine", [time_at_most(1, Task("late", recover), PEER)])

    result = run("twin engine")

    assert "A missed limit, measured again" in result.stdout
    assert summary(result) == ["2 met"]


def test_only_chooses_work_by_its_name():
    result = run("twin engine", "--only", "quick")

    assert summary(result) == ["1 met"]
    assert result.exit_code == 0


def test_keys_sets_the_size_of_the_twin(monkeypatch):
    monkeypatch.setattr(limits, "with_twin", lambda way, keys: (taking(1.0, f"{way}, {keys} keys"), PEER))

    result = run("further_tests", "--keys", "77")

    assert "pytest, 77 keys" in result.stdout
    assert summary(result) == ["2 without a limit"]


def test_missing_peers_are_named_with_their_commands_and_the_rest_is_measured(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", "")
    monkeypatch.setattr(kms, "ROOT", tmp_path)
    (tmp_path / "pyproject.toml").write_text("dependency-groups.moto = ['moto>=5']")

    result = run("pkcs11 kms engine")

    assert summary(result)[:2] == ["1 met", "5 not measured"]
    assert summary(result)[-3:] == [
        "  KMS Encrypt, 1,024 bytes, 8 threads",
        "SoftHSM2 is missing: install it with `sudo apt-get install softhsm2` or `brew install softhsm`.",
        "moto is missing: install it with `python3 -m venv build/moto && build/moto/bin/pip install 'moto>=5'`.",
    ]
    assert result.exit_code == 0


def test_a_broken_benchmark_fails_the_run_after_the_others(monkeypatch):
    broken = Task("broken", lambda _: Path("no-such-file").read_text())
    monkeypatch.setitem(limits.BENCHMARKS, "twin", [time_at_most(1, broken, PEER)])

    result = run("twin engine")

    assert "no-such-file" in result.stderr
    assert summary(result) == ["1 met", "These benchmarks failed: twin"]
    assert result.exit_code == 1


def test_a_commit_does_the_same_work_with_its_own_installation(monkeypatch, tmp_path):
    earlier = Installation(tmp_path, tmp_path)
    seconds = {THIS: 1.1, earlier: 1.0}
    work = Task("work", lambda setup: lambda: seconds[setup.installation])
    monkeypatch.setattr(earlier_commit, "install", {"v1": earlier}.get)
    monkeypatch.setitem(limits.BENCHMARKS, "twin", [time_at_most(9, work, PEER)])

    assert summary(run("twin", "v1")) == ["1 missed", "  work: 1.10 (v1, time, at most 1.05)"]


def test_a_commit_needs_git(monkeypatch):
    monkeypatch.setenv("PATH", "")

    result = run("earlier_commit", "HEAD")

    assert "git is missing: install it" in result.stderr
    assert result.exit_code == 1


def test_the_chart_shows_how_many_times_as_fast_the_work_is():
    run("twin engine")

    picture = ElementTree.parse("build/bench/speed.svg")  # noqa: S314 - our own file
    texts = [each.text for each in picture.findall("{*}text")]
    assert texts[-5:] == ["Beside SoftHSM2", "quick & easy", "2.00", "slow", "0.25"]


def test_the_chart_of_a_service_has_bars_as_long_for_behind_as_for_ahead(monkeypatch):
    peer = taking(1.0, service.PEER)
    work = [taking(20.0, "wrap, socket"), taking(0.05, "unwrap, C")]
    monkeypatch.setitem(limits.BENCHMARKS, "service", [time_at_most(99, each, peer) for each in work])

    run("service")

    picture = ElementTree.parse("build/bench/service.svg")  # noqa: S314 - our own file
    bars = [re.findall(r"\d+", each.get("d")) for each in picture.findall("{*}path[@stroke-width]")]
    assert [int(end) - int(start) for start, _, end in bars] == [-41, 41]
    assert {"wrap", "0.05", "unwrap", "20"} <= {each.text for each in picture.findall("{*}text")}


@pytest.mark.parametrize(
    ("name", "arguments", "message"),
    [
        ("luna", [], "'luna' is not one of"),
        ("earlier_commit", [], "needs BENCH_ARGS=COMMIT"),
        ("earlier_commit", ["no-such-commit"], "The commit no-such-commit cannot be built"),
        ("engine", ["HEAD"], "engine cannot be compared with a commit"),
        ("engine", ["--only", "luna"], "No work has 'luna' in its name"),
    ],
)
def test_a_wrong_choice_is_refused(name, arguments, message):
    result = run(name, *arguments)

    assert message in result.stderr
    assert result.exit_code != 0
