"""The PKCS#11 libraries of a process's tests.

A loaded library cannot be unloaded behind its program's back, and each takes memory, sockets and a relay. So a test
gets a library that has no sessions, at a new path, and a further one is made only while all have some.
"""

from __future__ import annotations

import ctypes
import tempfile
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from bridge.installation import require_unix
from bridge.testing.client_files import with_plain_path
from bridge.testing.network_access import Endpoint

_MAX_LIBRARIES = 8


class _Library(NamedTuple):
    """A library in a tree of its own. bridge/pkcs11/native/tree/tests.c has the functions of ``native``."""

    folder: Path
    native: ctypes.CDLL


class Libraries:
    """Makes them in a folder. The methods raise as :func:`install_library`."""

    def __init__(self, folder: Path) -> None:
        self._parent = folder
        self._homes: dict[_Library, Path] = {}  # the one that was used last comes last
        self._outside = ExitStack()

    @cached_property
    def _folder(self) -> Path:
        require_unix()
        from bridge.testing.pkcs11_library import folder_for_programs

        folder = self._outside.enter_context(folder_for_programs(self._parent))
        return self._outside.enter_context(with_plain_path(folder))

    def install(self, home: Path, endpoint: Endpoint) -> Path:
        """Return a new library for an HSM, which no test gets."""
        folder = Path(tempfile.mkdtemp(dir=self._folder))
        from bridge.testing.pkcs11_library import install_library

        return install_library(folder, home, lambda: endpoint)

    def lend(self, home: Path, endpoint: Endpoint) -> Path:
        """Return a library for an HSM without sessions, a login or a log. Its path stays valid."""
        library = self._choose(home, endpoint)
        self._homes.pop(library, None)
        self._homes[library] = home
        library.native.hsmbridge_start_over()

        from bridge.testing.pkcs11_library import configure_library, library_in

        # An earlier test may have changed the configuration.
        configure_library(library.folder, home, endpoint)
        original = library_in(library.folder)
        for log in original.parents[1].glob("run/*.log*"):
            log.write_bytes(b"")

        # Programs such as python-pkcs11 remember by its path that they have initialised a library.
        link = Path(tempfile.mkdtemp(prefix="lib-", dir=original.parents[1]), original.name)
        link.symlink_to(original)
        return link

    def _choose(self, home: Path, endpoint: Endpoint) -> _Library:
        free = [each for each in self._homes if not each.native.hsmbridge_has_sessions()]
        for library in free:
            if self._homes[library] == home:
                return library
        if len(self._homes) == _MAX_LIBRARIES:
            return next(iter(free or self._homes))

        path = self.install(home, endpoint)
        return _Library(path.parents[2], ctypes.CDLL(path))

    def disconnect(self) -> None:
        """End the logins that tests have left. A library that is used again connects and logs in by itself."""
        for library in list(self._homes):
            if library.native.hsmbridge_disconnect():
                self._homes[library] = self._homes.pop(library)

    def close(self) -> None:
        """Remove what lies outside the folder."""
        self._outside.close()
