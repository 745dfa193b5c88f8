"""A folder for a home with a daemon. Below ``tmp_path``, the path of its socket would be too long."""

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def short_folder() -> Iterator[Path]:
    """Yield an empty folder that has no neighbours, and remove it at the end.

    A cluster that gets a new HSM looks for clones in the homes beside its own. Directly in /tmp, another test would
    thus open this one's database, and SQLite would add and delete files while the folder is being removed.
    """
    with tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as parent:
        folder = Path(parent, "home")
        folder.mkdir(mode=0o700)
        yield folder
