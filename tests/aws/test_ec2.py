"""EC2, as clients of a cluster ask it."""

from __future__ import annotations

from typing import Any

import pytest
from botocore.exceptions import ClientError

from aws.account import REGION, Account, Clock
from aws.customer import Customer
from bridge.aws.ec2 import Ec2
from bridge.aws.records import Records


@pytest.fixture(scope="module")
def ec2(tmp_path_factory: pytest.TempPathFactory) -> Any:
    """A client of networks that tests share, as its model takes long to read."""
    folder = tmp_path_factory.mktemp("ec2")
    records = Records(folder / "aws.db")
    return Account(folder, {"ec2": Ec2(records)}, records, Clock()).client("ec2")


def test_a_network_is_found_as_terraform_looks_for_it(ec2: Any) -> None:
    (vpc,) = ec2.describe_vpcs(Filters=[{"Name": "isDefault", "Values": ["true"]}])["Vpcs"]
    attribute = ec2.describe_vpc_attribute(VpcId=vpc["VpcId"], Attribute="enableDnsSupport")
    assert attribute["EnableDnsSupport"] == {"Value": True}
    zones = ec2.describe_availability_zones(Filters=[{"Name": "state", "Values": ["available"]}])["AvailabilityZones"]
    assert [(zone["ZoneName"], zone["ZoneId"]) for zone in zones] == [
        (f"{REGION}{letter}", f"euc1-az{number}") for number, letter in enumerate("abc", 1)
    ]
    filters = [
        {"Name": "vpc-id", "Values": [vpc["VpcId"]]},
        {"Name": "availability-zone", "Values": ["*b", "nowhere"]},
    ]
    (subnet,) = ec2.describe_subnets(Filters=filters)["Subnets"]
    assert subnet["AvailabilityZone"] == f"{REGION}b"
    assert ec2.describe_subnets(SubnetIds=[subnet["SubnetId"]])["Subnets"] == [subnet]


def test_a_subnet_that_a_program_names_is_there(ec2: Any) -> None:
    (subnet,) = ec2.describe_subnets(SubnetIds=["subnet-0123456789abcdef0"])["Subnets"]
    assert subnet in ec2.describe_subnets()["Subnets"]


def test_networks_are_made_and_deleted_as_terraform_does(customer: Customer) -> None:
    """The calls of aws_vpc and aws_subnet before and after those of aws_cloudhsm_v2_cluster, in their order."""
    ec2, name = customer.client("ec2"), [{"Key": "Name", "Value": "example"}]
    of_vpc, of_subnet = ([{"ResourceType": kind, "Tags": name}] for kind in ("vpc", "subnet"))
    vpc = ec2.create_vpc(
        AmazonProvidedIpv6CidrBlock=False, InstanceTenancy="default", CidrBlock="10.0.0.0/16", TagSpecifications=of_vpc
    )["Vpc"]["VpcId"]
    ec2.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": True})
    (made,) = ec2.describe_vpcs(VpcIds=[vpc])["Vpcs"]
    assert (made["State"], made["CidrBlock"], made["Tags"], made["InstanceTenancy"]) == (
        *("available", "10.0.0.0/16", name),
        "default",
    )
    for attribute, value in {"DnsHostnames": True, "DnsSupport": True, "NetworkAddressUsageMetrics": False}.items():
        answer = ec2.describe_vpc_attribute(VpcId=vpc, Attribute=f"enable{attribute}")
        assert answer[f"Enable{attribute}"] == {"Value": value}
    subnets = [
        ec2.create_subnet(
            VpcId=vpc, CidrBlock=f"10.0.{at}.0/24", AvailabilityZone=f"{REGION}{zone}", TagSpecifications=of_subnet
        )["Subnet"]["SubnetId"]
        for at, zone in enumerate("ab", 1)
    ]
    found = ec2.describe_subnets(Filters=[{"Name": "tag:Name", "Values": ["ex*"]}])["Subnets"]
    assert [(each["SubnetId"], each["CidrBlock"], each["MapPublicIpOnLaunch"]) for each in found] == [
        (subnets[0], "10.0.1.0/24", False),
        (subnets[1], "10.0.2.0/24", False),
    ]
    made = customer.cloudhsm.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=subnets)["Cluster"]
    assert (made["VpcId"], sorted(made["SubnetMapping"].values())) == (vpc, sorted(subnets))
    elsewhere = {"ClusterId": made["ClusterId"], "AvailabilityZone": f"{REGION}b", "IpAddress": "10.0.1.9"}
    assert code_of(customer.cloudhsm, "create_hsm", **elsewhere) == "CloudHsmInvalidRequestException"
    hsm = customer.add_hsm(made["ClusterId"], "b")
    assert hsm["EniIp"].startswith("127.")
    of_hsm = [{"Name": "subnet-id", "Values": [subnets[1]]}]
    assert ec2.describe_network_interfaces(Filters=of_hsm)["NetworkInterfaces"][0]["PrivateIpAddress"] == hsm["EniIp"]
    assert code_of(ec2, "delete_subnet", SubnetId=subnets[1]) == "DependencyViolation"
    customer.cloudhsm.delete_hsm(ClusterId=made["ClusterId"], HsmId=hsm["HsmId"])
    customer.described(made["ClusterId"])
    customer.cloudhsm.delete_cluster(ClusterId=made["ClusterId"])
    customer.described(made["ClusterId"])
    assert ec2.describe_network_interfaces(Filters=of_hsm)["NetworkInterfaces"] == []
    assert code_of(ec2, "delete_vpc", VpcId=vpc) == "DependencyViolation"
    for subnet in subnets:
        ec2.delete_subnet(SubnetId=subnet)
        assert code_of(ec2, "describe_subnets", SubnetIds=[subnet]) == "InvalidSubnetID.NotFound"
    ec2.delete_vpc(VpcId=vpc)
    assert code_of(ec2, "describe_vpcs", VpcIds=[vpc]) == "InvalidVpcID.NotFound"


