"""A new project that has nothing but the blocks of testing.md or pytest.md."""

import os
import re
import subprocess
import sys

import pytest

from support.docs.pages import Block, block
from support.docs.steps import steps
from support.examples.builds import Project
from support.examples.projects import EXAMPLES, output_of
from support.examples.publishing import published
from support.needs import needs
from support.paths import ROOT

CLONE = "/path/to/hsmbridge"
SOURCE = "src/test/java/SigningTest.java"
TASK_HEADING = re.compile(r"(?m)^> Task :.*$")
"""Gradle prints a task's output in batches, so a heading can come between any two lines of a message."""


def new_project(build_file: str, shown: Block, factory: pytest.TempPathFactory) -> Project:
    project = Project(factory.mktemp("own") / "orders")
    (project.folder / SOURCE).parent.mkdir(parents=True)

    project.append(build_file, shown.text)
    project.edit(build_file, f"{CLONE}/dist/maven", str(published(factory)))
    project.append(SOURCE, block("first-test-source").text)
    return project


@needs("mvn")
def test_maven_fails_as_the_page_shows(tmp_path_factory):
    project = new_project("pom.xml", block("first-pom"), tmp_path_factory)

    ran = project.build_as(block("first-test-run"))

    block("first-test-failure").assert_part_of(output_of(ran, exit_code=1))


@needs("mvn")
def test_gradle_fails_as_the_page_shows(tmp_path_factory):
    project = new_project("build.gradle", block("first-gradle-build"), tmp_path_factory)

    log = output_of(project.gradle("test"), exit_code=1)

    block("first-test-failure").assert_part_of(TASK_HEADING.sub("", log))


def test_the_remedy_gives_the_example_that_passes():
    mended = block("first-test-source").text.replace("inP1363Format", "")

    assert mended == (EXAMPLES / "first-test" / SOURCE).read_text()


@pytest.mark.soak
@pytest.mark.timeout(900)
def test_the_page_on_pytest_needs_only_what_it_installs(tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "venv"], check=True)
    install = block("install-for-pytest").text.replace(CLONE, str(ROOT))
    script = "\n".join([". venv/bin/activate", install, *(step.script for step in steps("docs/pytest.md"))])
    # Until the fixture has named its server, boto3 reaches nobody.
    environment = {**os.environ, "AWS_ENDPOINT_URL": "http://127.0.0.1:9", "AWS_EC2_METADATA_DISABLED": "true"}

    ran = subprocess.run(["bash", "-ec", script], cwd=tmp_path, env=environment, capture_output=True, text=True)

    assert "3 passed" in output_of(ran)
