"""Compile the module and a tree's libraries. The build hook loads this file before any dependency is installed."""

from __future__ import annotations

import os
import runpy
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

_HERE = Path(__file__).resolve().parent
MODULE = _HERE / "libhsmbridge_pkcs11.so"
TREE_MODULE = _HERE / "libcloudhsm_pkcs11.so"
ENGINE = _HERE / "libcloudhsm_openssl_engine.so"
HEADERS = _HERE / "include"
_SOURCES = _HERE / "native"
_FOR_HOMES = ("daemon.c", "local.c")
_LOCATE = _HERE.parent / "locate"
_VERSION = _HERE.parent / "__init__.py"

STANDARD = "-std=c2x"
"""C23, in the spelling that GCC 13 of GitHub's Ubuntu 24.04 knows too."""

_OPTIONS = (
    STANDARD,
    "-O2",
    "-fPIC",
    "-fvisibility=hidden",
    "-D_DEFAULT_SOURCE",
    "-Wall",
    "-Wextra",
    "-Wpedantic",
    "-Wconversion",
)


class _Library(NamedTuple):
    """A library. Those of a tree have a component, and their folders of sources replace ``_FOR_HOMES``."""

    path: Path
    component: str | None = None
    folders: tuple[str, ...] = ()


_LIBRARIES = (
    _Library(MODULE),
    _Library(TREE_MODULE, "pkcs11", ("tree",)),
    _Library(ENGINE, "dyn", ("tree", "engine")),
)


class BuildError(Exception):
    """The module cannot be built."""


def compiler() -> list[str] | None:
    """Return the C compiler's command, from ``$CC`` or else ``cc``; None if none can build the libraries."""
    if sys.platform == "win32":  # it may have MinGW's compiler, but lacks the POSIX calls of the libraries
        return None

    command = shlex.split(os.environ.get("CC", "")) or ["cc"]
    if not shutil.which(command[0]):
        return None
    return command


def rule_macros() -> list[str]:
    """Return the compiler options that define the release and the rules; a list becomes several strings."""
    rules = runpy.run_path(str(_LOCATE / "rules.py"))["RULES"]
    version = runpy.run_path(str(_VERSION))["__version__"]
    protocol = rules["release.protocol"]

    options = [f"-DPROTOCOL={protocol}", f'-DRELEASE="{rules["release.name"] % (version, protocol)}"']
    for name, value in rules.items():
        macro = name.upper().replace(".", "_")
        if name.startswith("release."):
            options.append(f'-DRULE_{macro}="{value}"')
        elif name.startswith(("home.", "file.", "daemon.", "run.", "tree.")):
            strings = ", ".join(f'"{item}"' for item in value.split(", "))
            options.append(f"-DRULE_{macro}={strings}")
    return options


def is_current() -> bool:
    """Return whether all libraries exist and are as new as their sources."""
    files = [*_SOURCES.rglob("*"), *HEADERS.iterdir(), _LOCATE / "rules.properties", _VERSION, Path(__file__)]
    newest = max(file.stat().st_mtime for file in files)
    return all(library.path.exists() and library.path.stat().st_mtime >= newest for library in _LIBRARIES)


def build(*, strict: bool = False) -> Path:
    """Compile the libraries unless they are up to date, and return the module's path.

    Args:
        strict: always compile, with warnings as errors. It is not for users, whose newer compiler may warn about more.

    Raises:
        BuildError: if there is no C compiler, or it fails.
    """
    if is_current() and not strict:
        return MODULE

    if (command := compiler()) is None:
        raise BuildError("There is no C compiler: install one (gcc or clang), or name it with CC.")
    command += [*rule_macros(), *_OPTIONS, f"-I{HEADERS}", "-shared", "-pthread"]
    if strict:
        command.append("-Werror")

    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda library: _compile(command, library), _LIBRARIES))
    return MODULE


def _compile(command: list[str], library: _Library) -> None:
    sources = [file for folder in (".", *library.folders) for file in sorted((_SOURCES / folder).glob("*.c"))]
    options = []
    if library.component:
        sources = [file for file in sources if file.name not in _FOR_HOMES]
        options.append(f'-DCOMPONENT="{library.component}"')
    if library.path == ENGINE:
        options.append("-DHIDE_CRYPTOKI")
    if sysconfig.get_platform().startswith("macosx"):
        # Otherwise the library names the temporary folder, and differs in each build.
        options.append(f"-Wl,-install_name,@rpath/{library.path.name}")

    with tempfile.TemporaryDirectory(dir=_HERE, prefix=".build-") as folder:
        output = Path(folder) / library.path.name
        # Before glibc 2.34, dladdr and dlopen have a library of their own.
        arguments = [*options, *map(str, sources), "-ldl", "-o", str(output)]
        run = subprocess.run([*command, *arguments], capture_output=True, text=True, check=False)
        if run.returncode != 0:
            raise BuildError(f"The C compiler failed:\n{run.stderr}".rstrip())
        output.replace(library.path)


if __name__ == "__main__":
    try:
        build(strict="--strict" in sys.argv)
    except BuildError as error:
        sys.exit(str(error))
