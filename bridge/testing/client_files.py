"""The files with which an application reaches the HSM of a test."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from bridge.client.machine_files import LEFT_OUT, LIBRARY, Files, certificate_files, library_files
from bridge.installation import require_unix
from bridge.properties.settings import Properties
from bridge.system import IS_UNIX
from bridge.system.path_checks import exists
from bridge.testing.temporary_folder import TemporaryFolder
from bridge.twin.chosen_paths import ChosenPaths

if TYPE_CHECKING:
    from bridge.testing.network_access import Endpoint

_PLAIN_PATH = re.compile(r"[ -#%-~]*")
_SYSTEM_FOLDER = Path("/tmp")  # noqa: S108 - only a private folder is made in it


def has_library() -> bool:
    """Return whether this installation has the PKCS#11 library."""
    from bridge.pkcs11.build import TREE_MODULE

    return IS_UNIX and exists(TREE_MODULE)


def library_note(properties: Properties) -> str:
    """Return why the machine's files lack the library, for a test that fails; empty if nothing is missing."""
    if not properties.wants_files or has_library():
        return ""
    return f"If this test uses PKCS#11, it cannot pass here. {LEFT_OUT}"


@contextmanager
def with_plain_path(folder: Path) -> Iterator[Path]:
    """Yield a path of a folder that any JVM can take from a variable or from the configuration of SunPKCS11.

    The JDK reads that file as Latin-1, and expands ``$`` in it (sun/security/pkcs11/Config.java). Without a locale, it
    reads variables as ASCII. So a folder with other characters gets a link in the system's own temporary folder.
    """
    with ExitStack() as links:
        if IS_UNIX and not _PLAIN_PATH.fullmatch(str(folder)):
            with suppress(OSError):  # the folder's own path works for most programs
                link = links.enter_context(closing(TemporaryFolder(_SYSTEM_FOLDER))).path / "link"
                link.symlink_to(folder)
                folder = link
        yield folder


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

    def files(self, properties: Properties, *, at_chosen_paths: bool) -> Files:
        """Return the machine's files; none unless the properties ask for them, and no library if there is none.

        Raises:
            HsmError: as :class:`ChosenPaths`, and for the library.
            OSError: if the home cannot be written.
        """
        if not properties.wants_files:
            return {}

        files = certificate_files(self._home)
        if has_library():
            plain = self._outside.enter_context(with_plain_path(self.library.parent))
            files |= library_files(self._home, plain / self.library.name)
            files[LIBRARY] = self.library

        if at_chosen_paths:
            return self._outside.enter_context(closing(ChosenPaths(properties))).place(files)
        return files

    def close(self) -> None:
        """Remove the files outside the home."""
        self._outside.close()
