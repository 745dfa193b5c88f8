"""A machine of a user who has no HSM: what tests make there, they have to take away."""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from server.daemon import until

from bridge.jvm import find_jdk

TWIN = """{"matched_keys": [{"attributes": {"label": "data", "key-type": "aes", "key-length-bytes": 32},
  "key-info": {"key-owners": [{"username": "app"}]}}]}"""


@dataclass(frozen=True)
class Machine:
    """What a program of the user gets.

    Attributes:
        environment: its variables.
        temporary: the folder for temporary files, with a path that is short enough for sockets.
    """

    environment: dict[str, str]
    temporary: Path


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    """A machine with nothing but the installed package and a JDK; nothing may stay there behind a test."""
    temporary = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "JAVA_HOME": str(find_jdk()),
        "TMPDIR": str(temporary),
        # Those of an HSM that no test may use.
        "HSM_USER": "carol",
        "HSM_PASSWORD": "carols-password",
        "HSMBRIDGE_HOME": str(tmp_path / "nowhere"),
        "HSMBRIDGE_CONFIG": str(tmp_path / "nowhere.cfg"),
        "HSMBRIDGE_CLUSTERS": f"payments={tmp_path / 'nowhere'}",
    }
    yield Machine(environment, temporary)
    # A JVM that has ended is cleaned up after by another process.
    until(lambda: not list(temporary.iterdir()), "nothing is left in the temporary folder")
    temporary.rmdir()
