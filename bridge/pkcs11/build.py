"""Compiles the module that C programs load, when the package is built or later; needs a C compiler and nothing else.

The build hook loads this file by its path, before the package's dependencies are there.
"""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

_HERE = Path(__file__).resolve().parent
MODULE = _HERE / "libhsmbridge_pkcs11.so"
HEADERS = _HERE / "include"
_SOURCES = _HERE / "native"

_OPTIONS = (
    *("-std=c11", "-O2", "-fPIC", "-fvisibility=hidden", "-D_DEFAULT_SOURCE"),
    *("-Wall", "-Wextra", "-Wpedantic", "-Wconversion"),
)


class BuildError(Exception):
    """The module cannot be made; the message says why and what to do."""


def compiler() -> list[str] | None:
    """Return the command of the C compiler: that of ``$CC``, or ``cc``; None if there is none."""
    command = shlex.split(os.environ.get("CC", "")) or ["cc"]
    return command if shutil.which(command[0]) else None


def is_current() -> bool:
    """Tell whether the module is there, and as new as its sources."""
    files = [*_SOURCES.iterdir(), *HEADERS.iterdir(), Path(__file__)]
    return MODULE.exists() and MODULE.stat().st_mtime >= max(file.stat().st_mtime for file in files)


def build(*, strict: bool = False) -> Path:
    """Compile the module, unless it is up to date, and return its path.

    ``strict`` makes errors of warnings; it is not for users, because a newer compiler may warn of more. Raises
    BuildError if there is no compiler, or it fails.
    """
    if is_current() and not strict:
        return MODULE
    command = compiler()
    if command is None:
        raise BuildError("There is no C compiler: install one (gcc or clang), or name it with CC.")
    sources = sorted(map(str, _SOURCES.glob("*.c")))
    with tempfile.TemporaryDirectory(dir=_HERE, prefix=".build-") as folder:
        made = Path(folder) / MODULE.name
        options = [*_OPTIONS, *(["-Werror"] if strict else []), f"-I{HEADERS}", "-shared", "-pthread"]
        run = subprocess.run(
            [*command, *options, *sources, "-o", str(made)], capture_output=True, text=True, check=False
        )
        if run.returncode != 0:
            raise BuildError(f"The C compiler failed:\n{run.stderr}".rstrip())
        made.replace(MODULE)
    return MODULE


if __name__ == "__main__":
    try:
        build(strict="--strict" in sys.argv)
    except BuildError as error:
        sys.exit(str(error))
