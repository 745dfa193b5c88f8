"""The extension, compiled once, and JUnit in three releases."""

import shutil

import pytest

from junit.runs import HERE, JUnit, jars_of
from support.once import make_once
from support.paths import ROOT
from support.short_lived import compile_java

EXTENSION = ROOT / "java" / "junit" / "src" / "main"


@pytest.fixture(scope="session")
def compiled(tmp_path_factory):
    """The classes of the extension, and of the tests that use it."""

    def compile_all(folder):
        sources = [*EXTENSION.rglob("*.java"), *HERE.glob("cases/*.java"), *HERE.glob("spring/*.java")]
        spock = [jar for jar in jars_of("engines") if jar.name.startswith(("spock-", "groovy-"))]
        jars = [*jars_of("compiled"), *spock]
        # Spring's classes have annotations of libraries that nobody needs at run time.
        compile_java(sources, folder, "--release", "17", "-Xlint:all,-classfile", libraries=jars)
        shutil.copytree(EXTENSION / "resources", folder, dirs_exist_ok=True)

    return make_once(tmp_path_factory, "extension", compile_all)


@pytest.fixture(scope="module", params=["oldest", "compiled", "newest"])
def junit(request, compiled, tmp_path_factory):
    return JUnit(request.param, compiled, jars_of(request.param), tmp_path_factory.mktemp("project"))
