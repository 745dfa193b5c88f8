"""The users of the tests' HSMs, and their logins."""

import dataclasses

from bridge.engine import Hsm, Role, Session, SessionRules
from bridge.engine.model import passwords

PASSWORDS = {"admin": b"admin-password", "alice": b"alice-password", "bob": b"bobs-password"}


def set_old_password(hsm: Hsm, password: bytes) -> None:
    """Give alice a password that older versions accepted."""
    with hsm.transaction() as transaction:
        alice = hsm.user(Role.CRYPTO_USER, "alice")
        transaction.put(dataclasses.replace(alice, password=passwords.hash_password(password)))


def log_in(hsm: Hsm, name: str, rules: SessionRules | None = None) -> Session:
    """Open a session and log in one of the users of PASSWORDS."""
    session = hsm.open_session(rules)
    session.login(Role.ADMIN if name == "admin" else Role.CRYPTO_USER, name, PASSWORDS[name])
    return session
