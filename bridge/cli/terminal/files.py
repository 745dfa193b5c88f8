"""Read and write the files that commands name, and turn I/O errors into refusals."""

from __future__ import annotations

import base64
import codecs
import errno
import os
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import click

from bridge.engine import HsmError, ReturnCode
from bridge.precious_files import kind_of, refuse_to_replace
from bridge.store.disk.private_files import is_device, replace_file
from bridge.system.path_checks import exists
from bridge.text import MAX_FILE_BYTES, MAX_TEXT_BYTES, base64_bytes, file_bytes, hex_bytes

_ADDED_BY_UNICODE = b"\0" + codecs.BOM_UTF8 + codecs.BOM_UTF16
"""The bytes that Unicode's encodings add to a text in ASCII."""


def read(path: Path, largest: int = MAX_TEXT_BYTES) -> bytes:
    """Return the whole content of a file, device or pipe.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it cannot be read, or has more than ``largest`` bytes.
    """
    try:
        return file_bytes(path, largest)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be read: {error.strerror}.") from None


def write(path: Path, data: bytes, *, private: bool = False) -> None:
    """Create or replace a file. Only its owner can read a ``private`` one.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it cannot be written, and as :func:`refuse_to_replace`.
    """
    if not _has_content(path, data):
        refuse_to_replace(path, kind_of(data))

    try:
        if is_device(path):
            path.write_bytes(data)
        elif exists(path) and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
        else:
            replace_file(Path(os.path.realpath(path)), data, private=private)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be written: {error.strerror}.") from None


def _has_content(path: Path, data: bytes) -> bool:
    try:
        return not is_device(path) and path.stat().st_size == len(data) and path.read_bytes() == data
    except OSError:
        return False


def option_bytes(option: str, text: str | None, path: Path | None) -> bytes:
    """Return the bytes of a Base64 option such as ``--data``, or of the file that ``--data-path`` names.

    Raises:
        click.UsageError: unless exactly one of the two is given.
        HsmError: ``ARGUMENTS_BAD`` if the text is not Base64, or the file cannot be read.
    """
    if (text is None) is (path is None):
        raise click.UsageError(f"Give either {option} or {option}-path.")

    if path is not None:
        return read(path, MAX_FILE_BYTES)

    try:
        return base64_bytes(text or "")
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The value of {option} is not Base64.") from None


class RandomBytes(NamedTuple):
    """A signature or a wrapped key. ``own_notation`` describes a notation that AWS does not read; else it is empty."""

    data: bytes
    own_notation: str = ""


def random_option_bytes(option: str, text: str | None, path: Path | None) -> RandomBytes:
    """Read a signature or a wrapped key as :func:`option_bytes` does.

    Such bytes never look like text by chance. So their file may also hold Base64, and both forms may be hexadecimal.
    """
    if text and path is None:
        with suppress(ValueError):
            return RandomBytes(hex_bytes(text), f"{option} in hexadecimal digits")

    data = option_bytes(option, text, path)
    # `ascii_text` would drop so many of a short key's bytes that the rest could be Base64 by chance.
    if path is not None and (digits := data.translate(None, _ADDED_BY_UNICODE)):
        with suppress(ValueError):
            return RandomBytes(_decode_hex_or_base64(digits.decode()), f"text in {option}-path")
    return RandomBytes(data)


def _decode_hex_or_base64(text: str) -> bytes:
    with suppress(ValueError):
        return hex_bytes(text)
    return base64_bytes(text)


def base64_text(data: bytes) -> str:
    """Return bytes in Base64, on one line."""
    return base64.b64encode(data).decode()
