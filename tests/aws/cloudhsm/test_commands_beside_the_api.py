"""What hsmbridge's own commands say about the resources of AWS's API."""

import json

from bridge.cluster.identifiers import cluster_identifier
from support.aws.account import REGION
from support.aws.customer import NEW, Customer
from support.cli.command import run


def test_status_lists_clusters_with_their_regions(home):
    customer = Customer(home)
    tags = [{"Key": "Name", "Value": "payments"}]
    empty = customer.client("cloudhsmv2", "eu-west-3").create_cluster(**NEW, TagList=tags)["Cluster"]["ClusterId"]
    customer.cloudhsm.delete_cluster(ClusterId=customer.new_cluster())
    customer.api.run_due_tasks()

    lines = run(home, {}, "status").stdout.partition("Clusters:\n")[2].splitlines()
    assert lines == [
        f"  {cluster_identifier(home)}  {REGION}    {home}",
        f"  {empty}  eu-west-3       no HSM  (payments)",
    ]

    output = run(home, {"HSMBRIDGE_CLUSTERS": f"one={home}"}, "status", "--json").stdout
    assert json.loads(output)["data"]["clusters"][1:] == [
        {"cluster-id": empty, "region": "eu-west-3", "name": "payments", "home": None},
        {"cluster-id": "one", "region": REGION, "name": None, "home": str(home)},
    ]


def test_status_lists_the_cluster_although_the_apis_database_is_damaged(home):
    (home / "aws").mkdir()
    (home / "aws/state.db").write_text("damaged" * 100)

    assert f"{cluster_identifier(home)}  no region yet" in run(home, {}, "status").stdout
