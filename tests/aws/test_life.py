"""The life of clusters, from their creation to their end, as boto3 asks for it."""

from __future__ import annotations

import re
import shutil
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest
from cryptography import x509
from engine.keys import new_aes, new_pair, refused
from store.tampering import DIGEST

from aws.account import DAY, REGION, Clock
from aws.customer import ADMIN_PASSWORD, Customer, activate
from aws.strict import recording
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, CloudHsm, Homes
from bridge.aws.identities import FIRST_ACCOUNT
from bridge.aws.records import Place, Records
from bridge.cluster import Cluster, faults, members
from bridge.engine import Attribute, HsmError, MechanismType, ObjectClass, ReturnCode, Role
from bridge.engine.session_context import SessionRules
from bridge.engine.settings import HsmType

PASSWORD = b"alice-password"


def require_alices_key(home: Path, signature: bytes) -> None:
    """Fail unless the cluster in a home has the key that :func:`furnish` made, and can sign with it."""
    with closing(Cluster(home)) as cluster:
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, "alice", PASSWORD)
        private, public = (
            session.find({Attribute.LABEL: "signer", Attribute.CLASS: kind})[0]
            for kind in (ObjectClass.PRIVATE_KEY, ObjectClass.PUBLIC_KEY)
        )
        session.verify(public, MechanismType.ECDSA, DIGEST, signature)
        session.verify(public, MechanismType.ECDSA, DIGEST, session.sign(private, MechanismType.ECDSA, DIGEST))


def furnish(home: Path) -> bytes:
    """Make alice, and her key; return a signature by it."""
    with closing(Cluster(home)) as cluster:
        return _furnish(cluster)


def _furnish(cluster: Cluster) -> bytes:
    admin = cluster.open_session()
    admin.login(Role.ADMIN, "admin", ADMIN_PASSWORD)
    admin.create_user(Role.CRYPTO_USER, "alice", PASSWORD)
    alice = cluster.open_session()
    alice.login(Role.CRYPTO_USER, "alice", PASSWORD)
    _, private = new_pair(alice, TOKEN=True, LABEL="signer")
    return alice.sign(private, MechanismType.ECDSA, DIGEST)


def test_a_cluster_goes_through_its_states(customer: Customer) -> None:
    client = customer.cloudhsm
    made = client.create_cluster(HsmType="hsm2m.medium", SubnetIds=["subnet-11111111"], Mode="FIPS")["Cluster"]
    cluster = made["ClusterId"]
    assert (made["State"], made["Hsms"], made["Certificates"]) == ("CREATE_IN_PROGRESS", [], {})
    assert (made["BackupRetentionPolicy"], made["NetworkType"]) == ({"Type": "DAYS", "Value": "90"}, "IPV4")
    assert customer.described(cluster)["State"] == "UNINITIALIZED"
    hsm = client.create_hsm(ClusterId=cluster, AvailabilityZone="eu-central-1a")["Hsm"]
    assert (hsm["State"], "EniIp" in hsm) == ("CREATE_IN_PROGRESS", False)
    shown = customer.described(cluster)
    assert [(each["HsmId"], each["State"]) for each in shown["Hsms"]] == [(hsm["HsmId"], "ACTIVE")]
    request = shown["Certificates"]["ClusterCsr"]
    name = x509.load_pem_x509_csr(request.encode()).subject.rfc4514_string()
    assert "for FIPS mode" in name
    with pytest.raises(HsmError, match="initialize-cluster"):
        activate(customer.home(cluster))
    signed, anchor = customer.authority.sign(request), customer.authority.certificate
    answer = client.initialize_cluster(ClusterId=cluster, SignedCert=signed, TrustAnchor=anchor)
    assert answer["State"] == "INITIALIZE_IN_PROGRESS"
    shown = customer.described(cluster)
    assert (shown["State"], shown["Certificates"]) == ("INITIALIZED", {"ClusterCertificate": signed})
    assert client.describe_backups()["Backups"] == []
    activate(customer.home(cluster))
    assert customer.described(cluster)["State"] == "ACTIVE"
    assert [backup["BackupState"] for backup in client.describe_backups()["Backups"]] == ["READY"]
    client.delete_hsm(ClusterId=cluster, HsmId=hsm["HsmId"])
    assert customer.described(cluster)["Hsms"] == []
    assert not customer.home(cluster).exists()
    gone = client.delete_cluster(ClusterId=cluster)["Cluster"]
    assert (gone["State"], gone["StateMessage"]) == ("DELETE_IN_PROGRESS", "The cluster is being deleted.")
    assert customer.described(cluster)["State"] == "DELETED"
    assert client.describe_clusters()["Clusters"] == []
    customer.clock.move(2 * DAY)
    assert client.describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"] == []


