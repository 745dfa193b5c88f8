"""The findings that a team has accepted. The strict mode of every process in the home lets them pass."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from bridge.store.disk.layout import SERVICE, outer_home
from bridge.store.disk.private_files import draft_of, make_folder
from bridge.system.files import replace

_FILE = Path("uses", "accepted")


def set_accepted(home: Path, subjects: Iterable[str]) -> None:
    """Replace the accepted findings of a home, its clusters and its API of AWS.

    Raises:
        OSError: if the home cannot be written.
    """
    file = home / _FILE
    text = "".join(f"{subject}\n" for subject in subjects)
    if not text:
        file.unlink(missing_ok=True)
        return

    # Not `replace_file`: this need not outlast a crash, and a test should not wait for the disk.
    make_folder(file.parent)
    draft = draft_of(file)
    draft.touch(0o600)
    draft.write_text(text, "utf-8")
    replace(draft, file)


def declaring_folders(folder: Path) -> list[Path]:
    """Return the folders whose declarations apply to one with counts: itself, the home around it, and AWS's API."""
    home = folder.parent if folder.name == SERVICE else outer_home(folder)
    return list(dict.fromkeys((folder, home, home / SERVICE)))


def read_accepted(folder: Path) -> set[str]:
    """Return the subjects that are accepted for a folder with counts."""
    subjects = set[str]()
    for home in declaring_folders(folder):
        with suppress(OSError):
            subjects.update((home / _FILE).read_text("utf-8", "replace").split())
    return subjects
