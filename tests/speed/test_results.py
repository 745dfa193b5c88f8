"""``hsmbridge speed`` with fixed rates: its options, its arithmetic, and its tables, JSON and plots."""

import json
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any
from unittest.mock import ANY, Mock

import pytest
from click.testing import CliRunner

from bridge.cli.commands.speed import speed
from bridge.engine import HsmError, ReturnCode
from bridge.speed import comparison, measurement, profiling, speed_limits
from bridge.speed.contenders import parse_rate
from bridge.speed.measurement import Effort, Result, measure
from bridge.speed.operations import MIB, TRANSPORTS, Case
from bridge.speed.program_benchmarks import Opening

CASE = Case("p256-sign", 32)
RESULT = Result(CASE, {"in-process": [100.0, 200.0, 400.0], "softhsm2": [50.0, 50.0, 800.0]}, ("openssl",))
RATES = {"in-process": 8.0, "socket": 4.0, "softhsm2": 2.0, "openssl": 10.0, "cryptography": 16.0}


@dataclass
class Fake:
    """A contender with a fixed rate, which logs its turns."""

    name: str
    fixed_rate: float
    log: list[str] = field(default_factory=list)
    able: bool = True
    warms_up = True

    def supports(self, case: Case) -> bool:
        return self.able

    def rate(self, case: Case, seconds: float) -> float:
        if case.size == 33:
            raise HsmError(ReturnCode.FUNCTION_FAILED, "too long")
        self.log.append(self.name)
        return self.fixed_rate

    def close(self) -> None:
        pass


def run(arguments: str, exit_code: int = 0) -> str:
    result = CliRunner().invoke(speed, arguments, terminal_width=200)
    assert result.exit_code == exit_code, result.output
    return result.output + str(result.exception or "")


def stub(monkeypatch: pytest.MonkeyPatch, module: object, name: str, result: object) -> Mock:
    mock = Mock(return_value=result)
    monkeypatch.setattr(module, name, mock)
    return mock


def test_contenders_warm_up_and_then_take_turns():
    log = list[str]()
    progress = Mock()
    contenders = [Fake("a", 1e6, log), Fake("b", 20, log), Fake("c", 1, log, able=False)]
    assert measure([CASE], contenders, Effort(2, 0.1), progress) == [
        Result(CASE, {"a": [1e6] * 2, "b": [20] * 2}, ("c",))
    ]
    assert "".join(log) == "ab" + "aaabbbb" + "abba"  # a trial, a longer warm-up for the slow one, two rounds
    progress.assert_called_once_with("p256-sign, 32 bytes, 1 thread", 0, 1)
    assert measure([CASE], contenders[2:], Effort(), progress) == [Result(CASE, {}, ("c",))]


def test_a_case_that_fails_is_found_before_anything_is_measured():
    contender = Fake("a", 1)
    with pytest.raises(HsmError, match="too long"):
        measure([CASE, Case("p256-sign", 33)], [contender], Effort(), Mock())
    assert contender.log == ["a"]


def test_options_select_the_cases_and_json_has_every_round(monkeypatch):
    compare = stub(monkeypatch, comparison, "compare", [RESULT])
    options = "--threads 1,2 --size 3,20 --workers 3 --rounds 6 --against jdk,openssl --json"
    (found,) = json.loads(run(f"p256-sign find-label {options}"))
    cases = [Case(name, size, n) for name in ("p256-sign", "find-label") for size in (3, 20) for n in (1, 2)]
    compare.assert_called_once_with(cases, TRANSPORTS, ("jdk", "openssl"), 3, Effort(6, 1.0), ANY)
    assert found["operation"] == "p256-sign"
    assert found["threads"] == 1
    assert found["unable"] == ["openssl"]
    assert found["contenders"]["softhsm2"] == {"rate": 50.0, "spread": 15.0, "rates": [50.0, 50.0, 800.0]}
    assert found["time_ratios"] == {"in-process": {"softhsm2": 0.25}}


def test_the_table_shows_medians_spreads_and_ratios():
    stream = Result(Case("aes256-ctr", 64 * MIB, 2), {"in-process": [10.0] * 5})
    lines = [" ".join(line.split()) for line in measurement.table([RESULT, stream]).splitlines()]
    assert lines[:5] == [
        "p256-sign, 32 bytes, 1 thread: SHA256withECDSA, P-256",
        "time a second spread in-process / it",
        "in-process 5,000.0 µs 200 ±75%",
        "softhsm2 20.0 ms 50 ±750% 0.25",
        "openssl does not support this",
    ]
    assert lines[6].partition(":")[0] == "aes256-ctr, 64 MiB, 2 threads"
    assert "640 MiB" in lines[8]


def test_a_profile_shows_the_time_that_each_layer_adds(monkeypatch):
    times = {"OpenSSL": [27, 54, 27], "engine": [31, 58, 90], "socket engine": [80, 107, 80], "socket": [85, 112, 9]}
    profile = stub(
        monkeypatch, comparison, "profile", [profiling.Profile("socket", profiling._layer_times(times, "socket"))]
    )
    lines = run("--profile aes256-gcm --size 64 --seconds 0.5 --transport socket --workers 3").splitlines()
    profile.assert_called_once_with(Case("aes256-gcm", 64), ("socket",), 3, Effort(5, 0.5), ANY)
    shown = [" ".join(line.partition(" µs")[0].split()) for line in lines[2:]]
    assert shown == ["Java 5.0", "border 49.0", "engine 4.0", "OpenSSL 27.0", "in all 85.0"]


