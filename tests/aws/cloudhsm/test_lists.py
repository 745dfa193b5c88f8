"""CloudHSM's lists with pages and filters, tags, and backups shared with other accounts."""

import json

import pytest

from aws.cloudhsm.calls import SHARE, refusal
from aws.kms.calls import OTHERS
from bridge.aws.core.records import Place
from bridge.aws.iam.identities import FIRST_ACCOUNT
from support.aws.customer import NEW
from support.call_counts import at_most_calls


def test_clusters_are_listed_in_pages_newest_first(customer):
    customer.hsm.max_clusters = 10
    made = []
    for _ in range(5):
        made.append(customer.new_cluster())
        customer.clock.move(1)
    pages = customer.cloudhsm.get_paginator("describe_clusters").paginate(PaginationConfig={"PageSize": 2})
    listed = [[cluster["ClusterId"] for cluster in page["Clusters"]] for page in pages]
    assert listed == [made[4:2:-1], made[2:0:-1], made[:1]]
    some = customer.cloudhsm.describe_clusters(Filters={"clusterIds": made[:2], "states": ["UNINITIALIZED"]})
    assert [cluster["ClusterId"] for cluster in some["Clusters"]] == made[1::-1]
    assert customer.client("cloudhsmv2", "us-east-1").describe_clusters()["Clusters"] == []
    assert customer.client("cloudhsmv2", account=OTHERS).describe_clusters()["Clusters"] == []


def test_tags_are_added_listed_and_removed(customer):
    client = customer.cloudhsm
    tags = [{"Key": f"key {number:02}", "Value": "Größe"} for number in range(50)]
    cluster = client.create_cluster(**NEW, TagList=tags[:49])["Cluster"]["ClusterId"]
    client.tag_resource(ResourceId=cluster, TagList=tags[48:])
    refused = refusal(customer, "tag_resource", {"ResourceId": cluster, "TagList": [{"Key": "more", "Value": ""}]})
    assert refused == ("CloudHsmResourceLimitExceededException", 400)
    client.untag_resource(ResourceId=cluster, TagKeyList=[tag["Key"] for tag in tags[:10]])
    pages = client.get_paginator("list_tags").paginate(ResourceId=cluster, PaginationConfig={"PageSize": 30})
    assert [page["TagList"] for page in pages] == [tags[10:40], tags[40:]]


def test_another_account_uses_a_shared_backup(customer):
    customer.active_cluster()
    client = customer.cloudhsm
    other = customer.client("cloudhsmv2", account=OTHERS)
    (backup,) = client.describe_backups()["Backups"]
    source = NEW | {"SourceBackupId": backup["BackupArn"]}
    assert refusal(customer, "create_cluster", source, other) == ("CloudHsmResourceNotFoundException", 400)
    client.put_resource_policy(ResourceArn=backup["BackupArn"], Policy=json.dumps(SHARE))
    assert json.loads(client.get_resource_policy(ResourceArn=backup["BackupArn"])["Policy"]) == SHARE
    assert other.describe_backups()["Backups"] == []
    assert [each["BackupId"] for each in other.describe_backups(Shared=True)["Backups"]] == [backup["BackupId"]]
    assert customer.client("cloudhsmv2", account="777788889999").describe_backups(Shared=True)["Backups"] == []
    assert other.create_cluster(**source)["Cluster"]["SourceBackupId"] == backup["BackupId"]
    (statement,) = SHARE["Statement"]
    others = {"Condition": {"StringNotEquals": {"aws:PrincipalAccount": OTHERS}}}
    only_others = json.dumps(SHARE | {"Statement": [statement | others]})
    client.put_resource_policy(ResourceArn=backup["BackupArn"], Policy=only_others)
    assert other.describe_backups(Shared=True)["Backups"] == []
    client.delete_resource_policy(ResourceArn=backup["BackupArn"])
    assert other.describe_backups(Shared=True)["Backups"] == []


@pytest.mark.soak
def test_many_resources_are_described_quickly(customer):
    place = Place(FIRST_ACCOUNT, "eu-central-1")
    records = customer.records
    name = customer.active_cluster()
    customer.described(name)
    cluster = records.get("cluster", place, name)
    (backup,) = records.all("backup", place).values()
    assert cluster is not None
    cluster["_due"] = None
    with records.transaction():
        for number in range(1000):
            records.put("cluster", place, f"cluster-{number}", cluster | {"ClusterId": f"cluster-{number}"})
        for number in range(10_000):
            records.put("backup", place, f"backup-{number}", backup | {"BackupId": f"backup-{number}"})
    for describe in (customer.cloudhsm.describe_clusters, customer.cloudhsm.describe_backups):
        describe()
        with at_most_calls(1_000_000):
            describe()
