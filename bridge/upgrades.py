"""Tell a defect from an upgrade: pip may replace hsmbridge's files under a server that runs for days."""

from __future__ import annotations

import os

_PACKAGE = os.path.join(os.path.dirname(__file__), "__init__.py")


def _identity() -> tuple[int, int] | None:
    try:
        state = os.stat(_PACKAGE)
    except OSError:
        return None
    return state.st_ino, state.st_mtime_ns


_AT_START = _identity()


def explain_failure(what: str, error: BaseException) -> str:
    """Return a sentence on an unexpected error, without its details. It begins with the clause ``what``."""
    # Some libraries are loaded only when they are first needed, and may have been upgraded alone.
    if _identity() != _AT_START or isinstance(error, ImportError):
        return (
            f"{what} ({type(error).__name__}), because hsmbridge or a library was upgraded or removed while it ran. "
            "Restart it: stop a server with `hsmbridge aws --stop`, `xks --stop` or `serve --stop`, and start it again."
        )
    return f"{what} ({type(error).__name__}); this is a defect of hsmbridge."
