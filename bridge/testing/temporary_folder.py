"""Create and remove the folders of tests' homes, also those that a killed process has left behind."""

from __future__ import annotations

import errno
import os
import secrets
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import override

from bridge.engine import HsmError, ReturnCode
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.server.control import stop
from bridge.server.home_lock import LOCK
from bridge.store.disk.throwaway import MARK, PREFIX, is_abandoned, mark_as_throwaway
from bridge.system.files import make_private_folder, remove_folder
from bridge.system.locks import unlock
from bridge.system.path_checks import exists, is_dir
from bridge.system.users import is_own

_REMEDY = "Make room, or name another folder in TMPDIR, or for Java in -Djava.io.tmpdir."


class TemporaryFolder(Locking):
    """A new private folder ``path``. Every daemon of a home in it ends when it is closed, or when this process ends."""

    def __init__(self, parent: Path | None = None) -> None:
        """Create it in ``parent``, by default the system's temporary folder, and remove the abandoned ones there.

        Raises:
            OSError: if the parent cannot be read or written.
            HsmError: ``DEVICE_MEMORY`` if the system has no temporary folder that can be written.
        """
        parent = Path(parent or _system_folder()).resolve()
        remove_abandoned(parent)

        self._lock: int | None = None
        renew_locks_in_forks(self)

        self.path = parent / f"{PREFIX}{secrets.token_hex(4)}"
        make_private_folder(self.path)
        try:
            self._lock = mark_as_throwaway(self.path)
        except BaseException:
            remove_folder(self.path)
            raise

    @override
    def renew_locks(self) -> None:
        # A fork must not keep its parent's lock alive after the parent ends.
        if self._lock is not None:
            os.close(self._lock)
            self._lock = None

    def close(self) -> None:
        """Stop the daemons, and remove the folder. Closing twice, or in a fork, does nothing.

        While a program still writes there, or on Windows has a file open, the rest is left for a later test to remove.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if a daemon does not end.
        """
        lock = self._lock
        if lock is None:
            return
        self._lock = None

        with suppress(OSError):
            try:
                stop_daemons(self.path)
                for home in _subfolders(self.path):
                    remove_folder(home)
            finally:
                unlock(lock)
                os.close(lock)
            remove_folder(self.path)


def _system_folder() -> str:
    try:
        return tempfile.gettempdir()
    except FileNotFoundError as error:  # it lists the folders that Python has tried
        raise HsmError(ReturnCode.DEVICE_MEMORY, f"{error.strerror}: each is full or read-only. {_REMEDY}") from None


@contextmanager
def translate_full_disk() -> Iterator[None]:
    """Name the system's temporary folder if a disk is full in the block; the error of a write names no file.

    Raises:
        HsmError: ``DEVICE_MEMORY`` in the place of that error.
    """
    try:
        yield
    except OSError as error:
        if error.errno not in (errno.ENOSPC, errno.EDQUOT):
            raise
        message = f"The disk that holds the temporary folder {_system_folder()} is full. {_REMEDY}"
        raise HsmError(ReturnCode.DEVICE_MEMORY, message) from None


def stop_daemons(folder: Path) -> None:
    """Stop the daemons that programs have started for the homes in a folder.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if one does not end.
    """
    for home in [parent for parent, _, files in os.walk(folder) if LOCK in files]:
        stop(Path(home))


def remove_abandoned(parent: Path) -> None:
    """Try once to remove the folders of ended tests. Waiting for a file that stays open would delay every test."""
    folders = [parent / name for name in os.listdir(parent) if name.startswith(PREFIX)]
    for folder in folders:
        with suppress(OSError):  # another process removes it too, or on Windows has a file open
            # Another user could replace a folder or a link after these checks.
            if not folder.is_symlink() and is_own(folder) and exists(folder / MARK) and is_abandoned(folder):
                for part in (*_subfolders(folder), folder):
                    shutil.rmtree(part)


def _subfolders(folder: Path) -> list[Path]:
    """Return the folders to remove before a folder's mark, so that another process can finish the work."""
    return [entry for entry in folder.iterdir() if is_dir(entry) and not entry.is_symlink()]
