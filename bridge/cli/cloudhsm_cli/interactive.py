"""``interactive``: run several commands in one session."""

from __future__ import annotations

import io
import sys
from collections.abc import Iterator
from contextlib import ExitStack

import click

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand
from bridge.cli.cloudhsm_cli.continued_lines import is_continued, without_backslash
from bridge.cli.session.login import InteractiveSession
from bridge.cli.session.selection import connection
from bridge.cli.terminal.help import SETTINGS
from bridge.cli.terminal.output import readable_usage
from bridge.cli.terminal.verbs import COMMANDS, Verbs
from bridge.system.shells import SHELL
from bridge.system.streams import is_terminal
from bridge.text import MAX_TEXT_BYTES, lines, require_decoded, words

_END = ("quit", "exit")


@click.command("interactive", cls=HsmCommand)
def interactive() -> None:
    """Run several commands in one session.

    You log in once, and session keys stay until you log out. `help` lists the commands, and `--help` after a command
    explains it. `quit`, `exit` or the end of the input ends the session.

    A command with --cluster-id goes to that cluster, which has a login of its own.

    On a terminal, Tab completes words, and the arrow keys recall earlier lines, except those with passwords. You can
    also pipe in a script: one command per line, of up to 4 MiB; `#` starts a comment. A backslash at the end of a line
    continues the command on the next. On Windows, any other backslash is an ordinary character.

    Example:
      hsmbridge interactive
      hsmbridge interactive < commands.txt
    """
    where = connection()

    source = lines(sys.stdin.buffer)
    if is_terminal(sys.stdin):
        # Imported late: scripts do not need prompt_toolkit, which takes 100 ms to load.
        from bridge.cli.cloudhsm_cli.line_editor import typed_lines

        source = typed_lines()

    with ExitStack() as stack:
        shared = InteractiveSession(where, stack)
        for line in _read_commands(source):
            if line[0] in _END:
                break
            _run(line, shared)


def _run(line: list[str], shared: InteractiveSession) -> None:
    """Run one command. The session continues after a refusal or a usage error."""
    try:
        if line[0] == "interactive":
            raise click.UsageError("You are in interactive mode already.")
        with readable_usage():
            Verbs(COMMANDS).main(line, prog_name="", obj=shared, standalone_mode=False, **SETTINGS)
    except click.ClickException as error:
        if isinstance(error, click.UsageError) and error.ctx is not None and error.ctx.parent is None:
            # The session itself has no name that click could show with --help.
            error = click.UsageError(f"{error.message} Type `help` for the commands.")
        error.show()
    except click.Abort:
        click.echo("Aborted!", err=True)


def _read_commands(source: Iterator[str]) -> Iterator[list[str]]:
    """Yield the words of each command. A mistake in one of its lines skips all of them."""
    for number, text in _join_continued(source):
        try:
            line = _split(text)
        except ValueError as error:
            click.echo(f"Error: Line {number} was skipped: {error}.", err=True)
            continue

        if line:
            yield line


def _join_continued(source: Iterator[str]) -> Iterator[tuple[int, str]]:
    """Yield the number of each command's first line, and its text, which is cut off soon after the limit."""
    numbered = enumerate(source, 1)
    for number, first in numbered:
        text = io.StringIO()
        line = first
        while is_continued(line):
            # A comment between the lines must not end the command: half of it would run.
            following = _skip_comments(numbered)
            if following is None:
                # The backslash stays, so that half a command is refused and not run.
                line = line.rstrip()
                break

            if text.tell() <= MAX_TEXT_BYTES:
                text.write(without_backslash(line))
            line = following
        yield number, text.getvalue() + line


def _skip_comments(numbered: Iterator[tuple[int, str]]) -> str | None:
    """Return the next line that is not a comment; None at the end."""
    for _, line in numbered:
        if not line.lstrip().startswith("#"):
            return line
    return None


def _split(text: str) -> list[str]:
    if len(text) > MAX_TEXT_BYTES:
        raise ValueError(f"it has more than {MAX_TEXT_BYTES:,} characters")
    require_decoded(text)
    return words(text, SHELL)
