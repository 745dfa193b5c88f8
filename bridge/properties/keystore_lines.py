"""Parse the lines ``keystore.NAME``, each of which declares a further keystore file."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from bridge.client.machine_files import KEYSTORE_NAME
from bridge.properties.lines import Line, Mistake, comment_of, may_be_secret, unquoted

_MAX_NAME_LENGTH = 64
_LABEL = re.compile(r"""\s*+("[^"]*+"|'[^']*+'|[^,]*+)\s*+(?:,|\Z)""")


class KeystoreLine(NamedTuple):
    """A further keystore file, with the labels of its pairs."""

    line: Line
    labels: Sequence[str]


def keystore_line(name: str, labels: Sequence[str]) -> str:
    """Return the line for a further keystore file."""
    written = (f'"{label}"' if re.search("[,#]", label) else label for label in labels)
    return f"keystore.{name} = {', '.join(written)}".replace("\\", "\\\\")


def parse_keystore(line: Line, name: str, value: str) -> KeystoreLine:
    """Parse the value of ``keystore.NAME``.

    Raises:
        Mistake: for an unfit name, or if no label follows.
    """
    found = _LABEL.findall(value.removesuffix(comment_of(value)))
    labels = tuple(dict.fromkeys(filter(None, (unquoted(each.strip()) for each in found))))

    if not re.fullmatch(KEYSTORE_NAME, name) or len(name) > _MAX_NAME_LENGTH:
        raise _unfit_name(name, labels)
    if not labels:
        raise Mistake("The value has the labels of the file's pairs, with commas between them.")
    return KeystoreLine(line, labels)


def _unfit_name(name: str, labels: Sequence[str]) -> Mistake:
    cause = f"The name of a keystore file has up to {_MAX_NAME_LENGTH} letters and digits, with single hyphens."
    if re.search("pass|pwd|pin|secret", name):
        return Mistake(f"{cause} All keystore files have one password.", "keystore-password = changeit")

    name = "-".join(re.findall("[a-z0-9]+", name.removesuffix(".p12")[:_MAX_NAME_LENGTH]))
    if path := path_line(name, labels):
        return Mistake(f"{cause} Its path has a line of its own.", path)
    is_shown = name and labels and not may_be_secret(" ".join(labels))
    return Mistake(cause, keystore_line(name, labels) if is_shown else "")


def path_line(name: str, labels: Sequence[str]) -> str:
    """Return the line that chooses a path, if a line ``keystore.NAME`` has one in place of its labels; else nothing."""
    if len(labels) != 1 or not labels[0].lower().endswith((".p12", ".pfx", ".jks")) or may_be_secret(labels[0]):
        return ""

    name = "-".join(word for word in name.split("-") if word not in ("path", "file", "location"))
    return f"keystore-path.{name} = {labels[0]}" if name else f"keystore = {labels[0]}"
