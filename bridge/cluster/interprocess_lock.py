"""A lock across processes and threads, for changes that go to several HSMs."""

from __future__ import annotations

import threading
from contextlib import ExitStack
from pathlib import Path
from typing import override

from bridge.engine import HsmError, ReturnCode
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.store.disk.errors import translate_errors
from bridge.system import real_time
from bridge.system.locks import PathLock

_TIMEOUT_SECONDS = 30.0
_PAUSE_SECONDS = 0.001


class InterProcessLock(Locking):
    """A reentrant lock on an existing folder or file, which may be read-only."""

    def __init__(self, path: Path, kind: type[PathLock] = PathLock) -> None:
        self._path = path
        self._kind = kind
        self._file: PathLock | None = None
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._thread = threading.RLock()
        # A fork does not own its parent's lock, and must not keep it alive after the parent ends.
        self._depth = 0
        self._close(in_fork=True)

    def __enter__(self) -> None:
        """Take the lock.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if another thread or process holds it for 30 seconds.
        """
        self._acquire(_TIMEOUT_SECONDS)

    def _acquire(self, seconds: float) -> None:
        end = real_time.monotonic() + seconds
        if not self._thread.acquire(timeout=seconds):
            raise self._timeout_error()

        try:
            if not self._depth:
                with translate_errors(self._path):
                    self._file = self._kind(self._path)
                while not self._file.try_lock():
                    if real_time.monotonic() > end:
                        raise self._timeout_error()
                    real_time.sleep(_PAUSE_SECONDS)
            self._depth += 1
        except BaseException:
            if not self._depth:
                self._close()
            self._thread.release()
            raise

    def __exit__(self, *_: object) -> None:
        """Release the lock."""
        self._depth -= 1
        if not self._depth:
            self._close()
        self._thread.release()

    def if_free(self) -> ExitStack:
        """Take the lock for a ``with`` block, without waiting.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if another thread or process holds it.
        """
        self._acquire(0.0)
        stack = ExitStack()
        stack.push(self)
        return stack

    def _timeout_error(self) -> HsmError:
        return HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"{self._path} is held by another process or thread for too long, which may be suspended; "
            "end it, or try again.",
        )

    def _close(self, *, in_fork: bool = False) -> None:
        file = self._file
        self._file = None
        if file is not None:
            file.close(in_fork=in_fork)