def test_an_hsm_shows_what_it_is(customer: Customer) -> None:
    cluster = customer.new_cluster()
    customer.add_hsm(cluster)
    found = customer.described(cluster)["Certificates"]
    request = x509.load_pem_x509_csr(found["ClusterCsr"].encode())
    assert re.fullmatch(
        "CN=HSM:[0-9A-F]{32}:PARTN:1,O=Marvell,L=SanJose,OU=LS2,ST=CA,C=US", request.subject.rfc4514_string()
    )
    hsm, aws, maker = (
        x509.load_pem_x509_certificate(found[name].encode())
        for name in ("HsmCertificate", "AwsHardwareCertificate", "ManufacturerHardwareCertificate")
    )
    assert hsm.public_key() == request.public_key()
    roots = customer.folder / "aws" / "roots"
    for hardware, root in ((aws, "AWS_CloudHSM_Root-G1.crt"), (maker, "liquid_security_certificate.crt")):
        hsm.verify_directly_issued_by(hardware)
        hardware.verify_directly_issued_by(x509.load_pem_x509_certificate((roots / root).read_bytes()))
        assert "hsmbridge emulat" in hardware.issuer.rfc4514_string()


def test_a_clone_in_another_region_signs(customer: Customer) -> None:
    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    customer.add_hsm(cluster, "b")
    newest = customer.cloudhsm.describe_backups()["Backups"][0]
    there = customer.client("cloudhsmv2", "us-east-1")
    answer = customer.cloudhsm.copy_backup_to_region(DestinationRegion="us-east-1", BackupId=newest["BackupId"])
    assert answer["DestinationBackup"]["SourceCluster"] == cluster
    (copy,) = there.describe_backups(Filters={"sourceBackupIds": [newest["BackupId"]]})["Backups"]
    assert (copy["BackupState"], copy["SourceRegion"]) == ("READY", "eu-central-1")
    made = there.create_cluster(HsmType="hsm2m.medium", SubnetIds=["subnet-33333333"], SourceBackupId=copy["BackupId"])[
        "Cluster"
    ]
    clone = made["ClusterId"]
    assert made["Certificates"] == customer.described(cluster)["Certificates"]
    assert customer.described(clone, there)["State"] == "ACTIVE"
    # What the cluster begins with stays, whatever becomes of the backup.
    there.delete_backup(BackupId=copy["BackupId"])
    there.create_hsm(ClusterId=clone, AvailabilityZone="us-east-1a")
    assert [hsm["State"] for hsm in customer.described(clone, there)["Hsms"]] == ["ACTIVE"]
    require_alices_key(customer.home(clone), signature)
    assert clone not in {each["ClusterId"] for each in customer.cloudhsm.describe_clusters()["Clusters"]}


def test_a_cluster_outlives_its_last_hsm(customer: Customer) -> None:
    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    (hsm,) = customer.described(cluster)["Hsms"]
    customer.cloudhsm.delete_hsm(ClusterId=cluster, EniIp=hsm["EniIp"])
    assert customer.described(cluster)["State"] == "ACTIVE"
    again = customer.add_hsm(cluster, IpAddress=hsm["EniIp"])
    assert (again["EniIp"], again["HsmId"] != hsm["HsmId"]) == (hsm["EniIp"], True)
    require_alices_key(customer.home(cluster), signature)


def test_a_home_that_is_lost_comes_back_from_a_backup(customer: Customer) -> None:
    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    customer.clock.move(DAY)
    customer.described(cluster)
    shutil.rmtree(customer.home(cluster))
    assert customer.described(cluster)["Hsms"] == []
    customer.add_hsm(cluster)
    require_alices_key(customer.home(cluster), signature)
    shutil.rmtree(customer.home(cluster))
    shutil.rmtree(customer.folder / "aws" / "backups")
    with pytest.raises(
        customer.cloudhsm.exceptions.CloudHsmInvalidRequestException, match="neither an HSM nor a backup"
    ):
        customer.add_hsm(cluster)


