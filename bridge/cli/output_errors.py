"""Report output that cannot be written, as on a full disk."""

from __future__ import annotations

import errno
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, TextIO, cast

import click

from bridge.overriding import override
from bridge.quoting import message_line, shorten

# From sysexits.h, which Python has on some platforms only.
_EX_IOERR = 74


class _Unwritable(OSError):
    """Output that cannot be written.

    It has no number, because click ends the process with exit code 1 if that says that a pipe is closed.
    """


class _Output(io.FileIO):
    """Standard output or standard error, which raises :class:`_Unwritable`."""

    @override
    def write(self, data: Any) -> int:
        try:
            written = super().write(data)
            if not written:  # it is None for a full pipe that does not wait
                raise BlockingIOError(errno.EAGAIN, os.strerror(errno.EAGAIN))
            return written
        except OSError as error:
            raise _Unwritable(None, error.strerror) from error


def _watched(stream: TextIO | None) -> TextIO | None:
    """Return a stream to the same place; one that was closed before the start is None."""
    if stream is None:
        return None
    # As Python sets standard error: a character that the terminal does not have is no reason to fail.
    errors = "backslashreplace" if stream.errors == "strict" else stream.errors
    buffer = io.BufferedWriter(_Output(stream.fileno(), "w", closefd=False))
    return io.TextIOWrapper(buffer, stream.encoding, errors, line_buffering=bool(stream.line_buffering))


@contextmanager
def readable_usage() -> Iterator[None]:
    """Make what a usage error inside the block quotes from the command line printable and short."""
    try:
        yield
    except click.exceptions.NoArgsIsHelpError:
        raise  # a whole page of help
    except click.UsageError as error:
        # Subclasses quote it already.
        text = message_line(error.message) if type(error) is click.UsageError else shorten(error.format_message())
        raise click.UsageError(text, error.ctx) from None


@contextmanager
def watched_output() -> Iterator[None]:
    """End the process with exit code 74 if the block's output cannot be written.

    One line says why, unless it went into a pipe and its reader has ended, as ``head`` does.
    """
    sys.stdout, sys.stderr = cast(TextIO, _watched(sys.stdout)), cast(TextIO, _watched(sys.stderr))
    try:
        yield
    except _Unwritable as error:
        if not isinstance(error.__cause__, BrokenPipeError):
            why = f"hsmbridge: The output cannot be written ({error.strerror}). What was asked for may have been done."
            with suppress(_Unwritable):
                click.echo(why, err=True)
        # What is in the buffers goes nowhere, or else Python would try again, and change the exit code.
        nowhere = os.open(os.devnull, os.O_WRONLY)
        for stream in filter(None, (sys.stdout, sys.stderr)):
            os.dup2(nowhere, stream.fileno())
        sys.exit(_EX_IOERR)
