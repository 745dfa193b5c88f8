"""The test's HSM, in memory unless the test needs a home; its clone; and an unrelated HSM."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import Hsm, Session
from bridge.store import create_home, open_home
from support.engine.memory import Memory, in_memory
from support.users import PASSWORDS, log_in


@pytest.fixture
def hsm(request: pytest.FixtureRequest, pristine_memory: Memory) -> Hsm:
    """The test's own HSM; on disk if the test uses a home or a clone."""
    if "pristine_home" in request.fixturenames:
        return request.getfixturevalue("open_hsm")()
    return in_memory(pristine_memory.copy())


@pytest.fixture
def clone(clone_home: Path) -> Iterator[Hsm]:
    with closing(open_home(clone_home)) as hsm:
        yield hsm


@pytest.fixture
def there(clone: Hsm) -> Session:
    """A session of crypto user alice with the clone."""
    return log_in(clone, "alice")


@pytest.fixture
def stranger(tmp_path: Path) -> Iterator[Hsm]:
    """An HSM with the same users that is not a clone."""
    home = tmp_path / "stranger"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    with closing(open_home(home)) as hsm:
        yield hsm
