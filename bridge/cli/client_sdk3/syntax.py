"""How both tools talk with people and scripts: prompts, answers, and the syntax of commands."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from getpass import getpass
from pathlib import Path
from typing import Generic, TypeVar

import click

from bridge.cli.file_io import read
from bridge.engine import HsmError
from bridge.quoting import message_line
from bridge.text import decode_text, lines

_Tool = TypeVar("_Tool")

_WORD = re.compile(r'"([^"]*)"|(\S+)')
_PART = re.compile(r"(\[?)(?:(-\w+)(?: <([^>]+)>)?|<([^>]+)>)")


class Misused(Exception):
    """A command that is not written as its syntax says; the message is a sentence."""


class Given(dict[str, str]):
    """The user's arguments and options by the names that the syntax has for them; a flag is empty."""

    def number(self, name: str) -> int:
        """Return a number, decimal or hexadecimal with ``0x``."""
        return _number(name, self[name])

    def numbers(self, name: str) -> list[int]:
        """Return the numbers of a list with commas; none if it was not given."""
        return [_number(name, text) for text in self.get(name, "").split(",") if text.strip()]


def _number(name: str, text: str) -> int:
    with suppress(ValueError):
        number = int(text, 16 if text.lower().startswith("0x") else 10)
        if number >= 0:
            return number
    raise Misused(f"{name} is a number, not {text!r}.")


@dataclass(frozen=True)
class Command(Generic[_Tool]):
    """A command.

    Its syntax serves help and the parser: ``<argument>``, ``-option <value>`` and ``-flag``, in brackets if it may be
    left out.
    """

    run: Callable[[_Tool, Given], None]
    summary: str
    syntax: str = ""

    def parse(self, words: Sequence[str]) -> tuple[Given, Sequence[str]]:
        """Return what the user gave, and the words from the first one on that does not belong to this command."""
        given, position, known = Given(), 0, _PART.findall(self.syntax)
        has_value = {option: bool(value) for _, option, value, _ in known if option}
        arguments = [argument for *_, argument in known if argument]
        while position < len(words):
            word = words[position]
            if word in has_value:
                position += has_value[word]
                if position == len(words):
                    raise Misused(f"{word} needs a value.")
                given[word] = words[position] if has_value[word] else ""
            elif arguments:
                given[arguments.pop(0)] = word
            else:
                break
            position += 1
        required = [option or argument for bracket, option, _, argument in known if not bracket]
        if missing := [name for name in required if name not in given]:
            raise Misused(f"{missing[0]} is missing.")
        return given, words[position:]


class Table(Generic[_Tool]):
    """The commands of a tool."""

    def __init__(self, commands: Mapping[str, Command[_Tool]], absent: Mapping[str, str]) -> None:
        """Take the commands by their names, and what takes the place of words that only AWS's tools have."""
        self._commands = commands
        self._absent = absent

    def run(self, tool: _Tool, words: Sequence[str], *, several: bool = False) -> Sequence[str]:
        """Run the command that words begin with, and return those that do not belong to it.

        With ``several``, another command may follow. Raises Misused for an unknown command, or one not written so.
        """
        if words[0] == "help":
            self.help(*words[1:2])
            return ()
        name = self._find(words[0])
        command = self._commands[name]
        if "-h" in words[1:2]:
            self.help(name)
            return ()
        try:
            given, rest = command.parse(words[1:])
            if rest and (not several or rest[0].startswith("-")):
                self._refuse_absent(rest[0])
                # Without the word: it may be a part of a password.
                raise Misused("It says more than the command takes.")
            command.run(tool, given)
        except Misused as error:
            raise Misused(f"{error} Usage: {name} {command.syntax}".rstrip()) from None
        return rest

    def help(self, name: str | None = None) -> None:
        """Explain a command, or list all."""
        click.echo()
        if name is not None:
            name = self._find(name)
            command = self._commands[name]
            click.echo(f"{command.summary}\n\nUsage: {name} {command.syntax}".rstrip())
            return
        width = max(map(len, self._commands))
        for each, command in self._commands.items():
            click.echo(f"  {each:<{width}}  {command.summary}")

    def _find(self, text: str) -> str:
        """Return the name that a text is, or that alone begins with it."""
        if text in self._commands:
            return text
        found = [name for name in self._commands if text and name.startswith(text)]
        if len(found) == 1:
            return found[0]
        self._refuse_absent(text)
        if found:
            raise Misused(f"{text!r} may be {' or '.join(found)}.")
        raise Misused(f"There is no command {text!r}; `help` lists the commands.")

    def _refuse_absent(self, word: str) -> None:
        if word in self._absent:
            raise Misused(f"{word} is not there: {self._absent[word]}.")


def split(line: str) -> list[str]:
    """Return the words of a line; double quotes hold several together, and no other character means anything."""
    return [quoted or plain for quoted, plain in _WORD.findall(line)]


def text_in(path: Path) -> str:
    """Return the text of a file that a command names."""
    try:
        return decode_text(read(path))
    except ValueError as error:
        raise Misused(f"{path}: {error}.") from None


class End(Exception):
    """The user ends the tool, or there is no further line."""


class Terminal:
    """The user, or a script."""

    def __init__(self) -> None:
        self._lines = lines(sys.stdin.buffer)

    def ask(self, prompt: str) -> str:
        """Return the next line; raises End."""
        click.echo(prompt, nl=False)
        for line in self._lines:
            return line.rstrip("\r")
        raise End

    def secret(self, prompt: str) -> str:
        """Return the next line, which a terminal does not show."""
        return getpass(prompt) if sys.stdin.isatty() else self.ask(prompt)

    def choose(self, question: str, answers: str) -> str:
        """Return which of these letters the user answers, in capitals."""
        while (answer := self.ask(question).strip().upper()) not in answers or len(answer) != 1:
            wanted = " or ".join(f"'{each}'" for each in answers.lower())
            click.echo(f"Invalid option, please type {wanted}\n")
        return answer


def end(tool: object, given: Given) -> None:
    """End the tool."""
    raise End


def converse(terminal: Terminal, prompt: Callable[[], str], table: Table[_Tool], tool: _Tool) -> None:
    """Run the commands that the user types, until the end."""
    while True:
        try:
            if words := split(terminal.ask(prompt())):
                table.run(tool, words)
        except Misused as error:
            click.echo(message_line(str(error)))
        except HsmError as error:
            click.echo(f"HSM Error: {error.message}")
        except End:
            return
