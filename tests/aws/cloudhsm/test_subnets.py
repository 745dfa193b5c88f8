"""Networks that an earlier version has stored."""

from bridge.aws.cloudhsm.subnets import VPC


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
