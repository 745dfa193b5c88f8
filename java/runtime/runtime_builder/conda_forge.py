"""Choose and fetch packages of conda-forge, or of the mirror that ``CONDA_FORGE_MIRROR`` names, with rattler."""

from __future__ import annotations

import asyncio
import multiprocessing
import os
import sys
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from runtime_builder.contents import BuildError
from runtime_builder.locks import Hashes
from runtime_builder.platforms import Platform

if TYPE_CHECKING:
    from rattler import RepoDataRecord

CHANNEL = "conda-forge"

_NO_PREFIX = "/nonexistent"
"""The folder that conda writes into the binaries. OpenSSL loads its configuration and modules from there, so it must
be one that no ordinary user can create."""


def name_of(file: str) -> str:
    """Return the package's name in a file's, such as ``linux-64/libzlib-1.3.2-h25fd6f3_3.conda``."""
    return file.partition("/")[2].rsplit("-", 2)[0]


def newest(specifications: Sequence[str], platform: Platform, cache: Path, constraints: Sequence[str] = ()) -> Hashes:
    """Return the newest packages that run on a platform's oldest supported system, with all that they need.

    Raises:
        BuildError: if there are none, or the channel cannot be read.
    """
    return _in_a_child(partial(_newest, specifications, platform, cache, constraints))


def install_locked(folder: Path, files: Hashes, cache: Path, prefix: str = _NO_PREFIX) -> None:
    """Install exactly these packages into a new folder. Their files name ``prefix`` as their place.

    Raises:
        BuildError: if one cannot be fetched, or has another hash.
    """
    _in_a_child(partial(_install_locked, folder, files, cache, prefix))


def unpack_locked(folder: Path, file: str, sha256: str) -> None:
    """Unpack one package into a new folder, without installing it.

    Raises:
        BuildError: if it cannot be fetched, or has another hash.
    """
    _in_a_child(partial(_unpack_locked, folder, file, sha256))


def install_newest(folder: Path, specifications: Sequence[str], cache: Path, platform: Platform) -> None:
    """Install what ``newest`` would choose. This is for programs that are not shipped, such as an old glibc.

    Raises:
        BuildError: if they cannot be fetched.
    """
    _in_a_child(partial(_install_newest, folder, specifications, cache, platform))


def _in_a_child[T](work: Callable[[], Coroutine[None, None, T]]) -> T:
    """rattler's threads can crash Python while it shuts down. A forked process ends without shutting down."""
    if sys.platform == "win32":
        raise BuildError("A runtime is built on Linux or macOS, also the one for Windows.")
    if "@" in _channel():
        raise BuildError(
            "CONDA_FORGE_MIRROR must have no login, because errors show it. Name a mirror that needs none."
        )

    with ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as child:
        return child.submit(_run, work).result()


def _run[T](work: Callable[[], Coroutine[None, None, T]]) -> T:
    try:
        return asyncio.run(work())
    except Exception as error:  # rattler's errors have no common class
        raise BuildError(
            f"Packages could not be fetched from {_channel()}: {str(error).strip()}\n"
            f"Try again, or set CONDA_FORGE_MIRROR to the address of a mirror of {CHANNEL}."
        ) from None


def _channel() -> str:
    return os.environ.get("CONDA_FORGE_MIRROR") or CHANNEL


async def _newest(specifications: Sequence[str], platform: Platform, cache: Path, constraints: Sequence[str]) -> Hashes:
    records = await _solve(specifications, platform, cache, constraints)
    return {f"{record.subdir}/{record.file_name}": record.sha256.hex() for record in records}


async def _install_locked(folder: Path, files: Hashes, cache: Path, prefix: str) -> None:
    await _install(folder, [_record(file, sha256) for file, sha256 in files.items()], cache, prefix)


async def _unpack_locked(folder: Path, file: str, sha256: str) -> None:
    from rattler import Client, package_streaming

    found, _ = await package_streaming.download_and_extract(Client(), _record(file, sha256).url, folder)
    if found.hex() != sha256:
        raise BuildError(f"The SHA-256 of {file} is {found.hex()}, and must be {sha256}.")


async def _install_newest(folder: Path, specifications: Sequence[str], cache: Path, platform: Platform) -> None:
    await _install(folder, await _solve(specifications, platform, cache, ()), cache, _NO_PREFIX)


def _record(file: str, sha256: str) -> RepoDataRecord:
    """Describe a locked file to rattler, which checks the hash of its download."""
    import rattler

    subdir, _, file_name = file.partition("/")
    name, version, build = file_name.removesuffix(".conda").removesuffix(".tar.bz2").rsplit("-", 2)
    package = rattler.PackageRecord(name, version, rattler.BuildString(build), 0, subdir, sha256=bytes.fromhex(sha256))
    channel = rattler.Channel(_channel()).base_url
    return rattler.RepoDataRecord(package, file_name, f"{channel}{file}", channel)


async def _solve(
    specifications: Sequence[str], platform: Platform, cache: Path, constraints: Sequence[str]
) -> list[RepoDataRecord]:
    import rattler

    # Choose packages for the oldest system that is supported, and not for this one.
    system = platform.oldest_system()
    if not platform.is_windows:
        system["unix"] = "0"
    if platform.is_linux:
        system["linux"] = "0"
    virtual_packages = [
        rattler.GenericVirtualPackage(
            rattler.PackageName(f"__{name}"), rattler.Version(version), rattler.BuildString("0")
        )
        for name, version in system.items()
    ]

    records = await rattler.solve(
        [_channel()],
        specifications,
        gateway=rattler.Gateway(cache_dir=cache / "index"),
        platforms=[platform.conda, "noarch"],
        virtual_packages=virtual_packages,
        constraints=constraints,
    )
    return list(records)


async def _install(folder: Path, records: list[RepoDataRecord], cache: Path, prefix: str) -> None:
    import rattler

    # No platform is named: for macOS, rattler would run Apple's codesign. mach_o.py renews the signatures instead.
    await rattler.install(
        records,
        folder,
        cache_dir=cache / "packages",
        alternative_target_prefix=prefix,
        execute_link_scripts=False,
        show_progress=False,
    )
