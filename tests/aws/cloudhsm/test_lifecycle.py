"""The lifecycle of clusters, HSMs and backups, through boto3."""

import errno
import re
import shutil
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest
from botocore.exceptions import ClientError
from cryptography import x509

from aws.strict import recording
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, CloudHsm, Homes, cluster_files
from bridge.aws.core.records import Place, Records
from bridge.aws.iam.identities import FIRST_ACCOUNT
from bridge.cluster import Cluster, fault_settings, hsm_lifecycle
from bridge.engine import Attribute, HsmError, MechanismType, ObjectClass, ReturnCode, Role
from bridge.engine.model.profiles import HsmType
from bridge.engine.operations.session_rules import SessionRules
from support.aws.account import DAY, REGION
from support.aws.customer import NEW, Customer, activate, add_alice, session_in
from support.engine.samples import new_aes, new_pair, refused
from support.tampering import DIGEST
from support.users import log_in

INVALID = "CloudHsmInvalidRequestException"


def require_alices_key(home: Path, signature: bytes) -> None:
    """Fail unless the cluster has the key that :func:`furnish` created, and can sign with it."""
    with session_in(home, "alice") as session:
        private, public = (
            session.find({Attribute.LABEL: "signer", Attribute.CLASS: kind})[0]
            for kind in (ObjectClass.PRIVATE_KEY, ObjectClass.PUBLIC_KEY)
        )
        session.verify(public, MechanismType.ECDSA, DIGEST, signature)
        session.verify(public, MechanismType.ECDSA, DIGEST, session.sign(private, MechanismType.ECDSA, DIGEST))


def furnish(home: Path) -> bytes:
    """Create alice and her key, and return a signature."""
    add_alice(home)
    with session_in(home, "alice") as alice:
        _, private = new_pair(alice, TOKEN=True, LABEL="signer")
        return alice.sign(private, MechanismType.ECDSA, DIGEST)


def test_cluster_goes_through_its_states(customer):
    client = customer.cloudhsm
    created = client.create_cluster(HsmType="hsm2m.medium", SubnetIds=["subnet-11111111"], Mode="FIPS")["Cluster"]
    cluster = created["ClusterId"]
    assert created["State"] == "CREATE_IN_PROGRESS"
    assert created["Hsms"] == []
    assert created["Certificates"] == {}
    assert created["BackupRetentionPolicy"] == {"Type": "DAYS", "Value": "90"}
    assert created["NetworkType"] == "IPV4"
    assert customer.described(cluster)["State"] == "UNINITIALIZED"
    hsm = client.create_hsm(ClusterId=cluster, AvailabilityZone="eu-central-1a")["Hsm"]
    assert hsm["State"] == "CREATE_IN_PROGRESS"
    assert "EniIp" not in hsm
    described = customer.described(cluster)
    assert [(each["HsmId"], each["State"]) for each in described["Hsms"]] == [(hsm["HsmId"], "ACTIVE")]
    request = described["Certificates"]["ClusterCsr"]
    name = x509.load_pem_x509_csr(request.encode()).subject.rfc4514_string()
    assert "for FIPS mode" in name
    with pytest.raises(HsmError, match="initialize-cluster"):
        activate(customer.home(cluster))
    signed = customer.authority.sign(request)
    anchor = customer.authority.certificate
    answer = client.initialize_cluster(ClusterId=cluster, SignedCert=signed, TrustAnchor=anchor)
    assert answer["State"] == "INITIALIZE_IN_PROGRESS"
    described = customer.described(cluster)
    assert described["State"] == "INITIALIZED"
    assert described["Certificates"] == {"ClusterCertificate": signed}
    assert customer.backups() == []
    with pytest.raises(ClientError, match="already contains an HSM but has not yet been fully activated"):
        customer.add_hsm(cluster)
    activate(customer.home(cluster))
    assert customer.described(cluster)["State"] == "ACTIVE"
    assert [backup["BackupState"] for backup in customer.backups()] == ["READY"]
    client.delete_hsm(ClusterId=cluster, HsmId=hsm["HsmId"])
    assert customer.described(cluster)["Hsms"] == []
    assert not customer.home(cluster).exists()
    gone = client.delete_cluster(ClusterId=cluster)["Cluster"]
    assert gone["State"] == "DELETE_IN_PROGRESS"
    assert gone["StateMessage"] == "The cluster is being deleted."
    assert customer.described(cluster)["State"] == "DELETED"
    assert client.describe_clusters()["Clusters"] == []
    customer.clock.move(2 * DAY)
    assert client.describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"] == []


