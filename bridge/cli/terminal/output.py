"""Report output that cannot be written, as on a full disk."""

from __future__ import annotations

import codecs
import errno
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, TextIO, cast, override

import click

from bridge.quoting import message_line, shorten
from bridge.system.ci_logs import escape_ci_commands
from bridge.system.streams import is_broken_pipe, open_unbuffered

# From sysexits.h, which Python has on some platforms only.
_EX_IOERR = 74


class _OutputError(OSError):
    """An output error. It has no errno, because click would turn EPIPE into exit code 1."""


class _Output(io.BufferedWriter):
    """Standard output or error that raises :class:`_OutputError`.

    No Python code may run below the buffer: after a Ctrl-C there, the buffer would write its bytes a second time.
    """

    @override
    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except OSError as error:
            raise _OutputError(None, os.strerror(error.errno or errno.EIO)) from error

    @override
    def flush(self) -> None:
        try:
            super().flush()
        except OSError as error:
            raise _OutputError(None, os.strerror(error.errno or errno.EIO)) from error


def _wrap_stream(stream: TextIO | None) -> TextIO | None:
    if stream is None:  # it was closed before the start
        return None

    # Escape characters that the terminal or the code page lacks, as Python does on standard error.
    errors = stream.errors
    if errors == "strict" or codecs.lookup(stream.encoding).name not in ("utf-8", "ascii"):
        errors = "backslashreplace"

    buffer = _Output(open_unbuffered(stream))
    return io.TextIOWrapper(buffer, stream.encoding, errors, line_buffering=bool(stream.line_buffering))


@contextmanager
def readable_usage() -> Iterator[None]:
    """Escape and shorten the arguments that a usage error inside the block quotes."""
    try:
        yield
    except click.exceptions.NoArgsIsHelpError:
        raise  # a whole page of help
    except click.UsageError as error:
        if type(error) is click.UsageError:
            text = message_line(error.message)
        else:  # subclasses quote the argument already
            text = escape_ci_commands(shorten(error.format_message()))
        raise click.UsageError(text, error.ctx) from None


@contextmanager
def watched_output() -> Iterator[None]:
    """Exit with code 74 if the block's output cannot be written. Report why, unless the pipe's reader has exited."""
    sys.stdout = cast(TextIO, _wrap_stream(sys.stdout))
    sys.stderr = cast(TextIO, _wrap_stream(sys.stderr))

    try:
        yield
    except _OutputError as error:
        if not is_broken_pipe(error.__cause__):
            why = f"hsmbridge: The output cannot be written ({error.strerror}). The command may have succeeded."
            with suppress(_OutputError):
                click.echo(why, err=True)

        # Discard buffered output, or Python would retry at exit and change the exit code.
        devnull = os.open(os.devnull, os.O_WRONLY)
        for stream in filter(None, (sys.stdout, sys.stderr)):
            os.dup2(devnull, stream.fileno())
        sys.exit(_EX_IOERR)
