"""Register approvers and get tokens approved, in interactive sessions."""

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

from support.cli.approving import approve, sign_own, write_keys
from support.cli.dialogue import Dialogue, dialogue
from support.users import PASSWORDS

PASSWORD = "officers-password"


def log_in(cli: Dialogue, name: str, role: str) -> None:
    password = PASSWORDS[name].decode() if name in PASSWORDS else PASSWORD
    cli.done(f"login --username {name} --role {role} --password {password}")


def register(cli: Dialogue, folder: Path, name: str) -> None:
    """Register the approver's key of the user who is logged in."""
    public = write_keys(folder, name)
    token = folder / f"{name}.registration"
    assert cli.done(f"quorum token-sign generate --service registration --token {token}") == {"path": str(token)}
    sign_own(token, name)
    data = cli.done(f"user change-quorum token-sign register --public-key {public} --signed-token {token}")
    assert data["username"] == name


@contextmanager
def approvers(
    home: Path, folder: Path, *names: str, environment: Mapping[str, str] | None = None
) -> Iterator[list[Dialogue]]:
    """Log admins in, each in its own session, and register their keys."""
    with ExitStack() as stack:
        sessions = [stack.enter_context(dialogue(home, environment)) for _ in names]
        for session, name in zip(sessions, names, strict=True):
            log_in(session, name, "admin")
            register(session, folder, name)
        yield sessions


def new_token(cli: Dialogue, folder: Path, service: str, *signers: str) -> Path:
    token = folder / "token.json"
    cli.done(f"quorum token-sign generate --token {token} --service {service}")
    approve(token, "admin", *signers)
    return token
