"""Unpack tar archives on every supported Python."""

import subprocess
from pathlib import Path


def unpack(archive: Path, folder: Path) -> None:
    """Unpack a .tar.gz file into a folder; the files belong to this user.

    ``tarfile`` would need its parameter ``filter``, which Debian 12's Python 3.11.2 lacks.
    """
    subprocess.run(["tar", "--no-same-owner", "-xzf", archive, "-C", folder], check=True)
