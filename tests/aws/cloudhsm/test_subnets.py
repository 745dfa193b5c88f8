"""The subnets of a new cluster, and networks that an earlier version has stored."""

from aws.kms.calls import refused
from bridge.aws.cloudhsm.subnets import VPC
from support.aws.customer import NEW, REGION


def new_subnet(ec2, vpc: str, zone: str, number: int) -> str:
    made = ec2.create_subnet(VpcId=vpc, AvailabilityZone=REGION + zone, CidrBlock=f"10.0.{number}.0/24")
    return made["Subnet"]["SubnetId"]


def test_a_subnet_that_is_named_twice_counts_once(customer):
    cluster = customer.cloudhsm.create_cluster(**NEW | {"SubnetIds": ["subnet-11111111"] * 2})["Cluster"]
    assert [*cluster["SubnetMapping"].values()] == ["subnet-11111111"]


def test_subnets_must_be_there_and_in_different_zones_of_one_vpc(customer):
    ec2 = customer.client("ec2")
    own, other = (ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"] for _ in range(2))
    first, beside, deleted = (new_subnet(ec2, own, "a", number) for number in range(3))
    ec2.delete_subnet(SubnetId=deleted)

    for second, code, message in (
        (beside, "CloudHsmInvalidRequestException", "Only one subnet"),
        (new_subnet(ec2, other, "b", 0), "CloudHsmInvalidRequestException", "must be in the same VPC."),
        (deleted, "CloudHsmResourceNotFoundException", f"The subnet ID '{deleted}' does not exist"),
    ):
        with refused(code, message):
            customer.cloudhsm.create_cluster(**NEW | {"SubnetIds": [first, second]})
    assert customer.cloudhsm.describe_clusters()["Clusters"] == []


def test_vpc_from_before_0_2_0_can_be_changed(customer):
    place = customer.hsm.home_place
    vpc = customer.hsm.subnets.vpc(place)
    identifier = vpc["VpcId"]
    old = {name: vpc[name] for name in ("VpcId", "CidrBlock", "State", "IsDefault", "OwnerId")}
    customer.records.put(VPC, place, identifier, old)
    ec2 = customer.client("ec2")

    ec2.modify_vpc_attribute(VpcId=identifier, EnableDnsSupport={"Value": False})

    attribute = ec2.describe_vpc_attribute(VpcId=identifier, Attribute="enableDnsSupport")
    assert attribute["EnableDnsSupport"] == {"Value": False}
