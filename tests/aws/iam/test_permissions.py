"""The resources and condition keys that policies see in each call: denying one of them denies the call."""

from typing import Any

import pytest
from botocore.exceptions import ClientError

from aws.kms.calls import policy, refused
from support.aws.account import IAM
from support.aws.customer import NEW, Customer

TAGS = [{"ResourceType": "vpc", "Tags": [{"Key": "team", "Value": "blue"}]}]


def call(account: Customer, operation: str, params: dict[str, Any], *statements: dict[str, Any]) -> None:
    """Call ``service.operation`` under a policy."""
    service, _, name = operation.partition(".")
    getattr(account.client(service, user="limited", policy=policy(*statements)), name)(**account.with_ids(params))


def require_denial(account: Customer, operation: str, params: dict[str, Any], **deny: Any) -> None:
    """Fail unless a Deny with these elements stops an administrator's call."""
    with pytest.raises(ClientError, match=r"(AccessDeniedException|UnauthorizedOperation)\).* explicit deny"):
        call(account, operation, params, {"Action": "*"}, {"Effect": "Deny", "Action": "*", **deny})


COPY = {"BackupId": "BACKUP", "DestinationRegion": "us-east-1"}
MADE_SUBNET = {"VpcId": "VPC", "CidrBlock": "10.0.2.0/24"}
SUPPORT = {"VpcId": "VPC", "EnableDnsSupport": {"Value": True}}
OF_VPC = "arn:aws:ec2:eu-central-1:111122223333:vpc/"
OF_SUBNET = "arn:aws:ec2:eu-central-1:111122223333:subnet/"
GROUP = "arn:aws:logs:eu-central-1:111122223333:log-group:/aws/cloudhsm/x"
GRANT = {"KeyId": "KEY", "GranteePrincipal": f"{IAM}:user/somebody", "Operations": ["Encrypt"]}
SIGNING = {"KeyId": "PAIR", "Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
IMPORT = {"KeyId": "KEY", "ImportToken": b"x", "EncryptedKeyMaterial": b"x", "ValidTo": "2027-06-01T00:00:00Z"}
PUT_POLICY = {"KeyId": "KEY", "Policy": "{}", "PolicyName": "AWS_RAM"}
ENCRYPT = {"KeyId": "KEY", "Plaintext": b"x"}
KEM = {"KeyId": "KEM", "EncapsulationAlgorithm": "ML_KEM"}
OWNER_TAG = [{"Key": "owner", "Value": "alice"}]


@pytest.mark.parametrize(
    ("operation", "params", "resource"),
    [
        ("cloudhsmv2.create_cluster", {**NEW, "SourceBackupId": "BACKUP"}, "ARN"),
        ("cloudhsmv2.create_cluster", {**NEW, "SourceBackupId": "ARN"}, "ARN"),
        ("cloudhsmv2.create_cluster", NEW, "arn:aws:cloudhsm:*:*:cluster/*"),
        ("cloudhsmv2.copy_backup_to_region", COPY, "ARN"),
        ("ec2.create_subnet", MADE_SUBNET, f"{OF_VPC}VPC"),
        ("ec2.create_subnet", MADE_SUBNET, f"{OF_SUBNET}*"),
        ("ec2.delete_subnet", {"SubnetId": "SUBNET"}, f"{OF_SUBNET}SUBNET"),
        ("ec2.delete_vpc", {"VpcId": "VPC"}, f"{OF_VPC}VPC"),
        ("ec2.describe_vpc_attribute", {"VpcId": "VPC", "Attribute": "enableDnsSupport"}, f"{OF_VPC}VPC"),
        ("ec2.create_tags", {"Resources": ["SUBNET", "VPC"], "Tags": [{"Key": "a"}]}, f"{OF_VPC}VPC"),
        ("logs.list_tags_for_resource", {"resourceArn": GROUP}, GROUP),
        ("logs.describe_log_groups", {"logGroupNamePrefix": "/aws"}, "arn:aws:logs:*:*:log-group::log-stream:"),
    ],
)
def test_call_needs_permission_for_every_resource(account, operation, params, resource):
    filled = "/".join(account.with_ids(resource.split("/")))
    require_denial(account, operation, params, Resource=filled)


@pytest.mark.parametrize(
    ("operation", "params", "key", "value"),
    [
        ("delete_vpc", {"VpcId": "VPC"}, "aws:ResourceTag/team", "blue"),
        ("delete_vpc", {"VpcId": "VPC"}, "ec2:ResourceTag/team", "blue"),
        ("delete_vpc", {"VpcId": "VPC"}, "ec2:Tenancy", "default"),
        ("delete_subnet", {"SubnetId": "SUBNET"}, "ec2:AvailabilityZone", "eu-central-1a"),
        ("delete_subnet", {"SubnetId": "SUBNET"}, "ec2:AvailabilityZoneId", "euc1-az1"),
        ("delete_subnet", {"SubnetId": "SUBNET"}, "ec2:Vpc", f"{OF_VPC}*"),
        ("modify_vpc_attribute", SUPPORT, "ec2:Attribute", "EnableDnsSupport"),
        ("modify_vpc_attribute", SUPPORT, "ec2:Attribute/EnableDnsSupport", "true"),
        ("create_vpc", {"CidrBlock": "10.1.0.0/16", "TagSpecifications": TAGS}, "aws:RequestTag/team", "blue"),
        ("create_vpc", {"CidrBlock": "10.1.0.0/16", "TagSpecifications": TAGS}, "ec2:CreateAction", "CreateVpc"),
        ("delete_tags", {"Resources": ["VPC"], "Tags": [{"Key": "team"}]}, "aws:RequestTag/team", ""),
        ("describe_vpcs", {}, "ec2:Region", "eu-central-1"),
    ],
)
def test_conditions_see_the_properties_of_networks(account, operation, params, key, value):
    require_denial(account, f"ec2.{operation}", params, Condition={"StringLike": {key: value}})


@pytest.mark.parametrize(
    ("operation", "params", "key", "value"),
    [
        ("cloudhsmv2.tag_resource", {"ResourceId": "BACKUP", "TagList": OWNER_TAG}, "aws:TagKeys", "owner"),
        ("cloudhsmv2.untag_resource", {"ResourceId": "BACKUP", "TagKeyList": ["owner"]}, "aws:TagKeys", "owner"),
        ("cloudhsmv2.modify_cluster", {"ClusterId": "EMPTY"}, "aws:ResourceTag/team", "blue"),
        ("kms.encrypt", ENCRYPT, "aws:ResourceTag/team", "blue"),
        ("kms.encrypt", ENCRYPT, "kms:ResourceAliases", "alias/key"),
        ("kms.encrypt", ENCRYPT | {"EncryptionContext": {"team": "red"}}, "kms:EncryptionContext:team", "red"),
    ],
)
def test_conditions_see_tags_aliases_and_contexts(account, operation, params, key, value):
    require_denial(account, operation, params, Condition={"ForAnyValue:StringEquals": {key: value}})
    allowed = {"Action": "*", "Condition": {"ForAnyValue:StringEquals": {key: "other"}}}
    with pytest.raises(ClientError, match="no identity-based policy allows"):
        call(account, operation, params, allowed)


@pytest.mark.parametrize(
    ("operation", "params", "name", "key", "value"),
    [
        ("encrypt", ENCRYPT, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("decrypt", {"CiphertextBlob": "BLOB"}, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("generate_data_key", {"KeyId": "KEY"}, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("sign", SIGNING, "StringEquals", "MessageType", "RAW"),
        ("enable_key_rotation", {"KeyId": "KEY"}, "NumericGreaterThan", "RotationPeriodInDays", 90),
        ("schedule_key_deletion", {"KeyId": "KEY"}, "NumericGreaterThan", "ScheduleKeyDeletionPendingWindowInDays", 7),
        ("import_key_material", IMPORT, "NumericGreaterThan", "ValidTo", "1800000000.0"),
        ("import_key_material", IMPORT, "DateLessThan", "ValidTo", "2027-06-02"),
        ("import_key_material", IMPORT, "Null", "ExpirationModel", True),
        ("describe_key", {"KeyId": "KEY"}, "Bool", "MultiRegion", False),
        ("get_key_policy", {"KeyId": "KEY"}, "StringEquals", "PolicyName", "default"),
        ("put_key_policy", PUT_POLICY, "StringLike", "PolicyName", "AWS*"),
        ("list_grants", {"KeyId": "KEY"}, "Bool", "GrantIsForAWSResource", False),
        ("delete_alias", {"AliasName": "alias/key"}, "StringEquals", "CallerAccount", "111122223333"),
        *(
            ("create_grant", {**GRANT, "Constraints": {kind: {"team": "a"}}}, *condition)
            for kind in ("EncryptionContextSubset", "EncryptionContextEquals")
            for condition in (
                ("StringEquals", "GrantConstraintType", kind),
                ("StringEquals", "EncryptionContext:Team", "a"),
                ("ForAnyValue:StringEquals", "EncryptionContextKeys", "team"),
            )
        ),
        ("encapsulate", KEM, "StringEquals", "EncapsulationAlgorithm", "ML_KEM"),
        ("decapsulate", KEM | {"SharedSecretCiphertextBlob": bytes(1088)}, "Null", "EncapsulationAlgorithm", False),
        ("get_public_key", {"KeyId": "KEM"}, "Null", "EncapsulationAlgorithm", True),
    ],
)
def test_conditions_see_kms_parameters_and_their_defaults(account, operation, params, name, key, value):
    require_denial(account, f"kms.{operation}", params, Condition={name: {f"kms:{key}": value}})


@pytest.mark.parametrize("pair", [{"kms:EncryptionAlgorithm": "SYMMETRIC_DEFAULT"}, {"kms:RequestAlias": "alias/key"}])
@pytest.mark.parametrize("action", ["kms:ReEncryptFrom", "kms:ReEncryptTo"])
def test_reencryption_has_conditions_for_each_end(account, action, pair):
    params = {"CiphertextBlob": "BLOB", "SourceKeyId": "alias/key", "DestinationKeyId": "alias/key"}
    require_denial(account, "kms.re_encrypt", params, Action=action, Condition={"StringEquals": pair})


def test_permissions_for_those_resources_are_enough(account):
    vpc = account.names["VPC"]
    arn = account.names["ARN"]
    new = {"Action": "cloudhsm:CreateCluster", "Resource": ["arn:aws:cloudhsm:*:*:cluster/*", arn]}
    call(account, "cloudhsmv2.create_cluster", {**NEW, "SourceBackupId": "BACKUP"}, new)
    subnet = {"Action": "ec2:CreateSubnet", "Resource": [f"{OF_VPC}{vpc}", f"{OF_SUBNET}*"]}
    call(account, "ec2.create_subnet", MADE_SUBNET, subnet)
    tagged = {"CidrBlock": "10.1.0.0/16", "TagSpecifications": TAGS}
    with refused("UnauthorizedOperation"):
        call(account, "ec2.create_vpc", tagged, {"Action": "ec2:CreateVpc"})
    call(account, "ec2.create_vpc", tagged, {"Action": ["ec2:CreateVpc", "ec2:CreateTags"]})
