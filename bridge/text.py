"""Read files, options and variables as people save and type them."""

from __future__ import annotations

import base64
import binascii
import codecs
import errno
import json
import math
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, BinaryIO

from bridge.jars import is_in_jar, read_from_jar
from bridge.system.files import read_up_to
from bridge.system.shells import POSIX, Shell

_UTF16_BY_MARK = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}

TRUE_WORDS = ("true", "1", "yes", "on")
FALSE_WORDS = ("false", "0", "no", "off")

_MIB = 1024 * 1024
MAX_TEXT_BYTES = 4 * _MIB
"""Bytes of a file in PEM or JSON, and characters of a line in ``interactive``."""

MAX_FILE_BYTES = 64 * _MIB
"""Bytes of a keystore, and of what is signed, verified or unwrapped."""

_MAX_JSON_DEPTH = 100
"""``io.hsmbridge.json.Json`` has the same limit."""

_BRACKETS = re.compile(r'"[^"\\]*+(?:\\.[^"\\]*+)*+(?:"|\\?\Z)|[][{}]', re.DOTALL)
"""Strings, whose brackets do not count, and brackets outside them."""

_STEPS = {"[": 1, "{": 1, "]": -1, "}": -1}

_PIPE_SECONDS = 5.0
"""The time to wait for a pipe's first writer."""


class WrongEncoding(ValueError):
    """A file is in an encoding that is not read. The message is a clause for the user, with the remedy."""


def file_bytes(path: Path, largest: int = MAX_TEXT_BYTES) -> bytes:
    """Return the whole content of a file, device or pipe, or of a file in a jar (:mod:`bridge.jars`).

    Raises:
        OSError: if it cannot be read, or has more than ``largest`` bytes. ``strerror`` is the reason for the user.
    """
    too_large = OSError(errno.EFBIG, f"it is larger than {largest // _MIB} MiB, the limit for this kind of file")
    try:
        if is_in_jar(path):
            data = read_from_jar(path, largest + 1)
        elif path.stat().st_size > largest:
            raise too_large
        else:
            data = read_up_to(path, largest + 1, _PIPE_SECONDS)
    except ValueError:
        raise OSError(errno.EINVAL, "no file has such a name") from None

    if len(data) > largest:
        raise too_large
    return data


def encoding_of(data: bytes) -> str:
    """Return UTF-16 after its byte-order mark, and else UTF-8. Decoding with it keeps the mark, as a character.

    Raises:
        WrongEncoding: for UTF-32, and UTF-16 without a mark. They would decode without an error, but wrongly.
    """
    if b"\0" in data[:2] or data.startswith(codecs.BOM_UTF32_LE):
        raise WrongEncoding("it looks like UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8")
    return _UTF16_BY_MARK.get(data[:2], "utf-8")


def decode_text(data: bytes, errors: str = "strict") -> str:
    """Decode UTF-8 with or without a byte-order mark, or UTF-16 with one, as Windows saves it.

    Args:
        errors: an error handler of :mod:`codecs`.

    Raises:
        WrongEncoding: if it is not such a text.
    """
    try:
        return data.decode(encoding_of(data), errors).removeprefix("\ufeff")
    except UnicodeDecodeError as error:
        raise WrongEncoding(
            f"it is not text in UTF-8 (byte 0x{data[error.start]:02x} at {error.start}): save it as UTF-8"
        ) from None


def ascii_text(data: bytes) -> str:
    """Return only the ASCII characters of a file, whatever its encoding; for formats that need no others, as PEM."""
    return data.decode("ascii", "ignore").replace("\0", "")


def lines(stream: BinaryIO) -> Iterator[str]:
    """Decode a pipe as :func:`decode_text` does, and yield each line as soon as it is complete.

    A line in another encoding is yielded too; see :func:`require_decoded`. A line is cut off after
    :data:`MAX_TEXT_BYTES` characters.
    """
    decoder: codecs.IncrementalDecoder | None = None
    text = ""
    while data := stream.readline(_MIB):
        if decoder is None:
            decoder = codecs.getincrementaldecoder(_UTF16_BY_MARK.get(data[:2], "utf-8"))("replace")
        text += decoder.decode(data)

        *whole, text = text.removeprefix("\ufeff").split("\n")
        yield from whole
        text = text[: MAX_TEXT_BYTES + 1]
    if text:
        yield text


def require_decoded(line: str) -> None:
    """Raise :class:`WrongEncoding` for a line of :func:`lines` that was in another encoding."""
    if "\0" in line or "\ufffd" in line:
        raise WrongEncoding("it is not text in UTF-8: save it as UTF-8")


_PART = re.compile(
    r"(?P<space>\s+)"
    r"|'(?P<single_quoted>[^']*)'"
    r'|"(?P<double_quoted>[^"\\]*(?:\\.[^"\\]*)*)"'
    r"|\\(?P<escaped>.)"
    r"""|(?P<plain>[^\s'"\\]+)""",
    re.DOTALL,
)
_PART_ON_WINDOWS = re.compile(r"""(?P<space>\s+)|'([^']*)'|"([^"]*)"|((?:[^\s'"\\]|\\(?!$))++)""")


def words(line: str, shell: Shell = POSIX) -> list[str]:
    """Split a line as a shell does, with quotes, backslashes and ``#``.

    ``shlex.split`` does the same, but its time grows with the square of a word's length. For a user of PowerShell,
    whose paths have backslashes, only one at the end of the line is special.

    Raises:
        ValueError: if the line is unfinished. The message is a clause for the user.
    """
    pattern = _PART if shell is POSIX else _PART_ON_WINDOWS
    result: list[str] = []
    word: list[str] = []
    end = 0
    while end < len(line) and (word or line[end] != "#"):
        part = pattern.match(line, end)
        if part is None:
            if line[end] == "\\":
                raise ValueError("nothing follows its last backslash")
            raise ValueError("a quotation mark is missing")

        end = part.end()
        if part["space"] is None:
            text = part[part.lastindex or 0]
            if part.lastgroup == "double_quoted" and "\\" in text:
                # A backslash stays, unless it stands before one of these.
                text = re.sub(r'\\(["\\])', r"\1", text)
            word.append(text)
        elif word:
            result.append("".join(word))
            word = []

    if word:
        result.append("".join(word))
    return result


def json_value(data: bytes, of_object: Callable[[list[tuple[str, Any]]], Any] = dict) -> Any:
    """Parse a JSON file; its strings may have line breaks, as pasted Base64 does.

    Args:
        of_object: builds an object from its names and values.

    Raises:
        ValueError: if it is not JSON, is nested too deep, or has too long a number. The message is a clause.
    """
    text = decode_text(data)
    if not text.strip():
        raise ValueError("it is empty")

    require_shallow(text)
    try:
        return json_decoder(of_object).decode(text)
    except json.JSONDecodeError as error:
        raise ValueError(f"it is not JSON (line {error.lineno}: {json_mistake(error)})") from None


def require_shallow(text: str) -> None:
    """Raise ValueError if JSON is nested too deep; see :func:`json_brackets`."""
    for _ in json_brackets(text):
        pass


def json_brackets(text: str, start: int = 0) -> Iterator[tuple[int, int]]:
    """Yield the position of each bracket outside strings, and the number of brackets that are open after it.

    Call it before a decoder: that accepts values so deep that Python code runs out of stack when it walks them.

    Raises:
        ValueError: if the brackets are nested too deep.
    """
    depth = 0
    for token in _BRACKETS.finditer(text, start):
        if token[0] in _STEPS:
            depth += _STEPS[token[0]]
            if depth > _MAX_JSON_DEPTH:
                raise ValueError(f"its lists and objects are nested more than {_MAX_JSON_DEPTH} deep")
            yield token.start(), depth


def json_decoder(of_object: Callable[[list[tuple[str, Any]]], Any]) -> json.JSONDecoder:
    """Return the decoder of :func:`json_value`. For a number that is too long, it raises a plain ValueError."""
    return json.JSONDecoder(
        strict=False,
        object_pairs_hook=of_object,
        parse_int=lambda digits: int(_number(digits)),
        parse_float=lambda digits: float(_number(digits)),
        parse_constant=_number,
    )


def json_mistake(error: json.JSONDecodeError) -> str:
    """Describe where a text stops being JSON, as a clause. It quotes at most one character, never a secret."""
    character = error.doc[error.pos : error.pos + 1]
    if not character:
        return "it ends too early"
    # The position is that of the text's beginning, or of its backslash.
    if _is_unterminated_string(error):
        return "a quotation mark is missing"
    return f"{character!r} cannot stand here"


def _is_unterminated_string(error: json.JSONDecodeError) -> bool:
    """Recognise the error by its text, because :mod:`json` gives no code."""
    return error.msg.startswith("Unterminated string")


def _number(text: str) -> str:
    """Refuse NaN and numbers beyond a float's range, as ``io.hsmbridge.json.Json`` does; :mod:`json` accepts them."""
    if not math.isfinite(float(text)):
        raise ValueError(f"it has a number that is invalid or too long: {text[:20]}")
    return text


def strip_bom_and_newline(value: str) -> str:
    """Remove a leading byte-order mark and trailing line breaks, which files add."""
    return value.removeprefix("\ufeff").rstrip("\r\n")


def setting(name: str) -> str:
    """Return an environment variable that is not secret, stripped as above; empty if it is not set."""
    return strip_bom_and_newline(os.environ.get(name, ""))


def path_setting(name: str) -> Path | None:
    """Return the absolute path that a variable of the environment names; None if it is empty or not set."""
    if value := setting(name):
        return absolute_path(value)
    return None


def absolute_path(value: str) -> Path:
    """Return an absolute path, with a leading ``~`` expanded if the user has a home folder."""
    path = Path(value)
    if path.parts[:1] == ("~",):
        path = Path(os.path.expanduser(value))
    return path.absolute()


def base64_bytes(text: str) -> bytes:
    """Return the bytes of Base64, with line breaks and spaces or without.

    Raises:
        ValueError: if it is not Base64. The message is a clause for the user.
    """
    try:
        return base64.b64decode("".join(text.split()), validate=True)
    except binascii.Error, ValueError:
        raise ValueError("it is not Base64") from None


def hex_bytes(text: str) -> bytes:
    """Return the bytes of hexadecimal digits, which may have ``0x``, colons and spaces.

    Raises:
        ValueError: if it is not hexadecimal. The message is a clause for the user.
    """
    digits = re.sub(r"^0[xX]|[\s:]", "", text.strip())
    try:
        return bytes.fromhex(digits)
    except ValueError:
        raise ValueError("it is not hexadecimal") from None
