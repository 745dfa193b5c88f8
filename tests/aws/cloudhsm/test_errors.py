"""The errors of every CloudHSM operation, with AWS's codes."""

import json
from datetime import UTC, datetime
from typing import Any

import pytest
from botocore import xform_name
from botocore.exceptions import ClientError
from cryptography import x509

from aws.cloudhsm.calls import SHARE, refusal
from aws.kms.calls import policy, refused
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import service_model
from support.aws.account import DAY
from support.aws.customer import NEW, Authority, Customer

INVALID, MISSING, TAGS = (f"CloudHsm{name}Exception" for name in ("InvalidRequest", "ResourceNotFound", "Tag"))
NOBODY = "aaaaaaaaaaa"


CALLS: dict[str, dict[str, Any]] = {
    "create_cluster": NEW,
    "describe_clusters": {},
    "modify_cluster": {"ClusterId": "CLUSTER", "BackupRetentionPolicy": {"Type": "DAYS", "Value": "8"}},
    "delete_cluster": {"ClusterId": "EMPTY"},
    "initialize_cluster": {"ClusterId": "EMPTY", "SignedCert": "none", "TrustAnchor": "none"},
    "create_hsm": {"ClusterId": "CLUSTER", "AvailabilityZone": "eu-central-1a"},
    "delete_hsm": {"ClusterId": "CLUSTER", "HsmId": "HSM"},
    "describe_backups": {},
    "copy_backup_to_region": {"BackupId": "BACKUP", "DestinationRegion": "us-east-1"},
    "modify_backup_attributes": {"BackupId": "BACKUP", "NeverExpires": True},
    "delete_backup": {"BackupId": "BACKUP"},
    "restore_backup": {"BackupId": "BACKUP"},
    "tag_resource": {"ResourceId": "BACKUP", "TagList": [{"Key": "team", "Value": "payments"}]},
    "untag_resource": {"ResourceId": "BACKUP", "TagKeyList": ["team"]},
    "list_tags": {"ResourceId": "BACKUP"},
    "put_resource_policy": {"ResourceArn": "ARN", "Policy": json.dumps(SHARE)},
    "get_resource_policy": {"ResourceArn": "ARN"},
    "delete_resource_policy": {"ResourceArn": "ARN"},
}
"""A valid call of each operation, though some need another state to succeed."""


def all_refusals(account: Customer, client: Any = None) -> set[tuple[str, int]]:
    assert len(CALLS) == len(service_model("cloudhsmv2").operation_names)
    return {refusal(account, operation, params, client) for operation, params in CALLS.items()}


def test_every_operation_needs_a_permission(account):
    stranger = account.client("cloudhsmv2", policy=policy({"Effect": "Deny", "Action": "*"}), user="stranger")
    assert all_refusals(account, stranger) == {("AccessDeniedException", 400)}


def test_every_operation_fails_with_a_damaged_database(customer, account):
    customer.names = account.names
    customer.records._database.execute("DROP TABLE records")
    assert all_refusals(customer) == {("CloudHsmInternalFailureException", 500)}


def test_read_only_database_refuses_a_change(customer):
    customer.records._database.execute("PRAGMA query_only = ON")
    assert refusal(customer, "create_cluster", NEW) == ("CloudHsmServiceException", 400)


def test_every_operation_fails_if_due_changes_cannot_be_stored(customer, account):
    cluster = customer.new_cluster()
    customer.names = account.names
    customer.records._database.execute("PRAGMA query_only = ON")
    assert all_refusals(customer) == {("CloudHsmServiceException", 400)}
    customer.records._database.execute("PRAGMA query_only = OFF")
    assert customer.described(cluster)["State"] == "UNINITIALIZED"


def test_every_documented_error_can_be_injected(account):
    for operation in service_model("cloudhsmv2").operation_names:
        method = xform_name(operation)
        errors = service_model("cloudhsmv2").operation_model(operation).error_shapes
        for code in [*(error.error_code for error in errors), "ThrottlingException"]:
            account.faults.order("cloudhsmv2", method.replace("_", "-"), code)
            status = 500 if "InternalFailure" in code else 400
            assert refusal(account, method, CALLS[method]) == (code, status)
    account.faults.order("cloudhsmv2", "DescribeClusters", "CloudHsmServiceException", 2)
    account.faults.order("cloudhsmv2", "DescribeClusters", "CloudHsmServiceException", 0)
    assert account.cloudhsm.describe_clusters()["Clusters"]