def test_hsm_certificates_chain_to_both_roots(customer):
    cluster = customer.new_cluster()
    customer.add_hsm(cluster)
    found = customer.described(cluster)["Certificates"]
    request = x509.load_pem_x509_csr(found["ClusterCsr"].encode())
    subject = request.subject.rfc4514_string()
    assert re.fullmatch("CN=HSM:[0-9A-F]{32}:PARTN:1,O=Marvell,L=SanJose,OU=LS2,ST=CA,C=US", subject)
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


def test_clone_in_another_region_has_the_keys(customer):
    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    customer.add_hsm(cluster, "b")
    newest = customer.backups()[0]
    other = customer.client("cloudhsmv2", "us-east-1")
    answer = customer.cloudhsm.copy_backup_to_region(DestinationRegion="us-east-1", BackupId=newest["BackupId"])
    assert answer["DestinationBackup"]["SourceCluster"] == cluster
    (copy,) = other.describe_backups(Filters={"sourceBackupIds": [newest["BackupId"]]})["Backups"]
    assert copy["BackupState"] == "READY"
    assert copy["SourceRegion"] == "eu-central-1"
    created = other.create_cluster(**NEW, SourceBackupId=copy["BackupId"])["Cluster"]
    clone = created["ClusterId"]
    assert created["Certificates"] == customer.described(cluster)["Certificates"]
    assert customer.described(clone, other)["State"] == "ACTIVE"
    # The cluster keeps its own copy, even if the backup is deleted.
    other.delete_backup(BackupId=copy["BackupId"])
    other.create_hsm(ClusterId=clone, AvailabilityZone="us-east-1a")
    assert [hsm["State"] for hsm in customer.described(clone, other)["Hsms"]] == ["ACTIVE"]
    require_alices_key(customer.home(clone), signature)
    assert clone not in {each["ClusterId"] for each in customer.cloudhsm.describe_clusters()["Clusters"]}


def test_cluster_outlives_its_last_hsm(customer):
    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    (hsm,) = customer.described(cluster)["Hsms"]
    customer.cloudhsm.delete_hsm(ClusterId=cluster, EniIp=hsm["EniIp"])
    assert customer.described(cluster)["State"] == "ACTIVE"
    again = customer.add_hsm(cluster, IpAddress=hsm["EniIp"])
    assert again["EniIp"] == hsm["EniIp"]
    assert again["HsmId"] != hsm["HsmId"]
    require_alices_key(customer.home(cluster), signature)


def test_lost_home_is_restored_from_a_backup(customer):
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
    with pytest.raises(ClientError, match=f"{INVALID}.*neither an HSM nor a backup"):
        customer.add_hsm(cluster)


def test_backup_files_survive_the_loss_of_the_records(customer):
    customer.active_cluster()
    assert customer.backups()
    folder = customer.folder / "aws" / "backups"
    other = set(folder.iterdir())
    with closing(Records(customer.folder / "new.db")) as records:
        for _ in range(2):
            place = Place(FIRST_ACCOUNT, REGION)
            CloudHsm(records, Homes(customer.folder, lambda: None), place).run_due_tasks(customer.clock.now)
    assert other < set(folder.iterdir())


