"""The calls of Windows that Python does not offer, through pywin32. Only the modules beside this one use them.

Microsoft documents each under its name at https://learn.microsoft.com/windows/win32/api/; see the remarks on
LockFileEx, MoveFileEx and CreateEvent, and the page "Kernel object namespaces".
"""

from __future__ import annotations

import functools
import msvcrt
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, Protocol

import pywintypes
import win32api
import win32event
import win32file
import win32security

from bridge.system.path_checks import is_dir

assert sys.platform == "win32"  # noqa: S101 - mypy skips the rest on other systems

# The numbers of winerror.h and winbase.h.
_ACCESS_DENIED = 5
_SHARING_VIOLATION = 32
_LOCK_VIOLATION = 33
_LOCK_AT_ONCE = 1
_LOCK_EXCLUSIVELY = 2

_SHARE_ALL = win32file.FILE_SHARE_READ | win32file.FILE_SHARE_WRITE | win32file.FILE_SHARE_DELETE
_ACCESS = {
    os.O_RDONLY: win32file.GENERIC_READ,
    os.O_WRONLY: win32file.GENERIC_WRITE,
    os.O_RDWR: win32file.GENERIC_READ | win32file.GENERIC_WRITE,
}
_DISPOSITIONS = {
    0: win32file.OPEN_EXISTING,
    os.O_TRUNC: win32file.TRUNCATE_EXISTING,
    os.O_CREAT: win32file.OPEN_ALWAYS,
    os.O_CREAT | os.O_TRUNC: win32file.CREATE_ALWAYS,
    os.O_CREAT | os.O_EXCL: win32file.CREATE_NEW,
}

# Nobody else can read or write a locked byte, so the lock is on one far behind the end of the file.
_LOCKED_BYTE_HIGH = 0x40000000

ADMINISTRATORS = ("S-1-5-18", "S-1-5-32-544")
"""SYSTEM and the group Administrators. Like root, they can reach every file anyway."""

_OWNER = ("S-1-3-0", "S-1-3-4")  # CREATOR OWNER and OWNER RIGHTS


class Handle(Protocol):
    """An open object of the kernel."""

    def Close(self) -> None:  # noqa: N802 - pywin32's name
        """Close it."""


@contextmanager
def _os_errors(path: Path | None = None) -> Iterator[None]:
    """Raise pywin32's errors as Python's own functions would."""
    try:
        yield
    except pywintypes.error as error:
        raise OSError(0, error.strerror.rstrip("."), path and str(path), error.winerror) from None


def open_file(path: Path, flags: int, *, private: bool) -> int:
    """Like ``os.open``, but binary, and others may rename or delete the open file."""
    access = _ACCESS[flags & (os.O_WRONLY | os.O_RDWR)]
    disposition = _DISPOSITIONS[flags & (os.O_CREAT | os.O_TRUNC | os.O_EXCL)]
    rights = _private_rights(inherited=False) if private else None

    with _os_errors(path):
        handle = win32file.CreateFile(str(path), access, _SHARE_ALL, rights, disposition, 0, None)
    return msvcrt.open_osfhandle(int(handle.Detach()), os.O_NOINHERIT | (flags & os.O_APPEND))


def is_open(path: Path) -> bool:
    """Return whether any process has a file open: Windows then refuses to open it without sharing."""
    try:
        with _os_errors(path):
            win32file.CreateFile(str(path), win32file.GENERIC_READ, 0, None, win32file.OPEN_EXISTING, 0, None).Close()
    except OSError as error:
        return error.winerror == _SHARING_VIOLATION
    return False


def make_private_folder(path: Path) -> None:
    """Create a folder that is private, with all that is created in it."""
    with _os_errors(path):
        win32file.CreateDirectoryW(str(path), _private_rights(inherited=True))


def move(source: Path, target: Path) -> None:
    """Rename a file or folder, and wait until that is on the disk."""
    flags = win32file.MOVEFILE_WRITE_THROUGH
    if not is_dir(source):
        flags |= win32file.MOVEFILE_REPLACE_EXISTING

    with _os_errors(target):
        win32file.MoveFileExW(str(source), str(target), flags)


def is_remote(drive: str) -> bool:
    """Return whether the root of a drive or share is on another machine."""
    return bool(win32file.GetDriveTypeW(drive) == win32file.DRIVE_REMOTE)


def lock(descriptor: int, *, shared: bool, wait: bool) -> bool:
    """Lock a file, and return whether that worked. Like flock(2), first drop the lock that the descriptor has."""
    unlock(descriptor)
    flags = 0
    if not shared:
        flags |= _LOCK_EXCLUSIVELY
    if not wait:
        flags |= _LOCK_AT_ONCE

    try:
        with _os_errors():
            win32file.LockFileEx(msvcrt.get_osfhandle(descriptor), flags, 1, 0, _locked_byte())
    except OSError as error:
        if error.winerror != _LOCK_VIOLATION:
            raise
        return False
    return True


def unlock(descriptor: int) -> None:
    """Drop a descriptor's lock, if it has one."""
    with suppress(pywintypes.error):  # it has none
        win32file.UnlockFileEx(msvcrt.get_osfhandle(descriptor), 1, 0, _locked_byte())


