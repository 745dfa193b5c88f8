"""Output that cannot be written ends in one line and an exit code of its own, whatever the verb."""

from __future__ import annotations

import errno
import os
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import pytest

from cli.command import ADMIN, ALICE, clean_environment, run

FULL = Path("/dev/full")
OUTPUT_ERROR = 74
LINE = "hsmbridge: The output cannot be written (No space left on device). The command may have succeeded.\n"

pytestmark = pytest.mark.skipif(not FULL.exists(), reason="this platform has no /dev/full")


def write_to_full_disk(home: Path, environment: Mapping[str, str], *arguments: str) -> subprocess.CompletedProcess[str]:
    with FULL.open("w") as full:
        return subprocess.run(
            [sys.executable, "-m", "bridge.cli", *arguments],
            env=clean_environment(home, environment),
            stdin=subprocess.DEVNULL,
            stdout=full,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )


VERBS = ("--help", "--version", "keys", "keys --json", "keytool --help", "configure", "jar", "status --prometheus")


@pytest.mark.parametrize(("arguments", "unbuffered"), [*((verb, "") for verb in VERBS), ("--help", "1"), ("keys", "1")])
def test_a_full_disk_is_told_in_one_line(home: Path, arguments: str, unbuffered: str) -> None:
    result = write_to_full_disk(home, {**ALICE, "PYTHONUNBUFFERED": unbuffered}, *arguments.split())

    assert (result.returncode, result.stderr) == (OUTPUT_ERROR, LINE)


def test_what_was_asked_for_is_done_all_the_same(home: Path, tmp_path: Path) -> None:
    new = tmp_path / "new"
    result = write_to_full_disk(new, {**ADMIN, **ALICE}, "init")

    assert (result.returncode, result.stderr) == (OUTPUT_ERROR, LINE)
    assert (new / "hsm.db").is_file()


@pytest.mark.parametrize("verb", ["nonsense", "keys"])
def test_errors_that_cannot_be_written_end_alike(home: Path, verb: str) -> None:
    with FULL.open("w") as full:
        result = subprocess.run(
            [sys.executable, "-m", "bridge.cli", verb],
            env=clean_environment(home, {}),
            stdin=subprocess.DEVNULL,
            stdout=full,
            stderr=full,
            check=False,
        )
    assert result.returncode == OUTPUT_ERROR


@pytest.mark.parametrize("arguments", ["--help", "audit show", "status --prometheus", "interactive"])
def test_a_reader_that_has_ended_is_told_by_the_exit_code_alone(home: Path, arguments: str) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    result = subprocess.run(
        [sys.executable, "-m", "bridge.cli", *arguments.split()],
        env=clean_environment(home, {}),
        input=b"help\nhelp\n",
        stdout=writer,
        stderr=subprocess.PIPE,
        check=False,
    )
    os.close(writer)
    assert (result.returncode, result.stderr) == (OUTPUT_ERROR, b"")


def test_a_full_pipe_that_does_not_wait_is_told_in_one_line(home: Path) -> None:
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with suppress(BlockingIOError):
        while True:
            os.write(writer, bytes(4096))
    result = subprocess.run(
        [sys.executable, "-m", "bridge.cli", "--help"],
        env=clean_environment(home, {}),
        stdout=writer,
        stderr=subprocess.PIPE,
        text=True,
        check=False,
    )
    os.close(reader)
    os.close(writer)
    assert result.returncode == OUTPUT_ERROR
    assert result.stderr == LINE.replace("No space left on device", os.strerror(errno.EAGAIN))


def test_characters_that_the_terminal_does_not_have_are_escaped(home: Path) -> None:
    key = ["key", "generate-symmetric", "aes", "--label", "k\u20acy", "--key-length-bytes", "32"]
    assert run(home, ALICE, *key).exit_code == 0
    result = subprocess.run(
        [sys.executable, "-m", "bridge.cli", "keys"],
        env=clean_environment(home, {**ALICE, "PYTHONIOENCODING": "latin-1"}),
        capture_output=True,
        check=False,
    )
    assert (result.returncode, result.stderr) == (0, b"")
    assert rb"k\u20acy" in result.stdout


def test_a_fault_of_the_program_is_no_fault_of_the_output(home: Path) -> None:
    code = (
        "import bridge.cli\n"
        "def broken(**_): raise OSError(28, 'No space left on device')\n"
        "bridge.cli.cli.main = broken\n"
        "bridge.cli.main()"
    )
    result = subprocess.run(
        [sys.executable, "-c", code], env=clean_environment(home, {}), capture_output=True, text=True, check=False
    )
    assert result.returncode == 1
    assert "Traceback" in result.stderr