def test_hsms_changed_outside_the_api_are_described(customer):
    cluster = customer.active_cluster()
    with closing(Cluster(customer.home(cluster))) as opened:
        added = hsm_lifecycle.add(opened)
        hsm_lifecycle.stop(opened, added.identifier)
        described = customer.described(cluster)
        assert described["State"] == "DEGRADED"
        assert [hsm["State"] for hsm in described["Hsms"] if hsm["HsmId"] == added.identifier] == ["DEGRADED"]
        degraded, active = (
            customer.cloudhsm.describe_clusters(Filters={"states": [state]})["Clusters"]
            for state in ("DEGRADED", "ACTIVE")
        )
        assert degraded == [described]
        assert active == []
        hsm_lifecycle.start(opened, added.identifier)
        assert customer.described(cluster)["State"] == "ACTIVE"
        fault_settings.order(opened, added.identifier, unreachable=True)
        assert customer.described(cluster)["State"] == "DEGRADED"
        hsm_lifecycle.remove(opened, added.identifier)
    assert len(customer.described(cluster)["Hsms"]) == 1


def test_hsm_that_cannot_be_deleted_yet_causes_no_backups(customer):
    cluster = customer.active_cluster()
    remaining = customer.described(cluster)["Hsms"][0]
    gone = customer.add_hsm(cluster, "b")
    with closing(Cluster(customer.home(cluster))) as opened:
        furnish(customer.home(cluster))
        hsm_lifecycle.stop(opened, remaining["HsmId"])
        new_pair(log_in(opened, "alice", SessionRules(min_hsms=1)), TOKEN=True)
        before = len(customer.backups())
        customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=gone["HsmId"])
        for _ in range(3):
            described = {hsm["HsmId"]: hsm for hsm in customer.described(cluster)["Hsms"]}
            customer.clock.move(10)
        assert "has the only copy of 2 keys" in described[gone["HsmId"]]["StateMessage"]
        assert len(customer.backups()) == before
        hsm_lifecycle.start(opened, remaining["HsmId"])
        customer.clock.move(10)
        assert [hsm["HsmId"] for hsm in customer.described(cluster)["Hsms"]] == [remaining["HsmId"]]
        assert len(customer.backups()) == before + 1


def test_last_hsm_waits_for_its_programs_and_is_backed_up_once_they_have_ended(customer, monkeypatch):
    def rename_like_windows(folder, _target):
        """Windows renames no folder in which a file is open."""
        raise PermissionError(errno.EACCES, "Access is denied", str(folder))

    cluster = customer.active_cluster()
    (last,) = customer.described(cluster)["Hsms"]
    before = len(customer.backups())

    with monkeypatch.context() as patch:
        patch.setattr(cluster_files, "rename", rename_like_windows)
        customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=last["HsmId"])
        (waiting,) = customer.described(cluster)["Hsms"]
        assert len(customer.backups()) == before
        signature = furnish(customer.home(cluster))
    customer.clock.move(10)

    assert waiting["State"] == "DELETE_IN_PROGRESS"
    assert "On Windows, end the programs and daemons that use this cluster" in waiting["StateMessage"]
    assert customer.described(cluster)["Hsms"] == []
    assert len(customer.backups()) == before + 1

    customer.add_hsm(cluster)
    require_alices_key(customer.home(cluster), signature)


def test_last_backup_is_listed_if_the_deletion_is_repeated_after_the_home_is_gone(customer, monkeypatch):
    def copy_to_a_full_disk(*_):
        raise HsmError(ReturnCode.DEVICE_MEMORY, "The disk is full.")

    cluster = customer.active_cluster()
    signature = furnish(customer.home(cluster))
    (last,) = customer.described(cluster)["Hsms"]
    earlier = {backup["BackupId"] for backup in customer.backups()}

    with monkeypatch.context() as patch:
        patch.setattr(Homes, "copy_backup", copy_to_a_full_disk)
        customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=last["HsmId"])
        customer.described(cluster)
    assert not customer.home(cluster).exists()
    customer.clock.move(10)

    (backup,) = {backup["BackupId"] for backup in customer.backups()} - earlier
    restored = customer.new_cluster(SourceBackupId=backup)
    customer.add_hsm(restored)
    require_alices_key(customer.home(restored), signature)


