"""Files that commands read and write; a file that cannot be is a refusal."""

from __future__ import annotations

import base64
import errno
import os
from contextlib import suppress
from pathlib import Path

import click

from bridge.engine import HsmError, ReturnCode
from bridge.store.files import is_device, replace_file
from bridge.text import MAX_FILE_BYTES, MAX_TEXT_BYTES, base64_bytes, decode_text, file_bytes, hex_bytes


def read(path: Path, largest: int = MAX_TEXT_BYTES) -> bytes:
    """Return what a file holds, as :func:`bridge.text.file_bytes` does."""
    try:
        return file_bytes(path, largest)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be read: {error.strerror}.") from None


def write(path: Path, data: bytes, *, private: bool = False) -> None:
    """Write a file, in place of one that is there; only its owner can read a private one."""
    try:
        if is_device(path):
            path.write_bytes(data)
        elif path.exists() and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
        else:
            replace_file(Path(os.path.realpath(path)), data, private=private)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be written: {error.strerror}.") from None


def given_bytes(option: str, text: str | None, path: Path | None, *, random: bool = False) -> bytes:
    """Return what an option such as ``--data`` says in Base64, or the file that its form with ``-path`` names.

    ``random`` bytes are a signature or encrypted, so they are never text by chance, and their Base64 is never
    hexadecimal digits. A file may then hold them in Base64 too, and both forms may be hexadecimal.
    """
    if (text is None) is (path is None):
        raise click.UsageError(f"Give either {option} or {option}-path.")
    if path is not None:
        data = read(path, MAX_FILE_BYTES)
        if random:
            with suppress(ValueError):
                return _printed(decode_text(data))
        return data
    try:
        return _printed(text or "") if random else base64_bytes(text or "")
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"What {option} gives is not Base64.") from None


def _printed(text: str) -> bytes:
    """Return random bytes that a tool printed in hexadecimal or in Base64; raises ValueError."""
    with suppress(ValueError):
        return hex_bytes(text)
    return base64_bytes(text)


def base64_text(data: bytes) -> str:
    """Return bytes in Base64, on one line."""
    return base64.b64encode(data).decode()
