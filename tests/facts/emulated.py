"""An HSM, its command line, and a server of AWS's API that last as long as a run."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from click.testing import CliRunner

from bridge.cli import cli
from bridge.cli.config_editor import ConfigEditor
from bridge.engine.additions import DOORS, Effect
from bridge.store.use_counts import read_uses
from bridge.testing.hsm import TemporaryHsm

_COMMAND = Path(sys.executable).with_name("hsmbridge")
_OURS = ("HSM_", "HSMBRIDGE_", "CLOUDHSM_", "AWS_")


def without_logins(environment: Mapping[str, str]) -> dict[str, str]:
    """Return an environment without the variables that lead to an HSM or to AWS."""
    return {name: value for name, value in environment.items() if not name.startswith(_OURS)}


@contextmanager
def emulated_hsm() -> Iterator[dict[str, str]]:
    """Make an HSM, and return the variables with which programs find it and log in."""
    with TemporaryHsm() as hsm:
        login = {"HSMBRIDGE_HOME": str(hsm.home), "HSM_USER": hsm.user, "HSM_PASSWORD": hsm.password}
        yield {**without_logins(os.environ), **login}


def strictly(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the variables for the strict mode, with the key availability check off, as for a cluster of one HSM."""
    file = ConfigEditor(Path(environment["HSMBRIDGE_HOME"]) / "strict.cfg")
    file.cluster(None)["options"] = {"disable_key_availability_check": True}
    file.write()
    return {**environment, "HSMBRIDGE_AS_AWS": "true", "HSMBRIDGE_CONFIG": str(file.path)}


def refused_additions(environment: Mapping[str, str]) -> list[str]:
    """Return what Java programs have used that AWS is said to refuse, each with its place."""
    names = {row.name for row in DOORS["JCE"] if row.effect is Effect.REFUSE}
    uses = read_uses(Path(environment["HSMBRIDGE_HOME"]))
    return sorted(f"{use.name} at {use.place}" for use in uses if use.name in names)


@contextmanager
def emulated_cli(environment: Mapping[str, str]) -> Iterator[Path]:
    """Answer a command in this process: with an interpreter for each line, the facts would take five times as long."""
    with tempfile.TemporaryDirectory(prefix="facts-") as name:
        asked, answer, command = (Path(name) / each for each in ("asked", "answer", "hsmbridge"))
        os.mkfifo(asked)
        os.mkfifo(answer)
        command.write_text(
            f"""#!/bin/sh
printf '%s\\n' "$CLOUDHSM_PIN" "$@" >{asked}
{{ read -r code && cat; exit "$code"; }} <{answer}
""",
            encoding="utf-8",
        )
        command.chmod(0o700)

        def serve() -> None:
            with suppress(FileNotFoundError):  # at the end the folder is gone
                while True:
                    pin, *arguments = asked.read_text(encoding="utf-8").splitlines()
                    login = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": pin} if pin else {}
                    runner = CliRunner(env={"HSMBRIDGE_HOME": environment["HSMBRIDGE_HOME"], **login})
                    result = runner.invoke(cli, arguments)
                    answer.write_text(f"{result.exit_code}\n{result.stdout}", encoding="utf-8")

        threading.Thread(target=serve, daemon=True).start()
        yield command


@contextmanager
def emulated_aws(environment: Mapping[str, str]) -> Iterator[dict[str, str]]:
    """Serve AWS's API for the HSM of an environment, and return the variables with which AWS's clients find it."""
    started = subprocess.run([_COMMAND, "aws"], env=dict(environment), capture_output=True, text=True, check=True)
    words = (word.split("=", 1) for word in shlex.split(started.stdout) if "=" in word)
    try:
        yield {**environment, **dict(words)}
    finally:
        subprocess.run([_COMMAND, "aws", "--stop"], env=dict(environment), check=True)
