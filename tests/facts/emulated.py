"""An emulated HSM, command line and AWS server for the duration of a run."""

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
from bridge.cli.configuration.editor import ConfigEditor
from bridge.testing.hsm import TemporaryHsm

_COMMAND = Path(sys.executable).with_name("hsmbridge")
_OURS = ("HSM_", "HSMBRIDGE_", "CLOUDHSM_", "AWS_")


def without_logins(environment: Mapping[str, str]) -> dict[str, str]:
    """Remove the variables that select an HSM or AWS."""
    return {name: value for name, value in environment.items() if not name.startswith(_OURS)}


@contextmanager
def emulated_hsm() -> Iterator[dict[str, str]]:
    """Create an HSM, and yield an environment that selects it and logs in."""
    with TemporaryHsm(as_aws=False, fail_on="never") as hsm:
        login = {"HSMBRIDGE_HOME": str(hsm.home), "HSM_USER": hsm.user, "HSM_PASSWORD": hsm.password}
        yield {**without_logins(os.environ), **login}


def strict_environment(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the variables for the strict mode, with the key availability check off, as for a cluster of one HSM."""
    file = ConfigEditor(Path(environment["HSMBRIDGE_HOME"]) / "strict.cfg")
    file.cluster(None)["options"] = {"disable_key_availability_check": True}
    file.write()
    return {**environment, "HSMBRIDGE_AS_AWS": "true", "HSMBRIDGE_CONFIG": str(file.path)}


@contextmanager
def emulated_cli(environment: Mapping[str, str]) -> Iterator[Path]:
    """Yield a command that runs in this process. With a new interpreter per line, facts take five times as long."""
    with tempfile.TemporaryDirectory(prefix="facts-") as name:
        request, answer, command = (Path(name) / each for each in ("request", "answer", "hsmbridge"))
        os.mkfifo(request)
        os.mkfifo(answer)
        command.write_text(
            f"""#!/bin/sh
printf '%s\\n' "$CLOUDHSM_PIN" "$@" >{request}
{{ read -r code && cat; exit "$code"; }} <{answer}
""",
            encoding="utf-8",
        )
        command.chmod(0o700)
        ours = {name: value for name, value in environment.items() if name.startswith("HSMBRIDGE_")}

        def serve() -> None:
            with suppress(FileNotFoundError):  # at the end the folder is gone
                while True:
                    pin, *arguments = request.read_text(encoding="utf-8").splitlines()
                    login = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": pin} if pin else {}
                    runner = CliRunner(env={**ours, **login})
                    result = runner.invoke(cli, arguments)
                    answer.write_text(f"{result.exit_code}\n{result.stdout}", encoding="utf-8")

        threading.Thread(target=serve, daemon=True).start()
        yield command


@contextmanager
def emulated_aws(environment: Mapping[str, str]) -> Iterator[dict[str, str]]:
    """Serve AWS's API for the HSM of an environment, and yield the environment for AWS's clients."""
    started = subprocess.run([_COMMAND, "aws"], env=dict(environment), capture_output=True, text=True, check=True)
    words = (word.split("=", 1) for word in shlex.split(started.stdout) if "=" in word)
    try:
        yield {**environment, **dict(words)}
    finally:
        subprocess.run([_COMMAND, "aws", "--stop"], env=dict(environment), check=True)
