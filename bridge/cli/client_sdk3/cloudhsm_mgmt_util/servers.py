"""The connections of ``cloudhsm_mgmt_util``: one session for each HSM."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple, override

import click

from bridge.cli.session.cluster_addresses import real_address
from bridge.cli.session.prompts import ask_passphrase
from bridge.cli.session.selection import hsm_home
from bridge.cli.terminal.files import read
from bridge.cluster import Cluster
from bridge.cluster.clone_lookup import home_at
from bridge.cluster.hsm_lifecycle import existing_hsms, find, membership_of
from bridge.engine import Hsm, HsmError, ReturnCode, Session, SessionRules
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.places import Place
from bridge.engine.model.passwords import PasswordHasher
from bridge.engine.model.users import Actor, Role
from bridge.engine.state.session import SessionState
from bridge.locate.runs import named_run
from bridge.store import HomePresence
from bridge.system.path_checks import exists
from bridge.text import absolute_path, json_value

PORT = 2225

DEFAULT_CONFIG = Path("/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg")
"""The configuration file that scripts name. AWS's configure writes it; here it need not exist."""


class Entry(NamedTuple):
    """An HSM that a configuration file lists."""

    address: str  # empty for all HSMs of the home
    home: Path


@dataclass
class Server:
    """An HSM with its own session. ``login`` is the logged-in user with the type, or empty.

    Changes through ``session`` stay on this HSM. ``replicating_session`` shares its login, and copies them to all.
    """

    number: int
    hsm: Hsm
    cluster: Cluster
    session: Session = field(repr=False)
    replicating_session: Session = field(repr=False)
    login: str = ""

    def __str__(self) -> str:
        return f"{self.number}({membership_of(self.hsm).address})"


def read_config(path: Path | None) -> Sequence[Entry]:
    """Return the HSMs that a configuration file lists, or else all of the home.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file is missing or malformed.
    """
    home = hsm_home()
    if path is None or (path == DEFAULT_CONFIG and not exists(path)):
        return [Entry("", home)]
    if not exists(path):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"There is no file {path}: leave it out to connect to all HSMs.",
            finding=NO_FINDING,
        )

    try:
        content = json_value(read(path))
        servers = None
        if isinstance(content, dict):
            servers = content.get("servers", [{}])
        if not isinstance(servers, list) or not all(isinstance(each, dict) for each in servers):
            raise ValueError('it has no list of "servers"')
    except ValueError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path}: {error}.", finding=NO_FINDING) from None

    entries = []
    for server in servers:
        address = real_address(str(server.get("hostname", "")))
        if "home" in server:
            entries.append(Entry(address, absolute_path(str(server["home"]))))
        else:
            entries.append(Entry(address, home))
    return entries


@contextmanager
def connect(wanted: Sequence[Entry], hasher: PasswordHasher) -> Iterator[Sequence[Server]]:
    """Connect to the HSMs for a block, and print the progress. Those that cannot be reached are left out.

    Raises:
        HsmError: if a home cannot be opened or an address is unknown; ``DEVICE_REMOVED`` if no HSM can be reached.
    """
    click.echo("Connecting to the server(s), it may take time\ndepending on the server(s) load, please wait...")

    servers: list[Server] = []
    ask = cache(ask_passphrase)
    with ExitStack() as stack:

        @cache
        def open_home(home: Path) -> tuple[Cluster, SharedLogin]:
            cluster = stack.enter_context(closing(Cluster(home, partial(ask, home))))
            logins = stack.enter_context(closing(SharedLogin(home)))
            return cluster, logins

        hsms: Sequence[Hsm]
        for entry in wanted:
            if entry.address:
                home = home_at(entry.address, entry.home, partial(ask, entry.home))
                cluster, logins = open_home(home)
                hsms = [find(cluster, entry.address)]
            else:
                cluster, logins = open_home(entry.home)
                hsms = existing_hsms(cluster)

            for hsm in hsms:
                if server := _connect_to(hsm, len(servers), cluster, logins, hasher):
                    servers.append(server)

        if not servers:
            raise HsmError(ReturnCode.DEVICE_REMOVED, "None of these HSMs can be reached.")
        click.echo()
        yield servers


def _connect_to(hsm: Hsm, number: int, cluster: Cluster, logins: SharedLogin, hasher: PasswordHasher) -> Server | None:
    """Open an HSM's sessions; None if it cannot be reached."""
    address = membership_of(hsm).address
    name = f"server '{address}': hostname '{address}', port {PORT}"

    click.echo(f"\nConnecting to {name}...")
    try:
        hsm.refresh()
    except HsmError as error:
        click.echo(f"Failed to connect to {name}: {error.message}")
        return None

    # Client SDK 3 accepts a key that only one HSM has, and its guide has no limit on a user's tokens.
    rules = SessionRules(
        min_hsms=1, exempt_from="second-token", run=named_run(), place=Place(program="cloudhsm_mgmt_util")
    )
    state = _State(logins)
    session = hsm.open_session(replace(rules, local=True, hasher=hasher), state)
    replicating_session = hsm.open_session(rules, state)

    click.echo(f"Connected to {name}.")
    return Server(number, hsm, cluster, session, replicating_session)


class SharedLogin(HomePresence):
    """Counts a user's logins on several HSMs as one, so that users can change their own password."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self._logins = Counter[tuple[Role, str]]()
        self._name = ""

    @override
    def enter(self, user: Actor) -> None:
        if not self._logins[user.role, user.name]:
            super().enter(user)
        self._logins[user.role, user.name] += 1

    @override
    def leave(self, user: Actor) -> None:
        self._logins[user.role, user.name] -= 1
        if not self._logins[user.role, user.name]:
            super().leave(user)

    def with_shared_id(self, user: Actor) -> Actor:
        """Give a user the login ID that all sessions share until the last one ends. Quorum tokens belong to it."""
        if not self._logins.total():
            self._name = secrets.token_hex(8)
        return user._replace(login=self._name)


class _State(SessionState):
    _presence: SharedLogin

    @override
    def log_in(self, user: Actor) -> None:
        super().log_in(self._presence.with_shared_id(user))
