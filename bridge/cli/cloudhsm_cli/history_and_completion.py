"""The terminal of the interactive mode: prompt, history and completion."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

import click
import platformdirs
from prompt_toolkit import PromptSession
from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document
from prompt_toolkit.history import FileHistory

from bridge.cli.connection import CONNECTION_OPTIONS
from bridge.cli.options import VariadicOption
from bridge.cli.verbs import COMMANDS, Verbs
from bridge.engine.cli_attribute_names import FIELDS
from bridge.overriding import override

_PROMPT = "aws-cloudhsm > "

_OWN = {"help": "Show help.", "quit": "Leave.", "exit": "Leave."}
_ATTRIBUTES = tuple(f"{field}=" for field in FIELDS)
_VALUES = {
    **dict.fromkeys(
        ("--filter", "--key-filter", "--payload-filter", "--wrapping-filter"),
        ("key-reference=0x", *(f"attr.{attribute}" for attribute in _ATTRIBUTES)),
    ),
    **dict.fromkeys(("--attributes", "--public-attributes", "--private-attributes"), _ATTRIBUTES),
    "--name": tuple(FIELDS),
    "--value": ("true", "false"),
}

_SECRET = re.compile(r"pas|pwd|pin\b|secret", re.IGNORECASE)
"""What options that take a secret have in their names; misspelt ones, and some others, match too."""


class History(FileHistory):
    """Lines that were entered, without those that may hold a secret, in a file that only its owner can read."""

    def __init__(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        os.close(os.open(path, os.O_CREAT | os.O_WRONLY, 0o600))
        os.chmod(path, 0o600)
        super().__init__(str(path))

    @override
    def append_string(self, string: str) -> None:
        if not may_hold_a_secret(string):
            super().append_string(string)


def may_hold_a_secret(line: str) -> bool:
    """Tell whether a line looks as if it held a password."""
    return any(_SECRET.search(word) for word in line.split() if word.startswith("-") or "=" in word)


def history_path() -> Path:
    """Return where the history is kept."""
    return platformdirs.user_state_path("hsmbridge", appauthor=False) / "history"


class _Completer(Completer):
    @override
    def get_completions(self, document: Document, complete_event: CompleteEvent) -> Iterable[Completion]:
        before = document.text_before_cursor
        word = "" if not before or before[-1].isspace() else before.split()[-1]
        for text, meaning in completions(before):
            yield Completion(text, start_position=-len(word), display_meta=meaning)


def line_reader() -> Callable[[], str]:
    """Return a function that reads a line; it raises EOFError at the end, KeyboardInterrupt for a line given up."""
    session: PromptSession[str] = PromptSession(
        _PROMPT, history=History(history_path()), completer=_Completer(), complete_while_typing=False
    )
    return session.prompt


def completions(line: str) -> list[tuple[str, str]]:
    """Return the words that complete a line up to the cursor, each with its meaning or an empty string."""
    words = line.split()
    word = "" if not line or line[-1].isspace() else words.pop()
    if words[:1] == ["help"]:
        words = words[1:]
    return [(text, meaning) for text, meaning in _candidates(words) if text.startswith(word)]


def _candidates(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    command, rest = _command(words)
    context = click.Context(command)
    if isinstance(command, click.Group) and not rest:
        for name in command.list_commands(context):
            found = command.get_command(context, name)
            yield name, found.get_short_help_str(100) if found else ""
        if not words:
            yield from _OWN.items()
    # Those that say where the HSM is do not count within a session.
    own = (
        known for known in command.params if isinstance(known, click.Option) and known.name not in CONNECTION_OPTIONS
    )
    options = {name: known for known in own for name in known.opts}
    last = next((word for word in reversed(rest) if word.startswith("-")), "")
    option = options.get(last)
    takes_value = option is not None and not option.is_flag and (isinstance(option, VariadicOption) or rest[-1] == last)
    if option is not None and takes_value:
        choices = option.type.choices if isinstance(option.type, click.Choice) else ()
        yield from ((str(value), "") for value in (*choices, *_VALUES.get(last, ())))
    if not takes_value or isinstance(option, VariadicOption):
        yield from ((name, known.help or "") for name, known in options.items() if name not in rest)


def _command(words: Sequence[str]) -> tuple[click.Command, Sequence[str]]:
    """Return the command that words name, and what follows it."""
    command: click.Command = Verbs(COMMANDS)
    for position, word in enumerate(words):
        found = command.get_command(click.Context(command), word) if isinstance(command, click.Group) else None
        if found is None:
            return command, words[position:]
        command = found
    return command, []
