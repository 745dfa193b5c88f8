"""Keys that need a quorum, and approvals for them."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import jpype

from bridge.engine.model.quorum import KeyQuorum
from provider.accounts import Account
from provider.jca import DATA, java, sign, verifies
from provider.maps import PROVIDER, open_store
from support.engine.approvers import key_of, signed

QUORUM = "io.hsmbridge.quorum"
NAMES = ("approver1", "approver2", "approver3")
LABEL = "needs approval"
ALGORITHM = "SHA256withECDSA"
TWO = KeyQuorum(2, 2)

Handler = Callable[[Any], Any]


@dataclass(frozen=True)
class QuorumKey:
    """A key pair whose private half signs if two of three approvers say so."""

    account: Account
    public: Any
    private: Any
    handle: int

    def set_handler(self, handler: Handler | None) -> None:
        """Set the handler of the account's provider."""
        proxy = None if handler is None else jpype.JProxy(f"{QUORUM}.ApprovalHandler", dict={"approve": handler})
        java(f"{QUORUM}.QuorumApprovals").setHandler(self.account.provider, proxy)

    def use_file(self, file: Path) -> None:
        """Wait for approvals in a token file."""
        handler = java(f"{QUORUM}.TokenFileHandler")(java("java.nio.file.Path").of(str(file)))
        java(f"{QUORUM}.QuorumApprovals").setHandler(self.account.provider, handler)

    def sign(self) -> bytes:
        """Sign DATA."""
        return sign(ALGORITHM, self.private, provider=self.account.provider)

    def check(self, signature: bytes) -> None:
        """Fail if a signature of DATA is wrong."""
        assert verifies(ALGORITHM, self.public, DATA, signature, self.account.provider)


def key_by_handle(account: Account, handle: int) -> Any:
    """Return a key by its handle, as the account's provider sees it."""
    return open_store(account.provider).getKey(java(f"{PROVIDER}.attributes.KeyReferenceSpec").getInstance(handle))


def approval_by(request: Any, *names: str) -> Any:
    """Return a request's approval, signed by so many."""
    approval = request.approval()
    for name in names:
        approval = approval.signedBy(name, signed(key_of(name), bytes(request.token())))
    return approval
