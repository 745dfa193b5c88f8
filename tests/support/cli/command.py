"""Run the command line, in this process or in one of its own."""

import json
import os
import shlex
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from click.testing import CliRunner, Result

from bridge.cli import cli
from support import forking
from support.users import PASSWORDS

ALICE = {"HSM_USER": "alice", "HSM_PASSWORD": PASSWORDS["alice"].decode()}
BOB = {"HSM_USER": "bob", "HSM_PASSWORD": PASSWORDS["bob"].decode()}
ADMIN = {"HSMBRIDGE_ADMIN_PASSWORD": PASSWORDS["admin"].decode()}

_OURS = ("HSM_", "HSMBRIDGE_", "CLOUDHSM_", "DESTINATION_CLOUDHSM_")


def run(home: Path, environment: Mapping[str, str], *arguments: str | Path, stdin: bytes = b"") -> Result:
    """Run a command in this process, without a terminal, and with only these hsmbridge variables."""
    unset = {name: None for name in os.environ if name.startswith(_OURS)}
    runner = CliRunner(env={**unset, "HSMBRIDGE_HOME": str(home), "HSMBRIDGE_AS_AWS": None, **environment})
    result = runner.invoke(cli, [str(argument) for argument in arguments], input=stdin, prog_name="hsmbridge")
    if result.exception and not isinstance(result.exception, SystemExit):
        raise result.exception
    return result


def answer(result: Result) -> Any:
    """Return the data of a successful JSON command."""
    assert result.exit_code == 0, result.output
    envelope = json.loads(result.stdout)
    assert envelope["error_code"] == 0
    return envelope["data"]


def refusal(result: Result) -> str:
    """Return the message of a refused JSON command."""
    assert result.exit_code == 1, result.output
    envelope = json.loads(result.stdout)
    assert envelope["error_code"] == 1
    return str(envelope["data"])


def clean_environment(home: Path, environment: Mapping[str, str]) -> dict[str, str]:
    """Return this process's environment, with only these hsmbridge variables."""
    others = {name: value for name, value in os.environ.items() if not name.startswith(_OURS)}
    return {**others, "HSMBRIDGE_HOME": str(home), **environment}


def process(
    home: Path, environment: Mapping[str, str], *arguments: str | Path, cwd: Path | None = None
) -> subprocess.CompletedProcess[str]:
    """Run a verb in a process of its own."""
    command = ["-m", "bridge.cli", *map(str, arguments)]
    return forking.run(command, clean_environment(home, environment), cwd=cwd)


class Cli:
    """Runs command lines in this process. Keyword arguments change variables."""

    def __init__(self, home: Path, environment: Mapping[str, str]) -> None:
        self.home = home
        self.environment = environment

    def run(self, line: str, **variables: str) -> Result:
        return run(self.home, {**self.environment, **variables}, *shlex.split(line))

    def ok(self, line: str, **variables: str) -> Any:
        return answer(self.run(line, **variables))

    def refused(self, line: str, **variables: str) -> str:
        return refusal(self.run(line, **variables))

    def usage_error(self, line: str, **variables: str) -> str:
        result = self.run(line, **variables)
        assert result.exit_code == 2, result.output
        assert result.stdout == "", result.output
        return result.stderr
