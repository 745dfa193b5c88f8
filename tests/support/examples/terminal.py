"""A terminal for the READMEs of examples that build in their folder, or run a server."""

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from support.cli.command import ALICE, clean_environment, process
from support.examples.projects import copy_of, install_stand_in, maven, output_of, running
from support.server.daemon import short_home
from support.short_lived import QUICK_KEYSTORES, QUICK_START

KEYSTORE_PASSWORD = "keystore-password"


@dataclass
class Terminal:
    """A shell that keeps its folder and its exported variables from one block of commands to the next."""

    home: Path
    folder: Path
    environment: dict[str, str]

    def run(self, commands: str) -> subprocess.CompletedProcess[str]:
        """Run commands that may fail, and forget their changes to the shell."""
        shell = ["bash", "-euc", commands]
        streams = {"input": "", "capture_output": True, "text": True}
        return subprocess.run(shell, cwd=self.folder, env=self.environment, **streams)

    def types(self, commands: str) -> str:
        """Run commands that must succeed, and return their standard output."""
        ran = self.run(f"{commands}\nprintf '\\0'\nenv -0")
        output_of(ran)

        output, *variables = ran.stdout.removesuffix("\0").split("\0")
        self.environment = dict(variable.split("=", 1) for variable in variables)
        self.folder = Path(self.environment["PWD"])
        return output

    def builds(self, commands: str, factory: pytest.TempPathFactory) -> None:
        """Run lines of ``mvn`` with the tests' own local repository."""
        for line in commands.splitlines():
            program, *arguments = shlex.split(line)
            assert program == "mvn"
            if line == "mvn -f ../aws-stand-in install":
                # Only once in a run, because the Gradle builds of other tests read the installed jar.
                install_stand_in(factory)
            else:
                maven(self.folder, os.environ, *arguments)

    def serves(self, commands: str, ready: str, **variables: str) -> AbstractContextManager[re.Match[str]]:
        """Run commands whose last line is a server, as :func:`running` does."""
        *preparation, server = commands.splitlines()
        script = "\n".join([*preparation, f"exec env {server}"])
        return running(["bash", "-euc", script], self.folder, self.environment | variables, ready)


@contextmanager
def terminal_for(pristine_home: Path, folder: Path, *examples: str) -> Iterator[Terminal]:
    """Open a terminal with a new home and a login, in a folder that has copies of some examples as a clone does."""
    for example in examples:
        copy_of(example, folder / "examples")

    variables = {
        **ALICE,
        "HSMBRIDGE_KEYSTORE_PASSWORD": KEYSTORE_PASSWORD,
        "PATH": f"{Path(sys.executable).parent}:{find_jdk()}/bin:{os.environ['PATH']}",
        "JAVA_HOME": str(find_jdk()),
        "JAVA_TOOL_OPTIONS": " ".join((*QUICK_START, *QUICK_KEYSTORES)),
        "LC_ALL": "C.UTF-8",
        "PIP_NO_INDEX": "1",  # all that the READMEs install is there
        "no_proxy": f"localhost,{os.environ.get('no_proxy', '')}",
    }
    with short_home(pristine_home) as home:
        try:
            yield Terminal(home, folder, clean_environment(home, variables))
        finally:
            process(home, {}, "serve", "--stop")
