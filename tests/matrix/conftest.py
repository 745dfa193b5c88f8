"""An HSM in memory, with the users of the matrix."""

import pytest

from bridge.engine import Hsm, Role, Session
from matrix.operations import OTHER_USER
from matrix.table import Who
from support.engine.approvers import log_in_as
from support.engine.memory import Memory, in_memory
from support.users import log_in

CAROL = b"carols-password"


@pytest.fixture
def hsm(pristine_memory: Memory) -> Hsm:
    return in_memory(pristine_memory.copy())


@pytest.fixture
def users(hsm: Hsm) -> dict[Who, Session]:
    """A session for each caller: alice owns the keys, bob shares them, carol is a stranger."""
    admin = log_in(hsm, "admin")
    for name in ("carol", OTHER_USER):
        admin.create_user(Role.CRYPTO_USER, name, CAROL)
    return {
        Who.NOBODY: hsm.open_session(),
        Who.ADMIN: admin,
        Who.OWNER: log_in(hsm, "alice"),
        Who.SHARED: log_in(hsm, "bob"),
        Who.FOREIGN: log_in_as(hsm, "carol", CAROL),
    }
