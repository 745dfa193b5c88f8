"""Java programs reach a cluster of AWS's API with a configuration file, as in AWS's guide."""

from contextlib import closing
from dataclasses import replace

from bridge.cluster import Cluster
from bridge.engine.model.settings import MtlsEnforcement
from support.cli.command import answer, run

NO_CONNECTION = "com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException"


def test_customer_ca_is_enough(place, probe, tmp_path):
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    # A client without a certificate is not told the cluster's folder.
    assert "{HOME=, MODE=" in probe("session")
    assert probe("default") == "CloudHSM true"


def test_cluster_that_enforces_mutual_tls_requires_a_certificate(place, probe, tmp_path):
    answer(run(tmp_path, {}, "configure", "-a", place.host, "--hsm-ca-cert", str(place.ca)))
    with closing(Cluster(place.home)) as cluster:
        hsm = cluster.first()
        before = hsm.settings
        with hsm.transaction() as transaction:
            transaction.put(replace(before, mtls_enforcement=MtlsEnforcement.CLUSTER))
        try:
            assert "Connect over TLS with one" in probe.refuses("default", kind=NO_CONNECTION)
        finally:
            with hsm.transaction() as transaction:
                transaction.put(before)
