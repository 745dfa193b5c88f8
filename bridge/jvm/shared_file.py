"""A file that several commands may change at the same time, such as a keystore in a parallel build.

A command reads the file without a lock, and may then wait for input. Only to write, it takes the lock and checks that
the file is still what it has read.
"""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.store.disk.private_files import draft_beside, draft_folder, staged_replacement
from bridge.system.locks import SideLock


@dataclass(frozen=True)
class SharedFile:
    """The file, with its links resolved, and a private folder for the command's drafts."""

    path: Path
    drafts: Path
    lock: InterProcessLock

    def staged(self, content: bytes, *, private: bool) -> AbstractContextManager[Callable[[], None]]:
        """Write new content as :func:`staged_replacement` does. Hold ``lock`` to put it in place."""
        draft = self.path.with_name(draft_beside(self.drafts).name)
        return staged_replacement(self.path, content, private=private, draft=draft)


@contextmanager
def shared_file(path: Path) -> Iterator[SharedFile]:
    """Prepare to change a file, and remove the drafts that killed commands have left beside it.

    Raises:
        OSError: if there is no room for drafts, beside the file or else among the temporary files.
    """
    # Resolved only for links: the JVM may be unable to read names of folders that the user has not given.
    if os.path.islink(path):
        path = Path(os.path.realpath(path))

    near = path
    if os.path.isdir(path.parent) and not os.access(path.parent, os.W_OK):
        near = Path(tempfile.gettempdir(), path.name)

    with draft_folder(near) as drafts:
        (drafts / "in-use").touch()  # an empty folder counts as abandoned only after a while
        # Not the lock of the command `flock`, with which a script may take turns itself.
        yield SharedFile(path, drafts, InterProcessLock(path.parent, SideLock))
        shutil.rmtree(drafts, ignore_errors=True)


def changed_meanwhile(name: object) -> str:
    """Return the message for a command that has lost the race for a file."""
    return f"Another program has changed {name} meanwhile: repeat the command. Nothing was changed."
