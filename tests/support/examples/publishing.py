"""The Gradle build on a copy of the sources, and the Maven repository that it publishes."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import build_jar
import pytest

from support.examples.projects import output_of
from support.once import make_once

PROJECT_URL = "https://example.com/hsmbridge"
BUILD_FILES = ("build.gradle", "gradle.properties", "settings.gradle", "bridge/__init__.py", build_jar.RULES)


def copy_build(tree: Path, *left_out: str) -> Path:
    """Copy the build, because Gradle would change build/ and .gradle/ in the checkout."""
    shutil.copytree(build_jar.ROOT / "java", tree / "java", ignore=shutil.ignore_patterns("build", *left_out))
    for name in BUILD_FILES:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(build_jar.ROOT / name, tree / name)
    return tree


def run_gradle(tree: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, build_jar.ROOT / "java/gradle.py", "--no-daemon", "--quiet", *arguments]
    environment = {**os.environ, "PROJECT_URL": PROJECT_URL}
    return subprocess.run(command, cwd=tree, env=environment, input="", capture_output=True, text=True, check=False)


def published(factory: pytest.TempPathFactory) -> Path:
    """Return a repository with all artifacts, which is made once for a run.

    It has no runtime for any platform, because one takes a minute to build. Its users set HSMBRIDGE_COMMAND.
    """

    def publish(tree: Path) -> None:
        output_of(run_gradle(copy_build(tree), "publish", "-Pplatforms="))

    return make_once(factory, "published", publish) / "dist/maven"
