"""The console's lists name the other regions that hold something."""

import pytest

from aws.console.visitor import denied, logged_in, text
from aws.kms.calls import new_key
from support.aws.account import REGION
from support.aws.customer import NEW, Customer


def test_lists_name_other_regions_and_lead_there(home):
    customer = Customer(home)
    (backup,) = customer.backups()
    customer.cloudhsm.copy_backup_to_region(BackupId=backup["BackupId"], DestinationRegion="eu-west-3")
    customer.client("cloudhsmv2", "eu-west-3").create_cluster(**NEW)
    new_key(customer.client("kms", "ap-south-1"))
    visitor = logged_in(customer)

    for path in ("/", "/backups", "/kms"):
        assert "In other regions ap-south-1: KMS keys eu-west-3: Clusters Backups" in visitor.read(path)

    assert 'href="/console/eu-west-3/backups"' in visitor.get("/").text
    assert f"copied from {REGION}" in visitor.read("/backups", "eu-west-3")


def test_deleted_clusters_and_other_accounts_do_not_count(customer, visitor):
    customer.client("cloudhsmv2", "us-west-2", account="444455556666", user="stranger").create_cluster(**NEW)
    client = customer.client("cloudhsmv2", "eu-west-3")
    client.delete_cluster(ClusterId=client.create_cluster(**NEW)["Cluster"]["ClusterId"])

    assert "In other regions" not in visitor.read("/")


@pytest.mark.parametrize(("forbidden", "is_shown"), [("eu-west-3", False), (REGION, True)])
def test_only_permitted_regions_are_named(customer, forbidden, is_shown):
    customer.client("cloudhsmv2", "eu-west-3").create_cluster(**NEW)
    visitor = denied(customer, "*", Condition={"StringEquals": {"aws:RequestedRegion": forbidden}})

    assert ("eu-west-3" in text(visitor.get("/"))) is is_shown
