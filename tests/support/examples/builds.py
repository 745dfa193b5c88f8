"""A copy of an example whose tests use hsmbridge-junit, and what its build leaves behind."""

import atexit
import io
import os
import re
import sys
import zipfile
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from subprocess import CompletedProcess
from xml.etree import ElementTree

import pytest
from gradle import find_gradle

from bridge.jvm import find_jdk
from support.docs.pages import Block, block
from support.examples.projects import REPOSITORY, commands_in, copy_of, install_stand_in, run_gradle, run_maven
from support.examples.publishing import published
from support.paths import ROOT
from support.short_lived import QUICK_START

ALARM = "AWS'S PROVIDER WAS REACHED"
"""What the stand-in for AWS's jar prints when any code of its provider runs."""

_IDLE_MILLIS = 600_000


@dataclass(frozen=True)
class Case:
    """A test in the XML of Surefire, Failsafe or Gradle.

    Attributes:
        outcome: ``passed``, ``failure``, ``error`` or ``skipped``.
        message: what a CI page shows first.
        trace: the stack trace, with its causes.
    """

    name: str
    outcome: str
    message: str = ""
    trace: str = ""


@dataclass(frozen=True)
class Project:
    """A folder with a pom.xml or a build.gradle."""

    folder: Path

    def edit(self, name: str, old: str, new: str) -> None:
        """Replace a text that a file has once."""
        file = self.folder / name
        text = file.read_text()
        assert text.count(old) == 1, text
        file.write_text(text.replace(old, new))

    def append(self, name: str, line: str) -> None:
        with (self.folder / name).open("a") as file:
            file.write(f"{line}\n")

    def write(self, name: str, text: str) -> None:
        """Create or replace a file, with its folders."""
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def put_aws_first(self) -> None:
        """Swap the first two dependencies of an example's POM, which are hsmbridge and AWS's jar."""
        pom = (self.folder / "pom.xml").read_text().rpartition("</dependencyManagement>")[2]
        ours, aws, *_ = re.findall(r"(?s)<dependency>.*?</dependency>", pom)
        self.edit("pom.xml", aws, "")
        self.edit("pom.xml", ours, aws + ours)

    def maven(self, *arguments: str) -> CompletedProcess[str]:
        return run_maven(self.folder, self._environment(), f"-DargLine={' '.join(QUICK_START)}", *arguments)

    def gradle(self, *arguments: str) -> CompletedProcess[str]:
        """Build with a daemon that all projects share. It ends with this process, or soon if that is killed."""
        _stop_gradle_at_exit()
        options = (f"-Dmaven.repo.local={REPOSITORY}", "--daemon", f"-Dorg.gradle.daemon.idletimeout={_IDLE_MILLIS}")
        return run_gradle(find_gradle().command, self.folder, self._environment(), *options, *arguments)

    def build_as(self, shown: Block, *options: str) -> CompletedProcess[str]:
        """Run the build of a block in the manual. Skip its line for the stand-in, which is installed once for a run."""
        done = commands_in(block("install-stand-in"))
        ((program, *arguments),) = (command for command in commands_in(shown) if command not in done)

        run = {"mvn": self.maven, "gradle": self.gradle}[program]
        return run(*arguments, *options)

    def cases(self) -> list[Case]:
        """Return the tests of the last build."""
        reports = (ElementTree.parse(file) for file in sorted(self.folder.rglob("TEST-*.xml")))  # noqa: S314
        return [_case_of(element) for report in reports for element in report.iter("testcase")]

    def outcomes(self) -> list[str]:
        return [case.outcome for case in self.cases()]

    def has_reached_aws(self) -> bool:
        """Return whether a test of the last build has run code of AWS's provider. The XML has their output."""
        reports = (ElementTree.parse(file).getroot() for file in self.folder.rglob("TEST-*.xml"))  # noqa: S314
        return any(ALARM in text for report in reports for text in report.itertext())

    def _environment(self) -> dict[str, str]:
        return {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder.parent),
            "LANG": "C.UTF-8",
            "JAVA_HOME": str(find_jdk()),
            "HSMBRIDGE_COMMAND": str(Path(sys.executable).with_name("hsmbridge")),
        }


@cache
def _stop_gradle_at_exit() -> None:
    atexit.register(run_gradle, find_gradle().command, ROOT, dict(os.environ), "--stop")


def project_of(example: str, factory: pytest.TempPathFactory) -> Project:
    """Copy an example into a folder where it finds hsmbridge's repository, as in a checkout."""
    install_stand_in(factory)
    checkout = factory.mktemp(example)
    (checkout / "dist").symlink_to(published(factory).parent)
    return Project(copy_of(example, checkout / "examples"))


def entries_of(archive: Path | io.BytesIO) -> list[str]:
    """Return the names in a zip file, and in the jars inside it."""
    with zipfile.ZipFile(archive) as content:
        names = content.namelist()
        jars = [io.BytesIO(content.read(name)) for name in names if name.endswith(".jar")]
    return names + [name for jar in jars for name in entries_of(jar)]


def _case_of(element: ElementTree.Element) -> Case:
    name = f"{element.get('classname')}.{element.get('name')}"
    for child in element:
        if child.tag in ("failure", "error", "skipped"):
            return Case(name, child.tag, child.get("message", ""), child.text or "")
    return Case(name, "passed")
