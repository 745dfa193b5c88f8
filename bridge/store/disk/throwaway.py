"""Folders that are deleted with the test that made them, so that writing there need not wait for the disk.

The mark is a file that holds the folder's own path. A home that is copied or moved from there is durable again.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

PREFIX = "hsm-"
"""The beginning of the name of such a folder."""

_MARK = "throwaway"


def mark_as_throwaway(folder: Path) -> None:
    """Mark a new folder, given by its absolute path.

    Raises:
        OSError: if it cannot be written.
    """
    (folder / _MARK).touch(0o600)
    (folder / _MARK).write_bytes(os.fsencode(folder))


def is_throwaway(path: Path) -> bool:
    """Return whether an absolute path is a marked folder, or lies in one."""
    for length, name in enumerate(path.parts, 1):
        if name.startswith(PREFIX):
            folder = Path(*path.parts[:length])
            with suppress(OSError):
                if (folder / _MARK).read_bytes() == os.fsencode(folder):
                    return True
    return False
