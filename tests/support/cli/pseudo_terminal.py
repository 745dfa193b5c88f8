"""Run programs on a pseudo-terminal."""

import os
import pty
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from support import forking
from support.cli.command import clean_environment
from support.waiting import PATIENCE


def converse(
    home: Path,
    environment: Mapping[str, str],
    arguments: Sequence[str],
    answers: Sequence[tuple[str, str | Callable[[], object]]],
) -> tuple[int, str]:
    """Run a command on a terminal; return its exit code and everything that the terminal showed.

    Each answer is a prompt to wait for, and either the text to type or a function to call before an empty line.
    """
    return in_terminal(["-m", "bridge.cli", *arguments], clean_environment(home, environment), answers)


def in_terminal(
    arguments: Sequence[str], environment: Mapping[str, str], answers: Sequence[tuple[str, str | Callable[[], object]]]
) -> tuple[int, str]:
    """Run any Python program as :func:`converse` does."""
    terminal, theirs = pty.openpty()
    process = forking.start(arguments, environment, stdin=theirs, stdout=theirs, stderr=theirs)
    os.close(theirs)
    shown = b""
    waited_from = 0
    for prompt, text in answers:
        while prompt.encode() not in shown[waited_from:]:
            piece = _read(terminal)
            assert piece, f"no prompt {prompt!r} in {shown.decode()!r}"
            shown += piece
        waited_from = len(shown)
        if not isinstance(text, str):
            text()
            text = ""
        os.write(terminal, text.encode() + b"\n")
    while piece := _read(terminal):
        shown += piece
    os.close(terminal)
    return process.wait(PATIENCE), shown.decode()


def _read(terminal: int) -> bytes:
    try:
        return os.read(terminal, 4096)
    except OSError:  # Linux reports this way that the other side is closed
        return b""
