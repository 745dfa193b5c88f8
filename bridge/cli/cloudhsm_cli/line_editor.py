"""The prompt of interactive mode, with history and completion."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import override

import click
import platformdirs
from prompt_toolkit import PromptSession
from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document
from prompt_toolkit.history import FileHistory, InMemoryHistory

from bridge.cli.cloudhsm_cli.continued_lines import is_continued, join_lines
from bridge.cli.session.selection import CONNECTION_OPTIONS, FOR_ONE_COMMAND
from bridge.cli.terminal.options import VariadicOption
from bridge.cli.terminal.verbs import COMMANDS, Verbs
from bridge.engine.notations import FIELDS
from bridge.store.disk.layout import HISTORY
from bridge.store.disk.private_files import make_folder
from bridge.system.files import open_file
from bridge.system.users import restrict

_PROMPT = "aws-cloudhsm > "
_NEXT_PROMPT = "> "

_BUILT_IN = {"help": "Show help.", "quit": "Leave.", "exit": "Leave."}
_ATTRIBUTES = tuple(f"{field}=" for field in FIELDS)
_FILTER_TERMS = ("key-reference=0x", *(f"attr.{attribute}" for attribute in _ATTRIBUTES))
_VALUES = {
    "--filter": _FILTER_TERMS,
    "--key-filter": _FILTER_TERMS,
    "--payload-filter": _FILTER_TERMS,
    "--wrapping-filter": _FILTER_TERMS,
    "--attributes": _ATTRIBUTES,
    "--public-attributes": _ATTRIBUTES,
    "--private-attributes": _ATTRIBUTES,
    "--name": tuple(FIELDS),
    "--value": ("true", "false"),
}

_SECRET = re.compile(r"pas|pwd|pin\b|secret", re.IGNORECASE)
"""Matches the names of options that take a secret, including misspelt ones."""


class History(InMemoryHistory):
    """The history of commands, without those that may hold a secret."""

    def __init__(self, file: FileHistory | None) -> None:
        """Begin with the commands of a file, which also gets the new ones; None keeps them for this session only."""
        newest_first = list(file.load_history_strings()) if file else []
        super().__init__(newest_first[::-1])
        self._file = file

    @override
    def append_string(self, string: str) -> None:
        """Ignore what the editor offers: a single line may be the password for an option on the line before."""

    def add_command(self, command: str) -> None:
        """Remember a whole command, unless it is empty, repeats the last one, or may hold a secret."""
        if not command.strip() or self.get_strings()[-1:] == [command] or may_hold_a_secret(command):
            return

        super().append_string(command)
        if self._file:
            self._file.store_string(command)


def history_file(path: Path) -> FileHistory:
    """Return a file for the history that only its owner can read.

    Raises:
        OSError: if it cannot be written.
    """
    make_folder(path.parent)
    os.close(open_file(path, os.O_CREAT | os.O_WRONLY, follow_link=True))
    restrict(path)
    return FileHistory(path)


def may_hold_a_secret(line: str) -> bool:
    """Return whether a line may contain a password."""
    return any(_SECRET.search(word) for word in line.split() if word.startswith("-") or "=" in word)


class _Completer(Completer):
    def __init__(self, earlier_lines: str) -> None:
        self._earlier_lines = earlier_lines

    @override
    def get_completions(self, document: Document, complete_event: CompleteEvent) -> Iterable[Completion]:
        before = join_lines(self._earlier_lines + document.text_before_cursor)
        _, word = _split_at_cursor(before)
        for text, meaning in completions(before):
            yield Completion(text, start_position=-len(word), display_meta=meaning)


def typed_lines() -> Iterator[str]:
    """Yield the lines that the user types or pastes, until Ctrl-D. Ctrl-C discards all lines of a command."""
    try:
        history = History(history_file(platformdirs.user_state_path("hsmbridge", appauthor=False) / HISTORY))
    except OSError, RuntimeError:  # a user without a home, or a read-only one
        history = History(None)
    editor = PromptSession[str](history=history, complete_while_typing=False)

    while True:
        try:
            text = _read_command(editor)
        except KeyboardInterrupt:
            continue
        except EOFError:
            return

        # Joining can hide an option, if the word before it ends at the backslash.
        if not may_hold_a_secret(text):
            history.add_command(join_lines(text))
        yield from text.split("\n")


def _read_command(editor: PromptSession[str]) -> str:
    """Prompt until a line is not continued. A paste can bring several lines, and several commands, at once."""
    text = editor.prompt(_PROMPT, completer=_Completer(""))
    while is_continued(text.rpartition("\n")[2]):
        text += "\n"
        text += editor.prompt(_NEXT_PROMPT, completer=_Completer(text))
    return text


def completions(line: str) -> list[tuple[str, str]]:
    """Return the words that complete a line up to the cursor, each with its meaning or an empty string."""
    words, word = _split_at_cursor(line)
    if words[:1] == ["help"]:
        words = words[1:]
    return [(text, meaning) for text, meaning in _candidates(words) if text.startswith(word)]


def _split_at_cursor(line: str) -> tuple[list[str], str]:
    """Return the finished words, and the word that is being typed, which may be empty."""
    words = line.split()
    if not line or line[-1].isspace():
        return words, ""
    return words[:-1], words[-1]


def _candidates(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    command, rest = _resolve_command(words)
    if isinstance(command, click.Group) and not rest:
        yield from _subcommands(command)
        if not words:
            yield from _BUILT_IN.items()
    yield from _option_candidates(command, rest)


def _subcommands(group: click.Group) -> Iterator[tuple[str, str]]:
    context = click.Context(group)
    for name in group.list_commands(context):
        if command := group.get_command(context, name):
            yield name, command.get_short_help_str(limit=100)


def _option_candidates(command: click.Command, typed: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield the values that the last option takes, and then the unused options if one of them may follow."""
    for_the_session = CONNECTION_OPTIONS.keys() - {FOR_ONE_COMMAND}
    own = (each for each in command.params if isinstance(each, click.Option) and each.name not in for_the_session)
    options = {name: known for known in own for name in known.opts}

    last = next((word for word in reversed(typed) if word.startswith("-")), "")
    option = options.get(last)
    if isinstance(option, VariadicOption):
        yield from _values(option, last)
    elif option is not None and not option.is_flag and typed[-1] == last:
        yield from _values(option, last)
        return

    for name, known in options.items():
        if name not in typed:
            yield name, known.help or ""


def _values(option: click.Option, name: str) -> Iterator[tuple[str, str]]:
    if isinstance(option.type, click.Choice):
        for choice in option.type.choices:
            yield str(choice), ""
    for value in _VALUES.get(name, ()):
        yield value, ""


def _resolve_command(words: Sequence[str]) -> tuple[click.Command, Sequence[str]]:
    """Return the command that the words name, and the remaining words."""
    command: click.Command = Verbs(COMMANDS)
    for position, word in enumerate(words):
        found = None
        if isinstance(command, click.Group):
            found = command.get_command(click.Context(command), word)
        if found is None:
            return command, words[position:]
        command = found
    return command, []
