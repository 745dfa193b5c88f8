"""Read the modes of files, and change them as others do."""

import stat
from pathlib import Path


def mode(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


def mount_with_fs_group(volume: Path) -> None:
    """Change modes as Kubernetes does."""
    for path in (volume, *volume.rglob("*")):
        if not path.is_symlink():
            path.chmod(mode(path) | (0o2770 if path.is_dir() else 0o660))
