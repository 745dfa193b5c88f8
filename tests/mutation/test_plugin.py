"""The plugin lists exactly the mistakes that a weak test lets through."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.programs

LOCKOUT = """
def checked(function):
    return lambda *arguments: function(*arguments)

@checked
def is_locked(failures, limit):
    return failures >= limit
"""


def mutate(folder, claim):
    (folder / "lockout.py").write_text(LOCKOUT)
    (folder / "test_lockout.py").write_text(f"from lockout import is_locked\ndef test_it(): assert {claim}\n")
    environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "mutation.plugin", "--mutate=lockout.py"]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True).stdout


def test_mutant_survives_a_test_that_misses_the_limit(tmp_path):
    output = mutate(tmp_path, "is_locked(6, 5)")
    assert "survived: lockout.py:7: failures >= limit  ->  failures > limit" in output
    assert "1 mutants killed, 1 survived" in output


def test_no_mutant_survives_a_test_at_the_limit(tmp_path):
    assert "2 mutants killed, 0 survived" in mutate(tmp_path, "is_locked(5, 5)")


def test_failing_test_does_not_count_as_a_killer(tmp_path):
    output = mutate(tmp_path, "is_locked(4, 5)")
    assert "test_it fails without a mutant" in output
    assert "killed" not in output
