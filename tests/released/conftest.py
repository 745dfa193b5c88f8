"""Version 0.1.0: a home and files that its commands wrote. The tests of later versions have their own fixtures."""

import json
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

HERE = Path(__file__).parent


@pytest.fixture
def released() -> Iterator[Path]:
    """A folder with the ``home``, other files, and ``facts.json``."""
    folder = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))  # short enough for a Unix socket
    shutil.unpack_archive(HERE / "files-0.1.0.tar.gz", folder)
    (folder / "home").chmod(0o700)
    yield folder
    shutil.rmtree(folder)


@pytest.fixture
def facts(released: Path) -> Any:
    """The home's keys, users and settings, as the released version reported them."""
    return json.loads((released / "facts.json").read_text())
