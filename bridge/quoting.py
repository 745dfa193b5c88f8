"""Quote users' text, such as labels and paths, in messages and commands."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence

from bridge.system.ci_logs import escape_ci_commands
from bridge.system.shells import SHELL

_MAX_MESSAGE_LENGTH = 2000
_MAX_LABELS = 5


def printable(value: object) -> str:
    """Escape as JSON does, so that no name can forge a line, control a terminal, or give a command to CI."""
    text = str(value)
    if not text.isprintable():
        text = "".join(map(_escape_as_json, text))
    return escape_ci_commands(text)


def printable_json(value: object, indent: int | None = None) -> str:
    """Return JSON that a terminal or the log of a CI job may show."""
    return escape_ci_commands(json.dumps(value, indent=indent))


def message_line(text: str) -> str:
    """Return a message as one printable line; a long one is shortened."""
    return printable(shorten(text))


def shorten(text: str) -> str:
    """Leave out the middle of a long message."""
    if len(text) <= _MAX_MESSAGE_LENGTH:
        return text
    half = _MAX_MESSAGE_LENGTH // 2
    return f"{text[:half]} … {text[-half:]}"


def for_shell(value: object) -> str:
    """Quote a value for the user's shell, on one printable line."""
    return SHELL.quote(str(value))


def one_of(choices: Iterable[object]) -> str:
    """List choices for a message, as in ``1, 2 or 3``."""
    *others, last = map(str, choices)
    if others:
        return f"{', '.join(others)} or {last}"
    return last


def some_labels(labels: Sequence[str]) -> str:
    """List the first few labels for a message, as in ``'a', 'b' and 7 more``."""
    listed = ", ".join(map(repr, labels[:_MAX_LABELS]))
    if len(labels) > _MAX_LABELS:
        listed += f" and {len(labels) - _MAX_LABELS} more"
    return printable(listed)


def _escape_as_json(char: str) -> str:
    if char.isprintable():
        return char
    return json.dumps(char)[1:-1]
