"""Remove what hsmbridge never uses."""

from __future__ import annotations

import runpy
import shutil
from collections.abc import Iterable
from pathlib import Path

from bridge.runtime.contents import PYTHON, SITE_PACKAGES, STANDARD_LIBRARY, is_library

_UNUSED_IN_STANDARD_LIBRARY = (
    "**/__pycache__",
    "*.orig",
    "__phello__",
    "_pydecimal.py",
    "_pyrepl",
    "_sysconfigdata_*_conda*",
    "config-*",
    "curses",
    "dbm",
    "doctest.py",
    "ensurepip",
    "idlelib",
    "pdb.py",
    "pydoc*",
    "test",
    "tkinter",
    "turtle*",
    "unittest",
    "venv",
    "xmlrpc",
    "lib-dynload/*test*",
    "lib-dynload/_curses*",
    "lib-dynload/_interp*",
    "lib-dynload/_tkinter*",
    "lib-dynload/readline*",
    "lib-dynload/xx*",
)
_UNUSED_IN_SITE_PACKAGES = (
    "**/*.c",
    "**/*.pxd",
    "**/*.pxi",
    "**/*.pyi",
    "**/*.pyx",
    "*.dist-info/RECORD",
    "*.dist-info/direct_url.json",
    "Cryptodome/SelfTest",
    "bin",
    "botocore/data/*/*/examples-1.json",
    "bridge/runtime/[!_]*",
    "pyasn1_modules/rfc[!25]*",
)


def trim(runtime: Path) -> None:
    """Leave one program, the shared libraries and the modules in use. ``libraries`` chooses among the libraries."""
    served = list(runpy.run_path(str(runtime / SITE_PACKAGES / "bridge/aws/core/names.py"))["SERVICES"])
    _trim_models(runtime / SITE_PACKAGES / "botocore/data", served)

    (runtime / PYTHON).resolve().replace(runtime / PYTHON)
    _remove(path for path in runtime.iterdir() if path.name not in ("bin", "lib"))
    _remove(path for path in (runtime / "bin").iterdir() if path != runtime / PYTHON)
    _remove(path for path in (runtime / "lib").iterdir() if path != runtime / STANDARD_LIBRARY and not is_library(path))

    for pattern in _UNUSED_IN_STANDARD_LIBRARY:
        _remove((runtime / STANDARD_LIBRARY).glob(pattern))
    for pattern in _UNUSED_IN_SITE_PACKAGES:
        _remove((runtime / SITE_PACKAGES).glob(pattern))


def _trim_models(models: Path, served: list[str]) -> None:
    """Keep the newest model of each service that is served; botocore has 400 services."""
    for service in [path for path in models.iterdir() if path.is_dir()]:
        if service.name in served:
            older_models = sorted(service.iterdir())[:-1]
            _remove(older_models)
        else:
            _remove([service])


def _remove(paths: Iterable[Path]) -> None:
    for path in list(paths):
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink()
