"""Windows' packages under Wine. GitHub's workflow runs the same files of tests/platforms on Windows and macOS."""

import io
import os
import re
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from gradle import find_gradle

from support.docs.first_test import write_project
from support.examples.projects import output_of, run_gradle
from support.jvm.runtime import compile_programs
from support.needs import needs
from support.paths import ROOT
from support.wine import NEEDS, STAND_IN, Wine, set_up, windows_path

pytestmark = [pytest.mark.soak, pytest.mark.timeout(7200), needs(*NEEDS)]

HOMES = "tests/platforms/test_travelling_homes.py"
PACKAGES = {
    "ffi": "libffi",
    "libcrypto": "openssl",
    "libexpat": "libexpat",
    "libmpdec": "libmpdec",
    "libssl": "openssl",
    "python": "python",
    "pywintypes": "pywin32",
    "sqlite3": "libsqlite",
    "vcruntime": "vc14_runtime",
    "zlib": "libzlib",
}
"""How the names of the runtime's DLLs begin, and the packages that they come from."""


@pytest.fixture(scope="module")
def wine() -> Iterator[Wine]:
    with TemporaryDirectory(prefix="Jörg M ") as folder:
        yield set_up(Path(folder))


def on_linux(wine: Wine, *arguments: str) -> None:
    command = [sys.executable, "-P", "-m", "pytest", "-c", "tests/platforms/alone.ini", *arguments]
    variables = {**os.environ, "DELIVERY": str(wine.delivery)}
    output_of(subprocess.run(command, cwd=ROOT, env=variables, capture_output=True, text=True, check=False))


def files_in(archive: Path | io.BytesIO) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file in a zip file, and in the zip files and jars inside it."""
    with zipfile.ZipFile(archive) as content:
        for name in content.namelist():
            if name.endswith((".zip", ".jar")):
                yield from files_in(io.BytesIO(content.read(name)))
            else:
                yield name, content.read(name)


def test_the_first_test_fails_with_its_finding_and_then_passes(wine):
    assert " 1 passed" in wine.pytest("tests/platforms/test_first_test.py", "-k", "pom.xml")


def test_annotated_tests_have_a_twin_a_drill_and_findings(wine):
    assert " 1 passed" in wine.pytest("tests/platforms/test_first_test.py", "-k", "annotation")


def test_maven_gets_the_keys_and_the_files_of_a_file_that_other_systems_share(wine):
    assert " 2 passed" in wine.pytest("tests/platforms/test_machine_files.py", "-m", "delivery")


def test_the_class_path_that_gradle_resolves_has_a_runtime_that_signs(wine):
    """Gradle runs on Linux here. It takes the runtimes of all platforms, and the provider chooses."""
    project = wine.folder / "with Gradle"
    write_project(project, "build.gradle", wine.delivery / "maven")
    with (project / "build.gradle").open("a") as build:
        build.write("file('jars').write(configurations.testRuntimeClasspath.join('\\n'), 'UTF-8')\n")
    output_of(run_gradle(find_gradle().command, project, {**os.environ, "LC_ALL": "C.UTF-8"}, "--no-daemon", "help"))

    jars = map(Path, (project / "jars").read_text(encoding="utf-8").splitlines())
    class_path = ";".join(map(windows_path, (compile_programs(project), *jars)))
    cache = windows_path(project / "cache")

    assert "signed" in wine.java(f"-Dhsmbridge.cache={cache}", "-cp", class_path, "FirstTest").split()


def test_the_wheel_passes_the_tests_for_all_systems(wine):
    print(wine.pytest("-m", "not delivery", "tests/platforms"))


def test_homes_travel_from_linux_to_windows_and_back(wine):
    on_linux(wine, HOMES, "-k", "made_and_sent")
    assert " 4 passed" in wine.pytest(HOMES)
    on_linux(wine, HOMES, "-k", "other_systems")


def test_each_library_of_the_runtime_has_its_licence(wine):
    (jar,) = wine.delivery.glob("maven/**/*-windows-x86_64.jar")
    names = [name for name, content in files_in(jar) if content]
    libraries = [name for name in names if re.fullmatch(r"[^/]+\.dll", name)]
    packages = {next(PACKAGES[start] for start in PACKAGES if name.startswith(start)) for name in libraries}

    assert packages == set(PACKAGES.values())
    assert packages <= {name.split("/")[1] for name in names if name.startswith("licenses/")}


def test_nothing_that_only_wine_needs_is_shipped(wine):
    packages = [wine.wheel, *wine.delivery.glob("maven/**/*.jar")]
    files = [file for package in packages for file in files_in(package)]
    own = [(name, content) for name, content in files if "bridge/" in name and not name.endswith("/METADATA")]
    traces = (b"wine_get_version", b"WINEPREFIX", b"WINEDLLOVERRIDES", b"wbemprox", b"SystemFunction036")

    assert "python.exe" in dict(files)
    assert [name for name, _ in files if name.lower().endswith(STAND_IN)] == []
    assert [name for name, content in own if any(trace in content for trace in traces)] == []
