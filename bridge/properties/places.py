"""Find ``hsmbridge.properties``, and the keystores and twins that its lines name, in a folder or a jar."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.jars import exists, is_file, is_in_jar
from bridge.properties.lines import Line, Mistake, up_to_value
from bridge.quoting import message_line
from bridge.text import absolute_path, file_bytes

_CLASS_PATH = re.compile("^classpath:/?")
_NOT_SEARCHED = "The rest of the class path is not searched. Move it, or write its path from the working directory."


class NamedPath(NamedTuple):
    """An absolute path, and the line that names it."""

    line: Line
    path: Path


def content_of(file: Path) -> bytes:
    """Read ``hsmbridge.properties``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if that fails.
    """
    try:
        return file_bytes(file)
    except OSError as error:
        message = f"{file} cannot be read: {error.strerror}. Name the file hsmbridge.properties."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message_line(message)) from None


def find_import(line: Line, name: str) -> Path:
    """Return the file of a line ``import.FILE``.

    The one beside the line's file comes first, unless that is in a jar: there, version 0.7.0 found only the other one.

    Raises:
        Mistake: if there is none.
    """
    name = _CLASS_PATH.sub("", name)
    places = [line.file.parent / name, absolute_path(name)]
    if is_in_jar(line.file):
        places.reverse()

    path = _first_existing(*places)
    if not is_file(path):
        raise Mistake(f"The file that it names is neither beside this one, nor in {Path.cwd()}. {_NOT_SEARCHED}")
    return path


def find_twin(line: Line, name: str) -> NamedPath:
    """Return a file or folder of a twin, which need not exist yet: an option may override the line.

    The working directory comes first, as the only place of version 0.6.0.
    """
    return NamedPath(line, _first_existing(Path(name).absolute(), line.file.parent / _CLASS_PATH.sub("", name)))


def require_twin(twin: NamedPath) -> Path:
    """Return the path of :func:`find_twin`.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it does not exist.
    """
    if not exists(twin.path):
        name = up_to_value(str(twin.path).removeprefix(f"{Path.cwd()}{os.sep}"))
        cause = f"{name} cannot be read: it is neither in {Path.cwd()}, nor beside this file. {_NOT_SEARCHED}"
        raise twin.line.error(cause, "twin = production")
    return twin.path


def _first_existing(*paths: Path) -> Path:
    return next(filter(exists, paths), paths[0])
