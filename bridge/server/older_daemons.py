"""Notice that a daemon of a release before 0.4.0 has served a folder: it does not record all that programs use.

Every daemon writes its process id into the lock file, where it stays. Newer ones first write it into a second file.
"""

from __future__ import annotations

from contextlib import closing, suppress
from pathlib import Path

from bridge.engine.findings.strict_mode import Strictness, record_finding
from bridge.store.disk.private_files import replace_file
from bridge.store.home.stored_counts import FOLDER, StoredCounts
from bridge.system.files import make_private_folder

_KNOWN = Path(FOLDER, "daemon")


def mark_as_known(folder: Path, pid: bytes) -> None:
    """Note that the report need not warn of the daemon with this process id."""
    with suppress(OSError):  # where nothing can be written, nothing is recorded either
        make_private_folder(folder / FOLDER, exist_ok=True)
        replace_file(folder / _KNOWN, pid)


def record_if_older(folder: Path, pid: bytes, *, has_ended: bool) -> None:
    """Record the daemon whose process id the lock file holds, if it is older; one that has ended only once."""
    if not pid or pid == _known_pid(folder):
        return

    with closing(StoredCounts(folder)) as observations:
        record_finding(observations, Strictness.OFF, "older-daemon")
    if has_ended:
        mark_as_known(folder, pid)


def _known_pid(folder: Path) -> bytes:
    try:
        return (folder / _KNOWN).read_bytes()
    except OSError:
        return b""
