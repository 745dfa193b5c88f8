"""Write files atomically, keep secret files private, and lock files."""

from __future__ import annotations

import errno
import logging
import os
import secrets
import shutil
import stat
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.quoting import printable
from bridge.store.disk.layout import home_around, own_parts
from bridge.store.disk.throwaway import is_throwaway
from bridge.system import files, locks, real_time, users
from bridge.system.path_checks import exists, is_dir

_log = logging.getLogger(__name__)

# A writable file cannot be replaced if its folder is read-only or another user's, or if the file is a mount point.
_ONLY_IN_PLACE = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
# Abandoned drafts are removed, so they have names that no user would choose.
_DRAFT = ".hsmbridge-unfinished-"
_DRAFTS = _DRAFT + "[0-9a-f]" * 16
_LOCKING_SECONDS = 60  # far longer than a process takes to lock its new draft


def write_new(path: Path, content: bytes, *, private: bool = True) -> None:
    """Create a file and sync it, or leave none. Unless it is ``private``, it gets the usual rights.

    Raises:
        FileExistsError: if the path exists, also as a link.
        OSError: if the file cannot be written.
    """
    descriptor = files.open_file(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, private=private)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            if not is_throwaway(path):
                files.sync_file(descriptor)
    except BaseException:
        path.unlink()
        raise


def make_folder(path: Path) -> None:
    """Create a folder and its missing parents, all private; ``mkdir`` applies a mode to the last one only."""
    for folder in (*reversed(path.parents), path):
        if not exists(folder):
            files.make_private_folder(folder, exist_ok=True)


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
    files.make_private_folder(draft)
    with _lock_folder(draft):
        try:
            yield draft
        except BaseException:
            shutil.rmtree(draft, ignore_errors=True)
            raise


def draft_beside(folder: Path) -> Path:
    """Return a path beside a draft folder, for a file that is removed with the folder if their process is killed."""
    return folder.with_name(f"{folder.name}.file")


def _remove_abandoned(draft: Path) -> None:
    """Remove a draft unless it is empty and new: then its process may be about to lock it.

    Raises:
        OSError: if its process holds the lock, or the draft is gone.
    """
    if any(draft.iterdir()) or draft.stat().st_mtime < real_time.time() - _LOCKING_SECONDS:
        with _lock_folder(draft):
            draft_beside(draft).unlink(missing_ok=True)
            shutil.rmtree(draft)


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    """Lock a folder.

    Raises:
        OSError: if another process holds the lock.
    """
    with closing(locks.PathLock(folder)) as lock:
        if not lock.try_lock():
            raise BlockingIOError(errno.EAGAIN, "another process has locked it", str(folder))
        yield


def open_shared(path: Path, flags: int = 0) -> int:
    """Open a file whose lock processes share, and return its descriptor."""
    return files.open_file(path, os.O_RDWR | flags)


def is_alone(descriptor: int) -> bool:
    """Return whether no other process shares a file's lock; afterwards this descriptor shares it.

    The shared lock is briefly dropped. The caller holds the database's write lock, so no other process checks then.
    """
    alone = locks.try_lock(descriptor)
    locks.share_lock(descriptor)
    return alone


@contextmanager
def staged_replacement(
    path: Path, content: bytes, *, private: bool = True, draft: Path | None = None
) -> Iterator[Callable[[], None]]:
    """Write new content beside a file, and yield a function that puts it in place.

    Args:
        private: only the owner may read the file. Otherwise it keeps its mode, or gets the umask's if it is new.
        draft: where the content waits, in the file's folder.

    Raises:
        OSError: if the file cannot be written; the function raises it too.
    """
    draft = draft or draft_of(path)
    try:
        try:
            write_new(draft, content, private=private)
            if exists(path):
                users.copy_owner(path, draft)
                if not private:
                    users.copy_rights(path, draft)
        except OSError as error:
            if error.errno not in _ONLY_IN_PLACE or not os.access(path, os.W_OK):
                raise
            if exists(draft):  # a read-only mount refuses to remove even a file that is missing
                draft.unlink()
        yield lambda: _publish(draft, path, content, private=private)
    finally:
        with suppress(OSError):
            draft.unlink()


def _publish(draft: Path, path: Path, content: bytes, *, private: bool) -> None:
    if exists(draft):
        try:
            files.replace(draft, path)
            sync(path.absolute().parent)
            return
        except OSError as error:
            if error.errno not in _ONLY_IN_PLACE:
                raise

    if private:
        users.restrict(path)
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
    if not is_throwaway(path):
        files.sync_path(path)


def require_private(path: Path) -> None:
    """Make a secret file private, or refuse it.

    If this user cannot change the mode, the group may read it: that is how Kubernetes mounts a Secret.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if everybody has access, or the group can write.
        OSError: if the file is missing.
    """
    make_private(path)
    if users.is_exposed(path):
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"{path} has {users.access_of_others(path)}, which is too open for a secret, "
            "and this user cannot change that. "
            "Run this as its owner, or take a copy of your own; mount a Secret of Kubernetes with defaultMode 0440. "
            "Make new keys if others may have read it.",
        )


def make_private(path: Path) -> None:
    """Remove other users' access to a file, and log a warning if they had any.

    For a master key or a database, fix the whole home: Kubernetes' ``fsGroup``, for example, opens all its files.
    """
    # Devices, such as a terminal, are left as they are.
    if not stat.S_ISREG(path.stat().st_mode):
        return
    access = users.access_of_others(path)
    if not access:
        return

    home = home_around(path)
    parts = own_parts(home) if home else []
    changes = 0
    for part in (*parts, path.resolve()):
        changes += _restrict(part)

    if changes:
        _log.warning(
            "%s had %s, which is too open for a secret. Now only its owner has access to %s. "
            "Make new keys and passwords if somebody else may have read them.",
            printable(path),
            access,
            printable(home or "it"),
        )


def _restrict(path: Path) -> int:
    """Make this user's file or folder tree private, without following links; return the number of changes."""
    changed = 0
    with suppress(OSError):  # on a read-only mount, or removed meanwhile
        if path.is_symlink():
            return 0
        if users.is_own(path) and users.access_of_others(path):
            users.restrict(path)
            if not users.access_of_others(path):  # some file systems ignore the change
                changed += 1
        if is_dir(path):
            changed += sum(map(_restrict, path.iterdir()))
    return changed
