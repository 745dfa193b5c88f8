"""Run a user's tests with pytest."""

import subprocess
import sys
from pathlib import Path

from support.machine import Machine


def run(
    machine: Machine,
    folder: Path,
    tests: str,
    *options: str,
    python: str | Path = sys.executable,
    exit_code: int | None = None,
) -> str:
    """Run tests and return pytest's output. They must leave nothing in the temporary folder."""
    (folder / "test_it.py").write_text(tests)
    # Hypothesis takes half a second to load.
    quiet = ["-p", "no:cacheprovider", "-p", "no:hypothesispytest"]
    command = [python, "-m", "pytest", *quiet, f"--basetemp={folder / 'pytest'}", *options]
    ran = subprocess.run(command, cwd=folder, env=machine.environment, capture_output=True, text=True)
    assert ran.stderr == ""
    assert exit_code in (None, ran.returncode), ran.stdout
    assert list(machine.temporary.iterdir()) == []
    return ran.stdout
