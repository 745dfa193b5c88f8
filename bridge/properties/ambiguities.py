"""Notice a line that may be meant otherwise than it is read. Each function yields what it finds in the line's text."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

from bridge.properties.lines import Ambiguity, Line, comment_of, has_share

_GARBLED = re.compile("[\x80-\x9f]|[\xc2-\xf4][\xa0-\xbf]")
"""What Latin-1 makes of UTF-8, and of the characters that only Windows-1252 has."""

_IN_CURLY_QUOTES = re.compile("(?<=[ \t=.,:])[\u201c\u201e\u2018]([^\u2018-\u201e]*+)[\u201d\u201c\u2019](?![^ \t=,:])")
_LIKE_A_PATH = re.compile(r"#(\d|\S*[/\\.]\w|\s\S*[/\\]\S*\s*\Z)")
_LIKE_A_LABEL = re.compile(r"#\d")
_COMPLETE = re.compile(r"""(\A|["']|\.\w+)\Z""")
"""No value, one in quotes, or one with the extension of a file: what follows it is a comment."""

_HAS_SHARES = bool(Path("//server/share").drive)


def in_encoding(line: Line, *, takes_comment: bool) -> Iterator[Ambiguity]:
    """Look at all characters of a line, except those of its comment."""
    text = line.text.removesuffix(comment_of(line.text)).rstrip(" \t") if takes_comment else line.text
    if not (line.is_latin_1 and _GARBLED.search(text)):
        return

    try:
        meant = text.encode("latin-1").decode()
    except UnicodeDecodeError:
        meant = text.encode("latin-1").decode("cp1252", "replace")
    yield Ambiguity(
        "The file is not in UTF-8, so it is read as Latin-1. That garbles a character of this line, "
        "such as a curly quote or the euro sign of Windows-1252: save the file as UTF-8, or write an escape.",
        re.sub("[^\0-\x7f]", lambda found: json.dumps(found[0]).strip('"'), _with_straight_quotes(meant)),
    )


def in_paths(line: Line) -> Iterator[Ambiguity]:
    """Look at a line whose value has paths."""
    _, value = line.split()
    yield from _in_comment(line, value, _LIKE_A_PATH)
    yield from _in_quotes(line, value.removesuffix(comment_of(value)))
    yield from _in_share(value)


def in_labels(line: Line) -> Iterator[Ambiguity]:
    """Look at a line whose value has labels."""
    _, value = line.split(has_free_name=True)
    yield from _in_comment(line, value, _LIKE_A_LABEL)
    yield from _in_quotes(line, value.removesuffix(comment_of(value)))


def in_label_of_key(line: Line) -> Iterator[Ambiguity]:
    """Look at the label in a line's key."""
    key, _ = line.split(has_free_name=True)
    return _in_quotes(line, key)


def in_file_name(line: Line) -> Iterator[Ambiguity]:
    """Look at the path in a line's key."""
    key, _ = line.split(has_free_name=True)
    return _in_share(key)


def _in_comment(line: Line, value: str, like_a_value: re.Pattern[str]) -> Iterator[Ambiguity]:
    comment = comment_of(value)
    before = value.removesuffix(comment).rpartition(",")[2].lstrip()
    if like_a_value.match(comment) and not _COMPLETE.search(before.rstrip()):
        end, comma, rest = comment.partition(",")
        yield Ambiguity(
            "A blank and `#` begin a comment, but this one looks like a part of the value. Put the value in quotes.",
            f'{line.text.removesuffix(before + comment)}"{before}{end.rstrip()}"{comma}{rest}',
        )


def _in_quotes(line: Line, part: str) -> Iterator[Ambiguity]:
    if _IN_CURLY_QUOTES.search(f"={part}"):
        yield Ambiguity(
            "Curly quotes would be a part of the name. Write straight ones, or to keep them, \\u201c and \\u201d.",
            _with_straight_quotes(line.text),
        )


def _with_straight_quotes(text: str) -> str:
    return _IN_CURLY_QUOTES.sub(r'"\1"', text)


def _in_share(written: str) -> Iterator[Ambiguity]:
    if has_share(written) and not _HAS_SHARES:
        yield Ambiguity("This is the path of a network share, which only Windows can open: name a local path.")
