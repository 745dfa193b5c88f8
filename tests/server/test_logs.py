"""The log: JSON lines, from several processes into one file."""

import json
import logging
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from bridge.server.daemon_log import JsonLines, RateLimit
from bridge.server.log_rotation import SharedFile
from support import forking
from support.waiting import PATIENCE


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "serve.log"


@pytest.fixture
def log(path: Path) -> Iterator[logging.Logger]:
    """A logger that writes only to ``path``."""
    logger = logging.Logger("a test's own")
    with closing(SharedFile(path)) as handler:
        handler.setFormatter(JsonLines())
        logger.addHandler(handler)
        yield logger


def lines(*paths: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for path in paths for line in path.read_bytes().splitlines()]


def test_a_line_has_time_level_message_and_extras(log, path):
    before = datetime.now(UTC)
    log.warning("worker %d ended", 3, extra={"slot": 0, "where": Path("/x"), "level": "mine"})

    assert path.stat().st_mode & 0o777 == 0o600
    (line,) = lines(path)
    assert line["ts"].endswith("Z")
    assert len(line["ts"]) == len("2026-03-01T12:00:00.123Z")
    assert abs((datetime.fromisoformat(line["ts"]) - before).total_seconds()) < PATIENCE
    expected = {"level": "WARNING", "message": "worker 3 ended", "pid": os.getpid(), "slot": 0, "where": "/x"}
    assert list(line.items())[1:] == [*expected.items(), ("level_", "mine")]


def test_any_message_stays_on_one_line(log, path):
    log.info('a\nb\r\n"level": "x"\u2028\x00\x1b[31m ü \x9b31m \ud800')
    log.error("failed", exc_info=ValueError("broken\nin two"))
    first, second = lines(path)
    assert first["message"].startswith('a\nb\r\n"level": "x"\u2028\x00\x1b[31m ü \x9b31m ')
    assert "\x9b" not in path.read_text()
    assert second["exception"].endswith("ValueError: broken\nin two")


def test_a_full_file_is_rotated(log, path):
    vars(log.handlers[0]).update(max_bytes=1000, backups=2)
    for number in range(100):
        log.info("message", extra={"number": number})

    files = sorted(path.parent.iterdir())
    assert [file.name for file in files] == ["serve.log", "serve.log.1", "serve.log.2"]
    for file in files:
        assert file.stat().st_size <= 1000
        assert file.stat().st_mode & 0o777 == 0o600
    numbers = [line["number"] for line in lines(*reversed(files))]
    assert numbers == list(range(100 - len(numbers), 100))


def test_an_oversized_line_is_still_written(log, path):
    vars(log.handlers[0]).update(max_bytes=100, backups=2)
    log.info("x" * 500)
    log.info("y" * 500)
    assert [line["message"][0] for line in lines(path.with_name("serve.log.1"), path)] == ["x", "y"]


def test_a_removed_file_is_recreated(log, path):
    path.unlink()
    log.info("here")
    assert [line["message"] for line in lines(path)] == ["here"]


_WRITER = """
import logging, sys
from pathlib import Path
from bridge.server import daemon_log, log_rotation
handler = log_rotation.SharedFile(Path(sys.argv[1]))
handler.max_bytes, handler.backups = 20_000, 50
handler.setFormatter(daemon_log.JsonLines())
logging.basicConfig(level=logging.INFO, handlers=[handler])
for number in range(1000):
    logging.info("m", extra={"writer": sys.argv[2], "number": number})
"""


def test_parallel_processes_neither_lose_nor_mix_lines(path):
    writers = [forking.start(["-c", _WRITER, str(path), name], os.environ) for name in "abcd"]
    for writer in writers:
        assert writer.wait(PATIENCE) == 0
    seen = sorted((line["writer"], line["number"]) for line in lines(*path.parent.iterdir()))
    assert len(list(path.parent.iterdir())) > 10
    assert seen == [(name, number) for name in "abcd" for number in range(1000)]


def test_a_process_logs_to_standard_error_or_to_a_file(path):
    code = (
        "import logging, sys, warnings; from pathlib import Path; from bridge.server.daemon_log import start_log\n"
        "start_log(Path(sys.argv[1]) if len(sys.argv) > 1 else None, logging.WARNING)\n"
        "log = logging.getLogger('x'); log.info('quiet'); log.warning('loud'); warnings.warn('odd')"
    )
    shown = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True)
    silent = subprocess.run([sys.executable, "-c", code, str(path)], capture_output=True, check=True)

    assert silent.stdout + silent.stderr + shown.stdout == b""
    for content in (shown.stderr, path.read_bytes()):
        first, second = map(json.loads, content.splitlines())
        assert first["level"] == "WARNING"
        assert first["message"] == "loud"
        assert "UserWarning: odd" in second["message"]


def test_repeated_warnings_are_rate_limited(log, path):
    def set_time(record):
        record.created = now
        return True

    now = 1000.0
    log.handlers[0].addFilter(set_time)
    log.handlers[0].addFilter(RateLimit(max_count=3, seconds=10))
    for number in range(10):
        log.warning("refused", extra={"number": number})
        log.info("served")
    log.warning("another")
    now += 10
    log.warning("refused", extra={"number": 10})
    written = lines(path)
    assert [line["number"] for line in written if line["message"] == "refused"] == [0, 1, 2, 10]
    assert written[-1]["left_out"] == 7
    assert sum(line["message"] == "served" for line in written) == 10
    assert sum(line["message"] == "another" for line in written) == 1


def test_a_partly_written_line_is_removed(path):
    program = """
import pathlib, resource, sys
from bridge.server.log_rotation import SharedFile
file = SharedFile(pathlib.Path(sys.argv[1]))
resource.setrlimit(resource.RLIMIT_FSIZE, (1000, resource.RLIM_INFINITY))
for number in range(20):
    try:
        file.append(b"%d " % number + bytes(99).replace(b"\\0", b"x"))
    except OSError as error:
        print(number, error.strerror)
resource.setrlimit(resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
file.append(b"last")
"""
    ran = subprocess.run([sys.executable, "-c", program, path], check=True, capture_output=True, text=True)
    assert ran.stdout.splitlines()[0] == "9 No space left on device"
    lines = path.read_text().splitlines()
    assert [line.partition(" ")[0] for line in lines] == [*map(str, range(9)), "last"]
