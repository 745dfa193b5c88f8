"""Java programs reach a cluster of AWS's API with a configuration file, as in AWS's guide."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from pathlib import Path

from aws.customer import Authority
from aws.place import Place
from cli.command import answer, run

from bridge.cluster import Cluster
from bridge.engine.settings import MtlsEnforcement
from locate.conftest import Probe

LOGIN_EXCEPTION = "javax.security.auth.login.LoginException"


def test_customer_ca_is_enough(place: Place, probe: Probe, tmp_path: Path) -> None:
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    # A client without a certificate is not told the cluster's folder.
    assert "{HOME=, MODE=" in probe("session")
    assert probe("default") == "CloudHSM true"


def test_cluster_that_enforces_mutual_tls_requires_a_certificate(place: Place, probe: Probe, tmp_path: Path) -> None:
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    with closing(Cluster(place.home)) as cluster:
        hsm = cluster.first()
        before = hsm.settings
        with hsm.transaction() as transaction:
            transaction.put(replace(before, mtls_enforcement=MtlsEnforcement.CLUSTER))
        try:
            assert "Connect over TLS with one" in probe.refuses("default", kind=LOGIN_EXCEPTION)
        finally:
            with hsm.transaction() as transaction:
                transaction.put(before)


def test_another_ca_is_refused(place: Place, probe: Probe, tmp_path: Path) -> None:
    other = tmp_path / "other.crt"
    other.write_text(Authority("another").certificate)
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(other)))
    assert "The server's certificate is from another CA" in probe.refuses("default")
