"""Folders and files that last for one block of code."""

from __future__ import annotations

import os
import secrets
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from bridge.system.files import open_file, remove_folder, remove_open_file
from bridge.system.path_checks import is_dir

_DESCRIPTORS = Path("/dev/fd")


@contextmanager
def scratch_folder(prefix: str) -> Iterator[Path]:
    """Yield a new folder, and remove it. Unlike ``TemporaryDirectory``, wait for files that are still being closed."""
    folder = Path(tempfile.mkdtemp(prefix=prefix))
    try:
        yield folder
    finally:
        remove_folder(folder)


@contextmanager
def secret_copy(content: bytes) -> Iterator[str]:
    """Yield a path at which this process can read a secret once, for a library that reads only files.

    Where descriptors have paths, the file has no name, so that a killed process leaves nothing on the disk.
    """
    if _DESCRIPTORS.is_absolute() and is_dir(_DESCRIPTORS):  # on Windows, such a path lacks its drive
        with tempfile.TemporaryFile() as copy:
            copy.write(content)
            copy.seek(0)
            yield f"{_DESCRIPTORS}/{copy.fileno()}"
        return

    path = Path(tempfile.gettempdir(), f"hsmbridge-{secrets.token_hex(8)}")
    try:
        with open(open_file(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL), "wb") as named:
            named.write(content)
        yield str(path)
    finally:
        remove_open_file(path)
