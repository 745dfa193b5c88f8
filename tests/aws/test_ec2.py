"""EC2's networks, as the clients of a cluster use them."""

from typing import Any

import pytest

from bridge.aws.core.errors import AwsError
from support.aws.account import REGION, code_of
from support.aws.customer import Customer


@pytest.fixture(scope="module")
def ec2(region: Customer) -> Any:
    return region.client("ec2")


def test_network_is_found_with_terraforms_filters(ec2):
    assert REGION in {region["RegionName"] for region in ec2.describe_regions()["Regions"]}
    (vpc,) = ec2.describe_vpcs(Filters=[{"Name": "isDefault", "Values": ["true"]}])["Vpcs"]
    attribute = ec2.describe_vpc_attribute(VpcId=vpc["VpcId"], Attribute="enableDnsSupport")
    assert attribute["EnableDnsSupport"] == {"Value": True}
    zones = ec2.describe_availability_zones(Filters=[{"Name": "state", "Values": ["available"]}])["AvailabilityZones"]
    expected = [(f"{REGION}{letter}", f"euc1-az{number}") for number, letter in enumerate("abc", 1)]
    assert [(zone["ZoneName"], zone["ZoneId"]) for zone in zones] == expected
    filters = [{"Name": "vpc-id", "Values": [vpc["VpcId"]]}, {"Name": "availability-zone", "Values": ["*b", "nowhere"]}]
    (subnet,) = ec2.describe_subnets(Filters=filters)["Subnets"]
    assert subnet["AvailabilityZone"] == f"{REGION}b"
    assert ec2.describe_subnets(SubnetIds=[subnet["SubnetId"]])["Subnets"] == [subnet]


def test_networks_are_created_and_deleted_as_terraform_does(customer):
    """The calls of aws_vpc and aws_subnet before and after those of aws_cloudhsm_v2_cluster, in their order."""
    ec2 = customer.client("ec2")
    name = [{"Key": "Name", "Value": "example"}]
    of_vpc, of_subnet = ([{"ResourceType": kind, "Tags": name}] for kind in ("vpc", "subnet"))
    vpc = ec2.create_vpc(
        AmazonProvidedIpv6CidrBlock=False, InstanceTenancy="default", CidrBlock="10.0.0.0/16", TagSpecifications=of_vpc
    )["Vpc"]["VpcId"]
    ec2.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": True})
    (created,) = ec2.describe_vpcs(VpcIds=[vpc])["Vpcs"]
    expected = {"State": "available", "CidrBlock": "10.0.0.0/16", "Tags": name, "InstanceTenancy": "default"}
    assert expected.items() <= created.items()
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
    created = customer.cloudhsm.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=subnets)["Cluster"]
    assert created["VpcId"] == vpc
    assert sorted(created["SubnetMapping"].values()) == sorted(subnets)
    elsewhere = {"ClusterId": created["ClusterId"], "AvailabilityZone": f"{REGION}b", "IpAddress": "10.0.1.9"}
    assert code_of(customer.cloudhsm.create_hsm, **elsewhere) == "CloudHsmInvalidRequestException"
    hsm = customer.add_hsm(created["ClusterId"], "b")
    assert hsm["EniIp"].startswith("127.")
    of_hsm = [{"Name": "subnet-id", "Values": [subnets[1]]}]
    assert ec2.describe_network_interfaces(Filters=of_hsm)["NetworkInterfaces"][0]["PrivateIpAddress"] == hsm["EniIp"]
    assert code_of(ec2.delete_subnet, SubnetId=subnets[1]) == "DependencyViolation"
    customer.cloudhsm.delete_hsm(ClusterId=created["ClusterId"], HsmId=hsm["HsmId"])
    customer.described(created["ClusterId"])
    customer.cloudhsm.delete_cluster(ClusterId=created["ClusterId"])
    customer.described(created["ClusterId"])
    assert ec2.describe_network_interfaces(Filters=of_hsm)["NetworkInterfaces"] == []
    assert code_of(ec2.delete_vpc, VpcId=vpc) == "DependencyViolation"
    for subnet in subnets:
        ec2.delete_subnet(SubnetId=subnet)
        assert code_of(ec2.describe_subnets, SubnetIds=[subnet]) == "InvalidSubnetID.NotFound"
    ec2.delete_vpc(VpcId=vpc)
    assert code_of(ec2.describe_vpcs, VpcIds=[vpc]) == "InvalidVpcID.NotFound"


