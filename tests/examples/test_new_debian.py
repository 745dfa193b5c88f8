"""The example first-test in a new Debian that has a JDK and Maven, but no Python, no Docker and no checkout."""

import os
import platform
import re
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from gradle import find_gradle

from bridge import __version__
from support.docs.pages import block
from support.examples.builds import Project
from support.examples.debian import Debian, install
from support.examples.projects import EXAMPLES, commands_in, copy_of, output_of
from support.needs import needs
from support.paths import ROOT
from support.short_lived import QUICK_START

pytestmark = needs("root", "mount", "debootstrap")

SOURCE = "src/test/java/SigningTest.java"
ALGORITHM = '"SHA256withECDSA"'
LACKING = '"SHA256withECDSAinP1363Format"'


@dataclass(frozen=True)
class Tool:
    name: str
    command: str


WITH_MAVEN, WITH_GRADLE = block("first-test-example").text.splitlines()
MAVEN = Tool("maven", f"{WITH_MAVEN} --batch-mode --no-transfer-progress")
GRADLE = Tool("gradle", f"/opt/gradle/bin/{WITH_GRADLE} --no-daemon")


def make_repository(folder: Path) -> None:
    """Run the manual's command in the checkout, which keeps the runtime's parts. Leave dist/ and .venv alone."""
    (command,) = commands_in(block("make-repository"))
    command.append("--assume-old=.venv/.ready")
    environment = {**os.environ, "MAKEFLAGS": "", "ORG_GRADLE_PROJECT_repository": str(folder)}

    made = subprocess.run(command, cwd=ROOT, env=environment, input="", capture_output=True, text=True, check=False)

    block("repository-url").assert_part_of(output_of(made))


@pytest.fixture(scope="module")
def debian(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Debian]:
    """The system, with a current Gradle, and with hsmbridge's repository where the example looks for it."""
    root = tmp_path_factory.mktemp("debian")
    try:
        system = install(root)
        shutil.copytree(find_gradle().command.resolve().parents[1], root / "opt/gradle")

        make_repository(root / "srv/dist/maven")
        assert system.as_root("chmod -R a+rX /opt/gradle /srv/dist").returncode == 0
        yield system
    finally:
        shutil.rmtree(root)


def new_project(debian: Debian, tool: Tool) -> Project:
    """Copy the example, and take from the user what earlier builds have fetched and unpacked."""
    output_of(debian.as_user("rm -rf .m2 .gradle .cache"))
    folder = copy_of("first-test", debian.root / "srv" / tool.name)
    output_of(debian.as_root(f"chown -R {debian.home.name} /srv/{tool.name}"))
    return Project(folder)


def line_of(text: str) -> int:
    lines = (EXAMPLES / "first-test" / SOURCE).read_text().splitlines()
    return next(number for number, line in enumerate(lines, 1) if text in line)


def test_the_system_has_no_python_no_docker_and_no_hsmbridge(debian):
    names = r"python[0-9.]*\|pypy[0-9.]*\|libpython.*\|docker\|podman\|hsmbridge"
    found = debian.as_root(rf"find /etc /opt /usr /var -regex '.*/\({names}\)' ! -type d ! -path '/usr/share/*'")
    assert output_of(found) == ""


@pytest.mark.parametrize("tool", [MAVEN, GRADLE], ids=lambda tool: tool.name)
def test_one_dependency_signs_and_an_algorithm_that_aws_lacks_fails_the_build(debian, tool):
    project = new_project(debian, tool)
    build = f"cd /srv/{tool.name}/first-test && JAVA_TOOL_OPTIONS='{' '.join(QUICK_START)}' {tool.command}"

    output_of(debian.as_user(build))

    assert project.outcomes() == ["passed"]
    (report,) = project.folder.rglob("TEST-*.xml")
    assert re.search(r"Signed with \d\d bytes", report.read_text())
    assert list(debian.home.glob(".cache/hsmbridge/runtimes/*")) != []

    project.edit(SOURCE, ALGORITHM, LACKING)
    failed = debian.as_user(build)

    assert failed.returncode == 1
    (case,) = project.cases()
    assert case.name.startswith("SigningTest.signs")
    assert case.outcome == "failure"
    assert "and convert its DER" in case.message
    assert f"at SigningTest.signs(SigningTest.java:{line_of(ALGORITHM)})" in case.trace
    assert "and convert its DER" in failed.stdout


@pytest.mark.soak
def test_gradle_takes_the_one_runtime_that_the_build_names(debian):
    tool = Tool("one-runtime", GRADLE.command)
    project = new_project(debian, tool)
    lines = block("one-runtime").text.replace("x86_64", platform.machine())
    project.edit("build.gradle", f"testImplementation 'io.hsmbridge:hsmbridge-junit:{__version__}'", lines)

    output_of(debian.as_user(f"cd /srv/{tool.name}/first-test && {tool.command}"))

    assert project.outcomes() == ["passed"]
