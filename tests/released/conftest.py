"""Version 0.1.0: its wheel, and a home and files that its commands wrote. test_project.py has version 0.7.0."""

import json
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from support.archives import unpack
from support.cli.command import clean_environment

HERE = Path(__file__).parent


@pytest.fixture
def released() -> Iterator[Path]:
    """A folder with the ``home``, other files, and ``facts.json``."""
    folder = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))  # short enough for a Unix socket
    unpack(HERE / "files-0.1.0.tar.gz", folder)
    (folder / "home").chmod(0o700)
    yield folder
    shutil.rmtree(folder)


@dataclass(frozen=True)
class Package:
    """The unpacked wheel of the released version."""

    folder: Path

    @property
    def jar(self) -> Path:
        return self.folder / "bridge" / "jvm" / "hsmbridge.jar"

    def start(self, program: str, *arguments: str | Path, **environment: str) -> subprocess.Popen[str]:
        """Start a program with this package instead of the current one, and only these variables of hsmbridge."""
        path = os.pathsep.join([str(self.folder), sysconfig.get_path("purelib")])
        environment = clean_environment(self.folder, {**environment, "PYTHONPATH": path})
        # With -S, the installed hsmbridge is not on the path.
        command = (sys.executable, "-S", "-c", program, *arguments)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        return subprocess.Popen(command, env=environment, cwd=self.folder, text=True, **pipes)


@pytest.fixture(scope="session")
def package(tmp_path_factory: pytest.TempPathFactory) -> Package:
    folder = tmp_path_factory.mktemp("package")
    with zipfile.ZipFile(HERE / "hsmbridge-0.1.0-py3-none-any.whl") as wheel:
        wheel.extractall(folder)
    return Package(folder)


@pytest.fixture
def facts(released: Path) -> Any:
    """The home's keys, users and settings, as the released version reported them."""
    return json.loads((released / "facts.json").read_text())
