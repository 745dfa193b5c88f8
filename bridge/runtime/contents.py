"""What the steps of the build share: the runtime's layout, its packages, and the error."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass
from pathlib import Path

PYTHON_VERSION = "3.13"
OLDEST_GLIBC = (2, 28)

PYTHON = Path("bin/python3")
STANDARD_LIBRARY = Path(f"lib/python{PYTHON_VERSION}")
SITE_PACKAGES = STANDARD_LIBRARY / "site-packages"


class BuildError(Exception):
    """The runtime cannot be built, or would not run everywhere."""


@dataclass(frozen=True)
class Package:
    """Something that was installed into the runtime.

    Attributes:
        origin: ``conda-forge`` or ``wheel``.
        licence: its name, as the package gives it.
        licence_files: the texts; they may be outside the runtime.
        files: what the package installed. Most of it may be removed later.
    """

    name: str
    version: str
    origin: str
    licence: str
    licence_files: tuple[Path, ...]
    files: tuple[Path, ...]


def regular_files(folder: Path) -> list[Path]:
    """Return all files below a folder in a fixed order, without links."""
    return sorted(path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())


def run(*command: str | Path) -> str:
    """Run a program and return its output; raises BuildError if it is missing or fails."""
    try:
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        raise BuildError(f"{command[0]} is not installed.") from None
    if ran.returncode != 0:
        raise BuildError(f"{command[0]} failed:\n{ran.stdout}{ran.stderr}".rstrip())
    return ran.stdout
