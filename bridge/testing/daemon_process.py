"""A process that runs the daemons of tests' HSMs, and functions that the tests' patches must not reach.

A process that runs tests cannot serve itself: a PKCS#11 library may keep the GIL while it waits for an answer.
Calls and their results are pickled, and pass through the standard streams, which no other process can reach.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from pickle import UnpicklingError, dumps, load
from typing import cast, override

from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.runtime import own_command
from bridge.system.process_privacy import forget_secrets, hide_variables
from bridge.system.working_directory import working_directory
from bridge.testing.patches import unpatched_call
from bridge.text import setting


class DaemonProcess(Locking):
    """It starts with the first call, and ends when it is closed, or with this process. A fork gets its own."""

    def __init__(self) -> None:
        """It gets the variables and the working directory of this moment."""
        self._variables = dict(os.environ)
        self._working_directory = working_directory()
        self._child: subprocess.Popen[bytes] | None = None
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._lock = threading.Lock()
        self.close()  # in a fork, this only closes the pipes

    def call[*A, T](self, function: Callable[[*A], T], *arguments: *A) -> T:
        """Run a function of a module there, and return its result or raise its error.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if the process has ended. The next call starts another.
        """
        __tracebackhide__ = True  # --showlocals would print passwords
        request = dumps((function, arguments))
        with self._lock:
            child = self._child = self._child or self._start()
            assert child.stdin and child.stdout  # noqa: S101, PT018 - for mypy
            try:
                child.stdin.write(request)
                child.stdin.flush()
                result, error = load(child.stdout)  # noqa: S301 - only our own child writes this
            except OSError, EOFError, UnpicklingError:
                self.close()
                message = "The process that serves the tests' HSMs has ended, and its session keys with it. Try again."
                raise HsmError(ReturnCode.DEVICE_REMOVED, message) from None
            except BaseException:  # such as a test's time limit; the late answer would be taken for the next one
                self.close()
                raise

        if error is not None:
            raise error
        return cast(T, result)

    def tell[*A](self, function: Callable[[*A], object], *arguments: *A) -> None:
        """Call a function only if the process runs. A test may have killed all its children."""
        if self._child is not None:
            with suppress(HsmError):
                self.call(function, *arguments)

    @unpatched_call
    def _start(self) -> subprocess.Popen[bytes]:
        # Not a fork of this process, which may host a JVM.
        return subprocess.Popen(
            own_command(__name__),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=self._variables,
            cwd=self._working_directory or None,
        )

    def serve(self, home: Path, port: int = 0) -> None:
        """Start the daemon of an HSM in the place of any other; at a new port, if another program has taken this one.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the daemon does not start.
        """
        try:
            self.call(_serve, home, port, setting(VARIABLE))
        except (HsmError, OSError) as error:
            message = f"The daemon for the HSM in {home} did not start. {error}"
            raise HsmError(ReturnCode.FUNCTION_FAILED, message) from None

    def close(self) -> None:
        """End the process."""
        child = self._child
        self._child = None
        if child is not None:
            with suppress(OSError), child:  # a request may wait in the pipe's buffer
                child.kill()


def _serve(home: Path, port: int, clusters: str) -> None:
    from bridge.server.threaded_daemon import prepare_process
    from bridge.testing.network_access import serve_in_threads

    prepare_process()
    os.environ[VARIABLE] = clusters
    with suppress(HsmError):
        serve_in_threads(home, port)
        return
    serve_in_threads(home)


def _main() -> None:
    hide_variables()
    forget_secrets()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the tests, or their debugger

    # Under other descriptors, so that no library waits for standard input, or prints into an answer.
    requests = os.fdopen(os.dup(sys.stdin.fileno()), "rb")
    answers = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
    os.dup2(os.open(os.devnull, os.O_RDONLY), sys.stdin.fileno())
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())

    with suppress(EOFError, OSError):  # the tests have ended
        while True:
            function, arguments = load(requests)  # noqa: S301 - only our own parent writes this
            try:
                answer = dumps((function(*arguments), None))
            except Exception as error:
                answer = dumps((None, error))
            answers.write(answer)
            answers.flush()
    os._exit(0)  # a usual exit may wait for a daemon's threads


if __name__ == "__main__":
    _main()
