"""The runtime: one folder with a Python and hsmbridge, which runs wherever it is copied."""

import sys
from pathlib import Path

from bridge.system.path_checks import is_file

MARKER = "hsmbridge-runtime.json"
"""The file at the top of a runtime. Two runtimes are the same build if their markers are equal."""


def runtime_folder() -> Path | None:
    """Return the runtime that runs this process; None if it is another Python."""
    prefix = Path(sys.prefix)
    if is_file(prefix / MARKER):
        return prefix
    return None


def own_command(module: str = "bridge.cli") -> list[str]:
    """Return the command that runs hsmbridge once more. If this Python ignores the user's variables, so does that."""
    options = []
    if sys.flags.isolated:
        options.append("-I")
    if "utf8" in sys._xoptions:  # as in the runtime for Windows
        options += ["-X", f"utf8={sys.flags.utf8_mode}"]
    return [sys.executable, *options, "-m", module]
