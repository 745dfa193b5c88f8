"""The working directory, which may have been deleted."""

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress


def working_directory() -> str:
    """Return the working directory; empty if it is gone."""
    try:
        return os.getcwd()
    except FileNotFoundError:
        return ""


@contextmanager
def in_folder(folder: str | os.PathLike[str]) -> Iterator[None]:
    """Give a block another working directory. A folder that is gone is not entered."""
    before = working_directory()
    with suppress(FileNotFoundError):
        os.chdir(folder)
    try:
        yield
    finally:
        with suppress(FileNotFoundError):
            os.chdir(before)
