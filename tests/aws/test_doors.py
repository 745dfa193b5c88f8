"""Clients reach the HSMs of a cluster at their addresses, and know them by the customer's CA."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cli.command import process
from engine.keys import new_aes, refused
from server.daemon import until
from server.door import make_certificate

from aws.customer import ADMIN_PASSWORD, Authority
from aws.place import Place, served_cluster
from aws.served import REGION, Served
from bridge.cluster import Cluster, members
from bridge.engine import ReturnCode, Role
from bridge.engine.settings import MtlsEnforcement
from bridge.server.client import connect
from bridge.server.home_lock import is_served

PASSWORD = b"alice-password"


@pytest.fixture(scope="module")
def place(quick_passwords: None) -> Iterator[Place]:
    with served_cluster() as one:
        yield one


def test_a_client_needs_a_login_and_no_certificate(place: Place) -> None:
    with closing(place.connect()) as session:
        with refused(ReturnCode.USER_NOT_LOGGED_IN):
            new_aes(session)
        with refused(ReturnCode.PIN_INCORRECT):
            session.login(Role.ADMIN, "admin", b"wrong-password")
        session.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        session.create_user(Role.CRYPTO_USER, "alice", PASSWORD)
    with closing(place.connect()) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORD)
        assert new_aes(session)


def test_a_client_without_a_certificate_does_not_learn_where_the_cluster_lies(place: Place) -> None:
    with closing(place.connect()) as session:
        told = session._link.call("info")
    assert (told["HOME"], told["MODE"]) == ("", "non-fips")


def test_a_client_knows_the_cluster_by_its_authority(place: Place, tmp_path: Path) -> None:
    other = tmp_path / "other.crt"
    other.write_text(Authority().certificate)
    with refused(ReturnCode.DEVICE_REMOVED, "could not be authenticated"):
        connect(f"{place.host}:2223", ca=other)


def test_certificates_of_a_trust_anchor_count(place: Place, tmp_path: Path) -> None:
    authority = make_certificate(tmp_path / "authority")
    certificate, key = make_certificate(tmp_path / "client", authority)
    key.chmod(0o600)
    with closing(place.connect()) as session:
        session.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        anchor = session.register_trust_anchor(authority[0].read_bytes())
        with refused(ReturnCode.ACTION_PROHIBITED):
            session.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    with closing(connect(f"{place.host}:2223", ca=place.ca, certificate=certificate, key=key)) as session:
        session.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        session.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
        with closing(place.connect()) as without, refused(ReturnCode.DEVICE_REMOVED, "HSM is disconnected"):
            without.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
        session.set_mtls_enforcement(MtlsEnforcement.NONE)
        session.deregister_trust_anchor(anchor.reference)


def test_each_hsm_has_a_door_as_long_as_it_runs(place: Place) -> None:
    with closing(Cluster(place.home)) as cluster:
        added = members.add(cluster)
        door = f"{added.address}:2223"
        until(lambda: door in place.daemon.facts()["listen"], "the new HSM is reached")
        place.connect(added.address).close()
        members.stop(cluster, added.identifier)
        until(lambda: door not in place.daemon.facts()["listen"], "a stopped HSM is not")
        members.start(cluster, added.identifier)
        members.remove(cluster, added.identifier)


def test_a_cluster_is_made_found_and_activated_with_the_clients_alone(served: Served, tmp_path: Path) -> None:
    """As the guide has it, against the server that `hsmbridge aws` starts."""
    client, authority = served.client("cloudhsmv2"), Authority()
    made = client.create_cluster(HsmType="hsm2m.medium", SubnetIds=["subnet-11111111"], Mode="NON_FIPS")["Cluster"]
    cluster = made["ClusterId"]

    def described() -> dict[str, object]:
        (found,) = client.describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"]
        return dict(found)

    described()
    client.create_hsm(ClusterId=cluster, AvailabilityZone=f"{REGION}a", IpAddress="10.0.1.5")
    signed = authority.sign(described()["Certificates"]["ClusterCsr"])  # type: ignore[index] # as the model says
    client.initialize_cluster(ClusterId=cluster, SignedCert=signed, TrustAnchor=authority.certificate)
    assert described()["State"] == "INITIALIZED"
    ca = tmp_path / "customerCA.crt"
    ca.write_text(authority.certificate)
    options = ["--cluster-id", cluster, "--endpoint", served.url, "--region", REGION, "--config", tmp_path / "jce.cfg"]
    ran = process(served.home, served.variables, "configure", *options, "--hsm-ca-cert", ca)
    assert ran.returncode == 0, ran.stderr
    (entry,) = json.loads((tmp_path / "jce.cfg").read_text())["clusters"]
    (server,) = entry["cluster"]["servers"]
    assert server["hostname"].startswith("127.")
    assert server["hostname"].endswith(".5")
    door = ["--endpoint", f"{server['hostname']}:2223", "--hsm-ca-cert", ca]
    ran = process(tmp_path, {}, "cluster", "activate", "--password", ADMIN_PASSWORD.decode(), *door)
    assert "Cluster activation successful" in ran.stdout, ran.stderr
    assert described()["State"] == "ACTIVE"
    # No user started the daemon, so that it ends and comes back with the server.
    home = served.home / "clusters" / cluster
    assert is_served(home)
    served.run("--stop")
    assert not is_served(home)
    served.variables = served.start()
    until(lambda: is_served(home), "the cluster is reached again")
    client = served.client("cloudhsmv2")
    client.delete_hsm(ClusterId=cluster, EniIp="10.0.1.5")
    assert described()["Hsms"] == []
    client.delete_cluster(ClusterId=cluster)
    assert described()["State"] == "DELETED"
    assert not home.exists()