@pytest.mark.parametrize(
    ("name", "operation", "code", "reason"),
    [
        ("s3", "list-buckets", "NoSuchBucket", "no service 's3'. Choose from cloudhsmv2, kms"),
        ("kms", "sing", "KMSInternalException", "no operation 'sing'"),
        ("cloudhsmv2", "create-hsm", "CloudHsmTagException", "CreateHsm has no error 'CloudHsmTagException'. Choose"),
    ],
)
def test_only_documented_errors_can_be_injected(account, name, operation, code, reason):
    with pytest.raises(AwsError, match=reason):
        account.faults.order(name, operation, code)


AWS_TAG = [{"Key": "aws:team", "Value": ""}]
TWICE = [{"Key": "team", "Value": "a"}, {"Key": "team", "Value": "b"}]
UNKNOWN_ARN = f"arn:aws:cloudhsm:eu-central-1:111122223333:backup/backup-{NOBODY}"


@pytest.mark.parametrize(
    ("code", "operation", "params"),
    [
        (INVALID, "create_cluster", {name: NEW[name] for name in ("HsmType", "SubnetIds")}),
        (INVALID, "create_cluster", NEW | {"BackupRetentionPolicy": {"Type": "DAYS", "Value": "6"}}),
        (INVALID, "create_cluster", NEW | {"BackupRetentionPolicy": {"Type": "DAYS", "Value": "380"}}),
        (INVALID, "create_cluster", NEW | {"Mode": "FIPS", "SourceBackupId": "BACKUP"}),
        (MISSING, "create_cluster", NEW | {"SourceBackupId": f"backup-{NOBODY}"}),
        (TAGS, "create_cluster", NEW | {"TagList": AWS_TAG}),
        (INVALID, "describe_clusters", {"Filters": {"names": ["mine"]}}),
        (INVALID, "describe_clusters", {"NextToken": "none"}),
        (INVALID, "modify_cluster", {"ClusterId": "CLUSTER"}),
        (INVALID, "modify_cluster", {"ClusterId": "CLUSTER", "HsmType": "hsm1.medium"}),
        (INVALID, "delete_cluster", {"ClusterId": "CLUSTER"}),
        (INVALID, "initialize_cluster", {"ClusterId": "CLUSTER", "SignedCert": "none", "TrustAnchor": "none"}),
        (INVALID, "initialize_cluster", {"ClusterId": "EMPTY", "SignedCert": "none", "TrustAnchor": "none"}),
        (INVALID, "create_hsm", {"ClusterId": "CLUSTER", "AvailabilityZone": "eu-central-1f"}),
        (INVALID, "create_hsm", CALLS["create_hsm"] | {"IpAddress": "127.0.0.1"}),
        (INVALID, "create_hsm", CALLS["create_hsm"] | {"IpAddress": "999.0.0.1"}),
        (INVALID, "delete_hsm", {"ClusterId": "CLUSTER"}),
        (INVALID, "delete_hsm", {"ClusterId": "CLUSTER", "HsmId": "HSM", "EniIp": "127.1.0.4"}),
        (MISSING, "delete_hsm", {"ClusterId": "CLUSTER", "HsmId": f"hsm-{NOBODY}"}),
        (INVALID, "describe_backups", {"Filters": {"names": ["mine"]}}),
        (INVALID, "copy_backup_to_region", {"BackupId": "BACKUP", "DestinationRegion": "eu-central-1"}),
        (INVALID, "copy_backup_to_region", {"BackupId": "BACKUP", "DestinationRegion": "us-gov-west-1"}),
        (INVALID, "copy_backup_to_region", {"BackupId": "BACKUP", "DestinationRegion": "us-east-9"}),
        (TAGS, "copy_backup_to_region", CALLS["copy_backup_to_region"] | {"TagList": TWICE}),
        (INVALID, "restore_backup", {"BackupId": "BACKUP"}),
        (TAGS, "tag_resource", {"ResourceId": "CLUSTER", "TagList": TWICE}),
        (MISSING, "list_tags", {"ResourceId": f"cluster-{NOBODY}"}),
        (INVALID, "list_tags", {"ResourceId": "CLUSTER", "NextToken": "none"}),
        (INVALID, "put_resource_policy", {"ResourceArn": "ARN", "Policy": "none"}),
        (INVALID, "put_resource_policy", {"ResourceArn": "ARN", "Policy": "{}"}),
        (INVALID, "put_resource_policy", {"ResourceArn": "ARN", "Policy": "[" * 19_000}),
        (INVALID, "put_resource_policy", {"Policy": json.dumps(SHARE)}),
        (INVALID, "get_resource_policy", {"ResourceArn": UNKNOWN_ARN.replace("backup", "cluster")}),
        (MISSING, "delete_resource_policy", {"ResourceArn": "ARN"}),
        (INVALID, "delete_cluster", {"ClusterId": "mine"}),
        (INVALID, "create_cluster", NEW | {"SubnetIds": [f"subnet-{n:08x}" for n in range(11)]}),
    ],
)
def test_invalid_call_has_aws_error_code(account, code, operation, params):
    assert refusal(account, operation, params) == (code, 400)