def test_home_of_init_is_a_cluster_that_keeps_its_last_hsm(home):
    customer = Customer(home, delays=AT_ONCE._replace(delete_hsm=120))
    (cluster,) = customer.cloudhsm.describe_clusters()["Clusters"]
    assert cluster["State"] == "ACTIVE"
    assert cluster["Mode"] == "NON_FIPS"
    assert len(cluster["Hsms"]) == 1
    name = cluster["ClusterId"]
    customer.cloudhsm.delete_hsm(ClusterId=name, HsmId=customer.add_hsm(name)["HsmId"])
    for hsms in (2, 1):  # while the other HSM is being deleted, and afterwards
        assert len(customer.described(name)["Hsms"]) == hsms
        with pytest.raises(ClientError, match=f"{INVALID}.*remove its folder yourself"):
            customer.cloudhsm.delete_hsm(ClusterId=name, HsmId=cluster["Hsms"][0]["HsmId"])
        customer.clock.move(120)


def test_realistic_states_last_as_long_as_with_aws(tmp_path):
    customer = Customer(tmp_path, delays=REALISTIC)
    cluster = customer.new_cluster()
    for seconds, state in ((59, "CREATE_IN_PROGRESS"), (1, "UNINITIALIZED")):
        customer.clock.move(seconds)
        assert customer.described(cluster)["State"] == state
    assert customer.add_hsm(cluster)["State"] == "CREATE_IN_PROGRESS"
    assert not customer.home(cluster).exists()
    customer.clock.move(342)
    assert [hsm["State"] for hsm in customer.described(cluster)["Hsms"]] == ["ACTIVE"]


def test_backups_are_created_and_expire_by_time(customer):
    client = customer.cloudhsm
    cluster = customer.active_cluster()

    def states() -> list[str]:
        return [each["BackupState"] for each in customer.backups(SortAscending=True)]

    assert states() == ["READY"]
    customer.clock.move(DAY)
    assert states() == ["READY", "READY"]
    first, second = customer.backups(SortAscending=True)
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
    assert first["BackupId"] not in {each["BackupId"] for each in customer.backups()}
    (remaining,) = client.describe_backups(Filters={"neverExpires": ["true"]})["Backups"]
    assert remaining["BackupId"] == second["BackupId"]


def test_writes_are_limited_while_the_hsm_type_changes(tmp_path):
    customer = Customer(tmp_path, delays=AT_ONCE._replace(activate=80, modify_hsm=1800))
    cluster = customer.active_cluster()
    assert customer.described(cluster)["State"] == "INITIALIZED"
    customer.clock.move(80)
    assert customer.described(cluster)["State"] == "ACTIVE"
    customer.make_old(cluster)
    with closing(Cluster(customer.home(cluster))) as opened:
        signature = furnish(customer.home(cluster))
        customer.clock.move(1)
        customer.cloudhsm.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
        assert customer.described(cluster)["State"] == "MODIFY_IN_PROGRESS"
        assert customer.backups()[0]["HsmType"] == "hsm1.medium"
        require_alices_key(customer.home(cluster), signature)
        alice = log_in(opened, "alice")
        new_aes(alice)
        with refused(ReturnCode.ACTION_PROHIBITED, "limited-write mode"):
            new_aes(alice, TOKEN=True)
        with refused(ReturnCode.ACTION_PROHIBITED, "limited-write mode"):
            alice.change_password(Role.CRYPTO_USER, "alice", b"new-password")
        customer.clock.move(1800)
        assert customer.described(cluster)["State"] == "ACTIVE"
        new_aes(alice, TOKEN=True)