def _locked_byte() -> Any:
    position: Any = pywintypes.OVERLAPPED()
    position.OffsetHigh = _LOCKED_BYTE_HIGH
    return position


def identity_of(path: Path) -> str:
    """Return the numbers of a file or folder and of its volume. Those of ``os.stat`` have changed in Python 3.12."""
    for_folders = win32file.FILE_FLAG_BACKUP_SEMANTICS
    with _os_errors(path):
        handle: Any = win32file.CreateFile(str(path), 0, _SHARE_ALL, None, win32file.OPEN_EXISTING, for_folders, None)
        try:
            *_, volume, _, _, _, index_high, index_low = win32file.GetFileInformationByHandle(handle)
        finally:
            handle.Close()
    return f"{volume:x}-{index_high:x}-{index_low:x}"


def claim_name(name: str) -> Handle | None:
    """Take a name on this machine until the handle is closed or the process ends; None if somebody has it."""
    # Only a new event is set, and the first wait resets it. GetLastError is no help: Python may change that meanwhile.
    try:
        with _os_errors():
            event: Any = win32event.CreateEvent(None, False, True, f"Global\\{name}")
            is_first = win32event.WaitForSingleObject(event, 0) == win32event.WAIT_OBJECT_0
    except OSError as error:
        if error.winerror != _ACCESS_DENIED:
            raise
        return None  # another user has it

    if not is_first:
        event.Close()
        return None
    handle: Handle = event
    return handle


@functools.cache
def own_user() -> str:
    """Return the security identifier of this process's user."""
    with _os_errors():
        token = win32security.OpenProcessToken(win32api.GetCurrentProcess(), win32security.TOKEN_QUERY)
        user, _ = win32security.GetTokenInformation(token, win32security.TokenUser)
        return win32security.ConvertSidToStringSid(user)


def owner_of(path: Path) -> str:
    """Return the security identifier of a file's owner; empty if its file system has no owners."""
    owner = _descriptor_of(path, win32security.OWNER_SECURITY_INFORMATION).GetSecurityDescriptorOwner()
    return win32security.ConvertSidToStringSid(owner) if owner else ""


def name_of(user: str) -> str:
    """Return the name of a user or group; its security identifier if it has none."""
    try:
        with _os_errors():
            name, _, _ = win32security.LookupAccountSid("", win32security.ConvertStringSidToSid(user))
    except OSError:
        return user
    return str(name)


def others_with_access(path: Path) -> list[str]:
    """Return the users and groups that have any right to a file, except its owner and the administrators."""
    entries = _descriptor_of(path, win32security.DACL_SECURITY_INFORMATION).GetSecurityDescriptorDacl()
    if entries is None:
        return ["S-1-1-0"]  # without a list, Everyone has all rights

    trusted = (own_user(), owner_of(path), *ADMINISTRATORS, *_OWNER)
    others = []
    for index in range(entries.GetAceCount()):
        (kind, _), *_, holder = entries.GetAce(index)
        user = win32security.ConvertSidToStringSid(holder)
        if kind != win32security.ACCESS_DENIED_ACE_TYPE and user not in trusted:
            others.append(user)
    return others


def restrict(path: Path) -> None:
    """Replace the rights to a file or folder by private ones, and inherit no others."""
    entries = _private_rights(inherited=is_dir(path)).SECURITY_DESCRIPTOR.GetSecurityDescriptorDacl()
    _set_entries(path, entries, win32security.PROTECTED_DACL_SECURITY_INFORMATION)


def copy_rights(source: Path, target: Path) -> None:
    """Give a file the rights of another in the same folder."""
    descriptor = _descriptor_of(source, win32security.DACL_SECURITY_INFORMATION)
    control, _ = descriptor.GetSecurityDescriptorControl()
    inheritance = win32security.UNPROTECTED_DACL_SECURITY_INFORMATION
    if control & win32security.SE_DACL_PROTECTED:
        inheritance = win32security.PROTECTED_DACL_SECURITY_INFORMATION

    if entries := descriptor.GetSecurityDescriptorDacl():
        _set_entries(target, entries, inheritance)


def _descriptor_of(path: Path, parts: int) -> Any:
    with _os_errors(path):
        return win32security.GetNamedSecurityInfo(str(path), win32security.SE_FILE_OBJECT, parts)


def _set_entries(path: Path, entries: Any, inheritance: int) -> None:
    parts = win32security.DACL_SECURITY_INFORMATION | inheritance
    with _os_errors(path):
        win32security.SetNamedSecurityInfo(str(path), win32security.SE_FILE_OBJECT, parts, None, None, entries, None)


@functools.cache
def _private_rights(*, inherited: bool) -> Any:
    """Return attributes that give all rights to this user and the administrators, and none to anybody else.

    They name the owner too: what an elevated process creates would otherwise belong to the group Administrators.
    """
    inheritance = "OICI" if inherited else ""
    entries = "".join(f"(A;{inheritance};FA;;;{user})" for user in (own_user(), *ADMINISTRATORS))

    attributes: Any = win32security.SECURITY_ATTRIBUTES()
    attributes.bInheritHandle = False
    attributes.SECURITY_DESCRIPTOR = win32security.ConvertStringSecurityDescriptorToSecurityDescriptor(
        f"O:{own_user()}D:P{entries}", win32security.SDDL_REVISION_1
    )
    return attributes
