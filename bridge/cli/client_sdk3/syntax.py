"""The command parser, prompts and main loop that both tools share."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from getpass import getpass
from pathlib import Path
from typing import Protocol

import click

from bridge.cli.terminal.files import read, write
from bridge.engine import HsmError
from bridge.precious_files import refuse_same_file, refuse_to_replace
from bridge.quoting import message_line
from bridge.system.streams import is_terminal
from bridge.text import WrongEncoding, decode_text, lines, require_decoded


class Tool(Protocol):
    """A running tool; ``command`` is the name of its current command."""

    command: str

    def record_error(self, error: HsmError) -> None:
        """Record the error of the current command for the report."""


_WORD = re.compile(r'"([^"]*)"|(\S+)')
_PART = re.compile(r"(?P<optional>\[?)(?:(?P<option>-\w+)(?: <(?P<value>[^>]+)>)?|<(?P<argument>[^>]+)>)")


class CommandError(Exception):
    """A command with wrong syntax or values. The message is a sentence."""


class Arguments(dict[str, str]):
    """The arguments and options of a command, by their names in its syntax. A flag's value is empty."""

    def __init__(self, files: Collection[str]) -> None:
        """``files`` are the names whose values are files."""
        super().__init__()
        self._files = files

    def number(self, name: str, default: int = 0) -> int:
        """Return a number, decimal or hexadecimal with ``0x``; ``default`` for an omitted option.

        Raises:
            CommandError: if the value is not a number, or is negative.
        """
        if name in self:
            return _parse_number(name, self[name])
        return default

    def numbers(self, name: str) -> list[int]:
        """Return the numbers of a comma-separated list, which may be omitted.

        Raises:
            CommandError: if an item is not a number, or is negative.
        """
        return [_parse_number(name, text) for text in self.get(name, "").split(",") if text.strip()]

    def read(self, name: str) -> bytes:
        """Read the file that an argument names."""
        return read(Path(self[name]))

    def write(self, name: str, data: bytes, *, private: bool = False) -> None:
        """Write the file that an argument names."""
        self._refuse_same_file(name)
        write(Path(self[name]), data, private=private)

    def check_output(self, name: str) -> None:
        """Refuse a file as :meth:`write` will, for a command that changes something else first."""
        self._refuse_same_file(name)
        refuse_to_replace(Path(self[name]))

    def _refuse_same_file(self, name: str) -> None:
        for other in self._files:
            if other != name and other in self:
                refuse_same_file(name, Path(self[name]), other, Path(self[other]))


def _parse_number(name: str, text: str) -> int:
    base = 16 if text.lower().startswith("0x") else 10
    with suppress(ValueError):
        number = int(text, base)
        if number >= 0:
            return number
    raise CommandError(f"{name} is a number, not {text!r}.")


@dataclass(frozen=True)
class Command[AnyTool: Tool]:
    """A command. Help and parser share its syntax: ``<argument>``, ``-option <value>``, ``-flag``, ``[optional]``."""

    run: Callable[[AnyTool, Arguments], None]
    summary: str
    syntax: str = ""

    def parse(self, words: Sequence[str]) -> tuple[Arguments, Sequence[str]]:
        """Return this command's arguments, and the remaining words.

        Raises:
            CommandError: if an option's value, or a required option or argument, is missing.
        """
        parts = list(_PART.finditer(self.syntax))
        options = {part["option"] for part in parts if part["value"]}
        flags = {part["option"] for part in parts if part["option"] and not part["value"]}
        arguments = [part["argument"] for part in parts if part["argument"]]

        args = Arguments([part["option"] for part in parts if str(part["value"]).endswith("file")])
        position = 0
        while position < len(words):
            word = words[position]
            if word in options:
                position += 1
                if position == len(words):
                    raise CommandError(f"{word} needs a value.")
                args[word] = words[position]
            elif word in flags:
                args[word] = ""
            elif arguments:
                name = arguments.pop(0)
                args[name] = word
            else:
                break
            position += 1

        required = [part["option"] or part["argument"] for part in parts if not part["optional"]]
        if missing := [name for name in required if name not in args]:
            raise CommandError(f"{missing[0]} is missing.")
        return args, words[position:]