def test_type_change_can_be_rolled_back_for_a_day(customer):
    client = customer.cloudhsm
    cluster = customer.active_cluster()
    customer.make_old(cluster)
    moved = client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")["Cluster"]
    assert moved["State"] == "MODIFY_IN_PROGRESS"
    assert "HsmTypeRollbackExpiration" in moved
    assert customer.described(cluster)["State"] == "ACTIVE"
    assert customer.hsm.homes.devices(cluster)[0].settings.hsm_type is HsmType.HSM2M_MEDIUM
    with recording(customer) as rows:
        back = client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")["Cluster"]
        assert rows() == {("rollback", ""): 1}
    assert back["State"] == "ROLLBACK_IN_PROGRESS"
    assert customer.described(cluster)["HsmType"] == "hsm1.medium"
    client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    customer.clock.move(DAY)
    with pytest.raises(ClientError, match=f"{INVALID}.*Provided HsmType is not supported"):
        client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")


def test_rollback_waits_for_the_end_of_the_migration(tmp_path):
    customer = Customer(tmp_path, delays=AT_ONCE._replace(modify_hsm=1800))
    client = customer.cloudhsm
    cluster = customer.active_cluster()
    customer.make_old(cluster)
    client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    assert client.modify_cluster(ClusterId=cluster, HsmType="hsm1.medium")["Cluster"]["State"] == "PENDING_ROLLBACK"
    (found,) = client.describe_clusters(Filters={"states": ["PENDING_ROLLBACK"]})["Clusters"]
    with pytest.raises(ClientError, match=f"{INVALID}.*is changing"):
        client.delete_hsm(ClusterId=cluster, HsmId=found["Hsms"][0]["HsmId"])
    with pytest.raises(ClientError, match=f"{INVALID}.*is PENDING_ROLLBACK"):
        client.modify_cluster(ClusterId=cluster, HsmType="hsm2m.medium")
    for state in ("ROLLBACK_IN_PROGRESS", "ACTIVE"):
        customer.clock.move(1800)
        assert customer.described(cluster)["State"] == state
    assert customer.hsm.homes.devices(cluster)[0].settings.hsm_type is HsmType.HSM1_MEDIUM
    furnish(customer.home(cluster))


def test_second_terraform_plan_finds_no_change(customer):
    """The calls of aws_cloudhsm_v2_cluster and aws_cloudhsm_v2_hsm, in their order."""
    client = customer.cloudhsm
    subnets = ["subnet-11111111", "subnet-22222222"]
    tags = [{"Key": "Name", "Value": "payments"}]
    created = client.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=subnets, TagList=tags)["Cluster"]
    planned = customer.described(created["ClusterId"])
    assert planned["State"] == "UNINITIALIZED"
    assert sorted(planned["SubnetMapping"].values()) == subnets
    assert planned["TagList"] == tags
    assert planned["Mode"] == "FIPS"
    assert planned["HsmType"] == "hsm2m.medium"
    assert planned["SecurityGroup"].startswith("sg-")
    zone = next(zone for zone, subnet in planned["SubnetMapping"].items() if subnet == subnets[1])
    hsm = customer.add_hsm(created["ClusterId"], zone[-1])
    assert hsm["SubnetId"] == subnets[1]
    assert hsm["AvailabilityZone"] == zone
    assert hsm["State"] == "ACTIVE"
    again = customer.described(created["ClusterId"])
    assert again == planned | {"Hsms": [hsm], "Certificates": again["Certificates"]}
    assert customer.described(created["ClusterId"]) == again


def test_damaged_cluster_does_not_stop_others(customer):
    damaged = customer.active_cluster()
    customer.described(damaged)
    for path in customer.home(damaged).glob("hsm.db*"):
        path.write_bytes(b"none" * 1024)
    described = customer.described(damaged)
    assert described["State"] == "DEGRADED"
    assert "was changed outside the HSM" in described["Hsms"][0]["StateMessage"]
    customer.clock.move(DAY)
    other = customer.new_cluster()
    customer.add_hsm(other)
    assert "was changed outside the HSM" in customer.described(damaged)["StateMessage"]
    assert customer.described(other)["Hsms"][0]["State"] == "ACTIVE"
