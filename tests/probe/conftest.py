from collections.abc import Iterator
from pathlib import Path

import pytest

from support.cli.command import answer, run
from support.server.daemon import Daemon, running


@pytest.fixture
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    """A cluster of two HSMs, so that the strict mode creates persistent keys."""
    with running(pristine_home) as started:
        answer(run(started.home, {}, "cluster", "add-hsm"))
        yield started


@pytest.fixture
def out(tmp_path: Path) -> Path:
    return tmp_path / "result.json"
