"""Run the conformance checks in a process of their own."""

import os
from pathlib import Path

from support import forking
from support.paths import TESTS
from support.waiting import PATIENCE

RUN = TESTS / "facts/run.py"


def run(folder: Path, *options: str | Path, code: int = 0, **environment: str) -> str:
    """Run facts, and return the runner's output with its report."""
    report = folder / "facts.md"
    ran = forking.run(
        [*map(str, (RUN, "--out", report, *options))], {**os.environ, **environment}, timeout=5 * PATIENCE
    )
    assert ran.returncode == code, ran.stdout + ran.stderr
    return ran.stdout + ran.stderr + (report.read_text(encoding="utf-8") if report.exists() else "")
