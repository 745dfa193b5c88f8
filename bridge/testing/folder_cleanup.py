"""Create and remove the folders of temporary HSMs, also those that a killed process left behind."""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from bridge.store.private_files import OWNER_ONLY

if sys.platform != "win32":
    import fcntl


_LOCK_FILE = "maker.lock"
_OWN_FOLDERS = set[Path]()  # A process cannot detect its own locks.


def new_folder(prefix: str, parent: Path | None) -> Path:
    """Create a temporary folder, and remove those with the same prefix that killed processes left behind."""
    for left in Path(parent or tempfile.gettempdir()).glob(f"{prefix}*/{_LOCK_FILE}"):
        with suppress(OSError):  # another process removes it too, or it is another user's
            if left.parent.resolve() not in _OWN_FOLDERS and _is_abandoned(left):
                remove_hsm(left.parent)
    return Path(tempfile.mkdtemp(prefix=prefix, dir=parent)).resolve()


def lock_folder(folder: Path) -> int | None:
    """Mark a folder as in use until the returned descriptor is closed."""
    if sys.platform == "win32":
        return None
    new = folder / f"{_LOCK_FILE}.new"
    descriptor = os.open(new, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, OWNER_ONLY)
    # A forked process does not inherit this lock.
    fcntl.lockf(descriptor, fcntl.LOCK_EX)
    _OWN_FOLDERS.add(folder)
    new.rename(folder / _LOCK_FILE)
    return descriptor


def remove_hsm(home: Path) -> None:
    """Remove the folder of one or more HSMs, and stop their daemons."""
    # Rename it first, so that no program starts another daemon.
    renamed = home.rename(home.with_name(f"{home.name}-removed"))
    try:
        if os.name == "posix":
            from bridge.server.stop_and_wait import stop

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
