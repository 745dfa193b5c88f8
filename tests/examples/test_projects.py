"""The Maven and the Gradle example build and pass their own tests, in JVMs that Python did not start."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from jvm.conftest import environment_of

from bridge import __version__
from bridge.jvm import find_jdk, jar_path
from examples.projects import EXAMPLES, build, copy_of, needs_maven, output_of

GRADLE = shutil.which("gradle")
PASSES = "Nothing was used that AWS is known to refuse."


def test_every_folder_is_listed() -> None:
    readme = (EXAMPLES / "README.md").read_text()
    folders = [folder.name for folder in EXAMPLES.iterdir() if folder.is_dir()]
    assert [name for name in folders if f"| [{name}/](" not in readme] == []


def test_the_project_for_containers_names_this_version() -> None:
    assert f"<hsmbridge.version>{__version__}<" in (EXAMPLES / "testcontainers/pom.xml").read_text()


@pytest.fixture
def environment(tmp_path: Path) -> dict[str, str]:
    """The variables of a user who has no HSM: the tests of both projects make their own."""
    return environment_of(tmp_path / "nowhere", find_jdk())


@needs_maven
def test_maven(environment: dict[str, str], tmp_path: Path) -> None:
    project = copy_of("maven", tmp_path)
    said = build(project, environment, "verify")
    assert re.search(r"Tests run: 6, Failures: 0, Errors: 0, Skipped: 0", said), said
    assert said.count(PASSES) == 1, said
    assert "Corrupted" not in said


@pytest.mark.skipif(GRADLE is None, reason="Gradle is not installed, and only Java developers need it")
def test_gradle(environment: dict[str, str], tmp_path: Path) -> None:
    assert GRADLE is not None
    project = copy_of("gradle", tmp_path)
    ran = subprocess.run(
        [
            GRADLE,
            "--no-daemon",
            f"--gradle-user-home={tmp_path / 'home'}",
            f"-Dorg.gradle.java.home={find_jdk()}",
            f"-PcloudhsmJar={jar_path()}",
            "test",
        ],
        cwd=project,
        env=environment,
        capture_output=True,
        text=True,
        timeout=200,
    )
    said = output_of(ran)
    assert said.count(" PASSED\n") == 4, said
    assert "SKIPPED" not in said
    assert said.count(PASSES) == 1, said