def test_every_limit_is_measured_with_its_contenders(monkeypatch):
    def running_contenders(_hsm: object, transports: Sequence[str], peers: Sequence[str], workers: int) -> Any:
        assert workers == 3
        return nullcontext({name: Fake(name, RATES[name]) for name in (*transports, *peers)})

    monkeypatch.setattr(speed_limits, "running_contenders", running_contenders)
    homes = stub(monkeypatch, speed_limits, "measured_hsm", nullcontext())
    stub(monkeypatch, speed_limits, "start_in_process", Fake("in-process", 1.0))
    stub(monkeypatch, speed_limits, "time_opening", [Opening(s, 9, m) for s, m in ((0.5, 100), (0.25, 90), (2, 120))])
    stub(monkeypatch, speed_limits, "time_jarsigner", ({1000: [2.0, 3.0], 5000: [8.0, 24.0]}, [2.0, 2.0]))
    rows = json.loads(run("--limits --json --workers 3"))
    for row, limit in zip(rows[:-4], speed_limits.LIMITS, strict=True):
        ours = RATES[limit.ours]
        theirs = RATES[limit.theirs]
        expected = theirs / ours if limit.of_time else ours / theirs
        assert row["value"] == expected
        assert row["limit"] == limit.limit
        assert row["at_most"] == limit.of_time
    assert [(row["value"], row["spread"], row["limit"], row["note"], row["met"]) for row in rows[-4:]] == [
        (1.0, 0.0, 1.5, "", True),
        (0.5, 3.5, 1.0, "100 MiB of memory", True),
        (1.25, 0.4, 1.3, "", True),
        (6.4, 4.0 / 6.0, 5.5, "", False),
    ]
    assert [call.args for call in homes.call_args_list] == [(), (16_000,), (100,), (16_000,), ()]


@pytest.mark.parametrize(
    ("value", "at_most", "met"), [(1.0, True, True), (1.01, True, False), (1.0, False, True), (0.99, False, False)]
)
def test_a_missed_limit_fails_only_with_check(value, at_most, met, monkeypatch):
    row = speed_limits.Row("a", "", value, 0.4, 1.0, at_most, "9 MiB")
    measure_limits = stub(monkeypatch, speed_limits, "measure_limits", [row])
    expected = f"a {value:.2f} s ±20% at {'most' if at_most else 'least'} 1.00 {'met' if met else 'missed'} (9 MiB)"
    assert " ".join(run("--limits").splitlines()[1].split()) == expected
    run("--limits --check --rounds 7 --seconds 2", 0 if met else 1)
    assert [call.args[:2] for call in measure_limits.call_args_list] == [(2, Effort(15, 0.4)), (2, Effort(7, 2.0))]


@pytest.mark.parametrize(("name", "magic"), [("speed.svg", b"<svg"), ("speed.png", b"\x89PNG")])
@pytest.mark.programs
def test_a_plot_is_a_picture(tmp_path, name, magic, monkeypatch):
    stub(monkeypatch, comparison, "compare", [RESULT])
    run(f"--plot {tmp_path / name}")
    assert magic in (tmp_path / name).read_bytes()


def test_missing_tools_and_folders_are_reported_before_measuring(monkeypatch):
    measured = stub(monkeypatch, comparison, "measure", [])
    assert "not speed.pdf" in run("--plot speed.pdf", 1)
    assert "missing/speed.svg cannot be written" in run("--plot missing/speed.svg", 1)
    monkeypatch.setattr("importlib.util.find_spec", lambda _: None)
    assert "--plot needs matplotlib. Install it with `" in run("--plot speed.svg", 1)
    stub(monkeypatch, comparison, "measured_hsm", nullcontext())
    monkeypatch.setenv("PATH", "")
    for peer in ("softhsm2", "openssl"):
        with pytest.raises(HsmError, match="install it"):
            comparison.compare([CASE], (), [peer], 1, Effort(), Mock())
    measured.assert_not_called()


@pytest.mark.parametrize(
    ("output", "column", "rate"),
    [
        ("+F2:2:2048:1080.4:38288.8\n", 1, 38288.8),
        ("+H:1024\n+F:25:AES-256-GCM:1301938133.33\n", 0, 1301938133.33),
        ("Forked child 0\nGot: +F2:2:2048:7.0:9.0 from 0\n+F2:2:2048:16.0:58.0\n", 0, 16.0),
        ("Doing something else\n", 0, None),
        ("+F2:2:2048\n", 0, None),
    ],
)
def test_the_output_of_openssl_speed_is_parsed(output, column, rate):
    assert parse_rate(output, column) == rate


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--check", "--check requires --limits."),
        ("--limits p256-sign", "--limits cannot be combined with an operation."),
        ("--limits --threads 1", "--limits cannot be combined with --threads."),
        ("--profile p256-sign --plot a.svg", "--profile cannot be combined with --plot."),
        ("--profile p256-sign --size 9", "--profile of a signature cannot be combined with --size."),
        ("--profile aes256-gcm --size 1,2", "--profile accepts only one size."),
        ("--profile aes256-cbc --size 100", "--profile aes256-cbc needs whole blocks"),
        ("p256-generate aes256-generate --size 9", "Key generation has no --size"),
        ("--workers 2 --transport in-process", "--workers are the processes of openssl speed"),
        ("--rounds 4", "4 is not in the range 5<=x<=1000."),
        ("--against luna", "'luna' is not one of"),
        ("--threads 0", "0 is not in the range"),
    ],
)
def test_wrong_usage_is_refused(arguments, message):
    assert message in run(arguments, 2)