def test_new_subnets_get_different_zones_by_default(customer):
    ec2 = customer.client("ec2")
    vpc = ec2.create_vpc(CidrBlock="10.1.0.0/16")["Vpc"]["VpcId"]
    created = [ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.1.{at}.0/24")["Subnet"] for at in range(2)]
    assert [subnet["AvailabilityZone"] for subnet in created] == [f"{REGION}a", f"{REGION}b"]


def test_tags_are_added_and_deleted(ec2):
    (vpc,) = ec2.describe_vpcs()["Vpcs"]

    def tags() -> dict[str, str]:
        (found,) = ec2.describe_vpcs()["Vpcs"]
        return {tag["Key"]: tag["Value"] for tag in found.get("Tags", ())}

    params = [{"Key": key, "Value": key * 2} for key in "abc"]
    ec2.create_tags(Resources=[vpc["VpcId"]], Tags=params)
    ec2.delete_tags(Resources=[vpc["VpcId"]], Tags=[{"Key": "a"}, {"Key": "b", "Value": "other"}])
    assert tags() == {"b": "bb", "c": "cc"}
    ec2.delete_tags(Resources=[vpc["VpcId"]])
    assert tags() == {}


def test_cluster_has_a_security_group_for_its_clients(customer):
    cluster = customer.described(customer.new_cluster())
    ec2 = customer.client("ec2")
    (group,) = ec2.describe_security_groups(GroupIds=[cluster["SecurityGroup"]])["SecurityGroups"]
    assert group["GroupName"] == f"cloudhsm-{cluster['ClusterId']}-sg"
    assert group["VpcId"] == cluster["VpcId"]
    (rule,) = group["IpPermissions"]
    assert rule["FromPort"] == 2223
    assert rule["ToPort"] == 2225
    assert rule["UserIdGroupPairs"][0]["GroupId"] == group["GroupId"]
    assert group["IpPermissionsEgress"] == [rule]
    assert group["Description"] == f"Security group for CloudHSM cluster {cluster['ClusterId']}"


@pytest.mark.parametrize(
    ("operation", "params", "code"),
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
def test_invalid_request_has_ec2s_error(ec2, operation, params, code):
    (vpc,) = ec2.describe_vpcs()["Vpcs"]
    own = {name: vpc["VpcId" if name == "VpcId" else "CidrBlock"] for name in params if params[name] == "VPC"}
    assert code_of(getattr(ec2, operation), **params | own) == code


def test_naming_an_unknown_subnet_creates_it_in_a_free_zone(customer):
    ec2 = customer.client("ec2")
    elsewhere = customer.client("ec2", "us-east-1")
    first = ec2.describe_subnets()["Subnets"][0]
    names = [first["SubnetId"], "subnet-11111111", "subnet-0123456789abcdef0"]
    named = ec2.describe_subnets(SubnetIds=names)["Subnets"]
    assert len({subnet["AvailabilityZone"] for subnet in named}) == 3
    here = ec2.describe_subnets()["Subnets"]
    assert named[2] in here
    assert {subnet["VpcId"] for subnet in here} == {first["VpcId"]}
    everywhere = here + elsewhere.describe_subnets()["Subnets"]
    assert len({subnet["CidrBlock"] for subnet in everywhere}) == len(everywhere) == 8


def test_default_subnets_are_recreated_if_all_are_deleted(customer):
    subnets = customer.hsm.subnets
    place = customer.hsm.home_place
    first = subnets.default_subnets(place)
    subnets.delete(place, first[0]["SubnetId"])
    assert subnets.default_subnets(place) == first[1:]
    for subnet in first[1:]:
        subnets.delete(place, subnet["SubnetId"])
    assert len(subnets.default_subnets(place)) == 3


def test_naming_too_many_subnets_creates_none(customer):
    subnets = customer.hsm.subnets
    place = customer.hsm.home_place
    with pytest.raises(AwsError, match="'subnet-000000fb' does not exist"):
        subnets.find(place, [f"subnet-{number:08x}" for number in range(252)])
    assert len(subnets.all(place)) == 3
