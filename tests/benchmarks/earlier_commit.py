"""An earlier commit as the peer of any task.

It has its own Python packages, jars, module and runtime, which stay in build/earlier. Parts of different releases
refuse each other, so a task must take every program from ``setup.installation``. Most homes are made by this checkout,
so the commit must be able to open them.
"""

import os
import shutil
import subprocess
import sys
from functools import partial

from benchmarks.installation import Installation
from benchmarks.tasks import Setup, Task
from bridge.engine import HsmError, ReturnCode
from bridge.speed.measured_hsm import run_program
from bridge.speed.turns import Turn
from support.paths import ROOT


def install(commit: str) -> Installation:
    """Check a commit out and build it, unless that is done."""
    if not shutil.which("git"):
        raise HsmError(ReturnCode.FUNCTION_FAILED, "git is missing: install it with `sudo apt-get install git`.")

    name = run_program(["git", "-C", ROOT, "rev-parse", "--verify", "--short=12", f"{commit}^{{commit}}"], os.environ)
    folder = ROOT / "build/earlier" / name.strip()
    python = folder / ".venv/bin/python"
    finished = folder / ".venv/.installed"

    if not finished.exists():
        print(f"Building {commit} in {folder.relative_to(ROOT)}", flush=True)
        folder.mkdir(parents=True, exist_ok=True)
        run = partial(subprocess.run, cwd=folder, check=True)
        run(["tar", "-x"], input=subprocess.check_output(["git", "archive", commit], cwd=ROOT))
        run([sys.executable, "-m", "venv", ".venv"])
        run([python, "-m", "pip", "install", "--quiet", "-c", "constraints.txt", "-e", ".[aws]", "pytest", "boto3"])
        run([python, "java/build_jar.py"])
        run([python, "-m", "compileall", "-q", "bridge"])
        finished.touch()
    return Installation(python, folder / "bridge")


def _setup_of(setup: Setup, installation: Installation) -> Setup:
    return setup.enter_context(Setup(setup.seconds, installation))


def _prepare(setup: Setup, task: Task, installation: Installation) -> Turn:
    return task.turn(setup.once(_setup_of, installation))


def done_by(installation: Installation, name: str, task: Task) -> Task:
    """Return a task as another installation does it."""
    return Task(name, _prepare, (task, installation))