class Table[AnyTool: Tool]:
    """The commands of a tool."""

    def __init__(self, commands: Mapping[str, Command[AnyTool]], unsupported: Mapping[str, str]) -> None:
        """``unsupported`` gives advice for the commands and options that only AWS's tools have."""
        self._commands = commands
        self._unsupported = unsupported

    def run(self, tool: AnyTool, words: Sequence[str], *, several: bool = False) -> Sequence[str]:
        """Run the first command in ``words``, and return the rest.

        Args:
            several: allow further commands after it.

        Raises:
            CommandError: if the command is unknown, or is used wrongly; then the message ends with its syntax.
            Quit: if the command ends the tool, or the input ends at one of its prompts.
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
            args, rest = command.parse(words[1:])
            if rest and (not several or rest[0].startswith("-")):
                self._refuse_unsupported(rest[0])
                # Do not quote the word: it may be part of a password.
                raise CommandError("Too many arguments.")
            tool.command = name
            command.run(tool, args)
        except HsmError as error:
            tool.record_error(error)
            raise
        except CommandError as error:
            raise CommandError(f"{error} Usage: {name} {command.syntax}".rstrip()) from None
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
        """Return the command with this name, or the only one with this prefix."""
        if text in self._commands:
            return text

        found = [name for name in self._commands if text and name.startswith(text)]
        if len(found) == 1:
            return found[0]

        self._refuse_unsupported(text)
        if found:
            raise CommandError(f"{text!r} may be {' or '.join(found)}.")
        raise CommandError(f"There is no command {text!r}; `help` lists the commands.")

    def _refuse_unsupported(self, word: str) -> None:
        if word in self._unsupported:
            raise CommandError(f"{word} is not supported: {self._unsupported[word]}.")


def split_words(line: str) -> list[str]:
    """Split a line into words. Double quotes group words; there are no other special characters."""
    return [quoted or plain for quoted, plain in _WORD.findall(line)]


def read_text(path: Path) -> str:
    """Return the text of a file that a command names.

    Raises:
        HsmError: if the file cannot be read.
        CommandError: if it is not text.
    """
    try:
        return decode_text(read(path))
    except ValueError as error:
        raise CommandError(f"{path}: {error}.") from None


class Quit(Exception):
    """The user has quit, or the input has ended."""


class Terminal:
    """Input from the user or from a script."""

    def __init__(self) -> None:
        self._lines = lines(sys.stdin.buffer)

    def ask(self, prompt: str) -> str:
        """Return the next line.

        Raises:
            CommandError: if the line is in a wrong encoding.
            Quit: at the end of the input.
        """
        click.echo(prompt, nl=False)
        for line in self._lines:
            try:
                require_decoded(line)
            except WrongEncoding as error:
                raise CommandError(f"A line of the input was skipped: {error}.") from None
            return line.rstrip("\r")
        raise Quit

    def secret(self, prompt: str) -> str:
        """Return the next line, without echo on a terminal."""
        if is_terminal(sys.stdin):
            return getpass(prompt)
        return self.ask(prompt)

    def choose(self, question: str, answers: str) -> str:
        """Prompt until the user types one of these letters, and return it in upper case."""
        while True:
            answer = self.ask(question).strip().upper()
            if len(answer) == 1 and answer in answers:
                return answer

            wanted = " or ".join(f"'{each}'" for each in answers.lower())
            click.echo(f"Invalid option, please type {wanted}\n")


def quit_tool(tool: object, args: Arguments) -> None:
    """End the tool."""
    raise Quit


def run_prompt[AnyTool: Tool](
    terminal: Terminal, prompt: Callable[[], str], table: Table[AnyTool], tool: AnyTool
) -> None:
    """Read and run commands until the user quits."""
    while True:
        try:
            line = terminal.ask(prompt())
            if words := split_words(line):
                table.run(tool, words)
        except CommandError as error:
            click.echo(message_line(str(error)))
        except HsmError as error:
            click.echo(f"HSM Error: {error.message}")
        except Quit:
            return
