"""The console says truly when things go, and whether a deleted key can come back."""

from datetime import UTC, datetime, timedelta

import pytest

from aws.console.visitor import Visitor
from aws.kms.calls import new_key
from support.aws.account import DAY
from support.aws.customer import Customer, add_alice, session_in
from support.engine.samples import new_aes
from support.users import PASSWORDS

NEWEST = "or later: a cluster's newest backup stays"
GONE = "No backup has this key. It will be gone for good"
KEPT = "A backup has this key."


def shown(time: datetime, days: int = 0) -> str:
    return f"{time.astimezone(UTC) + timedelta(days=days):%Y-%m-%d %H:%M} UTC"


@pytest.mark.parametrize("never_expires", [False, True])
def test_deleted_backup_goes_in_seven_days(customer, visitor, never_expires):
    customer.active_cluster()
    name = customer.backups()[0]["BackupId"]
    customer.cloudhsm.modify_backup_attributes(BackupId=name, NeverExpires=never_expires)

    end = shown(customer.cloudhsm.delete_backup(BackupId=name)["Backup"]["CreateTimestamp"], 7)

    assert f"UTC {end} Active clusters" in visitor.read("/backups")
    assert f"Deletion {end}" in visitor.read(f"/backups/{name}")


def test_backups_keep_their_dates_without_their_cluster_and_the_newest_stays(customer, visitor):
    cluster = customer.active_cluster()
    (old,) = customer.backups()
    customer.clock.move(DAY / 2)
    customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=customer.described(cluster)["Hsms"][0]["HsmId"])
    customer.cloudhsm.delete_cluster(ClusterId=cluster)
    new = customer.backups()[0]
    customer.clock.move(2 * DAY)

    assert f"Expires {shown(old['CreateTimestamp'], 90)} Keep" in visitor.read(f"/backups/{old['BackupId']}")
    assert f"Expires {shown(new['CreateTimestamp'], 90)} {NEWEST}" in visitor.read(f"/backups/{new['BackupId']}")

    customer.clock.move(90 * DAY)
    assert "Expires has expired" in visitor.read(f"/backups/{old['BackupId']}")


def test_kms_keys_show_when_they_go(customer, visitor):
    client = customer.client("kms")
    single = new_key(client)
    end = shown(client.schedule_key_deletion(KeyId=single)["DeletionDate"])
    primary = new_key(client, MultiRegion=True)
    client.replicate_key(KeyId=primary, ReplicaRegion="eu-west-3")
    client.schedule_key_deletion(KeyId=primary, PendingWindowInDays=9)

    assert f"{single} Pending deletion {end}" in visitor.read("/kms")
    assert f"{primary} Pending replica deletion 9 days after its last replica" in visitor.read("/kms")
    assert "Deletion 9 days after its last replica" in visitor.read(f"/kms/{primary}")


def warning(visitor: Visitor, cluster: str, label: str) -> str:
    """Return the row of a key, from the warning on."""
    return visitor.read(f"/clusters/{cluster}/users?label={label}").rpartition(" Delete ")[0].rpartition(" Delete ")[2]


def add_key(customer: Customer, cluster: str, label: str) -> int:
    with session_in(customer.home(cluster), "alice") as alice:
        return new_aes(alice, TOKEN=True, LABEL=label)


def log_in(visitor: Visitor, cluster: str) -> None:
    password = PASSWORDS["alice"].decode()
    visitor.submit(f"/clusters/{cluster}/users", "log-in", role="crypto-user", name="alice", password=password)


@pytest.fixture
def cluster(customer: Customer, visitor: Visitor) -> str:
    """A cluster whose newest backup has the key "old". The visitor is logged in as its owner."""
    identifier = customer.active_cluster()
    add_alice(customer.home(identifier))
    customer.backups()
    add_key(customer, identifier, "old")
    customer.clock.move(DAY)
    assert len(customer.backups()) == 2
    log_in(visitor, identifier)
    return identifier


def test_warning_says_whether_a_backup_has_the_key(customer, visitor, cluster):
    add_key(customer, cluster, "new")

    assert warning(visitor, cluster, "old").startswith(KEPT)
    assert warning(visitor, cluster, "new").startswith(GONE)


def test_warning_follows_deleted_and_copied_backups(customer, visitor, cluster):
    name = customer.backups()[0]["BackupId"]
    customer.cloudhsm.copy_backup_to_region(BackupId=name, DestinationRegion="eu-west-3")
    customer.cloudhsm.delete_backup(BackupId=name)
    assert warning(visitor, cluster, "old").startswith(KEPT)

    elsewhere = customer.client("cloudhsmv2", "eu-west-3")
    (copy,) = elsewhere.describe_backups()["Backups"]
    end = elsewhere.delete_backup(BackupId=copy["BackupId"])["Backup"]["DeleteTimestamp"]
    assert warning(visitor, cluster, "old").endswith(f"It will be gone for good on {shown(end)} .")


def test_unreadable_backup_does_not_count(customer, visitor, cluster):
    add_key(customer, cluster, "new")
    customer.clock.move(DAY)
    customer.hsm.homes.delete_backup(customer.backups()[0]["BackupId"])

    assert warning(visitor, cluster, "new").startswith(GONE)


def test_key_of_a_clone_is_not_taken_for_another_with_its_handle(customer, visitor, cluster):
    source = customer.backups()[0]["BackupId"]
    first, second = (customer.new_cluster(SourceBackupId=source) for _ in range(2))
    for clone in (first, second):
        customer.add_hsm(clone)
    handle = add_key(customer, first, "new")
    customer.clock.move(DAY)
    customer.backups()
    assert add_key(customer, second, "new") == handle
    log_in(visitor, second)

    assert warning(visitor, second, "old").startswith(KEPT)
    assert warning(visitor, second, "new").startswith(GONE)
