"""The findings that a test has accepted. The strict mode of every process in the home lets them pass."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from bridge.store.disk.layout import CLUSTERS, SERVICE
from bridge.store.disk.private_files import draft_of, make_folder
from bridge.system.files import replace

_FILE = Path("uses", "accepted")


def set_accepted(home: Path, names: Iterable[str]) -> None:
    """Replace the accepted findings of a home, its clusters and its API of AWS.

    Raises:
        OSError: if the home cannot be written.
    """
    file = home / _FILE
    text = "".join(f"{name}\n" for name in names)
    if not text:
        file.unlink(missing_ok=True)
        return

    # Not `replace_file`: this need not outlast a crash, and a test should not wait for the disk.
    make_folder(file.parent)
    draft = draft_of(file)
    draft.touch(0o600)
    draft.write_text(text, "ascii")
    replace(draft, file)


def is_accepted(folder: Path, name: str) -> bool:
    """Return whether a finding is accepted in a folder with counts, or in the home around it."""
    homes = [folder]
    if folder.name == SERVICE:
        homes.append(folder.parent)
    if folder.parent.name == CLUSTERS:
        homes.append(folder.parent.parent)

    for home in homes:
        with suppress(OSError):
            if name.encode() in (home / _FILE).read_bytes().split():
                return True
    return False
