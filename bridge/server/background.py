"""Run a server in the background, so that it outlives the command that started it."""

from __future__ import annotations

import logging
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from bridge.engine import HsmError, ReturnCode
from bridge.server.daemon_log import start_log
from bridge.server.home_lock import LOG
from bridge.server.log_rotation import open_for_appending
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.mounts import warn_unless_local

_log = logging.getLogger(__name__)

_READY = b"+"


def open_log(folder: Path) -> int:
    """Open the log of a server; return its descriptor."""
    return open_for_appending(folder / LOG)


def run_in_background(folder: Path, run: Callable[[Callable[[], None], BinaryIO], None]) -> int:
    """Run a server in a process that outlives this one, and return its process id once it is ready.

    Args:
        run: gets a function to call when it is ready, and a pipe that its child processes must close.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if the server exits before it is ready.
    """
    reader, writer = os.pipe()
    with open(reader, "rb") as from_server, open(writer, "wb", buffering=0) as to_caller:
        pid = os.fork()
        if pid == 0:
            status = os.EX_SOFTWARE
            try:
                from_server.close()
                with translate_errors(folder):
                    _detach(folder.resolve())
                    run(lambda: _report_once(to_caller, _READY), to_caller)
                status = os.EX_OK
            except BaseException as error:
                _log.exception("the daemon failed")
                # Tell the caller too: the error may be that the log cannot be written.
                reason = error.message if isinstance(error, HsmError) else ""
                _report_once(to_caller, reason.encode())
            finally:
                os._exit(status)

        to_caller.close()
        # Read to the end, so that the server shares no pipe with the caller afterwards.
        report = from_server.read()

    if report != _READY:
        why = report.decode() or f"The daemon exited at its start; see {folder / LOG}."
        raise HsmError(ReturnCode.FUNCTION_FAILED, why)
    return pid


def _report_once(pipe: BinaryIO, message: bytes) -> None:
    if not pipe.closed:
        with pipe:
            pipe.write(message)


def _detach(folder: Path) -> None:
    """Leave the terminal, close the descriptors inherited from the shell, and send errors to the log."""
    os.setsid()
    os.chdir("/")
    os.environ.pop("NOTIFY_SOCKET", None)

    # Descriptors that Python opened are not inheritable.
    for name in os.listdir("/dev/fd"):
        with suppress(OSError):
            if int(name) > sys.stderr.fileno() and os.get_inheritable(int(name)):
                os.close(int(name))

    null = os.open(os.devnull, os.O_RDWR)
    log = open_log(folder)
    os.dup2(null, 0)
    os.dup2(null, 1)
    os.dup2(log, 2)

    start_log(folder / LOG)
    warn_unless_local(folder)
