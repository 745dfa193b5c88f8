"""Close what a function has opened, if it fails before it can hand that over."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Protocol


class _Closable(Protocol):
    def close(self) -> None: ...


@contextmanager
def close_on_error[R: _Closable](resource: R) -> Iterator[R]:
    """Close a new socket, connection, database or storage if the block fails."""
    try:
        yield resource
    except BaseException:
        resource.close()
        raise
