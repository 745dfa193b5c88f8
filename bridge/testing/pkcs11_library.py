"""A PKCS#11 library that is configured for the HSM of a test."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from bridge.client.configuration import default_logging
from bridge.client.installation import Installation
from bridge.client.machine_files import NO_LIBRARY, read_options
from bridge.client.tree import COMPONENTS, Component, Tree
from bridge.engine import HsmError, ReturnCode
from bridge.locate.cache import user_cache
from bridge.pkcs11.build import TREE_MODULE
from bridge.runtime import runtime_folder
from bridge.store.disk.private_files import make_folder
from bridge.system.path_checks import exists
from bridge.testing.network_access import Endpoint
from bridge.testing.temporary_folder import TemporaryFolder

_CLIENT = "client"


@contextmanager
def folder_for_programs(home: Path) -> Iterator[Path]:
    """Yield the home; or, if that is mounted noexec, a temporary folder in hsmbridge's cache.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if the cache cannot be written, or is mounted noexec too.
    """
    if _runs_programs(home):
        yield home
        return

    refusal = HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The PKCS#11 library can run neither in {home.parents[1]}, which is mounted noexec, nor in the cache. "
        "Name a writable folder that lets programs run in -Djava.io.tmpdir, TMPDIR or HSMBRIDGE_CACHE.",
    )
    try:
        cache = _cache()
        make_folder(cache)
        folder = TemporaryFolder(cache)
    except OSError:
        raise refusal from None

    with closing(folder):
        if not _runs_programs(folder.path):
            raise refusal
        yield folder.path


def _runs_programs(folder: Path) -> bool:
    sample = folder / "sample-program"
    sample.touch(0o700)
    try:
        return os.access(sample, os.X_OK)
    finally:
        sample.unlink()


def _cache() -> Path:
    """Return the folder into which the provider has unpacked this runtime, or else the user's cache."""
    runtime = runtime_folder()
    if runtime and os.access(runtime.parent, os.W_OK):
        return runtime.parent
    return user_cache()


def library_in(folder: Path) -> Path:
    """Return the path at which :func:`install_library` puts the library."""
    return folder / _CLIENT / "lib" / TREE_MODULE.name


def install_library(folder: Path, home: Path, open_endpoint: Callable[[], Endpoint]) -> Path:
    """Make a client tree in a folder, and return its PKCS#11 library, which reaches an HSM without any variable.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if this installation has no library; and as ``open_endpoint``.
        OSError: if the folder cannot be written.
    """
    if not exists(TREE_MODULE):
        raise HsmError(ReturnCode.FUNCTION_FAILED, NO_LIBRARY)

    endpoint = open_endpoint()
    _installation(folder).run()
    configure_library(folder, home, endpoint)
    return library_in(folder)


def _installation(folder: Path) -> Installation:
    return Installation(folder / _CLIENT, folder / _CLIENT, links_runtime=True)


def configure_library(folder: Path, home: Path, endpoint: Endpoint) -> None:
    """Replace the configuration of a tree that :func:`install_library` has made.

    Raises:
        OSError: if the folder cannot be written.
    """
    tree = Tree(folder / _CLIENT)
    server = {"hostname": endpoint.host, "port": endpoint.port, "enable": True}
    cluster = {"hsm_ca_file": str(endpoint.ca_file), "servers": [server]}

    for name in COMPONENTS:
        component = Component(tree, name)
        own = {**cluster, "options": read_options(home, name)}
        content = {"clusters": [{"type": "hsm1", "cluster": own}], "logging": default_logging(component)}
        _installation(folder).write_setting(component.config, json.dumps(content).encode())
