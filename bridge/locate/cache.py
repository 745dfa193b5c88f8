"""The user's cache, in the place where ``CachePlace.java`` has it."""

from __future__ import annotations

import errno
import os
import sys
from pathlib import Path

from bridge.system.files import make_private_folder
from bridge.system.users import access_of_others, home_folder, is_own, protects_entries
from bridge.text import path_setting

_PLACES = {
    "linux": ("XDG_CACHE_HOME", ".cache", "hsmbridge"),
    "darwin": ("XDG_CACHE_HOME", "Library/Caches", "hsmbridge"),
    "win32": ("LOCALAPPDATA", "AppData/Local", "hsmbridge-cache"),
}
"""The variable, its default below the user's folder, and our name there."""


def private_cache(name: str) -> Path:
    """Return a folder of the cache that is fit for code, because no other user can change it. It is made if missing.

    Raises:
        OSError: if there can be no such folder.
    """
    folder = Path(os.path.realpath(user_cache() / name))
    # From the top, so that root creates nothing in another user's folder.
    for parent in reversed(folder.parents):
        make_private_folder(parent, exist_ok=True)
        if not protects_entries(parent):
            raise OSError(errno.EACCES, "other users can change it", str(parent))

    make_private_folder(folder, exist_ok=True)
    if not is_own(folder) or access_of_others(folder):
        raise OSError(errno.EACCES, "it is not private", str(folder))
    return folder


def user_cache() -> Path:
    """Return the cache, which may not exist yet.

    Raises:
        OSError: if no variable names it, and the user has no home directory.
    """
    if chosen := path_setting("HSMBRIDGE_CACHE"):
        return chosen

    variable, default, name = _PLACES.get(sys.platform, _PLACES["linux"])
    if os.path.isabs(os.environ.get(variable, "")):
        return Path(os.environ[variable], name)
    if os.path.isabs(home_folder()) and os.path.isdir(home_folder()):
        return Path(home_folder(), default, name)
    raise OSError(errno.ENOENT, "this user has no home directory")
