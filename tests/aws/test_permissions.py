"""The resources that each call needs permission for: denying one of them denies the call."""

from typing import Any

import pytest
from botocore.exceptions import ClientError

from aws.customer import NEW, Customer
from aws.kms import policy

DENIED = ("CloudHsmAccessDeniedException", "UnauthorizedOperation", "AccessDeniedException")
TAGS = [{"ResourceType": "vpc", "Tags": [{"Key": "team", "Value": "blue"}]}]


@pytest.fixture(scope="module")
def account(tmp_path_factory: pytest.TempPathFactory, quick_passwords: None) -> Customer:
    """An account with a backup and a network, whose names are those in the calls below."""
    customer = Customer(tmp_path_factory.mktemp("aws"))
    customer.active_cluster()
    (backup,) = customer.cloudhsm.describe_backups()["Backups"]
    ec2 = customer.client("ec2")
    vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16", TagSpecifications=TAGS)["Vpc"]["VpcId"]
    subnet = ec2.create_subnet(VpcId=vpc, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
    customer.names = {"BACKUP": backup["BackupId"], "ARN": backup["BackupArn"], "VPC": vpc, "SUBNET": subnet}
    return customer


def code_of(account: Customer, operation: str, params: dict[str, Any], *statements: dict[str, Any]) -> str:
    """Return the error code of a call under a policy; empty if it succeeds."""
    service, _, name = operation.partition(".")
    client = account.client(service, user="limited", policy=policy(*statements))
    try:
        getattr(client, name)(**_with_ids(account, params))
    except ClientError as error:
        return str(error.response["Error"]["Code"])
    return ""


def _with_ids(account: Customer, params: Any) -> Any:
    if isinstance(params, dict):
        return {name: _with_ids(account, value) for name, value in params.items()}
    return (
        [_with_ids(account, each) for each in params] if isinstance(params, list) else account.names.get(params, params)
    )


COPY = {"BackupId": "BACKUP", "DestinationRegion": "us-east-1"}
MADE_SUBNET = {"VpcId": "VPC", "CidrBlock": "10.0.2.0/24"}
SUPPORT = {"VpcId": "VPC", "EnableDnsSupport": {"Value": True}}
OF_VPC, OF_SUBNET = "arn:aws:ec2:eu-central-1:111122223333:vpc/", "arn:aws:ec2:eu-central-1:111122223333:subnet/"
GROUP = "arn:aws:logs:eu-central-1:111122223333:log-group:/aws/cloudhsm/x"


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
    for name, value in account.names.items():
        resource = value if resource == name else resource.replace(f"/{name}", f"/{value}")
    denied = {"Effect": "Deny", "Action": "*", "Resource": resource}
    assert code_of(account, operation, params, {"Action": "*"}, denied) in DENIED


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
    denied = {"Effect": "Deny", "Action": "ec2:*", "Condition": {"StringLike": {key: value}}}
    assert code_of(account, f"ec2.{operation}", params, {"Action": "*"}, denied) == "UnauthorizedOperation"


def test_permissions_for_those_resources_are_enough(account):
    vpc, arn = account.names["VPC"], account.names["ARN"]
    new = {"Action": "cloudhsm:CreateCluster", "Resource": ["arn:aws:cloudhsm:*:*:cluster/*", arn]}
    assert code_of(account, "cloudhsmv2.create_cluster", {**NEW, "SourceBackupId": "BACKUP"}, new) == ""
    subnet = {"Action": "ec2:CreateSubnet", "Resource": [f"{OF_VPC}{vpc}", f"{OF_SUBNET}*"]}
    assert code_of(account, "ec2.create_subnet", MADE_SUBNET, subnet) == ""
    tagged = {"CidrBlock": "10.1.0.0/16", "TagSpecifications": TAGS}
    assert code_of(account, "ec2.create_vpc", tagged, {"Action": "ec2:CreateVpc"}) == "UnauthorizedOperation"
    assert code_of(account, "ec2.create_vpc", tagged, {"Action": ["ec2:CreateVpc", "ec2:CreateTags"]}) == ""
