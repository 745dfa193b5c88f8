"""Programs, and hsmbridge itself, in folders whose names are not ASCII."""

import shutil
import sys
import zipfile
from dataclasses import replace
from pathlib import Path

import jpype
import pytest
from short_lived import QUICK_START

import bridge
from jvm.conftest import Runner
from jvm.test_endings import assert_same


def jar_in(folder: Path, classes: Path) -> Path:
    """Make the folder, with a jar of the class Ending."""
    folder.mkdir()
    with zipfile.ZipFile(folder / "app.jar", "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Main-Class: Ending\n")
        archive.write(classes / "Ending.class", "Ending.class")
    return folder / "app.jar"


def test_a_program_knows_where_it_is(runner: Runner, classes: Path, tmp_path: Path) -> None:
    assert_same(runner, "-jar", str(jar_in(tmp_path / "jörg 鍵", classes)), "place")


@pytest.mark.parametrize("locale", ["C", "tlh_QO.UTF-8"])
def test_also_in_a_locale_without_such_letters(runner: Runner, classes: Path, tmp_path: Path, locale: str) -> None:
    java = [sys.executable, "-m", "bridge.cli", "java", *QUICK_START, "-jar", str(jar_in(tmp_path / "jörg", classes))]
    ran = replace(runner, environment={**runner.environment, "LC_ALL": locale}).run([*java, "place"], None)
    assert ran.stdout.endswith("/j%c3%b6rg/app.jar\napp\n"), ran.stderr


def test_a_program_runs_even_where_java_cannot_load_it(runner: Runner, classes: Path, tmp_path: Path) -> None:
    ran = runner.bridge("java", *QUICK_START, "-jar", str(jar_in(tmp_path / "\N{GRINNING FACE}", classes)), "ran")
    assert ran.stdout == "argument ran\n", ran.stderr


PLACES = """
import locale, sys, jpype
from bridge.jvm import start
before = locale.setlocale(locale.LC_ALL)
provider = start(classpath=[sys.argv[1]])
assert locale.setlocale(locale.LC_ALL) == before
for loaded in provider.getClass(), jpype.JClass("Ending").class_, jpype.JClass("org.jpype.JPypeContext").class_:
    print(str(loaded.getProtectionDomain().getCodeSource().getLocation()).partition("j%c3%b6rg/")[2])
"""


def test_a_python_program_that_is_installed_there(runner: Runner, classes: Path, tmp_path: Path) -> None:
    folder = jar_in(tmp_path / "jörg", classes).parent
    for package in (bridge, jpype):
        shutil.copytree(package.__path__[0], folder / "site" / package.__name__)
    for file in (Path(jpype._jpype.__file__), Path(jpype.__path__[0]).with_name("org.jpype.jar")):
        shutil.copy(file, folder / "site")
    ran = runner.run([sys.executable, "-c", PLACES, f"{folder}/*"], folder / "site")
    assert ran.stdout.split() == ["site/bridge/jvm/hsmbridge.jar", "app.jar", "site/org.jpype.jar"], ran.stderr
