"""The HSMs that ``cloudhsm_mgmt_util`` connects to, each by itself."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path

import click

from bridge.cli.cluster_addresses import real_address
from bridge.cli.connection import hsm_home
from bridge.cli.file_io import read
from bridge.cli.prompts import ask_passphrase
from bridge.cluster import Cluster
from bridge.cluster.clones import home_at
from bridge.cluster.members import existing_hsms, find, membership_of
from bridge.engine import Hsm, HsmError, ReturnCode, Session, SessionRules
from bridge.engine.session_state import SessionState
from bridge.engine.users import Actor, PasswordHasher, Role
from bridge.overriding import override
from bridge.store import HomePresence
from bridge.text import absolute_path, json_value

PORT = 2225

OF_SCRIPTS = Path("/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg")
"""The configuration file that scripts name. AWS's configure writes it, and here nobody has to."""


Entry = tuple[str, Path]
"""One of the ``servers`` of a configuration file: the address of an HSM, empty for all, and the home of its cluster."""


@dataclass
class Server:
    """An HSM with a session of its own, which commands name by its number.

    ``login`` says who is logged in, with the type; it is empty if nobody is. Changes through ``session`` stay on this
    HSM; those through ``replicating_session``, which has the same login, are copied to the others.
    """

    number: int
    hsm: Hsm
    cluster: Cluster
    session: Session = field(repr=False)
    replicating_session: Session = field(repr=False)
    login: str = ""

    def __str__(self) -> str:
        """Name it as AWS's tool does."""
        return f"{self.number}({membership_of(self.hsm).address})"


def entries(path: Path | None) -> Sequence[Entry]:
    """Return the HSMs that a configuration file names, or else all of the home; a wrong file is ``ARGUMENTS_BAD``."""
    home = hsm_home()
    if path is None or (path == OF_SCRIPTS and not path.exists()):
        return [("", home)]
    if not path.exists():
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"There is no file {path}: leave it out to connect to all HSMs of the home."
        )
    try:
        content = json_value(read(path))
        servers = content.get("servers", [{}]) if isinstance(content, dict) else None
        if not isinstance(servers, list) or not all(isinstance(each, dict) for each in servers):
            raise ValueError('it has no list of "servers"')
    except ValueError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path}: {error}.") from None
    return [
        (real_address(str(each.get("hostname", ""))), absolute_path(str(each["home"])) if "home" in each else home)
        for each in servers
    ]


@contextmanager
def connected(wanted: Sequence[Entry], hasher: PasswordHasher) -> Iterator[Sequence[Server]]:
    """Connect to HSMs for the block, and say so."""
    click.echo("Connecting to the server(s), it may take time\ndepending on the server(s) load, please wait...")
    servers: list[Server] = []
    ask = cache(ask_passphrase)
    with ExitStack() as stack:

        @cache
        def opened(home: Path) -> tuple[Cluster, OneLogin]:
            cluster = stack.enter_context(closing(Cluster(home, partial(ask, home))))
            return cluster, stack.enter_context(closing(OneLogin(home)))

        for wanted_address, home in wanted:
            cluster, logins = opened(home_at(wanted_address, home, partial(ask, home)) if wanted_address else home)
            for hsm in [find(cluster, wanted_address)] if wanted_address else existing_hsms(cluster):
                address = membership_of(hsm).address
                name = f"server '{address}': hostname '{address}', port {PORT}"
                click.echo(f"\nConnecting to {name}...")
                try:
                    hsm.refresh()
                except HsmError as error:
                    click.echo(f"Failed to connect to {name}: {error.message}")
                    continue
                # Client SDK 3 is content with a key that one HSM has.
                rules, state = SessionRules(min_hsms=1), _State(logins)
                session = hsm.open_session(replace(rules, local=True, hasher=hasher), state)
                servers.append(Server(len(servers), hsm, cluster, session, hsm.open_session(rules, state)))
                click.echo(f"Connected to {name}.")
        if not servers:
            raise HsmError(ReturnCode.DEVICE_REMOVED, "None of these HSMs can be reached.")
        click.echo()
        yield servers


class OneLogin(HomePresence):
    """Takes a user's logins to several HSMs for one.

    Otherwise nobody could change their own password, since they would be logged in elsewhere.
    """

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self._logins = Counter[tuple[Role, str]]()
        self._name = ""

    @override
    def enter(self, user: Actor) -> None:
        if not self._logins[user[:2]]:
            super().enter(user)
        self._logins[user[:2]] += 1

    @override
    def leave(self, user: Actor) -> None:
        self._logins[user[:2]] -= 1
        if not self._logins[user[:2]]:
            super().leave(user)

    def named(self, user: Actor) -> Actor:
        """Return a user with the login that all sessions share until the last one ends: quorum tokens belong to it."""
        if not self._logins.total():
            self._name = secrets.token_hex(8)
        return user._replace(login=self._name)


class _State(SessionState):
    """The state of a session with one of the HSMs."""

    _presence: OneLogin

    @override
    def log_in(self, user: Actor) -> None:
        super().log_in(self._presence.named(user))
