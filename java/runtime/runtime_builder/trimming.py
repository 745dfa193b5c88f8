"""Remove what hsmbridge never uses."""

from __future__ import annotations

import ast
import gzip
import json
import runpy
import shutil
from collections.abc import Iterable
from pathlib import Path

from runtime_builder.contents import POSIX, WINDOWS, is_library
from runtime_builder.platforms import Platform

_UNUSED_IN_STANDARD_LIBRARY = (
    "**/__pycache__",
    "*.orig",
    "__phello__",
    "_pydatetime.py",
    "_pydecimal.py",
    "_pyio.py",
    "_pyrepl",
    "_sysconfigdata_*_conda*",
    "bdb.py",
    "bz2.py",
    "config-*",
    "curses",
    "dbm",
    "doctest.py",
    "ensurepip",
    "idlelib",
    "imaplib.py",
    "lzma.py",
    "mailbox.py",
    "pdb.py",
    "pickletools.py",
    "poplib.py",
    "pydoc*",
    "smtplib.py",
    "test",
    "tkinter",
    "turtle*",
    "unittest",
    "venv",
    "xmlrpc",
)
_UNUSED_EXTENSIONS = (
    "*.ico",
    "*test*",
    "_bz2*",
    "_curses*",
    "_interp*",
    "_lzma*",
    "_tkinter*",
    "_zstd*",
    "instrumented",  # conda-forge's build for Windows leaves copies for its profiler
    "readline*",
    "winsound*",
    "xx*",
)
_UNUSED_IN_SITE_PACKAGES = (
    "**/*.c",
    "**/*.pxd",
    "**/*.pxi",
    "**/*.pyi",
    "**/*.pyx",
    "*.dist-info/RECORD",
    "*.dist-info/direct_url.json",
    "*.dist-info/sboms",
    "Cryptodome/SelfTest",
    "bin",
    "botocore/data/*/*/examples-1.json",
    "tests",  # pyjks installs its own
)
_USED_BY_PYJKS = ("__init__", "rfc2251", "rfc2459", "rfc5208")
_UNUSED_IN_PYWIN32 = ("PyWin32.chm", "adodbapi", "isapi", "pythoncom.py", "pythonwin", "win32com", "win32comext")
_CORE_OF_PYWIN32 = ("_win32sysloader", "pywin32_bootstrap", "pywintypes", "win32api", "win32timezone")
"""What pywin32 loads by itself. Its C code imports win32timezone when it returns a time."""


def trim(runtime: Path, target: Platform) -> None:
    """Leave one program, the shared libraries and the modules in use. ``libraries`` chooses among the libraries."""
    layout = target.layout
    site_packages = runtime / layout.site_packages
    served = list(runpy.run_path(str(site_packages / "bridge/aws/core/names.py"))["SERVICES"])
    _trim_models(site_packages / "botocore/data", served)
    _remove(path for path in site_packages.glob("pyasn1_modules/*") if path.stem not in _USED_BY_PYJKS)

    if target.is_windows:
        _trim_windows_folders(runtime)
        trim_pywin32(site_packages)
    else:
        _trim_posix_folders(runtime)

    for folder, patterns in (
        (runtime / layout.standard_library, _UNUSED_IN_STANDARD_LIBRARY),
        (runtime / layout.extensions, _UNUSED_EXTENSIONS),
        (site_packages, _UNUSED_IN_SITE_PACKAGES),
    ):
        for pattern in patterns:
            _remove(folder.glob(pattern))


def trim_pywin32(site_packages: Path) -> None:
    """Keep only those modules of pywin32 that ``bridge.system`` imports."""
    used = set(_CORE_OF_PYWIN32)
    for source in site_packages.glob("bridge/system/**/*.py"):
        for node in ast.walk(ast.parse(source.read_bytes())):
            if isinstance(node, ast.Import):
                used.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.module:
                used.add(node.module)

    _remove(path for path in site_packages.iterdir() if path.name in _UNUSED_IN_PYWIN32)
    _remove(path for path in site_packages.glob("win32/*") if path.stem not in used and path.name != "lib")
    _remove(path for path in site_packages.glob("win32/lib/*") if path.stem not in used)


def _trim_posix_folders(runtime: Path) -> None:
    python = runtime / POSIX.python
    standard_library = runtime / POSIX.standard_library

    python.resolve().replace(python)
    _remove(path for path in runtime.iterdir() if path.name not in ("bin", "lib"))
    _remove(path for path in (runtime / "bin").iterdir() if path != python)
    _remove(path for path in (runtime / "lib").iterdir() if path != standard_library and not is_library(path))


def _trim_windows_folders(runtime: Path) -> None:
    """Also move pywin32's DLLs beside python.exe, where the others are."""
    of_pywin32 = runtime / WINDOWS.site_packages / "pywin32_system32"
    for library in list(of_pywin32.glob("*.dll")):
        library.replace(runtime / library.name)

    kept = [runtime / part for part in (WINDOWS.python, WINDOWS.standard_library, WINDOWS.extensions)]
    _remove([of_pywin32])
    _remove(path for path in runtime.iterdir() if path not in kept and not is_library(path))


def _trim_models(models: Path, served: list[str]) -> None:
    """Keep the newest model of each service that is served; botocore has 400 services."""
    for service in [path for path in models.iterdir() if path.is_dir()]:
        if service.name in served:
            older_models = sorted(service.iterdir())[:-1]
            _remove(older_models)
        else:
            _remove([service])

    for packed in list(models.glob("*/*/service-2.json.gz")):
        model = json.loads(gzip.decompress(packed.read_bytes()), object_hook=_without_documentation)
        packed.with_suffix("").write_text(json.dumps(model, separators=(",", ":")), encoding="utf-8")
        packed.unlink()


def _without_documentation(part: dict[str, object]) -> dict[str, object]:
    """A shape's member may have that name too, but it is no text."""
    return {name: value for name, value in part.items() if name != "documentation" or not isinstance(value, str)}


def _remove(paths: Iterable[Path]) -> None:
    for path in list(paths):
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink()
