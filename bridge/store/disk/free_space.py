"""Keep counters and metrics from taking the last bytes of a disk, which keys and logins need."""

from __future__ import annotations

import os
from pathlib import Path

_RESERVED_BYTES = 1024 * 1024


def has_spare_room(folder: Path, size: int = 0) -> bool:
    """Return whether a disk has ``size`` bytes free beyond a reserve for changes of the HSM.

    Raises:
        OSError: if the folder cannot be reached.
    """
    disk = os.statvfs(folder)
    if disk.f_blocks == 0:
        return True  # some file systems, such as a tmpfs without a limit, report no size

    is_root = os.getuid() == 0
    blocks = disk.f_bfree if is_root else disk.f_bavail
    return blocks * disk.f_frsize >= size + _RESERVED_BYTES
