"""Read the files in a jar as if it were a folder, by paths such as ``/build/support.jar!/keys/test.p12``.

Nothing is unpacked. So no key is written to disk, and a message with such a path names the jar and its entry.
"""

from __future__ import annotations

import errno
import os
import posixpath
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from zipfile import ZipFile

_MARK = "!"  # after the jar's name, as in Java's URLs
_ROOT = "."


class _Entry(NamedTuple):
    """A file or folder in a jar, which need not exist. ``name`` has slashes, but none at its end."""

    jar: Path
    name: str


class _Contents(NamedTuple):
    """An open jar, with the names of its files."""

    archive: ZipFile
    files: frozenset[str]

    def names_in(self, folder: str) -> set[str]:
        """Return the names in a folder. They come from those of the files, because a jar need not list folders."""
        prefix = "" if folder == _ROOT else f"{folder}/"
        below = (name.removeprefix(prefix) for name in self.archive.namelist() if name.startswith(prefix))
        return {name.partition("/")[0] for name in below}


def is_in_jar(path: Path) -> bool:
    """Return whether a path leads into a jar, even if that has no such entry."""
    return _entry_at(path) is not None


def is_file(path: Path) -> bool:
    """Return whether a path is a regular file, on disk or in a jar that can be read."""
    entry = _entry_at(path)
    if entry is None:
        return os.path.isfile(path)

    try:
        return entry.name in _contents_of(entry.jar).files
    except OSError:
        return False


def is_folder(path: Path) -> bool:
    """Return whether a path is a folder, on disk or in a jar that can be read."""
    entry = _entry_at(path)
    if entry is None:
        return os.path.isdir(path)

    try:
        return bool(_contents_of(entry.jar).names_in(entry.name))
    except OSError:
        return False


def exists(path: Path) -> bool:
    """Return whether there is anything at a path, on disk or in a jar that can be read."""
    if is_in_jar(path):
        return is_file(path) or is_folder(path)
    return os.path.exists(path)


def paths_in(folder: Path) -> list[Path]:
    """Return the files and folders in a folder, on disk or in a jar, sorted.

    Raises:
        OSError: if it cannot be read.
    """
    entry = _entry_at(folder)
    if entry is None:
        return sorted(folder.iterdir())

    names = _contents_of(entry.jar).names_in(entry.name) - {"", ".", ".."}
    # On Windows, a name with a drive or a backslash would lead out of the folder.
    return sorted(folder / name for name in names if Path(name).name == name)


def read_from_jar(path: Path, size: int) -> bytes:
    """Return the first bytes of a file in a jar.

    Raises:
        OSError: if there is no such file, or the jar cannot be read. ``strerror`` is the reason for the user.
    """
    import zipfile
    import zlib

    entry = _entry_at(path)
    if entry is None:
        raise OSError(errno.ENOENT, "there is no such jar")

    contents = _contents_of(entry.jar)
    if entry.name not in contents.files:
        raise OSError(errno.ENOENT, "the jar has no such file")

    # Java reads no others, and zipfile would expand them without a limit.
    if contents.archive.getinfo(entry.name).compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
        raise OSError(errno.EINVAL, "it is compressed in a way that jars do not allow")

    try:
        with contents.archive.open(entry.name) as file:
            return file.read(size)
    except zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError:
        raise OSError(errno.EINVAL, "it is damaged or encrypted in the jar") from None


def _entry_at(path: Path) -> _Entry | None:
    """Split a path at its jar. The name of a real folder may end with the mark too."""
    parts = path.parts
    for count, part in enumerate(parts, 1):
        if not part.endswith(_MARK):
            continue

        marked = Path(*parts[:count])
        jar = Path(str(marked).removesuffix(_MARK))
        if os.path.isfile(jar) and not os.path.lexists(marked):
            return _Entry(jar, posixpath.normpath("/".join(parts[count:])))
    return None


def _contents_of(jar: Path) -> _Contents:
    status = jar.stat()
    return _open(jar.absolute(), (status.st_ino, status.st_size, status.st_mtime_ns))


@lru_cache(maxsize=4)
def _open(jar: Path, _version: tuple[int, ...]) -> _Contents:
    """Open a jar, and keep it open: each test reads its files again, and the list of a large jar is slow to read."""
    import zipfile  # it is slow to load, and most builds have their files in a folder

    try:
        # Java takes all names as UTF-8, whatever the jar says.
        archive = zipfile.ZipFile(jar, metadata_encoding="utf-8")
    except zipfile.BadZipFile, RuntimeError, ValueError:
        raise OSError(errno.EINVAL, f"{jar.name} is damaged, or is no jar") from None
    return _Contents(archive, frozenset(archive.namelist()))
