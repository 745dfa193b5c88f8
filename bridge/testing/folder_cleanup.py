"""Create and remove the folders of temporary HSMs, also those that a killed process left behind."""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from bridge.store.disk.private_files import OWNER_ONLY

if sys.platform != "win32":
    import fcntl


_LOCK_FILE = "maker.lock"
_OWN_FOLDERS = set[Path]()  # A process cannot detect its own locks.


def new_folder(prefix: str, parent: Path | None) -> Path:
    """Create a temporary folder, and remove those with the same prefix that killed processes left behind.

    Args:
        parent: None for the system's temporary folder.
    """
    parent = Path(parent or tempfile.gettempdir())
    others = [parent / name for name in os.listdir(parent) if name.startswith(prefix)]
    for left in others:
        with suppress(OSError):  # another process removes it too, or it is another user's
            if left.resolve() not in _OWN_FOLDERS and _is_abandoned(left / _LOCK_FILE):
                remove_hsm(left)

    return Path(tempfile.mkdtemp(prefix=prefix, dir=parent)).resolve()


def lock_folder(folder: Path) -> int | None:
    """Mark a folder as in use until the returned descriptor is closed. On Windows, do nothing and return None."""
    if sys.platform == "win32":
        return None

    new = folder / f"{_LOCK_FILE}.new"
    descriptor = os.open(new, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, OWNER_ONLY)
    # A forked process does not inherit this lock.
    fcntl.lockf(descriptor, fcntl.LOCK_EX)
    _OWN_FOLDERS.add(folder)
    new.rename(folder / _LOCK_FILE)
    return descriptor


def is_in_use(folder: Path) -> bool:
    """Return whether another process holds the lock of :func:`lock_folder`."""
    try:
        return not _is_abandoned(folder / _LOCK_FILE)
    except OSError:
        return False


def remove_hsm(home: Path) -> None:
    """Remove the folder of one or more HSMs, and stop their daemons."""
    _OWN_FOLDERS.discard(home)
    # Rename it first, so that no program starts another daemon.
    renamed = home.rename(home.with_name(f"{home.name}-removed"))

    try:
        if os.name == "posix":
            from bridge.server.control import stop

            for each in (renamed, *renamed.glob("hsm-*")):
                stop(each)
    finally:
        # A neighbouring cluster that looks for clones may have opened the database, so SQLite may create two files.
        for _ in range(2):
            shutil.rmtree(renamed, ignore_errors=True)
        if renamed.exists():
            shutil.rmtree(renamed)


def _is_abandoned(lock_file: Path) -> bool:
    if sys.platform == "win32":
        return False

    with lock_file.open("r+b") as file:
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True
