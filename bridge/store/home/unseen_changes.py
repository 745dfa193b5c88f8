"""The changes of a cluster that AWS would still be making, and whose end no client of AWS's API has seen.

The API's server writes them, and the cluster's clients read them. Each is an empty file, whose time of modification is
the time at which AWS would have finished. They serve only the report, so errors of the disk are ignored.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from bridge.store.disk.layout import CLUSTERS, SERVICE
from bridge.system import real_time
from bridge.system.files import make_private_folder

INITIALIZATION = "initialization"
MIGRATION = "migration"

_FOLDER = Path(SERVICE, "unseen")


class UnseenChanges:
    """A cluster's pending changes. Its home need not exist yet. A new HSM's change is named by its identifier."""

    def __init__(self, home: Path) -> None:
        if home.parent.name == CLUSTERS:
            self._folder = home.parent.parent / _FOLDER
            self._prefix = f"{home.name}."
        else:
            self._folder = home / _FOLDER
            self._prefix = "default."

    def add(self, name: str, seconds: float) -> None:
        """Add a change that takes this long, and delete the files of all changes that are over."""
        now = real_time.time()
        for file, end in _ends(self._folder).items():
            if end <= now:
                _delete(file)

        file = self._folder / f"{self._prefix}{name}"
        with suppress(OSError):
            make_private_folder(self._folder, exist_ok=True)
            file.touch(0o600)
            os.utime(file, (now, now + seconds))

    def remove(self, name: str) -> None:
        """Forget a change, if it is known."""
        _delete(self._folder / f"{self._prefix}{name}")

    def names(self) -> set[str]:
        """Return the changes that AWS would still be making."""
        now = real_time.time()
        return {
            file.name.removeprefix(self._prefix)
            for file, end in _ends(self._folder).items()
            if end > now and file.name.startswith(self._prefix)
        }


def let_time_pass(home: Path, seconds: float) -> None:
    """Bring forward the end of the changes of all clusters in a home, because the API's clock was moved."""
    for file, end in _ends(home / _FOLDER).items():
        with suppress(OSError):
            os.utime(file, (0, max(0, end - seconds)))


def _ends(folder: Path) -> dict[Path, float]:
    ends = {}
    with suppress(OSError):
        for file in folder.iterdir():
            with suppress(FileNotFoundError):
                ends[file] = file.stat().st_mtime
    return ends


def _delete(file: Path) -> None:
    with suppress(OSError):
        file.unlink()
