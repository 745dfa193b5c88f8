"""Output that cannot be written ends every command with one line and exit code 74."""

import errno
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from support import forking
from support.cli.command import ADMIN, ALICE, clean_environment
from support.waiting import PATIENCE

LINE = "hsmbridge: The output cannot be written (No space left on device). The command may have succeeded.\n"


@pytest.fixture
def full() -> Iterator[int]:
    with open("/dev/full", "w") as file:
        yield file.fileno()


def run_into(output: int, home: Path, line: str, errors: int | None = None) -> tuple[int, str]:
    """Run a command with this standard output; return its exit code and standard error."""
    script = home.with_name("script")
    log = home.with_name("errors")
    script.write_text("help\nhelp\n")
    with script.open() as stdin, log.open("w") as stderr:
        streams = {"stdin": stdin.fileno(), "stdout": output, "stderr": errors or stderr.fileno()}
        started = forking.start(["-m", "bridge.cli", *line.split()], clean_environment(home, ALICE | ADMIN), **streams)
        return started.wait(PATIENCE), log.read_text()


def run_interpreter(
    home: Path, *arguments: str, output: int = subprocess.PIPE, **variables: str
) -> tuple[int, str, str]:
    """Start a new Python, which reads its variables."""
    command = [sys.executable, "-m", "bridge.cli", *arguments]
    environment = clean_environment(home, ALICE | variables)
    result = subprocess.run(command, env=environment, stdout=output, stderr=subprocess.PIPE, text=True)
    return result.returncode, result.stdout, result.stderr


@pytest.mark.parametrize(
    "line", ["--version", "keys --json", "keytool --help", "configure", "jar", "status --prometheus"]
)
def test_full_disk_is_reported_in_one_line(home, full, line):
    assert run_into(full, home, line) == (74, LINE)


@pytest.mark.parametrize("unbuffered", ["", "1"])
def test_buffering_makes_no_difference(home, full, unbuffered):
    assert run_interpreter(home, "--help", output=full, PYTHONUNBUFFERED=unbuffered) == (74, None, LINE)


def test_command_takes_effect_although_its_output_fails(tmp_path, full):
    assert run_into(full, tmp_path / "new", "init") == (74, LINE)
    assert (tmp_path / "new/hsm.db").is_file()


@pytest.mark.parametrize("line", ["nonsense", "import missing"])
def test_error_that_cannot_be_written_has_the_same_exit_code(home, full, line):
    assert run_into(full, home, line, errors=full) == (74, "")


@pytest.mark.parametrize("line", ["--help", "audit show", "status --prometheus", "interactive"])
def test_closed_pipe_is_reported_by_exit_code_only(home, line):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb"):
        assert run_into(writer, home, line) == (74, "")


def test_full_non_blocking_pipe_is_reported_in_one_line(home):
    reader, writer = os.pipe()
    with open(reader, "rb"), open(writer, "wb"):
        os.set_blocking(writer, False)
        with suppress(BlockingIOError):
            while True:
                os.write(writer, bytes(4096))
        assert run_into(writer, home, "--help") == (
            74,
            LINE.replace("No space left on device", os.strerror(errno.EAGAIN)),
        )


def test_characters_that_the_terminal_lacks_are_escaped(cli):
    cli.ok("key generate-symmetric aes --label k\u20acy --key-length-bytes 32")
    code, output, errors = run_interpreter(cli.home, "keys", PYTHONIOENCODING="latin-1")
    assert code == 0
    assert errors == ""
    assert r"k\u20acy" in output


def test_other_os_error_is_not_taken_for_an_output_error(home):
    code = "import bridge.cli as c\ndef broken(**_): raise OSError(28, 'No space')\nc.cli.main = broken\nc.main()"
    result = forking.run(["-c", code], clean_environment(home, {}))
    assert result.returncode == 1
    assert "Traceback" in result.stderr
