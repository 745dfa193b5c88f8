"""Notice a line that may be meant otherwise than it is read. Each function yields what it finds in the line's text."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from bridge.properties.lines import Ambiguity, Line, comment_of, has_share

_ONLY_IN_WINDOWS_1252 = re.compile("[\x80-\x9f]")
_IN_CURLY_QUOTES = re.compile("(?<=[ \t=.,:])[\u2018-\u201e]([^\u2018-\u201e]*+)[\u2018-\u201e](?![^ \t=,:])")
_ESCAPE = re.compile(r"\\(?:(?P<letter>(?!u)[A-Za-z0-9])|.)")

_LIKE_A_PATH = re.compile(r"#(\d|\S{0,200}[/\\.]\w|\s[^\s/\\]*+[/\\]\S*+\s*+\Z)")
_LIKE_A_LABEL = re.compile(r"#\d")
_COMPLETE = re.compile(r"""(\A|["']|\.\w++)\Z""")
"""No value, one in quotes, or one with the extension of a file: what follows it is a comment."""

_HAS_SHARES = bool(Path("//server/share").drive)


def in_encoding(line: Line, *, takes_comment: bool) -> Iterator[Ambiguity]:
    """Look for what Latin-1 makes of UTF-8, and of the characters that only Windows-1252 has."""
    if not line.is_latin_1:
        return

    text = _without_comment(line) if takes_comment else line.text
    meant = _ONLY_IN_WINDOWS_1252.sub(lambda found: found[0].encode("latin-1").decode("cp1252", "replace"), text)
    with suppress(UnicodeDecodeError):
        meant = text.encode("latin-1").decode()
    if meant != text:
        yield Ambiguity(
            line,
            "The file is not in UTF-8, so it is read as Latin-1. That garbles a character of this line, "
            "such as a curly quote or the euro sign of Windows-1252: save the file as UTF-8, or write an escape.",
            re.sub("[^\0-\x7f]", lambda found: json.dumps(found[0]).strip('"'), _with_straight_quotes(meant)),
        )


def _without_comment(line: Line) -> str:
    """A label before the ``=``, and a subject in quotes, may have a blank and ``#`` too."""
    _, value = line.split_at_equals() or line.split()
    text = line.text.removesuffix(comment_of(value))
    return line.text if text.count('"') % 2 else text.rstrip(" \t")


def in_paths(line: Line) -> Iterator[Ambiguity]:
    """Look at a line whose value has paths."""
    _, value = line.split()
    yield from _in_comment(line, value, _LIKE_A_PATH)
    yield from _in_quotes(line, value.removesuffix(comment_of(value)))
    yield from _in_share(line, value)


def in_labels(line: Line) -> Iterator[Ambiguity]:
    """Look at a line whose value has labels."""
    _, value = line.split(has_free_name=True)
    yield from _in_comment(line, value, _LIKE_A_LABEL)
    yield from _in_quotes(line, value.removesuffix(comment_of(value)))


def in_key_line(line: Line) -> Iterator[Ambiguity]:
    """Look at a line whose key ends with a label, and whose value has options."""
    key, _ = line.split(has_free_name=True)
    yield from _in_quotes(line, key)

    text = _without_comment(line)
    if (doubled := _ESCAPE.sub(lambda found: f"\\{found[0]}" if found["letter"] else found[0], text)) != text:
        cause = "A backslash before a letter or a digit is lost, or gives a control character. Write it twice, or "
        yield Ambiguity(line, f"{cause}write the character that it stands for, as in \\u00fc.", doubled)


def in_file_name(line: Line) -> Iterator[Ambiguity]:
    """Look at the path in a line's key."""
    key, _ = line.split(has_free_name=True)
    return _in_share(line, key)


def _in_comment(line: Line, value: str, like_a_value: re.Pattern[str]) -> Iterator[Ambiguity]:
    comment = comment_of(value)
    before = value.removesuffix(comment).rpartition(",")[2].lstrip()
    if like_a_value.match(comment) and not _COMPLETE.search(before.rstrip()):
        end, comma, rest = comment.partition(",")
        yield Ambiguity(
            line,
            "A blank and `#` begin a comment, but this one looks like a part of the value. Put the value in quotes.",
            f'{line.text.removesuffix(before + comment)}"{before}{end.rstrip()}"{comma}{rest}',
        )


def _in_quotes(line: Line, part: str) -> Iterator[Ambiguity]:
    if _IN_CURLY_QUOTES.search(f"={part}"):
        cause = "Curly quotes would be a part of the name. Write straight ones, or to keep them, \\u201c and \\u201d."
        yield Ambiguity(line, cause, _with_straight_quotes(line.text))


def _with_straight_quotes(text: str) -> str:
    return _IN_CURLY_QUOTES.sub(r'"\1"', text)


def _in_share(line: Line, written: str) -> Iterator[Ambiguity]:
    if has_share(written) and not _HAS_SHARES:
        yield Ambiguity(line, "This is the path of a network share, which only Windows can open: name a local path.")
