"""The owners of files, and the access that other users have: modes on POSIX, access control lists on Windows."""

from __future__ import annotations

import os
import stat
import sys
from pathlib import Path

if sys.platform == "win32":
    from bridge.system import windows
else:
    import grp
    import pwd

_OTHERS = stat.S_IRWXG | stat.S_IRWXO


def user_name() -> str:
    """Return the name of this process's user, for messages."""
    if sys.platform == "win32":
        return windows.name_of(windows.own_user())
    else:
        return _name_of(os.geteuid())


def owner_name(path: Path) -> str:
    """Return the name of a file's owner, for messages."""
    if sys.platform == "win32":
        return windows.name_of(windows.owner_of(path))
    else:
        return _name_of(path.stat().st_uid)


def is_own(path: Path) -> bool:
    """Return whether a file is this user's. On Windows those of the administrators count, as any elevated shell's."""
    if sys.platform == "win32":
        return windows.owner_of(path) in (windows.own_user(), *windows.ADMINISTRATORS)
    return path.stat().st_uid == os.geteuid()


def has_trusted_owner(path: Path) -> bool:
    """Return whether a file is this user's, or root's."""
    if sys.platform == "win32":
        return is_own(path)
    return path.stat().st_uid in (os.geteuid(), 0)


def protects_entries(folder: Path) -> bool:
    """Return whether only this user and root can replace this user's entries in a folder.

    A group of the user's own name may write, as with the common umask 002. Windows is not checked.
    """
    if sys.platform == "win32":
        return True
    else:
        status = folder.stat()
        is_shared_with_group = status.st_mode & stat.S_IWGRP and not _is_own_group(status.st_gid)
        is_shared = is_shared_with_group or status.st_mode & stat.S_IWOTH
        return has_trusted_owner(folder) and (not is_shared or bool(status.st_mode & stat.S_ISVTX))


def access_of_others(path: Path) -> str:
    """Describe the rights of other users to a file or folder, such as ``mode 0644``; empty if they have none."""
    if sys.platform == "win32":
        names = dict.fromkeys(map(windows.name_of, windows.others_with_access(path)))
        return f"rights for {', '.join(names)}" if names else ""

    mode = stat.S_IMODE(path.stat().st_mode)
    return f"mode {mode:04o}" if mode & _OTHERS else ""


def is_exposed(path: Path) -> bool:
    """Return whether other users have more rights to a file than that its group may read it."""
    if sys.platform == "win32":
        return bool(windows.others_with_access(path))

    mode = path.stat().st_mode
    group_can_write = mode & stat.S_IWGRP and not os.statvfs(path).f_flag & os.ST_RDONLY
    return bool(mode & stat.S_IRWXO or group_can_write)


def restrict(path: Path) -> None:
    """Take away all rights of other users to a file or folder. Some file systems ignore that."""
    if sys.platform == "win32":
        windows.restrict(path)
    else:
        path.chmod(path.stat().st_mode & stat.S_IRWXU)


def copy_owner(source: Path, target: Path) -> None:
    """Give a new file the owner and group of the one that it will replace. On Windows it stays its creator's."""
    if sys.platform != "win32":
        old = source.stat()
        new = target.stat()
        if (new.st_uid, new.st_gid) != (old.st_uid, old.st_gid):
            os.chown(target, old.st_uid, old.st_gid)


def copy_rights(source: Path, target: Path) -> None:
    """Give a new file the rights of the one that it will replace."""
    if sys.platform == "win32":
        windows.copy_rights(source, target)
    else:
        target.chmod(stat.S_IMODE(source.stat().st_mode))


if sys.platform == "win32":

    def home_folder() -> str:
        """Return the folder of this user's own files; no absolute path if there is none."""
        return os.environ.get("USERPROFILE", "")

else:

    def home_folder() -> str:
        """Return the folder of this user's own files; no absolute path if there is none."""
        folder = os.environ.get("HOME", "")
        if folder.startswith("/"):
            return folder
        try:
            return pwd.getpwuid(os.getuid()).pw_dir
        except KeyError:
            return folder

    def _is_own_group(gid: int) -> bool:
        try:
            return grp.getgrgid(gid).gr_name == user_name()
        except KeyError:
            return False

    def _name_of(uid: int) -> str:
        try:
            return pwd.getpwuid(uid).pw_name
        except KeyError:
            return f"number {uid}"
