"""Folders that are deleted with the test that made them. Writing there need not wait for the disk.

The mark is a file that holds the folder's own path, so a home that is copied or moved from there is durable again.
The process that made the folder locks the mark. That shows others when it has ended, however that happened.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from bridge.system.files import open_file
from bridge.system.locks import try_lock

PREFIX = "hsm-"
"""The beginning of the name of such a folder."""

MARK = "throwaway.lock"


def mark_as_throwaway(folder: Path) -> int:
    """Mark a new folder, given by its resolved path, and return the locked descriptor of the mark.

    Raises:
        OSError: if it cannot be written.
    """
    descriptor = open_file(folder / MARK, os.O_RDWR | os.O_CREAT | os.O_EXCL)
    try:
        # Nobody else locks a mark that is still empty.
        try_lock(descriptor)
        os.write(descriptor, os.fsencode(folder))
    except BaseException:
        os.close(descriptor)
        raise
    return descriptor


def is_throwaway(path: Path) -> bool:
    """Return whether an absolute path is a marked folder, or lies in one."""
    return _marked_folder(path) is not None


def is_abandoned(path: Path) -> bool:
    """Return whether an absolute path is or lies in a marked folder whose lock nobody holds any more."""
    folder = _marked_folder(path)
    if folder is None:
        return False

    try:
        descriptor = open_file(Path(folder, MARK), os.O_RDONLY)
    except OSError:  # it has just been removed, or this process has too many open files to tell
        return False

    try:
        return try_lock(descriptor, shared=True)
    finally:
        os.close(descriptor)


def _marked_folder(path: Path) -> str | None:
    for length, name in enumerate(path.parts, 1):
        if name.startswith(PREFIX):
            # Not pathlib, which takes three times as long: each file of a test's HSM is looked up here.
            folder = os.path.join(*path.parts[:length])
            with suppress(OSError), open(os.path.join(folder, MARK), "rb", buffering=0) as mark:
                if mark.read() == os.fsencode(folder):
                    return folder
    return None
