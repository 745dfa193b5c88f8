"""Servers that go on when the command that started them has ended."""

from __future__ import annotations

import logging
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from bridge.engine import HsmError, ReturnCode
from bridge.server.home_lock import LOG
from bridge.server.logs import open_for_appending, start_log
from bridge.store.errors import translate_errors
from bridge.store.mounts import warn_unless_local

_log = logging.getLogger(__name__)

_READY = b"+"


def open_log(folder: Path) -> int:
    """Open the log of a server; return its descriptor."""
    return open_for_appending(folder / LOG)


def run_in_background(folder: Path, run: Callable[[Callable[[], None], BinaryIO], None]) -> None:
    """Run a server in a process that outlives this one, and return when it serves.

    ``run`` serves. It takes a function to call as soon as it does, and a pipe that its child processes must close.
    Raises ``FUNCTION_FAILED`` if it ends before it serves.
    """
    reader, writer = os.pipe()
    with open(reader, "rb") as from_server, open(writer, "wb", buffering=0) as to_caller:
        if os.fork() == 0:
            status = os.EX_SOFTWARE
            try:
                from_server.close()
                with translate_errors(folder):
                    _detach(folder.resolve())
                    run(lambda: _tell_once(to_caller, _READY), to_caller)
                status = os.EX_OK
            except BaseException as error:
                _log.exception("the daemon failed")
                # The log may be what cannot be written.
                _tell_once(to_caller, error.message.encode() if isinstance(error, HsmError) else b"")
            finally:
                os._exit(status)
        to_caller.close()
        said = from_server.read(1)
        if said != _READY:
            why = (said + from_server.read()).decode() or f"The daemon ended at its start; {folder / LOG} says why."
            raise HsmError(ReturnCode.FUNCTION_FAILED, why)


def _tell_once(pipe: BinaryIO, what: bytes) -> None:
    if not pipe.closed:
        with pipe:
            pipe.write(what)


def _detach(folder: Path) -> None:
    """Leave the terminal, and whatever else the caller's shell had open; errors go to the log."""
    os.setsid()
    os.chdir("/")
    os.environ.pop("NOTIFY_SOCKET", None)
    # Those that Python opened are not inheritable.
    for name in os.listdir("/dev/fd"):
        with suppress(OSError):
            if int(name) > sys.stderr.fileno() and os.get_inheritable(int(name)):
                os.close(int(name))
    nothing = os.open(os.devnull, os.O_RDWR)
    written = open_log(folder)
    for descriptor, target in ((nothing, 0), (nothing, 1), (written, 2)):
        os.dup2(descriptor, target)
    start_log(folder / LOG)
    warn_unless_local(folder)
