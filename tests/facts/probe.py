"""Run the probe, which has the checks of Java and compares the classes."""

from __future__ import annotations

import json
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from bridge.jvm import find_jdk, probe_path
from facts.worker import NOT_REMOVED, NotStarted
from support.short_lived import QUICK_START

_LIBRARIES = "/opt/cloudhsm/lib"  # AWS's guide names it for the native part of its jar


def run_probe(jar: str, options: Sequence[str], environment: Mapping[str, str], left: list[str]) -> dict[str, Any]:
    """Return the probe's result, and add to ``left`` what it could not remove; raises NotStarted."""
    with tempfile.TemporaryDirectory(prefix="facts-") as folder:
        result = Path(folder, "result.json")
        errors = Path(folder, "errors")
        java = [str(find_jdk() / "bin/java"), *QUICK_START, f"-Djava.library.path={_LIBRARIES}"]
        command = [*java, "-jar", str(probe_path()), "--jar", jar, "--out", str(result), "--yes", *options]
        with errors.open("wb") as file:
            process = subprocess.Popen(command, env=dict(environment), stdout=subprocess.DEVNULL, stderr=file)

        try:
            process.wait()
        finally:
            process.terminate()  # after Ctrl-C; it removes its keys first
            process.wait()
            lines = errors.read_text(encoding="utf-8", errors="replace").splitlines()
            left += [line for line in lines if line.startswith(NOT_REMOVED)]

        if not result.exists():
            raise NotStarted(" ".join(lines))
        content: dict[str, Any] = json.loads(result.read_text(encoding="utf-8"))
        return content
