"""A runner for each JDK, and the compiled programs."""

from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from support.jdk_choice import jdks
from support.jvm.runner import SOURCES, Runner, environment_of
from support.short_lived import compile_java_once


@pytest.fixture(params=jdks(), ids=lambda home: f"jdk{release(home)}")
def runner(request: pytest.FixtureRequest, home: Path) -> Runner:
    """A runner for each JDK, with alice's credentials in the environment."""
    return Runner(request.param, environment_of(home, request.param))


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(SOURCES, tmp_path_factory)
