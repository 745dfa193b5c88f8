"""AWS's getting-started guide, run with AWS's clients against the server of ``hsmbridge aws``."""

import json

from cli.command import process
from server.daemon import until

from aws.customer import ADMIN_PASSWORD, NEW, Authority
from aws.served import REGION
from bridge.server.home_lock import is_served


def test_cluster_is_created_configured_and_activated_with_clients_alone(served, tmp_path):
    client, authority = served.client("cloudhsmv2"), Authority()
    cluster = client.create_cluster(**NEW)["Cluster"]["ClusterId"]

    def described() -> dict[str, object]:
        (found,) = client.describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"]
        return dict(found)

    described()
    client.create_hsm(ClusterId=cluster, AvailabilityZone=f"{REGION}a", IpAddress="10.0.1.5")
    signed = authority.sign(described()["Certificates"]["ClusterCsr"])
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
    # No user started the daemon, so it stops and restarts with the server.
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
