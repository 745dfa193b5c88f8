"""Import the modules of a command quickly."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

OWNS_PROCESS = ContextVar("owns_process", default=False)
"""Whether the process ends with the command. It does not if another Python program calls the command."""


@contextmanager
def loading_modules() -> Iterator[None]:
    """Keep the garbage collector away from what the block imports: these many objects stay until the process ends.

    In another program's process it does nothing, because that program's objects would never be collected either.
    """
    if not OWNS_PROCESS.get():
        yield
        return

    gc.disable()
    try:
        yield
    finally:
        gc.freeze()
        gc.enable()
