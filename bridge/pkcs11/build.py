"""Compile the native module. The build hook loads this file before any dependency is installed."""

from __future__ import annotations

import os
import runpy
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
_LOCATE = _HERE.parent / "locate"

_OPTIONS = (
    *("-std=c11", "-O2", "-fPIC", "-fvisibility=hidden", "-D_DEFAULT_SOURCE"),
    *("-Wall", "-Wextra", "-Wpedantic", "-Wconversion"),
)


class BuildError(Exception):
    """The module cannot be built."""


def compiler() -> list[str] | None:
    """Return the C compiler's command, from ``$CC`` or else ``cc``; None if it is not installed."""
    command = shlex.split(os.environ.get("CC", "")) or ["cc"]
    return command if shutil.which(command[0]) else None


def rule_macros() -> list[str]:
    """Return the compiler options that define the rules for finding the HSM; a list becomes several strings."""
    rules = runpy.run_path(str(_LOCATE / "rules.py"))["RULES"]
    strings = {
        name: '", "'.join(rules[name].split(", ")) for name in rules if name.startswith(("home.", "file.", "daemon."))
    }
    return [f'-DRULE_{name.upper().replace(".", "_")}="{value}"' for name, value in strings.items()]


def is_current() -> bool:
    """Return whether the module exists and is as new as its sources."""
    files = [*_SOURCES.iterdir(), *HEADERS.iterdir(), _LOCATE / "which_hsm_and_config_keys.properties", Path(__file__)]
    return MODULE.exists() and MODULE.stat().st_mtime >= max(file.stat().st_mtime for file in files)


def build(*, strict: bool = False) -> Path:
    """Compile the module unless it is up to date, and return its path; raises BuildError.

    ``strict`` turns warnings into errors. It is not for users, whose newer compiler may warn about more.
    """
    if is_current() and not strict:
        return MODULE
    if (command := compiler()) is None:
        raise BuildError("There is no C compiler: install one (gcc or clang), or name it with CC.")
    sources = sorted(map(str, _SOURCES.glob("*.c")))
    with tempfile.TemporaryDirectory(dir=_HERE, prefix=".build-") as folder:
        output = Path(folder) / MODULE.name
        command += rule_macros()
        command += [*_OPTIONS, *(["-Werror"] if strict else []), f"-I{HEADERS}", "-shared", "-pthread", *sources]
        run = subprocess.run([*command, "-o", str(output)], capture_output=True, text=True, check=False)
        if run.returncode != 0:
            raise BuildError(f"The C compiler failed:\n{run.stderr}".rstrip())
        output.replace(MODULE)
    return MODULE


if __name__ == "__main__":
    try:
        build(strict="--strict" in sys.argv)
    except BuildError as error:
        sys.exit(str(error))