def test_backups_outlive_the_records(customer: Customer) -> None:
    customer.active_cluster()
    assert customer.cloudhsm.describe_backups()["Backups"]
    folder = customer.folder / "aws" / "backups"
    there = set(folder.iterdir())
    with closing(Records(customer.folder / "new.db")) as records:
        for _ in range(2):
            place = Place(FIRST_ACCOUNT, REGION)
            CloudHsm(records, Homes(customer.folder, lambda: None), place).run_due_tasks(customer.clock.now)
    assert there < set(folder.iterdir())


def test_an_address_is_reported_as_asked(customer: Customer) -> None:
    cluster = customer.active_cluster()
    assert customer.add_hsm(cluster, IpAddress="10.0.1.5")["EniIp"] == "10.0.1.5"
    with closing(Cluster(customer.home(cluster))) as opened:
        assert members.members(opened)[1].membership.address.startswith("127.")
        assert members.members(opened)[1].membership.address.endswith(".5")


def test_hsms_come_fail_and_go_without_the_interface(customer: Customer) -> None:
    cluster = customer.active_cluster()
    with closing(Cluster(customer.home(cluster))) as opened:
        added = members.add(opened)
        members.stop(opened, added.identifier)
        shown = customer.described(cluster)
        assert shown["State"] == "DEGRADED"
        assert [hsm["State"] for hsm in shown["Hsms"] if hsm["HsmId"] == added.identifier] == ["DEGRADED"]
        degraded, active = (
            customer.cloudhsm.describe_clusters(Filters={"states": [state]})["Clusters"]
            for state in ("DEGRADED", "ACTIVE")
        )
        assert (degraded, active) == ([shown], [])
        members.start(opened, added.identifier)
        assert customer.described(cluster)["State"] == "ACTIVE"
        faults.order(opened, added.identifier, unreachable=True)
        assert customer.described(cluster)["State"] == "DEGRADED"
        members.remove(opened, added.identifier)
    assert len(customer.described(cluster)["Hsms"]) == 1


def test_an_hsm_that_cannot_go_yet_makes_no_backups(customer: Customer) -> None:
    cluster = customer.active_cluster()
    kept, gone = customer.described(cluster)["Hsms"][0], customer.add_hsm(cluster, "b")
    with closing(Cluster(customer.home(cluster))) as opened:
        _furnish(opened)
        members.stop(opened, kept["HsmId"])
        alice = opened.open_session(SessionRules(min_hsms=1))
        alice.login(Role.CRYPTO_USER, "alice", PASSWORD)
        new_pair(alice, TOKEN=True)
        before = len(customer.cloudhsm.describe_backups()["Backups"])
        customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=gone["HsmId"])
        for _ in range(3):
            shown = {hsm["HsmId"]: hsm for hsm in customer.described(cluster)["Hsms"]}
            customer.clock.move(10)
        assert "has the only copy of 2 keys" in shown[gone["HsmId"]]["StateMessage"]
        assert len(customer.cloudhsm.describe_backups()["Backups"]) == before
        members.start(opened, kept["HsmId"])
        customer.clock.move(10)
        assert [hsm["HsmId"] for hsm in customer.described(cluster)["Hsms"]] == [kept["HsmId"]]
        assert len(customer.cloudhsm.describe_backups()["Backups"]) == before + 1


def test_a_home_is_a_cluster_too(home: Path) -> None:
    """As `hsmbridge init` makes it."""
    other = Customer(home)
    (cluster,) = other.cloudhsm.describe_clusters()["Clusters"]
    assert (cluster["State"], cluster["Mode"], len(cluster["Hsms"])) == ("ACTIVE", "NON_FIPS", 1)
    added = other.add_hsm(cluster["ClusterId"])
    other.cloudhsm.delete_hsm(ClusterId=cluster["ClusterId"], HsmId=added["HsmId"])
    assert len(other.described(cluster["ClusterId"])["Hsms"]) == 1
    with pytest.raises(other.cloudhsm.exceptions.CloudHsmInvalidRequestException, match="remove its folder yourself"):
        other.cloudhsm.delete_hsm(ClusterId=cluster["ClusterId"], HsmId=cluster["Hsms"][0]["HsmId"])


