"""Run each command line of standard input, a JSON list, and print what happened as JSON.

It is a program of its own, so that a test can start it with fewer rights.
"""

import json
import os
import sys
import traceback

from click.testing import CliRunner

from bridge.cli import cli

ENVIRONMENT = dict(os.environ)  # servers remove the passwords from it


def outcome(arguments: list[str]) -> dict[str, object]:
    result = CliRunner(env=ENVIRONMENT).invoke(cli, arguments, input=b"", prog_name="hsmbridge")
    crash = ""
    if result.exception and not isinstance(result.exception, SystemExit):
        crash = "".join(traceback.format_exception(result.exception))
    return {"code": result.exit_code, "stdout": result.stdout, "stderr": result.stderr, "crash": crash}


if __name__ == "__main__":
    json.dump([outcome(arguments) for arguments in json.load(sys.stdin)], sys.stdout)