def test_subnets_are_in_zones_of_their_own_unless_somebody_chooses(ec2: Any) -> None:
    vpc = ec2.create_vpc(CidrBlock="10.1.0.0/16")["Vpc"]["VpcId"]
    made = [ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.1.{at}.0/24")["Subnet"] for at in range(2)]
    assert [subnet["AvailabilityZone"] for subnet in made] == [f"{REGION}a", f"{REGION}b"]
    for subnet in made:
        ec2.delete_subnet(SubnetId=subnet["SubnetId"])
    ec2.delete_vpc(VpcId=vpc)


def test_tags_of_networks_come_and_go(ec2: Any) -> None:
    (vpc,) = ec2.describe_vpcs()["Vpcs"]

    def tags() -> dict[str, str]:
        (found,) = ec2.describe_vpcs()["Vpcs"]
        return {tag["Key"]: tag["Value"] for tag in found.get("Tags", ())}

    given = [{"Key": key, "Value": key * 2} for key in "abc"]
    ec2.create_tags(Resources=[vpc["VpcId"]], Tags=given)
    ec2.delete_tags(Resources=[vpc["VpcId"]], Tags=[{"Key": "a"}, {"Key": "b", "Value": "other"}])
    assert tags() == {"b": "bb", "c": "cc"}
    ec2.delete_tags(Resources=[vpc["VpcId"]])
    assert tags() == {}


def test_a_cluster_has_a_security_group_that_its_clients_join(customer: Customer) -> None:
    cluster = customer.described(customer.new_cluster())
    ec2 = Account(customer.folder, {"ec2": Ec2(customer.records)}, customer.records, customer.clock).client("ec2")
    (group,) = ec2.describe_security_groups(GroupIds=[cluster["SecurityGroup"]])["SecurityGroups"]
    assert (group["GroupName"], group["VpcId"]) == (f"cloudhsm-{cluster['ClusterId']}-sg", cluster["VpcId"])
    (rule,) = group["IpPermissions"]
    assert (rule["FromPort"], rule["ToPort"], rule["UserIdGroupPairs"][0]["GroupId"]) == (2223, 2225, group["GroupId"])


def test_regions_are_those_with_cloudhsm(ec2: Any) -> None:
    assert REGION in {region["RegionName"] for region in ec2.describe_regions()["Regions"]}


def code_of(client: Any, operation: str, **given: Any) -> str:
    """Return the code with which a call is refused."""
    with pytest.raises(ClientError) as refusal:
        getattr(client, operation)(**given)
    return str(refusal.value.response["Error"]["Code"])


@pytest.mark.parametrize(
    ("operation", "given", "code"),
    [
        ("create_vpc", {}, "MissingParameter"),
        ("create_vpc", {"CidrBlock": "10.0.0.1/16"}, "InvalidParameterValue"),
        ("create_vpc", {"CidrBlock": "10.0.0.0/8"}, "InvalidVpc.Range"),
        ("create_vpc", {"CidrBlock": "10.0.0.0/16", "AmazonProvidedIpv6CidrBlock": True}, "UnsupportedOperation"),
        ("create_subnet", {"VpcId": "vpc-1", "CidrBlock": "10.0.0.0/24"}, "InvalidVpcID.NotFound"),
        ("create_subnet", {"VpcId": "VPC", "CidrBlock": "10.0.0.0/24"}, "InvalidSubnet.Range"),
        ("create_subnet", {"VpcId": "VPC", "CidrBlock": "VPC"}, "InvalidSubnet.Conflict"),
        ("create_subnet", {"VpcId": "VPC", "CidrBlock": "VPC", "AvailabilityZone": "x"}, "InvalidParameterValue"),
        ("delete_subnet", {"SubnetId": "subnet-11111111"}, "InvalidSubnetID.NotFound"),
        ("create_tags", {"Resources": ["i-1"], "Tags": [{"Key": "a"}]}, "InvalidID"),
        ("describe_vpcs", {"VpcIds": ["vpc-1"]}, "InvalidVpcID.NotFound"),
        ("describe_subnets", {"Filters": [{"Name": "colour", "Values": ["red"]}]}, "InvalidParameterValue"),
        ("describe_subnets", {"SubnetIds": ["subnet-\x00"]}, "InvalidSubnetID.NotFound"),
        ("describe_subnets", {"DryRun": True}, "DryRunOperation"),
        ("delete_vpc", {"VpcId": "VPC", "DryRun": True}, "DryRunOperation"),
        ("describe_security_groups", {"GroupIds": ["sg-1"]}, "InvalidGroup.NotFound"),
        ("describe_availability_zones", {"ZoneNames": ["eu-central-1z"]}, "InvalidParameterValue"),
    ],
)
def test_refusals_are_those_of_ec2(ec2: Any, operation: str, given: dict[str, Any], code: str) -> None:
    (vpc,) = ec2.describe_vpcs()["Vpcs"]
    own = {name: vpc["VpcId" if name == "VpcId" else "CidrBlock"] for name in given if given[name] == "VPC"}
    assert code_of(ec2, operation, **given | own) == code
