"""Compile the team's class. In your project, Maven or Gradle does that."""

import subprocess
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path


@pytest.fixture(scope="session", autouse=True)
def classes():
    javac = find_jdk() / "bin/javac"
    subprocess.run([javac, "-cp", jar_path(), "-d", "build", "DataKeys.java"], cwd=Path(__file__).parent, check=True)
