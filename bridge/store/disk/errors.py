"""Translate errors of the disk and the database into HsmError."""

from __future__ import annotations

import errno
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.system.path_checks import exists

_FULL = {"SQLITE_FULL", "SQLITE_IOERR_SHMSIZE", "SQLITE_IOERR_WRITE"}
_CORRUPT = {"SQLITE_CORRUPT", "SQLITE_NOTADB"}
_READ_ONLY = {"SQLITE_READONLY", "SQLITE_PERM", "SQLITE_AUTH", "SQLITE_CANTOPEN"}
_BUSY = {"SQLITE_BUSY", "SQLITE_LOCKED"}


@contextmanager
def translate_errors(home: Path) -> Iterator[None]:
    """Turn errors of the database or the file system in the block into an HsmError that names the home.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if the disk is full; ``TOKEN_WRITE_PROTECTED`` if the database cannot be written;
            ``FUNCTION_FAILED`` if another process holds it for too long; ``DEVICE_ERROR`` if it is damaged or fails
            otherwise; ``TOKEN_NOT_PRESENT`` if the home is gone, and for other errors of the file system.
    """
    try:
        yield
    except sqlite3.Error as error:
        raise _from_sqlite(home, error) from None
    except OSError as error:
        raise _from_os(home, error) from None
    except UnicodeDecodeError:
        raise tampering_error(home, "its database contains invalid text") from None


def _from_sqlite(home: Path, error: sqlite3.Error) -> HsmError:
    # Errors of the driver itself have no such name.
    name = getattr(error, "sqlite_errorname", "")
    family = "_".join(name.split("_")[:2])

    if name in _FULL:
        return _disk_full_error(home)
    if family in _CORRUPT:
        return tampering_error(home, "its database is damaged")
    if name == "SQLITE_CANTOPEN" and not exists(home):
        return HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"The home {home} was removed.")
    if family in _READ_ONLY:
        return _write_protected_error(home, name)
    if family in _BUSY:
        return HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The home {home} is held by another process for too long; end it, or try again.",
        )
    return HsmError(ReturnCode.DEVICE_ERROR, f"The database of the home {home} failed: {error} ({name}).")


def _from_os(home: Path, error: OSError) -> HsmError:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return _disk_full_error(home)
    path = error.filename or home
    message = f"The home {home} cannot be used: {error.strerror} ({path})."
    if error.errno == errno.EACCES:
        message += " Run this as its owner, or name another home in HSMBRIDGE_HOME."
    return HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)


def _write_protected_error(home: Path, name: str) -> HsmError:
    message = (
        f"The home {home} cannot be written: check the owner and the rights of the folder and its files, "
        "whether its file system is read-only, and whether this process may open more files."
    )
    if name == "SQLITE_READONLY":
        # A damaged header gives this error too. Reading it here would release this process's locks on the file.
        message += " If those are in order, its database may be damaged: restore the home from a copy that is intact."
    return HsmError(ReturnCode.TOKEN_WRITE_PROTECTED, message)


def _disk_full_error(home: Path) -> HsmError:
    return HsmError(
        ReturnCode.DEVICE_MEMORY,
        f"The disk that holds the home {home} is full: nothing was changed. Make room and try again.",
    )


def tampering_error(home: Path, problem: str) -> HsmError:
    """Return the error for a home that was changed from outside; ``problem`` is a clause."""
    return HsmError(
        ReturnCode.DEVICE_ERROR,
        f"The home {home} was changed outside the HSM: {problem}. Restore it from a copy that is intact.",
    )
