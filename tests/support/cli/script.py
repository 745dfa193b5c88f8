"""Run a user's shell script."""

import os
import subprocess
import sys
from pathlib import Path

from bridge.jvm import find_jdk
from support.cli.command import clean_environment


def typed(home: Path, script: str) -> str:
    """Return the output of a script that must succeed. It has hsmbridge and the JDK on its PATH, and no login."""
    path = f"{Path(sys.executable).parent}:{find_jdk()}/bin:{os.environ['PATH']}"
    environment = clean_environment(home, {"PATH": path, "TMPDIR": str(home.parent)})
    ran = subprocess.run(["sh", "-ec", script], env=environment, input="", capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout
