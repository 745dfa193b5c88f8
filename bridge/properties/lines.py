"""Split a file into keys and values as ``java.util.Properties.load`` does, and keep their line numbers."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.quoting import message_line
from bridge.text import WrongEncoding, encoding_of

_BLANKS = " \t\f"
_NO_BREAK_SPACE = "\xa0"  # web pages and chats put it into the lines that people copy

_JAVA_KEY = re.compile(r"((?:\\.|[^\\=: \t\f])*+)[ \t\f]*+[=:]?(.*)", re.DOTALL)
_FREE_KEY = re.compile(r"((?:\\.|:(?=\S)|[^\\=:])*+)(?<=[ \t])=(.*)", re.DOTALL)
"""Before `` =``, a key may have the blanks and colons that Java would want escaped."""

_UP_TO_EQUALS = re.compile(r"((?:\\.|[^\\=])*+)=(.*)", re.DOTALL)

_ESCAPE = re.compile(r"\\(u[0-9a-fA-F]{4}|.)", re.DOTALL)
_CONTROLS = {"t": "\t", "n": "\n", "r": "\r", "f": "\f"}
_SEPARATOR = re.compile(r"(?<!\\)\\++(?!u[0-9a-fA-F]{4}|[ :=](?![ \t]*#))")
"""The backslashes of a Windows path, but not those of an escaped character."""

_SHARE = re.compile(r"""(?<![^\s,."'])(\\\\?)\1(?=[\w?.-]++\1(?!\\))""")
"""The start of a UNC path, which has twice the backslashes of the next separator."""

_QUOTED_OR_COMMENT = re.compile(r"""(?<![^\s,])("[^"]*+"|'[^']*+')(?![^\s,])|(?<!\S)#.*""", re.DOTALL)

_MAYBE_SECRET = re.compile(r"(?is)(=|:(?![/\\])|user\.|import\.|password).*")
_WITH_SECRET = re.compile(r"(?i)(user|import)\.[^\s=:,]{1,255}+[\s=:]|(key|store)[-_.]?password|://[^/@]*+@")
_MAX_SHOWN = 200


class Mistake(Exception):
    """A line cannot be used. The message is the cause, as sentences; ``example`` is a line that helps."""

    def __init__(self, cause: str, example: str = "") -> None:
        super().__init__(cause)
        self.message = cause
        self.example = example


class WrongStart(Mistake):
    """A value does not even begin as it should, so the line may have been split at the wrong place."""


@dataclass(frozen=True)
class Line:
    """A line with its continuations, and still with its escapes."""

    file: Path
    number: int
    text: str = field(repr=False)
    is_latin_1: bool = False

    def split(self, *, has_free_name: bool = False) -> tuple[str, str]:
        """Return key and value. With ``has_free_name``, the key ends with a label or a path."""
        found = _FREE_KEY.fullmatch(self.text) if has_free_name else None
        found = found or _JAVA_KEY.fullmatch(self.text)
        assert found is not None  # noqa: S101 - for mypy
        return found[1].strip(), found[2]

    def split_at_equals(self) -> tuple[str, str] | None:
        """Return key and value for a label or a path that goes up to the first ``=``; None without one."""
        found = _UP_TO_EQUALS.fullmatch(self.text)
        return (found[1].strip(), found[2]) if found else None

    def error(self, cause: str, example: str = "", code: ReturnCode = ReturnCode.ARGUMENTS_BAD) -> HsmError:
        """Return a refusal that names this line, but does not show it: it may have a password.

        The ``example`` is left out if this line says the same. It is never said to work, because other lines and the
        cluster decide that too.
        """
        if example and _essence(example) != _essence(self.text):
            cause += f" For example: {example}"
        return HsmError(code, message_line(f"{self.file}, line {self.number}: {cause}"))


class Ambiguity(NamedTuple):
    """A line may be meant otherwise than it is read. ``mended`` is a line for the likelier meaning, if there is one.

    Such a line is read, because volumes were made from it. But no HSM gets anything from it any more.
    """

    line: Line
    cause: str
    mended: str = ""

    def error(self) -> HsmError:
        """Return its refusal. A line that may have a password is not shown."""
        if not self.mended or may_be_secret(re.sub(r"(?i)^key\.", "", self.line.text)):
            return self.line.error(self.cause)
        return self.line.error(f"{self.cause} For example: {self.mended}")


def _essence(text: str) -> str:
    return re.sub(r"""[\s=:"'/\\]""", "", bare(text))


def lines_of(file: Path, content: bytes) -> Iterator[Line]:
    """Yield the lines that are neither blank nor comments.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a file in UTF-32, or in UTF-16 without a byte-order mark.
    """
    text, is_latin_1 = _decode(file, content)
    parts: list[str] = []
    for number, written in enumerate([*re.split(r"\r\n|\r|\n", text), ""], 1):
        part = written.replace(_NO_BREAK_SPACE, " ").lstrip(_BLANKS)
        if not parts and part.startswith(("#", "!")):
            continue

        backslashes = len(part) - len(part.rstrip("\\"))
        if backslashes % 2:
            parts.append(part[:-1])
            continue

        if whole := "".join([*parts, part]):
            yield Line(file, number - len(parts), whole, is_latin_1)
        parts = []


def _decode(file: Path, content: bytes) -> tuple[str, bool]:
    """Return the text, and whether it is in Latin-1, the traditional encoding of such files.

    Windows-1252 is read as Latin-1 too, as in Java. A line in which the two differ is ambiguous.
    """
    try:
        return content.decode(encoding_of(content)).removeprefix("\ufeff"), False
    except UnicodeDecodeError:
        return content.decode("latin-1"), True
    except WrongEncoding as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{file} cannot be read: {error}.")) from None


def unescaped(written: str) -> str:
    """Return a key or a value without its escapes, and without blanks around it.

    Raises:
        Mistake: for a wrong Unicode escape.
    """
    units = _ESCAPE.sub(_escaped_character, written)
    return units.encode("utf-16", "surrogatepass").decode("utf-16", "replace").strip()


def _escaped_character(escape: re.Match[str]) -> str:
    if escape[1] == "u":
        raise Mistake("`\\u` needs four hexadecimal digits. Write a backslash twice.")
    if len(escape[1]) > 1:
        return chr(int(escape[1][1:], 16))
    return _CONTROLS.get(escape[1], escape[1])


def escaped(name: str) -> str:
    """Return a label as a line must have it before `` =``."""
    return re.sub(r"[\\=]|:(?!\S)", r"\\\g<0>", name)


def with_slashes(written: str) -> str:
    """Replace the separators of a Windows path, which would count as escapes."""
    return _SEPARATOR.sub("/", _SHARE.sub("//", written))


def has_share(written: str) -> bool:
    """Return whether a text has a UNC path."""
    return _SHARE.search(written) is not None


def comment_of(value: str) -> str:
    """Return what other formats would take as a comment: all from a blank and ``#``, outside quotes."""
    return next((found[0] for found in _QUOTED_OR_COMMENT.finditer(value) if not found[1]), "")


def bare(value: str) -> str:
    """Return a value without the comment and the quotes that other formats allow."""
    return unquoted(value.removesuffix(comment_of(value)).strip())


def unquoted(value: str) -> str:
    """Remove the quotes around a value."""
    return re.sub(r"""^(["'])([^"']*)\1\Z""", r"\2", value)


def may_be_secret(value: str) -> bool:
    """Return whether a value may have a password: in a URI, or of a line that a backslash has joined to it."""
    return _WITH_SECRET.search(value) is not None


def up_to_value(text: str) -> str:
    """Return what a message may show of a value. A backslash may have joined the next line to it, with a password."""
    return _MAYBE_SECRET.sub("…", text).strip()


def shown(value: str) -> str:
    """Quote a value for a message, as far as :func:`up_to_value` allows."""
    return repr(up_to_value(value)[:_MAX_SHOWN])
