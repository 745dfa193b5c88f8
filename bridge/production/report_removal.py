"""Remove the file of a run."""

import os
from pathlib import Path

from bridge.system.path_checks import exists, is_file

_BEGINNING = b'{"verdict"'
_HEAD_BYTES = 256
_LAYOUT = b" \t\r\n\x00\xef\xbb\xbf\xfe\xff"  # with the byte-order marks, and the zeros of UTF-16


def remove_report(path: Path) -> bool:
    """Remove a report, even a damaged one, but no other file. Return whether none is left.

    A link, a mount point, or a file in a read-only folder stays, and becomes empty.

    Raises:
        OSError: if it cannot be read, or neither removed nor emptied.
    """
    if not is_file(path):
        return not exists(path)

    with path.open("rb") as file:
        head = file.read(_HEAD_BYTES)
    text = head.translate(None, _LAYOUT)
    is_cut_early = len(head) < _HEAD_BYTES and _BEGINNING.startswith(text)
    if not (text.startswith(_BEGINNING) or is_cut_early):
        return False

    if path.is_symlink():
        os.truncate(path, 0)
        return True

    try:
        path.unlink(missing_ok=True)
    except OSError:
        os.truncate(path, 0)
    return True
