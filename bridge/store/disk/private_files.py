"""Write files atomically, keep secret files private, and lock files."""

from __future__ import annotations

import errno
import fcntl
import logging
import os
import secrets
import shutil
import stat
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.quoting import printable
from bridge.store.disk.layout import home_around, own_parts
from bridge.store.disk.throwaway import is_throwaway

_log = logging.getLogger(__name__)

OWNER_ONLY = 0o600
_OTHERS = stat.S_IRWXG | stat.S_IRWXO

# A writable file cannot be replaced if its folder is read-only or another user's, or if the file is a mount point.
_ONLY_IN_PLACE = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
# Abandoned drafts are removed, so they have names that no user would choose.
_DRAFT = ".hsmbridge-unfinished-"
_DRAFTS = _DRAFT + "[0-9a-f]" * 16


def write_new(path: Path, content: bytes, mode: int = OWNER_ONLY) -> None:
    """Create a file and sync it, or leave none. The umask applies.

    Raises:
        FileExistsError: if the path exists, also as a link.
        OSError: if the file cannot be written.
    """
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, mode)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            _sync(descriptor, path)
    except BaseException:
        path.unlink()
        raise


def make_folder(path: Path) -> None:
    """Create a folder and its missing parents, all private; ``mkdir`` applies a mode to the last one only."""
    for folder in (*reversed(path.parents), path):
        if not folder.exists():
            folder.mkdir(mode=0o700, exist_ok=True)


@contextmanager
def tentative_folders(path: Path) -> Iterator[None]:
    """If the block raises, remove a folder and its parents, as far as they are new and empty."""
    new = [each for each in (path, *path.parents) if not os.path.lexists(each)]
    try:
        yield
    except BaseException:
        for folder in new:
            with suppress(OSError):  # it is in use, or was never made
                folder.rmdir()
        raise


def is_device(path: Path) -> bool:
    """Return whether a path is a device, a pipe or the like, which cannot be replaced."""
    if os.path.abspath(path).startswith(("/dev/std", "/dev/fd/", "/proc/")):
        return True
    return os.path.exists(path) and not os.path.isfile(path)


def draft_of(path: Path) -> Path:
    """Return a temporary path beside a file."""
    return path.with_name(f".hsmbridge-{secrets.token_hex(4)}")


@contextmanager
def draft_folder(path: Path) -> Iterator[Path]:
    """Create a temporary folder beside a path; remove it if the block raises, and those of killed processes."""
    for left in path.parent.glob(f"{_DRAFTS}/"):
        with suppress(OSError):  # its process still runs, or has just finished
            _remove_abandoned(left)

    draft = path.with_name(f"{_DRAFT}{secrets.token_hex(8)}")
    draft.mkdir(mode=0o700)
    with _lock_folder(draft):
        try:
            yield draft
        except BaseException:
            shutil.rmtree(draft, ignore_errors=True)
            raise


def _remove_abandoned(draft: Path) -> None:
    """Remove a draft unless it is empty: then its process may be about to lock it.

    Raises:
        OSError: if its process holds the lock, or the draft is gone.
    """
    if any(draft.iterdir()):
        with _lock_folder(draft):
            shutil.rmtree(draft)


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    """Lock a folder.

    Raises:
        OSError: if another process holds the lock.
    """
    descriptor = os.open(folder, os.O_RDONLY | os.O_CLOEXEC)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    finally:
        os.close(descriptor)


def open_shared(path: Path, flags: int = 0) -> int:
    """Open a file whose lock processes share, and return its descriptor."""
    return os.open(path, os.O_RDWR | os.O_NOFOLLOW | os.O_CLOEXEC | flags, OWNER_ONLY)


