"""Run Java programs with hsmbridge, and with the JDK alone."""

import os
import re
import signal
import subprocess
import sys
import zipfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from support import forking
from support.paths import TESTS
from support.short_lived import QUICK_START, for_tool
from support.transport import java_command
from support.users import PASSWORDS
from support.waiting import PATIENCE

SOURCES = TESTS / "jvm/java"


def default_signals() -> None:
    """Restore the default handlers in a child, in case the tests run under nohup."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


@dataclass(frozen=True)
class Runner:
    """Runs programs with one JDK against one home."""

    jdk: Path
    environment: Mapping[str, str]

    def bridge(self, *arguments: str, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
        return forking.run(["-m", "bridge.cli", *arguments], self.environment, cwd=cwd)

    def program(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run a Java program with the provider registered, over the transport of this test run."""
        python, *command = java_command(self.jdk, arguments)
        if python == sys.executable:
            return forking.run(command, self.environment)
        return self.run([python, *command], None)

    def java(self, *arguments: str, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
        return self.run([str(self.jdk / "bin" / "java"), *arguments], cwd)

    def run(self, command: Sequence[str], cwd: Path | None) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command,
            cwd=cwd,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE,
        )

    def python(self, program: str, **changes: str) -> subprocess.CompletedProcess[str]:
        """Run Python code in a new process, since a process has only one JVM."""
        return forking.run(["-c", program], {**self.environment, **changes})

    def with_variables(self, **changes: str) -> Runner:
        return Runner(self.jdk, {**self.environment, **changes})

    @contextmanager
    def start(self, *arguments: str) -> Iterator[tuple[forking.Process, TextIO]]:
        """Start Python with arguments; yield the process and its standard output and error."""
        reader, writer = os.pipe()
        process = forking.start(arguments, self.environment, stdout=writer, stderr=writer)
        os.close(writer)
        try:
            with open(reader) as output:
                yield process, output
        finally:
            process.kill()

    def compile(self, folder: Path, sources: Mapping[str, str], *options: str) -> None:
        for name, source in sources.items():
            (folder / name).write_text(source)
        javac = [self.jdk / "bin" / "javac", *for_tool(*QUICK_START), *options, *sources]
        subprocess.run(javac, cwd=folder, check=True, capture_output=True)

    def assert_same(self, *arguments: str, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
        """Check that ``java`` and ``hsmbridge java`` have the same exit code and output, apart from addresses."""
        runs = self.java(*QUICK_START, *arguments, cwd=cwd), self.bridge("java", *QUICK_START, *arguments, cwd=cwd)
        plain, hosted = ((run.returncode, run.stdout, re.sub(r"0x[0-9a-f]{8,}", "0x", run.stderr)) for run in runs)
        assert hosted == plain
        return runs[1]


def environment_of(home: Path, jdk: Path) -> dict[str, str]:
    """The environment of a user who works with a home."""
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(home.parent),
        "LANG": "C.UTF-8",
        "JAVA_HOME": str(jdk),
        "HSMBRIDGE_HOME": str(home),
        "HSMBRIDGE_AUTOSTART": "false",
        "HSM_USER": "alice",
        "HSM_PASSWORD": PASSWORDS["alice"].decode(),
    }


def jar_in(folder: Path, classes: Path) -> str:
    """Create a folder with a jar of the class Ending."""
    folder.mkdir()
    with zipfile.ZipFile(folder / "app.jar", "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Main-Class: Ending\n")
        archive.write(classes / "Ending.class", "Ending.class")
    return str(folder / "app.jar")
