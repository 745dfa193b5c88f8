"""A lock between processes and their threads, for changes that go to several HSMs."""

from __future__ import annotations

import fcntl
import os
import threading
import time
from contextlib import ExitStack
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.engine.fork_safe_locks import Locking, renew_locks_in_forks
from bridge.overriding import override
from bridge.store.errors import translate_errors

_PATIENCE_SECONDS = 30.0
_PAUSE_SECONDS = 0.001


class InterProcessLock(Locking):
    """The lock of a folder or a file; whoever has it may take it again."""

    def __init__(self, path: Path) -> None:
        """Take a folder or a file that is there; it is only read: this works where nothing can be written too."""
        self._path = path
        self._descriptor: int | None = None
        renew_locks_in_forks(self)

    @override
    def renew_locks(self) -> None:
        self._thread = threading.RLock()
        # What a thread of the parent has is not the fork's, which must not keep it either when the parent ends.
        self._depth = 0
        self._close()

    def __enter__(self, waits: bool = True) -> None:
        """Wait for the lock, as long as for a database, or not at all; then raise ``FUNCTION_FAILED``."""
        end = time.monotonic() + _PATIENCE_SECONDS * waits
        if not self._thread.acquire(timeout=_PATIENCE_SECONDS * waits):
            raise self._held()
        try:
            if not self._depth:
                with translate_errors(self._path):
                    self._descriptor = os.open(self._path, os.O_RDONLY | os.O_CLOEXEC)
                while not _locked(self._descriptor):
                    if time.monotonic() > end:
                        raise self._held()
                    time.sleep(_PAUSE_SECONDS)
            self._depth += 1
        except BaseException:
            if not self._depth:
                self._close()
            self._thread.release()
            raise

    def __exit__(self, *_: object) -> None:
        """Release the lock."""
        self._depth -= 1
        if not self._depth and self._descriptor is not None:
            # A program that is being started may have the same descriptor for a moment longer.
            fcntl.flock(self._descriptor, fcntl.LOCK_UN)
            self._close()
        self._thread.release()

    def if_free(self) -> ExitStack:
        """Take the lock for a ``with`` block, and raise at once if somebody else has it."""
        self.__enter__(False)
        (stack := ExitStack()).push(self)
        return stack

    def _held(self) -> HsmError:
        return HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"{self._path} is held by another process or thread for too long, which may be suspended; end it, or try "
            "again.",
        )

    def _close(self) -> None:
        descriptor, self._descriptor = self._descriptor, None
        if descriptor is not None:
            os.close(descriptor)


def _locked(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