def try_lock(descriptor: int) -> bool:
    """Lock a file exclusively without waiting, and return whether that worked."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def is_alone(descriptor: int) -> bool:
    """Return whether no other process shares a file's lock; afterwards this descriptor shares it.

    The shared lock is briefly dropped. The caller holds the database's write lock, so no other process checks then.
    """
    alone = try_lock(descriptor)
    fcntl.flock(descriptor, fcntl.LOCK_SH)
    return alone


@contextmanager
def staged_replacement(path: Path, content: bytes, *, private: bool = True) -> Iterator[Callable[[], None]]:
    """Write new content beside a file, and yield a function that puts it in place.

    Args:
        private: only the owner may read the file. Otherwise it keeps its mode, or gets the umask's if it is new.

    Raises:
        OSError: if the file cannot be written; the function raises it too.
    """
    mode = OWNER_ONLY if private else 0o666
    draft = draft_of(path)
    try:
        try:
            write_new(draft, content, mode)
            if path.exists():
                _copy_owner_and_mode(draft, path.stat(), private=private)
        except OSError as error:
            if error.errno not in _ONLY_IN_PLACE or not os.access(path, os.W_OK):
                raise
            draft.unlink(missing_ok=True)
        yield lambda: _publish(draft, path, content, private=private)
    finally:
        with suppress(OSError):
            draft.unlink()


def _copy_owner_and_mode(draft: Path, old: os.stat_result, *, private: bool) -> None:
    new = draft.stat()
    if (new.st_uid, new.st_gid) != (old.st_uid, old.st_gid):
        os.chown(draft, old.st_uid, old.st_gid)
    if not private:
        draft.chmod(stat.S_IMODE(old.st_mode))


def _publish(draft: Path, path: Path, content: bytes, *, private: bool) -> None:
    if draft.exists():
        try:
            draft.replace(path)
            sync(path.absolute().parent)
            return
        except OSError as error:
            if error.errno not in _ONLY_IN_PLACE:
                raise

    if private:
        path.chmod(OWNER_ONLY)
    _overwrite(path, content)


def _overwrite(path: Path, content: bytes) -> None:
    size = path.stat().st_size
    try:
        # Reserve the space before overwriting anything.
        with path.open("ab", buffering=0) as file:
            while file.tell() < len(content):
                file.write(bytes(len(content) - file.tell()))
    except OSError:
        os.truncate(path, size)
        raise

    with path.open("r+b") as file:
        file.write(content)
        file.truncate()


def replace_file(path: Path, content: bytes, *, private: bool = True) -> None:
    """Create or replace a file; see :func:`staged_replacement`."""
    with staged_replacement(path, content, private=private) as publish:
        publish()


def sync(path: Path) -> None:
    """Flush a file, or a folder's entries, to disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        _sync(descriptor, path)
    finally:
        os.close(descriptor)


def _sync(descriptor: int, path: Path) -> None:
    """Flush a file to disk; on macOS, ``fsync`` alone leaves it in the disk's cache."""
    if is_throwaway(path):
        return

    if sys.platform == "darwin":
        # Not every file system supports it.
        with suppress(OSError):
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
    os.fsync(descriptor)


def require_private(path: Path) -> None:
    """Make a secret file private, or refuse it.

    If this user cannot change the mode, the group may read it: that is how Kubernetes mounts a Secret.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if everybody has access, or the group can write.
        OSError: if the file is missing.
    """
    make_private(path)
    mode = stat.S_IMODE(path.stat().st_mode)
    if mode & stat.S_IRWXO or (mode & stat.S_IWGRP and not os.statvfs(path).f_flag & os.ST_RDONLY):
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"{path} has mode {mode:04o}, which is too open for a secret, and this user cannot change that. "
            "Run this as its owner, or take a copy of your own; mount a Secret of Kubernetes with defaultMode 0440. "
            "Make new keys if others may have read it.",
        )


def make_private(path: Path) -> None:
    """Remove other users' access to a file, and log a warning if they had any.

    For a master key or a database, fix the whole home: Kubernetes' ``fsGroup``, for example, opens all its files.
    """
    mode = path.stat().st_mode
    # Devices, such as a terminal, are left as they are.
    if not (mode & _OTHERS and stat.S_ISREG(mode)):
        return

    home = home_around(path)
    parts = own_parts(home) if home else []
    changes = 0
    for part in (*parts, path.resolve()):
        changes += _restrict(part)

    if changes:
        _log.warning(
            "%s had mode %04o, which is too open for a secret. Now only its owner has access to %s. "
            "Make new keys and passwords if somebody else may have read them.",
            printable(path),
            stat.S_IMODE(mode),
            printable(home or "it"),
        )


def _restrict(path: Path) -> int:
    """Make this user's file or folder tree private, without following links; return the number of changes."""
    changed = 0
    with suppress(OSError):  # on a read-only mount, or removed meanwhile
        found = path.lstat()
        if found.st_mode & _OTHERS and found.st_uid == os.geteuid() and not stat.S_ISLNK(found.st_mode):
            path.chmod(found.st_mode & stat.S_IRWXU)
            if path.stat().st_mode != found.st_mode:  # some file systems ignore chmod
                changed += 1
        if stat.S_ISDIR(found.st_mode):
            changed += sum(map(_restrict, path.iterdir()))
    return changed
