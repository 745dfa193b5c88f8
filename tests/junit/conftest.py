"""The extension, compiled once, and JUnit in three releases."""

import shutil

import pytest

from junit.runs import HERE, JUnit, jars_of
from support.once import make_once
from support.paths import ROOT
from support.short_lived import compile_java

EXTENSION = ROOT / "java" / "junit" / "src" / "main"
RELEASES = ("oldest", "compiled", "newest")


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


def pytest_generate_tests(metafunc):
    """Run a test with each release, unless it names its own. One release shows how the other JDK behaves."""
    names_release = any(mark.args[0] == "junit" for mark in metafunc.definition.iter_markers("parametrize"))
    if "junit" in metafunc.fixturenames and not names_release:
        releases = RELEASES[-1:] if metafunc.config.getoption("--other-jdk") else RELEASES
        metafunc.parametrize("junit", releases, indirect=True)


@pytest.fixture(scope="module")
def junit(request, compiled, tmp_path_factory):
    return JUnit(request.param, compiled, jars_of(request.param), tmp_path_factory.mktemp("project"))
