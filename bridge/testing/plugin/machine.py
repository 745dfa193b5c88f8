"""The machine on which a process's tests run: its files and its cluster's address stay, while the HSM changes.

So a PKCS#11 library that one test has loaded reaches the HSM of each later test.
"""

from __future__ import annotations

import hashlib
import itertools
import os
import secrets
import shutil
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, override

from bridge.client.machine_files import LIBRARY, Files, certificate_files, library_files, read_options
from bridge.client.tree import COMPONENTS
from bridge.engine import HsmError
from bridge.engine.findings.observations import Observation
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.installation import require_unix
from bridge.server.home_lock import LOCK
from bridge.store.disk.private_files import make_folder, replace_file
from bridge.system.path_checks import exists, is_file
from bridge.testing.client_files import has_library, with_plain_path
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.patches import unpatched_call
from bridge.testing.run_report import observations_in
from bridge.testing.temporary_folder import TemporaryFolder
from bridge.twin.chosen_paths import ChosenPaths

if TYPE_CHECKING:
    from bridge.testing.daemon_process import DaemonProcess
    from bridge.testing.network_access import Endpoint

_SKIPPED_HANDLES = itertools.cycle(range(0, 1 << 30, 1 << 16))


class Machine(Locking):
    """Each part is made when a test first needs it.

    Attributes:
        password: of the crypto users that hsmbridge.properties does not name. A library logs in again with it.
        spare: the HSM that answers while no test has one, if a library may ask then.
    """

    def __init__(self, in_project: Callable[[], AbstractContextManager[None]]) -> None:
        """``in_project`` gives a block the variables and folders for what outlives a test."""
        self.password = secrets.token_hex(12)
        self.spare: TemporaryHsm | None = None
        self._in_project = in_project
        self._of_test: TemporaryHsm | None = None
        self._process: DaemonProcess | None = None
        self._has_library = False
        self._chosen_paths = ExitStack()
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        # A fork uses what its parent has made, and removes only its own.
        self._made = ExitStack()

    def handles_to_skip(self, *, has_file: bool) -> int:
        """Return how many handles a new HSM must leave out, so that no kept key object stands for one of its keys.

        A library may keep such objects, and so may the JCE provider if the tests have hsmbridge.properties.
        """
        skipped = next(_SKIPPED_HANDLES)
        return skipped if has_file or self._process is not None else 0

    @contextmanager
    def connected_to(self, hsm: TemporaryHsm) -> Iterator[None]:
        """Lead all clients to an HSM during the block, and then to the spare one."""
        self.leave_chosen_paths()
        self._of_test = hsm
        try:
            self._tell_process()
            yield
        finally:
            self.leave_chosen_paths()
            self._of_test = None
            if self._has_library and self.spare is None:
                # A wider fixture that has kept a session logs out after the last test.
                with self._in_project(), suppress(HsmError, OSError):
                    self.replace_spare(
                        users={hsm.user: hsm.password, **hsm.properties.logins},
                        accept=hsm.policy.declarations.accepted,
                        as_aws=hsm.strictness,
                    )
            self._tell_process()

    def _tell_process(self) -> None:
        hsm = self._of_test or self.spare
        if self._process is not None:
            self._process.switch_to(hsm.home if hsm else None)

    def replace_spare(self, **options: Any) -> TemporaryHsm:
        """Make a new spare HSM with the options and errors of :class:`TemporaryHsm`, and remove the old one."""
        old = self.spare
        new = TemporaryHsm(
            self._folder, default_password=self.password, skipped_handles=next(_SKIPPED_HANDLES), **options
        )
        self._made.callback(new.remove)
        self.spare = new
        self._tell_process()
        if old is not None:
            old.remove()
        return self.spare

    @unpatched_call
    def take_from_spare(self) -> Counter[Observation]:
        """Return what the spare HSM has observed since the last call."""
        if self.spare is None or not exists(self.spare.home / LOCK):  # no daemon has served it yet
            return Counter()
        return observations_in(self.spare.home, take=True)

    def endpoint(self, hsm: TemporaryHsm) -> Endpoint:
        """Serve the connected HSM now, and return its address; see :meth:`DaemonProcess.serve` for errors."""
        return self._daemon_process().serve(hsm.home)

    def _daemon_process(self) -> DaemonProcess:
        from bridge.testing.daemon_process import DaemonProcess

        if self._process is None:
            folder = self._folder
            with self._in_project():
                self._process = self._made.enter_context(closing(DaemonProcess(folder)))
            self._tell_process()
        return self._process

    @cached_property
    def _folder(self) -> Path:
        with self._in_project():
            return self._made.enter_context(closing(TemporaryFolder())).path

    @cached_property
    def _files(self) -> Path:
        make_folder(self._folder / "files")
        return self._folder / "files"

    @cached_property
    def _for_files(self) -> Path:
        return self._made.enter_context(with_plain_path(self._files))

    @cached_property
    def _for_programs(self) -> Path:
        from bridge.testing.pkcs11_library import folder_for_programs

        with self._in_project():
            folder = self._made.enter_context(folder_for_programs(self._files))
        return self._for_files if folder == self._files else self._made.enter_context(with_plain_path(folder))

    def library(self, hsm: TemporaryHsm) -> Path:
        """Return the library for all HSMs with the switches of this one; see :func:`install_library` for errors."""
        require_unix()
        from bridge.testing.pkcs11_library import configure_library, install_library, library_in

        # A library reads its switches only once.
        switches = [read_options(hsm.home, name) for name in COMPONENTS]
        folder = self._for_programs / hashlib.sha256(ascii(switches).encode()).hexdigest()[:8]
        if not exists(library_in(folder)):
            return install_library(folder, hsm.home, lambda: self._daemon_process().endpoint)

        # An earlier test may have changed the configuration.
        configure_library(folder, hsm.home, self._daemon_process().endpoint)
        return library_in(folder)

    @contextmanager
    def new_library(self, hsm: TemporaryHsm) -> Iterator[Path]:
        """Yield a library that no test has loaded, so that it has no session, login or log. Its path stays valid."""
        shared = self.library(hsm)
        self._has_library = True
        for log in shared.parents[1].glob("run/*.log*"):
            log.write_bytes(b"")

        # A library takes the folder above its own for its tree. A link would not do: dlopen knows a file by its inode.
        copy = Path(tempfile.mkdtemp(prefix="lib-", dir=shared.parents[1]), shared.name)
        shutil.copy(shared, copy)
        try:
            yield copy
        finally:
            link = copy.with_name("link")
            link.symlink_to(os.path.relpath(shared, copy.parent))
            link.replace(copy)

    def files(self, hsm: TemporaryHsm, library: Callable[[], Path], *, at_chosen_paths: bool) -> Files:
        """Write the files that an HSM's properties ask for over those of the last HSM, and return them.

        Raises:
            HsmError: as :class:`ChosenPaths`, and for the library.
            OSError: if a file cannot be written.
        """
        if not hsm.properties.wants_files:
            return {}

        files = {}
        for name, original in certificate_files(hsm.home).items():
            files[name] = self._for_files / original.name
            _copy_if_different(original, files[name])

        # The library needs a further process and a daemon, which would slow every test down.
        if hsm.properties.names_pkcs11 and has_library():
            path = library()
            files |= library_files(path.parent, path)
        if not at_chosen_paths:
            return files

        self.leave_chosen_paths()
        placed = dict(self._chosen_paths.enter_context(closing(ChosenPaths(hsm.properties))).place(files))
        if LIBRARY in files:
            placed[LIBRARY] = files[LIBRARY]  # a process that has loaded a library keeps it for that path
        return placed

    def leave_chosen_paths(self) -> None:
        """Remove the files at the paths that the properties have chosen."""
        self._chosen_paths.close()

    def close(self) -> None:
        """End and remove all that this process has made."""
        with self._made:
            self.leave_chosen_paths()


def _copy_if_different(original: Path, copy: Path) -> None:
    content = original.read_bytes()
    if not is_file(copy) or copy.read_bytes() != content:
        replace_file(copy, content)
