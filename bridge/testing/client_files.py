"""The files with which an application reaches the HSM of a test."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import ExitStack, closing
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from bridge.client.machine_files import LEFT_OUT, Files, certificate_files, library_files
from bridge.installation import require_unix
from bridge.properties.settings import Properties
from bridge.system import IS_UNIX
from bridge.twin.chosen_paths import ChosenPaths

if TYPE_CHECKING:
    from bridge.testing.network_access import Endpoint


def _has_library() -> bool:
    from bridge.pkcs11.build import TREE_MODULE

    return IS_UNIX and TREE_MODULE.exists()


def library_note(properties: Properties) -> str:
    """Return why the machine's files lack the library, for a test that fails; empty if nothing is missing."""
    if not properties.wants_files or _has_library():
        return ""
    return f"If this test uses PKCS#11, it cannot pass here. {LEFT_OUT}"


class ClientFiles:
    """Makes the files on demand. Closing removes those that lie outside the home."""

    def __init__(self, home: Path, open_endpoint: Callable[[], Endpoint]) -> None:
        self._home = home
        self._open_endpoint = open_endpoint
        self._outside = ExitStack()

    @cached_property
    def library(self) -> Path:
        """A PKCS#11 library that reaches the HSM; see :func:`install_library` for errors."""
        require_unix()
        from bridge.testing.pkcs11_library import folder_for_programs, install_library

        folder = self._outside.enter_context(folder_for_programs(self._home))
        return install_library(folder, self._home, self._open_endpoint)

    def files(self, properties: Properties, *, at_chosen_paths: bool, with_library: bool = True) -> Files:
        """Return the machine's files; none unless the properties ask for them, and no library if there is none.

        Raises:
            HsmError: as :class:`ChosenPaths`, and for the library.
            OSError: if the home cannot be written.
        """
        if not properties.wants_files:
            return {}

        files = certificate_files(self._home)
        if with_library and _has_library():
            files |= library_files(self._home, self.library)

        if at_chosen_paths:
            return self._outside.enter_context(closing(ChosenPaths(properties))).place(files)
        return files

    def close(self) -> None:
        """Remove the files outside the home."""
        self._outside.close()
