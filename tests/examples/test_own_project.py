"""A new project that has nothing but the blocks of testing.md or pytest.md."""

import os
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


def new_project(build_file: str, shown: Block, factory: pytest.TempPathFactory) -> Project:
    project = Project(factory.mktemp("own") / "orders")
    (project.folder / SOURCE).parent.mkdir(parents=True)

    project.append(build_file, shown.text)
    project.edit(build_file, f"{CLONE}/dist/maven", str(published(factory)))
    project.append(SOURCE, block("first-test-source").text)
    return project


def assert_fails_as_shown(project: Project, log: str) -> None:
    shown = block("first-test-failure")
    (case,) = project.cases()
    shown.assert_part_of(case.trace)
    shown.assert_lines_in(log)


@needs("mvn")
def test_maven_fails_as_the_page_shows(tmp_path_factory):
    project = new_project("pom.xml", block("first-pom"), tmp_path_factory)

    log = output_of(project.build_as(block("first-test-run")), exit_code=1)

    assert_fails_as_shown(project, log)


@needs("mvn")
def test_gradle_fails_as_the_page_shows(tmp_path_factory):
    project = new_project("build.gradle", block("first-gradle-build"), tmp_path_factory)

    log = output_of(project.gradle("test"), exit_code=1)

    assert_fails_as_shown(project, log)


def test_the_remedy_gives_the_example_that_passes():
    mended = block("first-test-source").text.replace("inP1363Format", "")

    assert mended == (EXAMPLES / "first-test" / SOURCE).read_text()


@pytest.mark.soak
def test_the_page_on_pytest_needs_only_what_it_installs(tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "venv"], check=True)
    install = block("install-for-pytest").text.replace(CLONE, str(ROOT))
    script = "\n".join([". venv/bin/activate", install, *(step.script for step in steps("docs/pytest.md"))])
    # Until the fixture has named its server, boto3 reaches nobody.
    environment = {**os.environ, "AWS_ENDPOINT_URL": "http://127.0.0.1:9", "AWS_EC2_METADATA_DISABLED": "true"}

    ran = subprocess.run(["bash", "-ec", script], cwd=tmp_path, env=environment, capture_output=True, text=True)

    assert "3 passed" in output_of(ran)