def test_a_home_keeps_an_hsm_while_another_is_being_deleted(home: Path) -> None:
    other = Customer(home, delays=AT_ONCE._replace(delete_hsm=120))
    (cluster,) = other.cloudhsm.describe_clusters()["Clusters"]
    added = other.add_hsm(cluster["ClusterId"])
    other.cloudhsm.delete_hsm(ClusterId=cluster["ClusterId"], HsmId=added["HsmId"])
    with pytest.raises(other.cloudhsm.exceptions.CloudHsmInvalidRequestException, match="remove its folder yourself"):
        other.cloudhsm.delete_hsm(ClusterId=cluster["ClusterId"], HsmId=cluster["Hsms"][0]["HsmId"])


def test_backups_are_made_kept_and_deleted_by_time(customer: Customer) -> None:
    client = customer.cloudhsm
    cluster = customer.active_cluster()

    def states() -> list[str]:
        return [each["BackupState"] for each in client.describe_backups(SortAscending=True)["Backups"]]

    assert states() == ["READY"]
    customer.clock.move(DAY)
    assert states() == ["READY", "READY"]
    first, second = client.describe_backups(SortAscending=True)["Backups"]
    assert second["CreateTimestamp"] - first["CreateTimestamp"] == timedelta(days=1)
    client.modify_backup_attributes(BackupId=second["BackupId"], NeverExpires=True)
    client.modify_cluster(ClusterId=cluster, BackupRetentionPolicy={"Type": "DAYS", "Value": "7"})
    deleted = client.delete_backup(BackupId=first["BackupId"])["Backup"]
    assert deleted["DeleteTimestamp"] - first["CreateTimestamp"] == timedelta(days=8)
    assert client.restore_backup(BackupId=first["BackupId"])["Backup"]["BackupState"] == "READY"
    client.delete_backup(BackupId=first["BackupId"])
    customer.clock.move(6 * DAY)
    assert client.restore_backup(BackupId=first["BackupId"])["Backup"]["BackupState"] == "READY"
    customer.clock.move(2 * DAY)
    # By the policy the first is too old, and the second never is.
    assert first["BackupId"] not in {each["BackupId"] for each in client.describe_backups()["Backups"]}
    (kept,) = client.describe_backups(Filters={"neverExpires": ["true"]})["Backups"]
    assert kept["BackupId"] == second["BackupId"]


def test_times_pass_as_in_the_real_service(tmp_path: Path) -> None:
    customer = Customer(tmp_path, delays=REALISTIC)
    cluster, clock = customer.new_cluster(), customer.clock
    assert isinstance(clock, Clock)
    clock.move(59)
    assert customer.described(cluster)["State"] == "CREATE_IN_PROGRESS"
    clock.move(1)
    assert customer.described(cluster)["State"] == "UNINITIALIZED"
    assert customer.add_hsm(cluster)["State"] == "CREATE_IN_PROGRESS"
    assert not customer.home(cluster).exists()
    clock.move(342)
    assert [hsm["State"] for hsm in customer.described(cluster)["Hsms"]] == ["ACTIVE"]


def test_nothing_is_written_while_old_hsms_become_new_ones(tmp_path: Path) -> None:
    customer = Customer(tmp_path, delays=AT_ONCE._replace(activate=80, modify_hsm=1800))
    cluster = customer.active_cluster()
    assert customer.described(cluster)["State"] == "INITIALIZED"
    customer.clock.move(80)
    assert customer.described(cluster)["State"] == "ACTIVE"
    customer.make_old(cluster)
    with closing(Cluster(customer.home(cluster))) as opened:
        signature = _furnish(opened)
        customer.clock.move(1)
        customer.cloudhsm.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
        assert customer.described(cluster)["State"] == "MODIFY_IN_PROGRESS"
        assert customer.cloudhsm.describe_backups()["Backups"][0]["HsmType"] == "hsm1.medium"
        require_alices_key(customer.home(cluster), signature)
        alice = opened.open_session()
        alice.login(Role.CRYPTO_USER, "alice", PASSWORD)
        new_aes(alice)
        with refused(ReturnCode.ACTION_PROHIBITED, "limited-write mode"):
            new_aes(alice, TOKEN=True)
        with refused(ReturnCode.ACTION_PROHIBITED, "limited-write mode"):
            alice.change_password(Role.CRYPTO_USER, "alice", b"new-password")
        customer.clock.move(1800)
        assert customer.described(cluster)["State"] == "ACTIVE"
        new_aes(alice, TOKEN=True)


