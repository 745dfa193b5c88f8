"""Every way into an HSM refuses the same things, and clients find each HSM by its address and its CA."""

from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from aws.console.visitor import logged_in, refusal_in
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.model.settings import MtlsEnforcement
from bridge.engine.operations.doors import Door
from bridge.server.client import connect
from support.aws.customer import ADMIN_PASSWORD, Authority, session_in
from support.aws.place import Place, served_cluster
from support.engine.samples import refused
from support.server.door import make_certificate
from support.waiting import until

DISCONNECTED = "its mutual TLS enforcement is `cluster`"
CAROL = "carols-password"

Runner = Callable[..., str]
"""Runs the operation of a console form; returns the error message, or an empty string."""


def session_runner(session: Any) -> Runner:
    operations: dict[str, Callable[..., object]] = {
        "log-in": lambda role, name, password: session.login(Role(role), name, password.encode()),
        "create-user": lambda role, name, password: session.create_user(Role(role), name, password.encode()),
        "delete-user": lambda role, name: session.delete_user(Role(role), name),
    }

    def run(do: str, **fields: str) -> str:
        try:
            operations[do](**fields)
        except HsmError as error:
            return error.message
        return ""

    return run


class Doors:
    """A cluster with a trust anchor, and all ways to connect to it."""

    def __init__(self, place: Place, folder: Path) -> None:
        self.place = place
        authority = make_certificate(folder / "authority")
        self.certificate, self.key = make_certificate(folder / "client", authority)
        self.key.chmod(0o600)
        with session_in(place.home, "admin") as admin:
            admin.register_trust_anchor(authority[0].read_bytes())

    def with_certificate(self) -> Any:
        """Open a session over mutual TLS."""
        return connect(f"{self.place.host}:2223", ca=self.place.ca, certificate=self.certificate, key=self.key)

    def console(self) -> Runner:
        """Send the forms of the page for users."""
        visitor = logged_in(self.place.customer)

        def run(do: str, **fields: str) -> str:
            answer = visitor.submit(f"/clusters/{self.place.cluster}/users", do, **fields)
            return refusal_in(answer)

        return run

    @contextmanager
    def enter(self, way: Door | str) -> Iterator[Runner]:
        """Connect in one way."""
        if way == "console":
            yield self.console()
        elif way is Door.FOLDER:
            with closing(Cluster(self.place.home)) as cluster:
                yield session_runner(cluster.open_session())
        else:
            opened = {
                Door.SOCKET: lambda: connect(f"unix:{self.place.daemon.socket}"),
                Door.CERTIFICATE: self.with_certificate,
                Door.NETWORK: self.place.connect,
            }
            with closing(opened[way]()) as session:
                yield session_runner(session)


@pytest.fixture(scope="module")
def doors(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Doors]:
    with served_cluster() as place:
        yield Doors(place, tmp_path_factory.mktemp("clients"))


@pytest.mark.parametrize("way", [*Door, "console"], ids=str)
def test_every_door_refuses_the_same(doors, way):
    carol = {"role": "crypto-user", "name": "carol"}
    admin = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
    with doors.enter(way) as run, closing(doors.with_certificate()) as officer:
        officer.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        assert "log in" in run("create-user", **carol, password=CAROL).lower()
        assert "Wrong password" in run("log-in", **{**admin, "password": "wrong-password"})
        assert run("log-in", **admin) == ""
        assert run("create-user", **carol, password=CAROL) == ""
        officer.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
        try:
            refusal = run("delete-user", **carol)
            try:
                with doors.enter(way) as newcomer:
                    again = newcomer("log-in", **admin)
            except HsmError as error:
                again = error.message
        finally:
            officer.set_mtls_enforcement(MtlsEnforcement.NONE)
            if refusal:
                officer.delete_user(Role.CRYPTO_USER, "carol")

    if way in (Door.FOLDER, Door.CERTIFICATE):
        assert refusal == ""
        assert again == ""
    else:
        assert DISCONNECTED in refusal
        assert DISCONNECTED in again


def test_client_without_a_certificate_does_not_learn_the_homes_path(doors):
    with closing(doors.place.connect()) as session:
        info = session._link.call("info")
    assert info["HOME"] == ""
    assert info["MODE"] == "non-fips"


def test_client_refuses_a_cluster_of_another_ca(doors, tmp_path):
    other = tmp_path / "other.crt"
    other.write_text(Authority().certificate)
    with refused(ReturnCode.DEVICE_REMOVED, "could not be authenticated"):
        connect(f"{doors.place.host}:2223", ca=other)


def test_each_hsm_listens_while_it_runs(doors):
    place = doors.place
    with closing(Cluster(place.home)) as cluster:
        added = hsm_lifecycle.add(cluster)
        until(lambda: f"{added.address}:2223" in place.daemon.facts()["listen"], "the new HSM listens")
        place.connect(added.address).close()
        hsm_lifecycle.stop(cluster, added.identifier)
        until(lambda: f"{added.address}:2223" not in place.daemon.facts()["listen"], "the stopped HSM does not")
        hsm_lifecycle.start(cluster, added.identifier)
        hsm_lifecycle.remove(cluster, added.identifier)
