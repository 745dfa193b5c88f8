"""Open, sync, rename and remove files in the same way on every system.

Windows cannot rename or delete what a program has opened in the usual way, nor a folder with any open file. So close
files first. The functions here wait a moment for others, such as a reader or a virus scanner, to close theirs.
"""

from __future__ import annotations

import errno
import gc
import io
import os
import secrets
import select
import shutil
import stat
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from bridge.system import real_time
from bridge.system.path_checks import is_dir

if sys.platform == "win32":
    from bridge.system import windows
else:
    import fcntl

OWNER_ONLY = 0o600

_PATIENCE_SECONDS = 5.0
_PAUSE_SECONDS = 0.02
_REMOVED = ".removed-"


def open_file(path: Path, flags: int, *, private: bool = True, follow_link: bool = False) -> int:
    """Open a file with the portable flags of ``os.open``, and return a binary descriptor that no child inherits.

    The open file can be renamed, and removed with :func:`remove_open_file`.

    Args:
        private: only its owner may use a new file. Otherwise the umask or its folder decides.
    """
    if sys.platform == "win32":
        if not follow_link and path.is_symlink():
            code = errno.EEXIST if flags & os.O_EXCL else errno.ELOOP
            raise OSError(code, "it is a symbolic link", str(path))
        return windows.open_file(path, flags, private=private)

    if not follow_link:
        flags |= os.O_NOFOLLOW
    return os.open(path, flags, OWNER_ONLY if private else 0o666)


def make_private_folder(path: Path, *, exist_ok: bool = False) -> None:
    """Create a folder that only its owner may use.

    ``Path.mkdir`` with a mode is no substitute: in an elevated shell on Windows, its folder belongs to the
    administrators, and the same user cannot open it from an ordinary shell (python/cpython#157876).
    """
    if sys.platform != "win32":
        path.mkdir(mode=0o700, exist_ok=exist_ok)
    elif not (exist_ok and is_dir(path)):
        try:
            windows.make_private_folder(path)
        except FileExistsError:
            if not (exist_ok and is_dir(path)):
                raise


if sys.platform == "win32":
    _POSITION = threading.Lock()  # threads share the position of a descriptor

    def read_at(descriptor: int, size: int, offset: int, /) -> bytes:
        """Read at an offset, from any thread."""
        with _POSITION:
            os.lseek(descriptor, offset, os.SEEK_SET)
            return os.read(descriptor, size)

    def write_at(descriptor: int, data: bytes, offset: int, /) -> int:
        """Write at an offset, from any thread, and return the number of bytes written."""
        with _POSITION:
            os.lseek(descriptor, offset, os.SEEK_SET)
            return os.write(descriptor, data)

else:
    read_at = os.pread
    write_at = os.pwrite


def read_up_to(path: Path, size: int, pipe_seconds: float) -> bytes:
    """Return the first bytes of a file, device or pipe; wait ``pipe_seconds`` for a pipe's first writer."""
    if sys.platform == "win32":
        if is_dir(path):  # Windows would say that access is denied
            raise OSError(errno.EISDIR, os.strerror(errno.EISDIR), str(path))
        with path.open("rb") as file:
            return file.read(size)

    with open(path, "rb", buffering=0, opener=lambda name, flags: os.open(name, flags | os.O_NONBLOCK)) as file:
        first = file.read(size)  # None for a pipe whose writer has not written yet
        if first == b"" and stat.S_ISFIFO(os.fstat(file.fileno()).st_mode):
            readable, _, _ = select.select([file], [], [], pipe_seconds)
            if not readable:
                raise OSError(errno.ENXIO, "it is a pipe that no program writes to")

        data = first or b""
        os.set_blocking(file.fileno(), True)
        with io.BufferedReader(file) as rest:
            return data + rest.read(size - len(data))


def sync_file(descriptor: int) -> None:
    """Flush a file that is open for writing to the disk; on macOS, ``fsync`` alone leaves it in the disk's cache."""
    if sys.platform == "darwin":
        with suppress(OSError):  # not every file system supports it
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
    os.fsync(descriptor)


def sync_path(path: Path) -> None:
    """Flush a file, or a folder's entries, to the disk. Windows cannot flush a folder; :func:`replace` waits there."""
    flags = os.O_RDONLY
    if sys.platform == "win32":
        if is_dir(path):
            return
        flags = os.O_RDWR

    descriptor = open_file(path, flags, follow_link=True)
    try:
        sync_file(descriptor)
    finally:
        os.close(descriptor)


def replace(source: Path, target: Path) -> None:
    """Rename a file over any other, or a folder over an empty one.

    Raises:
        OSError: ``ENOTEMPTY`` or ``EEXIST`` if the target is a folder with entries; ``EBUSY`` if it is in use as a
            mount point or, on Windows, as a working folder.
    """
    if sys.platform == "win32":
        if is_dir(source) and is_dir(target):
            _remove_empty_folder(target)
        _wait_until_closed(lambda: windows.move(source, target))
    else:
        source.replace(target)


def remove_folder(path: Path) -> None:
    """Remove a folder with all that is in it."""
    _wait_until_closed(lambda: shutil.rmtree(path))


def remove_open_file(path: Path, *, wait: bool = True) -> None:
    """Remove a file that processes may have open through :func:`open_file`, if it exists. Its name is free at once.

    Args:
        wait: give a program that has opened it in the usual way a moment to close it.
    """
    if sys.platform != "win32":
        path.unlink(missing_ok=True)
    elif not path.name.startswith(_REMOVED):
        # A deleted file may keep its name until it is closed.
        aside = path.with_name(f"{_REMOVED}{secrets.token_hex(8)}")
        move = replace if wait else windows.move
        with suppress(FileNotFoundError):
            move(path, aside)
            aside.unlink()


def is_held_open(path: Path) -> bool:
    """Return whether a program has a file open on a system where that keeps others from changing it."""
    if sys.platform == "win32":
        return windows.is_open(path)
    else:
        return False


def is_removed(descriptor: int, path: Path) -> bool:
    """Return whether a file that was opened at a path has been removed since."""
    if sys.platform != "win32":
        return os.fstat(descriptor).st_nlink == 0

    try:
        return not os.path.samestat(os.fstat(descriptor), path.stat())
    except FileNotFoundError, PermissionError:  # the second, while the deleted file keeps its name
        return True


def _remove_empty_folder(path: Path) -> None:
    try:
        path.rmdir()
    except PermissionError as error:
        raise OSError(errno.EBUSY, error.strerror, str(path)) from None


def _wait_until_closed(change: Callable[[], object]) -> None:
    """Make a change; on Windows, repeat it for a while if it is refused, because a file may be open."""
    end = real_time.monotonic() + _PATIENCE_SECONDS
    while sys.platform == "win32" and real_time.monotonic() < end:
        try:
            change()
            return
        except OSError as error:
            # A deleted file may stay in its folder until it is closed.
            if error.errno not in (errno.EACCES, errno.ENOTEMPTY):
                raise
        gc.collect()  # a mapped file is closed only with its last view
        real_time.sleep(_PAUSE_SECONDS)
    change()
