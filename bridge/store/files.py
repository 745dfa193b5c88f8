"""Writing files as a whole or not at all, whatever fails; secret ones so that nobody else reads them."""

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
from bridge.store.home import home_around, own_parts

_log = logging.getLogger(__name__)

OWNER_ONLY = 0o600
_OTHERS = stat.S_IRWXG | stat.S_IRWXO

_ONLY_IN_PLACE = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
"""Why a file that can be written may not be replaced: its folder is somebody else's or read-only, or it is mounted by
itself."""


def write_new(path: Path, content: bytes, mode: int = OWNER_ONLY) -> None:
    """Create a file and bring it to disk; if that fails, there is none. The umask applies to the mode.

    Raises FileExistsError if there is such a file, and OSError if it cannot be written.
    """
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, mode)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            _sync(descriptor)
    except BaseException:
        path.unlink()
        raise


def make_folder(path: Path) -> None:
    """Make a folder, and those above it that are missing, for their owner only; ``mkdir`` says so of the last alone."""
    for folder in (*reversed(path.parents), path):
        if not folder.exists():
            folder.mkdir(mode=0o700, exist_ok=True)


def is_device(path: Path) -> bool:
    """Tell whether a path names no file that could be replaced, but something such as a pipe or ``/dev/stdout``."""
    return os.path.abspath(path).startswith(("/dev/std", "/dev/fd/", "/proc/")) or (
        os.path.exists(path) and not os.path.isfile(path)
    )


def draft_of(path: Path) -> Path:
    """Return the path of a new file beside another, whose place it is to take."""
    return path.with_name(f".hsmbridge-{secrets.token_hex(4)}")


_DRAFT = ".hsmbridge-unfinished-"
_DRAFTS = _DRAFT + "[0-9a-f]" * 16
"""Names that no user gives a folder, since those that are left are removed."""


@contextmanager
def draft_folder(path: Path) -> Iterator[Path]:
    """Make a folder beside another, whose place it is to take; if the block raises it is removed.

    Those that killed processes have left there are removed too. Raises OSError if it cannot be made.
    """
    for left in path.parent.glob(f"{_DRAFTS}/"):
        # A process has the lock as long as there is something in its own.
        with suppress(OSError), _locked(left):
            if any(left.iterdir()):
                shutil.rmtree(left)
    draft = path.with_name(f"{_DRAFT}{secrets.token_hex(8)}")
    draft.mkdir(mode=0o700)
    with _locked(draft):
        try:
            yield draft
        except BaseException:
            shutil.rmtree(draft, ignore_errors=True)
            raise


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Lock a folder; raises OSError if another process has it."""
    descriptor = os.open(folder, os.O_RDONLY | os.O_CLOEXEC)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    finally:
        os.close(descriptor)


def open_shared(path: Path, flags: int = 0) -> int:
    """Open a file whose lock processes share, and return its descriptor."""
    return os.open(path, os.O_RDWR | os.O_NOFOLLOW | os.O_CLOEXEC | flags, OWNER_ONLY)


def is_alone(descriptor: int) -> bool:
    """Tell whether nobody else shares a file's lock; afterwards it is shared through this descriptor.

    An attempt to have it alone gives up the share first, and so does the return to it. Nobody else asks meanwhile:
    who does holds the database's write lock.
    """
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        alone = True
    except BlockingIOError:
        alone = False
    fcntl.flock(descriptor, fcntl.LOCK_SH)
    return alone


@contextmanager
def staged_replacement(path: Path, content: bytes, *, private: bool = True) -> Iterator[Callable[[], None]]:
    """Bring the new content of a file to disk beside it, to be gone after the block.

    Gives a function that puts it in the place of the file, which need not exist. Both steps can raise OSError. Only its
    owner may read a ``private`` file; otherwise its mode stays, and is the umask's for a new one.
    """
    draft = draft_of(path)
    try:
        try:
            write_new(draft, content, OWNER_ONLY if private else 0o666)
            if path.exists():
                _take_after(draft, path.stat(), private=private)
        except OSError as error:
            if error.errno not in _ONLY_IN_PLACE or not os.access(path, os.W_OK):
                raise
            draft.unlink(missing_ok=True)
        yield lambda: _publish(draft, path, content, private=private)
    finally:
        with suppress(OSError):
            draft.unlink()


def _take_after(draft: Path, old: os.stat_result, *, private: bool) -> None:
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
    size = path.stat().st_size
    try:
        # Make sure of the room before overwriting anything.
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
    """Put a new file in the place of an old one, if there is one; see :func:`staged_replacement`."""
    with staged_replacement(path, content, private=private) as publish:
        publish()


def sync(path: Path) -> None:
    """Bring a file, or a folder's entries, to disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        _sync(descriptor)
    finally:
        os.close(descriptor)


def _sync(descriptor: int) -> None:
    """Bring a file to disk; on macOS ``fsync`` alone leaves it in the disk's own memory."""
    if sys.platform == "darwin":
        # Not every file system has it.
        with suppress(OSError):
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
    os.fsync(descriptor)


def require_private(path: Path) -> None:
    """Make a secret file private as :func:`make_private` does, or refuse it.

    Where this user cannot change its mode, its group may read it: that is how Kubernetes gives a Secret to a pod.
    Raises ``TOKEN_NOT_PRESENT`` if everybody can read it or its group can write it, and OSError if it is not there.
    """
    make_private(path)
    mode = stat.S_IMODE(path.stat().st_mode)
    if mode & stat.S_IRWXO or (mode & stat.S_IWGRP and not os.statvfs(path).f_flag & os.ST_RDONLY):
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"{path} has mode {mode:04o}, which is too open for a secret, and this user cannot change that. Run this "
            "as its owner, or take a copy of your own; mount a Secret of Kubernetes with defaultMode 0440. "
            "Make new keys if others may have read it.",
        )


def make_private(path: Path) -> None:
    """Take all rights to a file of this user from everybody else, and log a warning if they had any.

    What has opened a home's master key or database, such as Kubernetes' ``fsGroup``, has opened all: all are mended.
    Raises OSError if the file is not there.
    """
    mode = path.stat().st_mode
    # Devices, such as a terminal, are left as they are.
    if not (mode & _OTHERS and stat.S_ISREG(mode)):
        return
    home = home_around(path)
    if sum(map(_close_to_others, [*(own_parts(home) if home else ()), path.resolve()])):
        _log.warning(
            "%s had mode %04o, which is too open for a secret. Now only its owner has access to %s. Make new keys and "
            "passwords if somebody else may have read them.",
            *(printable(path), stat.S_IMODE(mode), printable(home or "it")),
        )


def _close_to_others(path: Path) -> int:
    """Make this user's file private, or a folder and all in it; follow no link, and return how many modes changed."""
    changed = 0
    with suppress(OSError):  # on a read-only mount, or removed meanwhile
        found = path.lstat()
        if found.st_mode & _OTHERS and found.st_uid == os.geteuid() and not stat.S_ISLNK(found.st_mode):
            path.chmod(found.st_mode & stat.S_IRWXU)
            changed += path.stat().st_mode != found.st_mode  # some file systems take any mode, and keep theirs
        if stat.S_ISDIR(found.st_mode):
            changed += sum(map(_close_to_others, path.iterdir()))
    return changed
