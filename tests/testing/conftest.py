"""A machine without an HSM, on which tests must leave nothing behind."""

import os
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from support.machine import Machine
from support.waiting import until


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    temporary = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "JAVA_HOME": str(find_jdk()),
        "TMPDIR": str(temporary),
        # No test may use this HSM.
        "HSM_USER": "carol",
        "HSM_PASSWORD": "carols-password",
        "HSMBRIDGE_HOME": str(tmp_path / "nowhere"),
        "HSMBRIDGE_CONFIG": str(tmp_path / "nowhere.cfg"),
        "HSMBRIDGE_CLUSTERS": f"payments={tmp_path / 'nowhere'}",
    }
    yield Machine(environment, temporary)
    # Another process cleans up after a JVM has ended.
    until(lambda: not list(temporary.iterdir()), "nothing is left in the temporary folder")
    temporary.rmdir()
