"""``hsmbridge speed`` with fixed rates: its options, its arithmetic, and its tables, JSON and plots."""

import json
from contextlib import nullcontext
from dataclasses import dataclass, field
from itertools import count, islice
from unittest.mock import ANY, Mock

import pytest
from click.testing import CliRunner

from bridge.cli.commands.speed import speed
from bridge.engine import HsmError, ReturnCode
from bridge.speed import comparison, measurement
from bridge.speed.contenders import parse_rate
from bridge.speed.measurement import Effort, Result, measure
from bridge.speed.operations import MIB, TRANSPORTS, Case
from bridge.speed.turns import take_turns

CASE = Case("p256-sign", 32)
RESULT = Result(CASE, {"in-process": [100.0, 200.0, 400.0], "softhsm2": [50.0, 50.0, 800.0]}, ("openssl",))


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


def run(arguments: str, exit_code: int = 0) -> str:
    result = CliRunner().invoke(speed, arguments, terminal_width=200)
    assert result.exit_code == exit_code, result.output
    return result.output + str(result.exception or "")


def stub(monkeypatch: pytest.MonkeyPatch, module: object, name: str, result: object) -> Mock:
    mock = Mock(return_value=result)
    monkeypatch.setattr(module, name, mock)
    return mock


def test_each_round_begins_with_the_next_contender():
    assert list(islice(take_turns([count().__next__] * 3), 3)) == [[0, 1, 2], [5, 3, 4], [7, 8, 6]]


def test_contenders_warm_up_and_then_take_turns():
    log = list[str]()
    progress = Mock()
    contenders = [Fake("a", 1e6, log), Fake("b", 20, log), Fake("c", 1, log, able=False)]
    assert measure([CASE], contenders, Effort(2, 0.1), progress) == [
        Result(CASE, {"a": [1e6] * 2, "b": [20] * 2}, ("c",))
    ]
    assert "".join(log) == "ab" + "aaabbbb" + "abba"  # a trial, a longer warm-up for the slow one, two rounds
    progress.assert_called_once_with("p256-sign, 32 bytes, 1 thread", 0, 1)
    assert measure([CASE], contenders[2:], Effort(5, 1), progress) == [Result(CASE, {}, ("c",))]


def test_a_case_that_fails_is_found_before_anything_is_measured():
    contender = Fake("a", 1)
    with pytest.raises(HsmError, match="too long"):
        measure([CASE, Case("p256-sign", 33)], [contender], Effort(5, 1), Mock())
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
            comparison.compare([CASE], (), [peer], 1, Effort(5, 1), Mock())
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
        ("p256-generate aes256-generate --size 9", "Key generation has no --size"),
        ("--workers 2", "--workers are the processes of openssl speed"),
        ("--rounds 4", "4 is not in the range 5<=x<=1000."),
        ("--against luna", "'luna' is not one of"),
        ("--threads 0", "0 is not in the range"),
    ],
)
def test_wrong_usage_is_refused(arguments, message):
    assert message in run(arguments, 2)
