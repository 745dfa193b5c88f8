"""The suite that a test belongs to, and the targets of make that run it."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from support.paths import ROOT, TESTS
from support.suites import FOR_RELEASE, ONCE_IN_THE_GATE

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

SMOKE_BUILD = """
@mark.builds
@mark.smoke
def test_smoke_build(): ...
"""
IN_EACH_GATE = (
    "tests/aws/container/test_maven_repository.py",
    "tests/aws/test_upgrades.py",
    "tests/contract/",
    "tests/facts/",
    "tests/junit/",
    "tests/probe/test_verdicts.py",
    "tests/production/",
    "tests/released/",
    "tests/tools/",
)


def collect(folder: Path, *options: str) -> str:
    (folder / "pytest.ini").write_text("[pytest]\nfilterwarnings = ignore")
    environment = {**os.environ, "PYTHONPATH": str(TESTS), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "support.suites", "--collect-only", "-q", *options]
    return subprocess.check_output(command, cwd=folder, env=environment, text=True)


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

    output = collect(tmp_path, *marks_chosen_by(target))

    assert sorted(re.findall(r"::test_(\w+)", output)) == sorted(expected)


def chosen_in_ci(part: str, folder: Path) -> list[str]:
    """Return the tests of INNER that a part of .ci/check runs on the default JDK, each with its folder."""
    for name in ("engine", "provider", "runtime"):  # an ordinary folder, one for both JDKs, and one for a release
        (folder / "tests" / name).mkdir(parents=True)
        (folder / "tests" / name / f"test_{name}.py").write_text(INNER + SMOKE_BUILD)

    # This make prints its arguments, and runs nothing.
    make = folder / "make"
    make.write_text('#!/bin/sh\necho "$@"\n')
    make.chmod(0o755)
    environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
    calls = subprocess.check_output([ROOT / ".ci/check", part], env=environment, text=True)
    first, again = re.findall(r"(?m)^test(?:-other-jdk)? .* -m '(.*)'$", calls)
    assert again == first

    return sorted(" ".join(found) for found in re.findall(r"test_(\w+)\.py::test_(\w+)", collect(folder, f"-m{first}")))


def test_ci_runs_all_but_soak_tests_before_a_release(tmp_path):
    names = ("maven", "optional", "plain", "program", "smoke", "smoke_build")

    assert chosen_in_ci("tests", tmp_path) == [f"{a} {b}" for a in ("engine", "provider", "runtime") for b in names]


def test_the_gate_leaves_out_listed_files_and_what_the_new_debian_has_run(tmp_path):
    assert chosen_in_ci("gate", tmp_path) == [
        *(f"engine {name}" for name in ("maven", "optional", "program", "smoke_build")),
        *(f"provider {name}" for name in ("maven", "optional", "plain", "program", "smoke", "smoke_build")),
        "runtime smoke_build",
    ]


def test_each_path_that_waits_for_a_release_exists():
    assert [path for path in FOR_RELEASE + ONCE_IN_THE_GATE if not (ROOT / path).exists()] == []


@pytest.mark.parametrize(("options", "waits"), [((), False), (("--other-jdk",), True)])
def test_the_slowest_tests_for_both_jdks_wait_only_on_the_other_one(options, waits):
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "-m", "for_release", *options]
    ran = subprocess.run([*command, "tests/junit/test_drills.py"], cwd=ROOT, capture_output=True, text=True)

    assert ("test_drills.py::" in ran.stdout) == waits


@pytest.mark.parametrize("kept", IN_EACH_GATE)
def test_the_promises_the_verdict_and_the_tools_never_wait_for_a_release(kept):
    assert (ROOT / kept).exists()
    assert [path for path in FOR_RELEASE if path.startswith(kept) or kept.startswith(path)] == []


@pytest.mark.parametrize("choice", ["tests/jvm", "-x tests/jvm/test_heap.py", "-k heap", "--lf"])
def test_chosen_tests_run_whatever_their_suite(choice):
    assert marks_chosen_by("test", f"PYTEST_ARGS={choice}") == []


def test_other_options_keep_the_quick_suite():
    assert marks_chosen_by("test", "PYTEST_ARGS=-x --ignore tests/aws") == ["-mquick"]
