"""``interactive``: commands one after the other, in one session."""

from __future__ import annotations

import itertools
import sys
from collections.abc import Callable, Iterator

import click

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand
from bridge.cli.connection import connection, home_of
from bridge.cli.help import SETTINGS
from bridge.cli.output_errors import readable_usage
from bridge.cli.sessions import Kept, opened
from bridge.cli.verbs import COMMANDS, Verbs
from bridge.text import MAX_TEXT_BYTES, lines, words

_END = ("quit", "exit")


@click.command("interactive", cls=HsmCommand)
def interactive() -> None:
    """Enter commands one after the other, in one session.

    You log in once, and the session's keys stay until you log out. `help` lists the commands, and `--help` behind a
    command explains it. `quit`, `exit` or the end of the input ends the session.

    On a terminal, the tabulator key completes what you type, and the arrow keys bring back earlier lines, except those
    with passwords. A script comes from standard input: one command a line of up to 4 MiB; `#` begins a comment.

    Example:
      hsmbridge interactive
      hsmbridge interactive < commands.txt
    """
    # Options before the session say where the HSM is, for all its commands.
    where = connection()
    read = lines(sys.stdin.buffer).__next__
    if sys.stdin.isatty():
        # Scripts need neither the terminal's library nor the 100 ms that loading it takes.
        from bridge.cli.cloudhsm_cli.history_and_completion import line_reader

        read = line_reader()
    with opened(where) as session:
        kept = Kept(session, where, home_of(where))
        for line in _lines(read):
            if line[0] in _END:
                break
            _run(line, kept)


def _run(line: list[str], kept: Kept) -> None:
    """Run one command. If it is refused, or its usage is wrong, the session goes on."""
    try:
        if line[0] == "interactive":
            raise click.UsageError("This is the interactive mode already.")
        with readable_usage():
            Verbs(COMMANDS).main(line, prog_name="", obj=kept, standalone_mode=False, **SETTINGS)
    except click.ClickException as error:
        if isinstance(error, click.UsageError) and error.ctx is not None and error.ctx.parent is None:
            # The session itself has no name that click could show with --help.
            error = click.UsageError(f"{error.message} Type `help` for the commands.")
        error.show()
    except click.Abort:
        click.echo("Aborted!", err=True)


def _lines(read: Callable[[], str]) -> Iterator[list[str]]:
    """Give the words of each line that has some; Ctrl-C forgets a line."""
    for number in itertools.count(1):
        try:
            line = _split(read())
        except (EOFError, StopIteration):
            return
        except KeyboardInterrupt:
            continue
        except ValueError as error:
            click.echo(f"Error: Line {number} is not carried out: {error}.", err=True)
            continue
        if line:
            yield line


def _split(text: str) -> list[str]:
    """Return the words of a line; raises ValueError with a clause."""
    if len(text) > MAX_TEXT_BYTES:
        raise ValueError(f"it has more than {MAX_TEXT_BYTES:,} characters")
    if "\0" in text or "\ufffd" in text:
        raise ValueError("it is not text in UTF-8: save it as UTF-8")
    return words(text)
