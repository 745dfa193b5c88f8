"""Links to the manual. The project has no public address, so each installation carries the pages and the remedies."""

import os
from pathlib import Path

from bridge.system.path_checks import is_dir

_PACKAGE = Path(__file__).parent
_CARRIED = "hsmbridge-manual"  # pyproject.toml puts this folder into the wheel


def link(page: str) -> str:
    """Return what opens a page on the user's machine.

    Args:
        page: its path in a clone, perhaps with an anchor.
    """
    if os.environ.get("HSMBRIDGE_CONTAINER"):
        # The reader is outside, and a test's container is gone by the time that they read its report.
        unpack = f"docker run --rm --entrypoint tar hsmbridge -cC {_PACKAGE} {_CARRIED} | tar -x"
        return f"{_CARRIED}/{page} (unpack it with `{unpack}`)"

    root = _PACKAGE / _CARRIED if is_dir(_PACKAGE / _CARRIED) else _PACKAGE.parent
    return f"{root.as_uri()}/{page}"
