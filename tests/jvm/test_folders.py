"""Programs, and hsmbridge itself, in folders whose names are not ASCII."""

import shutil
import sys
from pathlib import Path

import jpype
import pytest

import bridge
from support.jvm.runner import jar_in
from support.short_lived import QUICK_START


def test_jar_gets_its_arguments_and_its_location(runner, classes, tmp_path):
    runner.assert_same("-jar", jar_in(tmp_path / "jörg 鍵", classes), "place", "--two", "-J3")


@pytest.mark.parametrize("locale", ["C", "tlh_QO.UTF-8"])
def test_jar_runs_in_an_ascii_or_missing_locale(runner, classes, tmp_path, locale):
    java = [sys.executable, "-m", "bridge.cli", "java", *QUICK_START, "-jar", jar_in(tmp_path / "jörg", classes)]
    ran = runner.with_variables(LC_ALL=locale).run([*java, "place"], None)
    assert ran.stdout.endswith("/j%c3%b6rg/app.jar\napp\n"), ran.stderr


def test_jar_runs_in_a_folder_with_an_emoji(runner, classes, tmp_path):
    ran = runner.bridge("java", "-jar", *QUICK_START, jar_in(tmp_path / "\N{GRINNING FACE}", classes), "provider")
    assert ran.stdout == "CloudHSM\n", ran.stderr  # and options may stand between -jar and its file


PLACES = """
import locale, sys, jpype
from bridge.jvm import start
before = locale.setlocale(locale.LC_ALL)
provider = start(classpath=[sys.argv[1]])
assert locale.setlocale(locale.LC_ALL) == before
for loaded in provider.getClass(), jpype.JClass("Ending").class_, jpype.JClass("org.jpype.JPypeContext").class_:
    print(str(loaded.getProtectionDomain().getCodeSource().getLocation()).partition("j%c3%b6rg/")[2])
"""


def test_hsmbridge_can_be_installed_in_such_a_folder(runner, classes, tmp_path):
    folder = Path(jar_in(tmp_path / "jörg", classes)).parent
    for package in (bridge, jpype):
        shutil.copytree(package.__path__[0], folder / "site" / package.__name__)
    for file in (Path(jpype._jpype.__file__), Path(jpype.__path__[0]).with_name("org.jpype.jar")):
        shutil.copy(file, folder / "site")
    ran = runner.run([sys.executable, "-c", PLACES, f"{folder}/*"], folder / "site")
    assert ran.stdout.split() == ["site/bridge/jvm/hsmbridge.jar", "app.jar", "site/org.jpype.jar"], ran.stderr