def test_old_hsms_become_new_ones_and_may_go_back_for_a_day(customer: Customer) -> None:
    client = customer.cloudhsm
    cluster = customer.active_cluster()
    customer.make_old(cluster)
    moved = client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")["Cluster"]
    assert (moved["State"], "HsmTypeRollbackExpiration" in moved) == ("MODIFY_IN_PROGRESS", True)
    assert customer.described(cluster)["State"] == "ACTIVE"
    assert customer.hsm.homes.devices(cluster)[0].settings.hsm_type is HsmType.HSM2M_MEDIUM
    with recording(customer) as rows:
        back = client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")["Cluster"]
        assert rows() == {("rollback", ""): 1}
    assert back["State"] == "ROLLBACK_IN_PROGRESS"
    assert customer.described(cluster)["HsmType"] == "hsm1.medium"
    client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    customer.clock.move(DAY)
    with pytest.raises(client.exceptions.CloudHsmInvalidRequestException, match="Provided HsmType is not supported"):
        client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")


def test_a_rollback_waits_for_the_end_of_the_migration(tmp_path: Path) -> None:
    customer = Customer(tmp_path, delays=AT_ONCE._replace(modify_hsm=1800))
    client, cluster = customer.cloudhsm, customer.active_cluster()
    customer.make_old(cluster)
    client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    assert client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")["Cluster"]["State"] == "PENDING_ROLLBACK"
    (found,) = client.describe_clusters(Filters={"states": ["PENDING_ROLLBACK"]})["Clusters"]
    with pytest.raises(client.exceptions.CloudHsmInvalidRequestException, match="is changing"):
        client.delete_hsm(ClusterId=cluster, HsmId=found["Hsms"][0]["HsmId"])
    with pytest.raises(client.exceptions.CloudHsmInvalidRequestException, match="is PENDING_ROLLBACK"):
        client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    for state in ("ROLLBACK_IN_PROGRESS", "ACTIVE"):
        customer.clock.move(1800)
        assert customer.described(cluster)["State"] == state
    assert customer.hsm.homes.devices(cluster)[0].settings.hsm_type is HsmType.HSM1_MEDIUM
    with closing(Cluster(customer.home(cluster))) as opened:
        _furnish(opened)


def test_a_second_plan_of_terraform_finds_no_change(customer: Customer) -> None:
    """The calls of aws_cloudhsm_v2_cluster and aws_cloudhsm_v2_hsm, in their order."""
    client, subnets = customer.cloudhsm, ["subnet-11111111", "subnet-22222222"]
    tags = [{"Key": "Name", "Value": "payments"}]
    made = client.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=subnets, TagList=tags)["Cluster"]
    planned = customer.described(made["ClusterId"])
    assert planned["State"] == "UNINITIALIZED"
    assert sorted(planned["SubnetMapping"].values()) == subnets
    assert (planned["TagList"], planned["Mode"], planned["HsmType"]) == (tags, "FIPS", "hsm2m.medium")
    assert planned["SecurityGroup"].startswith("sg-")
    zone = next(zone for zone, subnet in planned["SubnetMapping"].items() if subnet == subnets[1])
    hsm = customer.add_hsm(made["ClusterId"], zone[-1])
    assert (hsm["SubnetId"], hsm["AvailabilityZone"], hsm["State"]) == (subnets[1], zone, "ACTIVE")
    again = customer.described(made["ClusterId"])
    assert again == planned | {"Hsms": [hsm], "Certificates": again["Certificates"]}
    assert customer.described(made["ClusterId"]) == again


def test_a_damaged_home_stops_no_other(customer: Customer) -> None:
    damaged = customer.active_cluster()
    customer.described(damaged)
    for path in customer.home(damaged).glob("hsm.db*"):
        path.write_bytes(b"none" * 1024)
    shown = customer.described(damaged)
    assert shown["State"] == "DEGRADED"
    assert "was changed outside the HSM" in shown["Hsms"][0]["StateMessage"]
    customer.clock.move(DAY)
    other = customer.new_cluster()
    customer.add_hsm(other)
    assert "was changed outside the HSM" in customer.described(damaged)["StateMessage"]
    assert customer.described(other)["Hsms"][0]["State"] == "ACTIVE"
