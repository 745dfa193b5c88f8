"""Split a file into keys and values as ``java.util.Properties.load`` does, and keep their line numbers."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.quoting import message_line
from bridge.text import decode_text

_BLANKS = " \t\f"
_NO_BREAK_SPACE = "\xa0"  # web pages and chats put it into the lines that people copy

_JAVA_KEY = re.compile(r"((?:\\.|[^\\=: \t\f])*+)[ \t\f]*+[=:]?(.*)", re.DOTALL)
_FREE_KEY = re.compile(r"((?:\\.|:(?=\S)|[^\\=:])*+)(?<=[ \t])=(.*)", re.DOTALL)
"""Before `` =``, a key may have the blanks and colons that Java would want escaped."""

_ESCAPE = re.compile(r"\\(u[0-9a-fA-F]{4}|.)", re.DOTALL)
_CONTROLS = {"t": "\t", "n": "\n", "r": "\r", "f": "\f"}
_SEPARATOR = re.compile(r"(?<!\\)\\++(?!u[0-9a-fA-F]{4}|[ :=](?![ \t]*#))")
"""The backslashes of a Windows path, but not those of an escaped character."""

_MAYBE_SECRET = re.compile(r"(?is)(=|:(?![/\\])|user\.|import\.|password).*")
_MAX_SHOWN = 200


class Mistake(Exception):
    """A line cannot be used. The message is the cause, as sentences; ``example`` is a line that works."""

    def __init__(self, cause: str, example: str = "") -> None:
        super().__init__(cause)
        self.example = example


@dataclass(frozen=True)
class Line:
    """A line with its continuations, and still with its escapes."""

    file: Path
    number: int
    text: str = field(repr=False)

    def split(self, *, has_free_name: bool = False) -> tuple[str, str]:
        """Return key and value. With ``has_free_name``, the key ends with a label or a path."""
        found = _FREE_KEY.fullmatch(self.text) if has_free_name else None
        found = found or _JAVA_KEY.fullmatch(self.text)
        assert found is not None  # noqa: S101 - for mypy
        return found[1].strip(), found[2]

    def error(self, cause: str, example: str = "", code: ReturnCode = ReturnCode.ARGUMENTS_BAD) -> HsmError:
        """Return a refusal that names this line, but does not show it: it may have a password."""
        message = f"{self.file}, line {self.number}: {cause}"
        if example:
            message += f" This line works: {example}"
        return HsmError(code, message_line(message))


def lines_of(file: Path, content: bytes) -> Iterator[Line]:
    """Yield the lines that are neither blank nor comments."""
    text = _decode(content).replace(_NO_BREAK_SPACE, " ")
    parts: list[str] = []
    for number, written in enumerate([*re.split(r"\r\n|\r|\n", text), ""], 1):
        part = written.lstrip(_BLANKS)
        if not parts and part.startswith(("#", "!")):
            continue

        backslashes = len(part) - len(part.rstrip("\\"))
        if backslashes % 2:
            parts.append(part[:-1])
            continue

        if whole := "".join([*parts, part]):
            yield Line(file, number - len(parts), whole)
        parts = []


def _decode(content: bytes) -> str:
    try:
        return decode_text(content)
    except ValueError:
        return content.decode("latin-1")  # the traditional encoding, in which some IDEs still save such files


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
    return _SEPARATOR.sub("/", written)


def bare(value: str) -> str:
    """Return a value without the comment and the quotes that other formats allow."""
    return unquoted(re.sub(r"(?s)(^|\s)#.*", "", value, count=1).strip())


def unquoted(value: str) -> str:
    """Remove the quotes around a value."""
    return re.sub(r"""^(["'])([^"']*)\1\Z""", r"\2", value)


def up_to_value(text: str) -> str:
    """Return what a message may show of a value. A backslash may have joined the next line to it, with a password."""
    return _MAYBE_SECRET.sub("…", text).strip()


def shown(value: str) -> str:
    """Quote a value for a message, as far as :func:`up_to_value` allows."""
    return repr(up_to_value(value)[:_MAX_SHOWN])
