"""The programs and servers that benchmarks start, all from the setup's installation."""

import os
import shlex
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import closing
from pathlib import Path
from subprocess import PIPE, STDOUT

from benchmarks.tasks import Setup
from bridge.engine import HsmError, ReturnCode
from bridge.speed.contenders import Jvm
from bridge.speed.measured_hsm import MeasuredHsm, run_program
from support.jvm.runtime import JAVA, class_path
from support.short_lived import QUICK_START, for_tool

PROGRAMS = Path(__file__).with_name("programs")
_IDLE_SECONDS = "300"  # Ends the daemon if the benchmark is killed.


class Repeater:
    """A process that does the work that a line of its input names, and then prints ``seconds`` and a time."""

    def __init__(self, setup: Setup, command: Sequence[str], environment: Mapping[str, str], folder: Path) -> None:
        self._process = subprocess.Popen(
            command, cwd=folder, env=environment, stdin=PIPE, stdout=PIPE, stderr=STDOUT, text=True
        )
        setup.callback(self._process.communicate)

    def seconds(self, *words: object) -> float:
        print(*words, file=self._process.stdin, flush=True)
        lines = []
        for line in self._process.stdout:
            if line.startswith("seconds "):
                return float(line.split()[1])
            lines.append(line)
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"{self._process.args[0]} ended:\n{''.join(lines)}")


def hsmbridge(setup: Setup, environment: Mapping[str, str], *arguments: str) -> str:
    """Run the command, and return its output."""
    return run_program([*setup.installation.command, *arguments], environment)


def start_server(setup: Setup, environment: Mapping[str, str], verb: str, *options: str) -> dict[str, str]:
    """Run ``hsmbridge aws`` or ``hsmbridge xks`` until the setup ends. Return the variables that it prints."""
    setup.callback(hsmbridge, setup, environment, verb, "--stop")
    printed = hsmbridge(setup, environment, verb, "--listen", "127.0.0.1:0", *options)
    return dict(word.split("=", 1) for word in shlex.split(printed) if "=" in word)


def start_daemon(setup: Setup, hsm: MeasuredHsm) -> None:
    """Serve an HSM until the setup ends."""
    setup.callback(hsmbridge, setup, hsm.environment, "serve", "--stop")
    hsmbridge(setup, hsm.environment, "serve", "--idle-exit", _IDLE_SECONDS)


def start_jvm(setup: Setup, hsm: MeasuredHsm, transport: str, main_class: str = "Speed", *classes: Path) -> Jvm:
    """Run a class of ``io.hsmbridge.speed`` with the provider until the setup ends."""
    installation = setup.installation
    if transport == "in-process":
        java = [*installation.command, "java", "-cp", class_path(installation.speed_jar, *classes)]
    else:
        start_daemon(setup, hsm)
        java = [str(JAVA), "-cp", class_path(installation.jar, installation.speed_jar, *classes)]

    command = [*java, f"io.hsmbridge.speed.{main_class}", "hsmbridge"]
    return setup.enter_context(closing(Jvm(transport, command, hsm.environment)))


def compiled(setup: Setup, *sources: Path, libraries: Sequence[Path] = ()) -> Path:
    """Compile Java files, and return the folder of the classes."""
    classes = setup.new_folder()
    javac = [JAVA.with_name("javac"), *for_tool(*QUICK_START), "-encoding", "UTF-8", "-d", classes]
    run_program([*javac, "-cp", class_path(setup.installation.jar, *libraries), *sources], os.environ)
    return classes


def environment_of_tests(setup: Setup, folder: Path) -> dict[str, str]:
    """Return the variables of a user who has the command on the PATH, and this home folder."""
    return {"HOME": str(folder), "LANG": "C.UTF-8", "PATH": f"{setup.installation.python.parent}:{os.defpath}"}
