"""Log in with wrong passwords."""

from bridge.engine import Hsm, ReturnCode, Role
from support.engine.samples import refused

CU = Role.CRYPTO_USER


def guess(hsm: Hsm, times: int, name: str = "alice", role: Role = CU) -> None:
    for _ in range(times):
        with refused(ReturnCode.PIN_INCORRECT, repr(name)) as refusal:
            hsm.open_session().login(role, name, b"wrong-password")
        assert "wrong-password" not in refusal.message
