"""Install conda-forge's CPython, which is built for an old glibc and finds its libraries beside itself."""

from __future__ import annotations

import asyncio
import json
import multiprocessing
import sys
from dataclasses import replace
from pathlib import Path

from bridge.runtime.contents import OLDEST_GLIBC, PYTHON_VERSION, BuildError, Package, regular_files

CHANNEL = "conda-forge"

_COMPILED_PREFIX = "/nonexistent"
"""The folder that conda writes into the binaries. OpenSSL loads its configuration and modules from there, so it must
be one that no ordinary user can create."""


def install_interpreter(runtime: Path, cache: Path) -> list[Package]:
    """Install Python and all that it depends on into a new folder; the packages' licences stay in ``cache``."""
    # rattler's threads can crash Python while it shuts down. A forked process ends without shutting down.
    child = multiprocessing.get_context("fork").Process(target=_fetch, args=(runtime, cache))
    child.start()
    child.join()
    if child.exitcode != 0:
        raise BuildError(f"Python {PYTHON_VERSION} could not be fetched from {CHANNEL}.")

    packages = {each.name: each for each in (_read(record, runtime) for record in runtime.glob("conda-meta/*.json"))}
    # libgcc has only its exception to the GPL. readline has the text of that licence.
    libgcc = packages["libgcc"]
    packages["libgcc"] = replace(libgcc, licence_files=libgcc.licence_files + packages["readline"].licence_files)
    return list(packages.values())


def _fetch(runtime: Path, cache: Path) -> None:
    try:
        asyncio.run(_solve_and_install(runtime, cache))
    except Exception as error:  # rattler's errors have no common class
        sys.exit(f"{type(error).__name__}: {error}")


async def _solve_and_install(runtime: Path, cache: Path) -> None:
    import rattler

    # Choose packages for the oldest system that is supported, and not for this one.
    system = {"__unix": "0", "__linux": "0", "__glibc": ".".join(map(str, OLDEST_GLIBC))}
    virtual_packages = [
        rattler.GenericVirtualPackage(rattler.PackageName(name), rattler.Version(version), rattler.BuildString("0"))
        for name, version in system.items()
    ]
    records = await rattler.solve(
        [CHANNEL],
        [f"python {PYTHON_VERSION}.* *_cp{PYTHON_VERSION.replace('.', '')}"],  # not the build without a GIL
        gateway=rattler.Gateway(cache_dir=cache / "index"),
        virtual_packages=virtual_packages,
    )
    await rattler.install(
        records,
        runtime,
        cache_dir=cache / "packages",
        alternative_target_prefix=_COMPILED_PREFIX,
        execute_link_scripts=False,
        show_progress=False,
    )


def _read(record_file: Path, runtime: Path) -> Package:
    record = json.loads(record_file.read_text(encoding="utf-8"))
    unpacked = Path(record["extracted_package_dir"])
    return Package(
        name=record["name"],
        version=f"{record['version']} {record['build']}",
        origin=CHANNEL,
        licence=record["license"],
        licence_files=(*regular_files(unpacked / "info/licenses"), *regular_files(unpacked / "share/licenses")),
        files=tuple(runtime / name for name in record["files"]),
    )
