"""The compiled example programs."""

from pathlib import Path

import pytest

from support.once import make_once
from support.short_lived import compile_java


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The compiled example programs, which need only Java 8."""
    here = Path(__file__).parent
    examples = here.parents[1] / "examples"
    sources = [*examples.glob("jce/*.java"), *examples.glob("java-app/*.java"), *here.glob("java/*.java")]
    options = ("--release", "8", "-Xlint:all,-options")
    return make_once(tmp_path_factory, "classes of examples", lambda folder: compile_java(sources, folder, *options))