@pytest.mark.parametrize(
    "operation", sorted(CALLS.keys() - {"create_cluster", "describe_clusters", "describe_backups"})
)
def test_unknown_resource_is_not_found(account, monkeypatch, operation):
    unknown = dict.fromkeys(("CLUSTER", "EMPTY"), f"cluster-{NOBODY}") | {"BACKUP": f"backup-{NOBODY}"}
    monkeypatch.setattr(account, "names", account.names | unknown | {"ARN": UNKNOWN_ARN})
    assert refusal(account, operation, CALLS[operation]) == (MISSING, 400)


def test_backup_pending_deletion_cannot_be_used(customer):
    customer.active_cluster()
    (backup,) = customer.backups()
    customer.names = {"BACKUP": backup["BackupId"], "ARN": backup["BackupArn"]}
    customer.cloudhsm.delete_backup(BackupId=backup["BackupId"])
    assert refusal(customer, "create_cluster", NEW | {"SourceBackupId": "BACKUP"}) == (INVALID, 400)
    for operation in ("delete_backup", "modify_backup_attributes", "copy_backup_to_region", "put_resource_policy"):
        assert refusal(customer, operation, CALLS[operation]) == (INVALID, 400)
    customer.clock.move(7 * DAY)
    assert refusal(customer, "restore_backup", CALLS["restore_backup"]) == (MISSING, 400)


def test_cluster_and_hsm_quotas_are_enforced(customer):
    customer.hsm.max_clusters = 2
    customer.hsm.max_hsms = 1
    first = customer.new_cluster()
    second = customer.new_cluster()
    with pytest.raises(ClientError, match="has 2 clusters in this region, which is the limit"):
        customer.new_cluster()
    customer.add_hsm(first)
    with pytest.raises(ClientError, match="reached its limit of HSMs"):
        customer.add_hsm(second)
    customer.cloudhsm.delete_cluster(ClusterId=second)
    customer.described(second)
    customer.new_cluster()


def test_initialization_requires_the_customers_certificate(customer):
    cluster = customer.new_cluster()
    customer.add_hsm(cluster)
    csr = customer.described(cluster)["Certificates"]["ClusterCsr"]
    ours = customer.authority
    other = Authority()
    intermediate = Authority("below", above=ours)
    no_ca = Authority(extensions=(x509.BasicConstraints(ca=False, path_length=None),))
    constrained = Authority(extensions=(x509.SubjectAlternativeName([x509.DNSName("ca")]),))
    signed = ours.sign(csr)
    anchor = ours.certificate
    expired = datetime(2021, 1, 1, tzinfo=UTC)
    for certificate, trusted, reason in [
        ("none", anchor, "SignedCert is not an X.509 certificate"),
        (signed, "none", "TrustAnchor is not an X.509 certificate"),
        (anchor, anchor, "its public key differs from the CSR's"),
        (signed, other.certificate, "did not sign the SignedCert"),
        (intermediate.sign(csr), intermediate.certificate, "neither self-signed nor a chain"),
        (ours.sign(csr, expired), anchor, "SignedCert has expired"),
        (no_ca.sign(csr), no_ca.certificate, "no BasicConstraints"),
        (constrained.sign(csr), constrained.certificate, "no BasicConstraints"),
    ]:
        with pytest.raises(ClientError, match=reason):
            customer.cloudhsm.initialize_cluster(ClusterId=cluster, SignedCert=certificate, TrustAnchor=trusted)
    chain = intermediate.certificate + ours.certificate
    customer.cloudhsm.initialize_cluster(ClusterId=cluster, SignedCert=intermediate.sign(csr), TrustAnchor=chain)
    assert customer.described(cluster)["State"] == "INITIALIZED"


def test_a_deleted_cluster_has_no_tags(customer):
    cluster = customer.new_cluster()
    customer.cloudhsm.delete_cluster(ClusterId=cluster)
    with refused(MISSING, f"The resource '{cluster}' was not found."):
        customer.cloudhsm.list_tags(ResourceId=cluster)
