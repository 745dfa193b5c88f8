"""Ask what is at a path, and fail if that cannot be known.

Since Python 3.14, ``Path.exists``, ``is_file``, ``is_dir`` and ``glob`` find nothing after any error. With them, a home
that this user may not enter counts as one without an HSM, users or findings.
"""

import errno
import stat
from pathlib import Path

_NOTHING_THERE = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.EINVAL)
"""The last is Windows' answer for a name that no file can have."""


def exists(path: Path) -> bool:
    """Return whether there is anything, at the end of all links.

    Raises:
        OSError: if the system does not tell, as below a folder that this user may not enter.
    """
    return _mode(path) is not None


def is_file(path: Path) -> bool:
    """Return whether there is a regular file; it raises as :func:`exists` does."""
    return stat.S_ISREG(_mode(path) or 0)


def is_dir(path: Path) -> bool:
    """Return whether there is a folder; it raises as :func:`exists` does."""
    return stat.S_ISDIR(_mode(path) or 0)


def entries_of(folder: Path) -> list[Path]:
    """Return what a folder holds, or nothing if there is no such folder; it raises as :func:`exists` does."""
    try:
        return list(folder.iterdir())
    except FileNotFoundError, NotADirectoryError:
        return []


def _mode(path: Path) -> int | None:
    try:
        return path.stat().st_mode
    except ValueError:  # a null character
        return None
    except OSError as error:
        if error.errno in _NOTHING_THERE:
            return None
        raise
