"""Keep counters and metrics from taking the last bytes of a disk, which keys and logins need."""

from __future__ import annotations

import os
from pathlib import Path

_RESERVED_BYTES = 1024 * 1024


def has_spare_room(folder: Path, size: int = 0) -> bool:
    """Return whether a disk has ``size`` bytes free beyond a reserve for changes of the HSM. Raises OSError."""
    disk = os.statvfs(folder)
    blocks = disk.f_bavail if os.getuid() else disk.f_bfree
    # Some file systems, such as a tmpfs without a limit, report no size.
    return disk.f_blocks == 0 or blocks * disk.f_frsize >= size + _RESERVED_BYTES
