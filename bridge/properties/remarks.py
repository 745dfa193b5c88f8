"""Notice what a line may mean otherwise than it is read. Each function yields sentences for its user."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from bridge.properties.lines import Line, comment_of, has_share

_LIKE_A_PATH = re.compile(r"#(\d|\S*[/\\.]\w|\s\S*[/\\]\S*\s*\Z)")
_PLUS_IN_QUOTES = re.compile(r"""subject\s*=\s*(["'])(?=[^"']* \+ [A-Z][A-Z\d.]*=)[^"']*+\1(?![^\s,])""")
_HAS_SHARES = bool(Path("//server/share").drive)


def on_paths(line: Line) -> Iterator[str]:
    """Look at the paths in a line's value."""
    _, value = line.split()
    if _LIKE_A_PATH.match(comment_of(value)):
        yield "A blank and `#` begin a comment. If they are part of the path, put the path in quotes."
    yield from _on_share(value)


def on_file_name(line: Line) -> Iterator[str]:
    """Look at the path in a line's key."""
    key, _ = line.split(has_free_name=True)
    return _on_share(key)


def on_subject(line: Line) -> Iterator[str]:
    """Look at the subject of a certificate."""
    if _PLUS_IN_QUOTES.search(line.text):
        yield "In a subject with quotes around it, ` + ` is text. To join two attributes, leave out the quotes."


def _on_share(written: str) -> Iterator[str]:
    if has_share(written) and not _HAS_SHARES:
        yield "This is the path of a network share, which only Windows can open: name a local path."
