"""What hsmbridge's own commands say about the resources of AWS's API."""

import json
import re
import shlex
from pathlib import Path

import pytest

from aws.console.visitor import logged_in
from bridge.aws.core.clock import Clock
from bridge.cluster.identifiers import cluster_identifier
from support.aws.account import REGION
from support.aws.customer import NEW, Customer
from support.aws.served import Served
from support.cli.command import answer, run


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


def back_up(home: Path, file: Path, *options: str) -> list[str]:
    """Back up to a file, and return the arguments of the command that the message advises."""
    result = run(home, {"HSMBRIDGE_BACKUP_PASSPHRASE": "correct horse"}, "cluster", "backup", file, *options)
    assert answer(result)["backup"] == str(file)
    assert f"The backup is the file {file}." in result.stderr

    (command,) = re.findall(r"`hsmbridge (.*?)`", result.stderr)
    return shlex.split(command)


@pytest.mark.parametrize("is_from_init", [True, False])
def test_backup_names_a_command_that_brings_a_listed_backup(home, tmp_path, is_from_init):
    customer = Customer(home)
    customer.api.clock = Clock(customer.records).now
    cluster = cluster_identifier(home) if is_from_init else customer.active_cluster()
    assert len(customer.backups(Filters={"clusterIds": [cluster]})) == 1

    remedy = back_up(home, tmp_path / "monday.backup", "--cluster-id", cluster)
    run(tmp_path / "another-home", {}, *remedy)
    customer.records.refresh()

    assert len(customer.backups(Filters={"clusterIds": [cluster]})) == 2
    assert shlex.join(remedy[:3]) in logged_in(customer).read("/backups")


@pytest.mark.programs
def test_backup_advises_to_start_an_api_that_has_never_run(home, tmp_path):
    command, *options = back_up(home, tmp_path / "monday.backup")
    assert command == "aws"

    with Served(home, *options, AWS_DEFAULT_REGION=REGION) as server:
        assert len(server.client("cloudhsmv2").describe_backups()["Backups"]) == 1
