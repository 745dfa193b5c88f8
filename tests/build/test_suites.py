"""The suite that a test belongs to, and the targets of make that run it."""

import os
import re
import shlex
import subprocess
import sys

import pytest

from support.paths import ROOT, TESTS

pytestmark = pytest.mark.programs

INNER = """
from pytest import mark

def test_plain(): ...

@mark.programs
def test_program(): ...

@mark.programs
@mark.smoke
def test_smoke(): ...

@mark.needs("jq")
def test_optional(): ...

@mark.programs
@mark.needs("mvn")
def test_maven(): ...

@mark.builds
@mark.soak
def test_long(): ...
"""
QUICK = ["plain", "smoke"]
PROGRAMS = ["in_folder", "optional", "program"]


def marks_chosen_by(*arguments: str) -> list[str]:
    """Return the options ``-m`` of the last command that make would run."""
    command = ["make", "--dry-run", *arguments]
    lines = subprocess.check_output(command, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True).splitlines()
    words = shlex.split(lines[-1])
    return [f"-m{words[position + 1]}" for position, word in enumerate(words) if word == "-m"]


@pytest.mark.parametrize(
    ("target", "expected"),
    [
        ("test", QUICK),
        ("test-programs", PROGRAMS),
        ("test-builds", ["maven"]),
        ("test-all", [*QUICK, *PROGRAMS, "maven"]),
    ],
)
def test_a_target_runs_its_suite(tmp_path, target, expected):
    (tmp_path / "tests/jvm").mkdir(parents=True)
    (tmp_path / "tests/jvm/test_folder.py").write_text("def test_in_folder(): ...")
    (tmp_path / "tests/test_marks.py").write_text(INNER)
    (tmp_path / "pytest.ini").write_text("[pytest]\nfilterwarnings = ignore")
    environment = {**os.environ, "PYTHONPATH": str(TESTS), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "support.suites", "--collect-only", "-q", *marks_chosen_by(target)]

    output = subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)

    assert sorted(re.findall(r"::test_(\w+)", output)) == sorted(expected)


@pytest.mark.parametrize("choice", ["tests/jvm", "-x tests/jvm/test_heap.py", "-k heap", "--lf"])
def test_chosen_tests_run_whatever_their_suite(choice):
    assert marks_chosen_by("test", f"PYTEST_ARGS={choice}") == []


def test_other_options_keep_the_quick_suite():
    assert marks_chosen_by("test", "PYTEST_ARGS=-x --ignore tests/aws") == ["-mquick"]
