"""What the steps of the build share: the runtime's layout, its packages, and the error."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
SBOM = "sbom.cdx.json"

PYTHON_VERSION = "3.14"
"""The newest that we can lock from conda-forge for all five platforms. It is the oldest that hsmbridge supports."""

OLDEST_GLIBC = (2, 17)
OLDEST_MACOS = (11, 0)
OLDEST_WINDOWS = (10, 0)


@dataclass(frozen=True)
class Layout:
    """Where a runtime has its parts, relative to its top.

    Attributes:
        libraries: the folder in which the system looks for the shared libraries of Python and its extensions.
        extensions: the folder of the standard library's compiled modules.
    """

    python: Path
    libraries: Path
    standard_library: Path
    extensions: Path

    @property
    def site_packages(self) -> Path:
        """The folder of hsmbridge and of what it needs."""
        return self.standard_library / "site-packages"

    @property
    def own_package(self) -> Path:
        """The folder of hsmbridge."""
        return self.site_packages / "bridge"


POSIX = Layout(
    python=Path("bin/python3"),
    libraries=Path("lib"),
    standard_library=Path(f"lib/python{PYTHON_VERSION}"),
    extensions=Path(f"lib/python{PYTHON_VERSION}/lib-dynload"),
)
WINDOWS = Layout(python=Path("python.exe"), libraries=Path(), standard_library=Path("Lib"), extensions=Path("DLLs"))


class BuildError(Exception):
    """The runtime cannot be built, or would not run everywhere."""


@dataclass(frozen=True, order=True)
class Embedded:
    """A library that is compiled into a package. Its version is empty if the package does not tell it."""

    name: str
    version: str
    licence: str
    purl: str


@dataclass(frozen=True)
class Package:
    """Something that was installed into the runtime.

    Attributes:
        origin: ``conda-forge`` or ``wheel``.
        licence: its name, as the package gives it.
        licence_files: the texts; they may be outside the runtime.
        files: what the package installed. Most of it may be removed later.
        purl: its package URL, by which scanners know it.
        sha256: the hash of its download; None for hsmbridge itself.
        embedded_licence_files: the texts for ``embedded``, by the names that they get.
    """

    name: str
    version: str
    origin: str
    licence: str
    licence_files: tuple[Path, ...]
    files: tuple[Path, ...]
    purl: str
    sha256: str | None = None
    embedded: tuple[Embedded, ...] = ()
    embedded_licence_files: Mapping[str, Path] = field(default_factory=dict)


@dataclass(frozen=True)
class Tools:
    """The programs of this machine that build for a platform, whose own programs may not run here.

    Attributes:
        python: has the runtime's version, so that it writes the same bytecode.
        objdump: reads the platform's ELF files; for other systems it does not exist.
        strip: likewise.
    """

    python: Path
    objdump: Path
    strip: Path


@dataclass(frozen=True)
class Needs:
    """What a binary asks of the dynamic linker, beyond what the oldest supported system has.

    Attributes:
        libraries: the names of those that are not part of the system.
        newer_system: the versions that it needs, such as ``GLIBC_2.34`` or ``macOS 13.0``.
        outer_folders: where it looks for libraries, other than relative to itself.
    """

    libraries: frozenset[str]
    newer_system: frozenset[str]
    outer_folders: tuple[str, ...]


def dotted(version: tuple[int, ...]) -> str:
    """Return a version as text, such as ``2.17``."""
    return ".".join(map(str, version))


def is_library(path: Path) -> bool:
    """Return whether the name is that of a shared library or of an extension of Python."""
    return ".so" in path.suffixes or path.suffix in (".dylib", ".dll", ".pyd")


def regular_files(folder: Path) -> list[Path]:
    """Return all files below a folder in a fixed order, without links."""
    return sorted(path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())


def run(*command: str | Path, folder: Path | None = None) -> str:
    """Run a program and return its output.

    Raises:
        BuildError: if it is missing or fails.
    """
    try:
        ran = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        raise BuildError(f"{command[0]} is not installed.") from None
    if ran.returncode != 0:
        raise BuildError(f"{command[0]} failed:\n{ran.stdout}{ran.stderr}".rstrip())
    return ran.stdout
