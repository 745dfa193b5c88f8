"""The same refusals at every door of an HSM, whoever opens it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest
from server.door import make_certificate

from aws.customer import ADMIN_PASSWORD
from aws.place import Place, served_cluster
from aws.visitor import Visitor, text
from bridge.cluster import Cluster
from bridge.engine import HsmError, Role
from bridge.engine.door_permissions import Door
from bridge.engine.settings import MtlsEnforcement
from bridge.server.client import connect

DISCONNECTED = "its mutual TLS enforcement is `cluster`"
CAROL = "carols-password"

Ask = Callable[..., str]
"""Carries out an operation of the console's forms; returns the message of the refusal, or nothing."""


def through(session: Any) -> Ask:
    """Ask a session."""
    operations: dict[str, Callable[..., object]] = {
        "log-in": lambda role, name, password: session.login(Role(role), name, password.encode()),
        "create-user": lambda role, name, password: session.create_user(Role(role), name, password.encode()),
        "delete-user": lambda role, name: session.delete_user(Role(role), name),
    }

    def ask(do: str, **fields: str) -> str:
        try:
            operations[do](**fields)
        except HsmError as error:
            return error.message
        return ""

    return ask


class Building:
    """A cluster with a trust anchor, and all ways into it."""

    def __init__(self, place: Place, folder: Path) -> None:
        self.place = place
        authority = make_certificate(folder / "authority")
        self.certificate, self.key = make_certificate(folder / "client", authority)
        self.key.chmod(0o600)
        with closing(Cluster(place.home)) as cluster:
            admin = cluster.open_session()
            admin.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
            admin.register_trust_anchor(authority[0].read_bytes())

    def with_certificate(self) -> Any:
        """Open a session over mutual TLS."""
        return connect(f"{self.place.host}:2223", ca=self.place.ca, certificate=self.certificate, key=self.key)

    def console(self) -> Ask:
        """Send the forms of the page for users."""
        visitor = Visitor(self.place.customer)
        key = self.place.customer.identities.add_user("grace")
        visitor.log_in(key, self.place.customer.identities.secret(key))

        def ask(do: str, **fields: str) -> str:
            answer = visitor.submit(f"/clusters/{self.place.cluster}/users", do, **fields)
            return text(answer) if answer.status_code != 200 else ""

        return ask

    @contextmanager
    def enter(self, way: Door | str) -> Iterator[Ask]:
        """Come in by one way."""
        if way == "console":
            yield self.console()
        elif way is Door.FOLDER:
            with closing(Cluster(self.place.home)) as cluster:
                yield through(cluster.open_session())
        else:
            opened = {
                Door.SOCKET: lambda: connect(f"unix:{self.place.daemon.socket}"),
                Door.CERTIFICATE: self.with_certificate,
                Door.NETWORK: self.place.connect,
            }
            with closing(opened[way]()) as session:  # type: ignore[index] # the console is dealt with
                yield through(session)


@pytest.fixture(scope="module")
def building(quick_passwords: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Building]:
    with served_cluster() as place:
        yield Building(place, tmp_path_factory.mktemp("clients"))


@pytest.mark.parametrize("way", [*Door, "console"], ids=str)
def test_the_same_is_refused_at_every_door(building: Building, way: Door | str) -> None:
    carol = {"role": "crypto-user", "name": "carol"}
    admin = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
    with building.enter(way) as ask, closing(building.with_certificate()) as officer:
        officer.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        assert "log in" in ask("create-user", **carol, password=CAROL).lower()
        assert "Wrong password" in ask("log-in", **{**admin, "password": "wrong-password"})
        assert ask("log-in", **admin) == ""
        assert ask("create-user", **carol, password=CAROL) == ""
        officer.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
        try:
            refusal = ask("delete-user", **carol)
            with building.enter(way) as newcomer:
                again = newcomer("log-in", **admin)
        finally:
            officer.set_mtls_enforcement(MtlsEnforcement.NONE)
            if refusal:
                officer.delete_user(Role.CRYPTO_USER, "carol")
    passes = way in (Door.FOLDER, Door.CERTIFICATE)
    for message in (refusal, again):
        assert message == "" if passes else DISCONNECTED in message
