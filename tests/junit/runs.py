"""Run classes with JUnit in a new JVM, and read the results."""

import base64
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from bridge.jvm import find_jdk, jar_path
from support.examples.projects import libraries
from support.machine import TWIN
from support.short_lived import QUICK_START
from support.waiting import until

HERE = Path(__file__).parent


def jars_of(release: str) -> list[Path]:
    """Return the libraries of a folder in ``libraries``."""
    return libraries(HERE / "libraries" / release, os.environ)


@dataclass(frozen=True)
class Run:
    """What a JVM has printed.

    Attributes:
        traces: for each test, the stack trace of each of its runs; that of a run that has passed is empty.
        left: the provider and the user that the JVM has after the tests.
        errors: the standard error, which ends with the report.
        end: the exception with which the run as a whole has failed, for each session; empty if there is none.
        notes: the lines that hsmbridge has printed for the XML reports.
    """

    traces: dict[str, list[str]]
    left: str
    errors: str
    end: str
    notes: Sequence[str] = ()

    def failures(self) -> dict[str, list[str]]:
        return {name: traces for name, traces in self.traces.items() if any(traces)}

    def marks(self, prefix: str) -> dict[str, str]:
        """Return the runs of each test whose name has a prefix, with a dot for one that has passed, and else F."""
        return {
            name.removeprefix(prefix): "".join("F" if trace else "." for trace in traces)
            for name, traces in self.traces.items()
            if name.startswith(prefix)
        }

    def count(self) -> int:
        return sum(map(len, self.traces.values()))


@dataclass(frozen=True)
class JUnit:
    """A release of JUnit with the extension, in the folder of a project."""

    release: str
    classes: Path
    jars: Sequence[Path]
    project: Path

    def run(
        self,
        *classes: str,
        options: Sequence[str] = (),
        spring: bool = False,
        file: str | None = None,
        beside: Mapping[str, bytes] | None = None,
        variables: Mapping[str, str] | None = None,
    ) -> Run:
        """Run classes in their order, and wait until their HSMs are gone. ``file`` is hsmbridge.properties."""
        (self.project / "twin.json").write_text(TWIN)
        resources = Path(tempfile.mkdtemp(dir=self.project))
        if file is not None:
            (resources / "hsmbridge.properties").write_text(file)
        for name, content in (beside or {}).items():
            (resources / name).parent.mkdir(parents=True, exist_ok=True)
            (resources / name).write_bytes(content)

        jars = [jar for jar in self.jars if spring or not jar.name.startswith("spring-")]
        classpath = ":".join(map(str, [jar_path(), self.classes, resources, *jars]))
        command = [str(find_jdk() / "bin" / "java"), *QUICK_START, *options, "-cp", classpath, "RunTests", *classes]

        # The path of a socket is short.
        with tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as temporary:
            path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
            environment = {"PATH": path, "HOME": str(self.project), "LANG": "C.UTF-8", "TMPDIR": temporary}
            environment |= variables or {}
            ran = subprocess.run(command, cwd=self.project, env=environment, input="", capture_output=True, text=True)
            until(lambda: not os.listdir(temporary), "nothing is left in the temporary folder")

        assert ran.returncode == 0, ran.stderr
        traces = defaultdict(list)
        for name, trace in re.findall(r"^RESULT (\S+) (\S*)$", ran.stdout, re.MULTILINE):
            traces[name].append(base64.b64decode(trace).decode())
        (left,) = re.findall(r"^LEFT (.*)$", ran.stdout, re.MULTILINE)
        ends = [base64.b64decode(end).decode() for end in re.findall(r"^END (.*)$", ran.stdout, re.MULTILINE)]
        notes = re.findall(r"^hsmbridge: (.*)$", ran.stdout, re.MULTILINE)
        return Run(dict(traces), left, ran.stderr, "\n".join(ends), notes)
