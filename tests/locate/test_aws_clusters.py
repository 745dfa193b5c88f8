"""Java programs reach a cluster that AWS's interfaces made, as AWS's guide configures them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from aws.customer import Authority
from aws.place import Place, served_cluster
from cli.command import answer, run
from server.daemon import running

from bridge.cluster import Cluster
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine.settings import MtlsEnforcement
from locate.conftest import Probe


@pytest.fixture(scope="module")
def place(quick_passwords: None) -> Iterator[Place]:
    with served_cluster() as one:
        one.add_alice()
        yield one


@pytest.fixture
def probe(shared_probe: Probe, tmp_path: Path) -> Iterator[Probe]:
    """The shared JVM, on a computer without an HSM."""
    shared_probe("set", "hsmbridge.home", tmp_path)
    yield shared_probe
    shared_probe("set", "hsmbridge.home", "")


def test_the_customers_authority_is_enough(place: Place, probe: Probe, tmp_path: Path) -> None:
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    # Who shows no certificate does not learn where the cluster lies.
    assert "{HOME=, MODE=" in probe("session")
    assert probe("default") == "CloudHSM true"


def test_a_home_with_nothing_but_clusters_wants_a_configuration(probe: Probe) -> None:
    with TemporaryDirectory(prefix="hb", dir="/tmp") as home:  # the socket's path must be short
        (Path(home) / "clusters").mkdir()
        probe("set", "hsmbridge.home", home)
        todo = f" configure --cluster-id CLUSTER --home {home}`: the HSMs in {home} belong to clusters."
        assert probe.refuses("default").splitlines()[0].endswith(todo)


def test_a_cluster_that_enforces_mutual_tls_wants_a_certificate(place: Place, probe: Probe, tmp_path: Path) -> None:
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    with closing(Cluster(place.home)) as cluster:
        hsm = cluster.first()
        before = hsm.settings
        with hsm.transaction() as transaction:
            transaction.put(replace(before, mtls_enforcement=MtlsEnforcement.CLUSTER))
        try:
            assert "Connect over TLS with one" in probe.refuses(
                "default", kind="javax.security.auth.login.LoginException"
            )
        finally:
            with hsm.transaction() as transaction:
                transaction.put(before)


def test_another_authority_is_not(place: Place, probe: Probe, tmp_path: Path) -> None:
    other = tmp_path / "other.crt"
    other.write_text(Authority("another").certificate)
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(other)))
    assert "The server's certificate is from another CA" in probe.refuses("default")


def test_a_cluster_without_a_customer_is_reached_by_its_socket(pristine_home: Path, shared_probe: Probe) -> None:
    """One that `hsmbridge init` made: nobody listens at the address that AWS's interfaces show of its HSM."""
    with running(pristine_home) as daemon:
        identifier = cluster_identifier(daemon.home)
        answer(run(daemon.home, {}, "configure", "--cluster-id", str(identifier), "--endpoint", "http://127.0.0.1:1"))
        shared_probe("set", "hsmbridge.home", daemon.home)
        try:
            assert f"HOME={daemon.home}" in shared_probe("session")
        finally:
            shared_probe("set", "hsmbridge.home", "")
