"""The provider's log: destination, rotation, levels and content."""

import json
from pathlib import Path

import pytest

from support.cli.command import ALICE
from support.jvm.probe import HSMBRIDGE, IO_EXCEPTION, NewProbe, Probe

MORNING = "2026-11-24T08:00:00Z"
EVENING = "2026-11-24T23:59:59.999Z"
NEXT_DAY = "2026-11-25T00:00:00Z"
NEXT_WEEK = "2026-11-30T00:00:00Z"


LEVELS = ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"]
HOURS = {".2026-11-24-08": MORNING, ".2026-11-24-23": EVENING, ".2026-11-25-00": NEXT_DAY, ".2026-11-30-00": NEXT_WEEK}


@pytest.fixture
def own_probe(new_probe: NewProbe, tmp_path: Path) -> Probe:
    return new_probe(tmp_path)


def levels(log: str) -> list[str]:
    return [line.split()[1] for line in log.splitlines()]


def lines(*times: str) -> str:
    return "".join(f"{time} WARN io.hsmbridge: at {time}\\nand on\n" for time in times)


@pytest.mark.parametrize(
    ("interval", "files"),
    [
        ("never", {"": (MORNING, EVENING, NEXT_DAY, NEXT_WEEK)}),
        ("daily", {".2026-11-24": (MORNING, EVENING), ".2026-11-25": (NEXT_DAY,), ".2026-11-30": (NEXT_WEEK,)}),
        ("weekly", {".2026-11-23": (MORNING, EVENING, NEXT_DAY), ".2026-11-30": (NEXT_WEEK,)}),
        ("hourly", {suffix: (time,) for suffix, time in HOURS.items()}),
    ],
)
def test_interval_starts_new_files(probe, tmp_path, interval, files):
    folder = tmp_path / "logs"
    folder.mkdir()
    probe("log", folder / "jce.log", interval, MORNING, EVENING, NEXT_DAY, NEXT_WEEK)
    written = {path.name.removeprefix("jce.log"): path.read_text() for path in folder.iterdir()}
    assert written == {suffix: lines(*times) for suffix, times in files.items()}
    assert {path.stat().st_mode & 0o777 for path in folder.iterdir()} == {0o600}
    probe("log", folder / "jce.log", interval, NEXT_WEEK)
    assert sum(len(path.read_text().splitlines()) for path in folder.iterdir()) == 5


def test_levels_are_those_of_aws_and_a_shared_file_gets_the_lower_one(own_probe, tmp_path):
    for count, level in enumerate(LEVELS, 1):
        own_probe("logs", "file", tmp_path / level, level.lower())
        assert levels((tmp_path / level).read_text()) == LEVELS[:count]
    own_probe("logs", "file", tmp_path / "TRACE", "error")
    assert levels((tmp_path / "TRACE").read_text()) == LEVELS * 2
    assert own_probe.end() == ""


def test_warnings_go_to_the_programs_handlers_until_a_log_is_configured(own_probe, tmp_path):
    own_probe("logs", "", "")
    errors = own_probe.take_errors()
    assert "WARNING: a line of level WARNING" in errors
    assert "INFO" not in errors
    own_probe("logs", "term", tmp_path / "unused", "info")
    assert levels(own_probe.end()) == LEVELS[:3]
    assert not (tmp_path / "unused").exists()


def test_log_has_the_connection_and_no_password(new_probe, short_home, tmp_path):
    logging = {"log_file": str(tmp_path / "jce.log"), "log_interval": "never", "log_level": "trace"}
    (short_home / "cloudhsm-jce.cfg").write_text(json.dumps({"logging": logging}))
    environment = {**ALICE, "HSMBRIDGE_AUTOSTART": "true", "HSMBRIDGE_COMMAND": str(HSMBRIDGE)}
    probe = new_probe(short_home, **environment)
    assert probe("default") == "CloudHSM true"
    log = (tmp_path / "jce.log").read_text()
    assert f"INFO io.hsmbridge: Started `{HSMBRIDGE} serve --on-demand` for the socket {short_home}/engine.sock" in log
    assert f"INFO io.hsmbridge: Connected to the socket {short_home}/engine.sock." in log
    assert ALICE["HSM_PASSWORD"] not in log
    assert probe.end() == ""


def test_unwritable_log_file_is_refused(probe, tmp_path):
    message = probe.refuses("logs", "file", tmp_path / "missing" / "jce.log", "info", kind=IO_EXCEPTION)
    assert message.startswith(f"The log file {tmp_path}/missing/jce.log cannot be written (")
    assert message.endswith("Name another with `hsmbridge configure --log-file FILE`, or withLogFile.")


def test_interrupt_does_not_close_the_file(own_probe, tmp_path):
    path = tmp_path / "jce.log"
    path.touch(0o644)
    assert own_probe("interrupted", path) == "true"
    assert [line.split()[-1] for line in path.read_text().splitlines()] == ["one", "two", "three"]
    assert path.stat().st_mode & 0o777 == 0o600
    assert own_probe.end() == ""
