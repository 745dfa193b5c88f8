"""EC2, as far as the clients of a cluster ask it: regions, zones, networks, and clusters' security groups.

Programs make networks, tag them and delete them before and after their clusters.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from ipaddress import IPv4Network
from typing import Any

from bridge.aws.cloudhsm.resource_records import CLUSTER, HSM
from bridge.aws.errors import AwsError
from bridge.aws.records import Record, Records, public_fields
from bridge.aws.service_interface import Call, Resource, Service
from bridge.aws.service_models import regions
from bridge.aws.subnets import SUBNET, VPC, ZONES, Subnets, no_subnet, zone_id

_OTHER_NAMES = {"cidr": "cidrblock"}
"""Filters that are not called as the member that they look at."""

_MISSING = {
    "VpcId": "InvalidVpcID.NotFound",
    "GroupId": "InvalidGroup.NotFound",
    "NetworkInterfaceId": "InvalidNetworkInterfaceID.NotFound",
    **dict.fromkeys(("ZoneName", "ZoneId", "RegionName"), "InvalidParameterValue"),
}
"""The codes of refusals of what is not there."""

_SUBNET = re.compile("subnet-[0-9a-f]{8,17}")

_OPERATIONS: Mapping[str, Sequence[str]] = {
    "CreateSubnet": (SUBNET, VPC),
    "CreateVpc": (VPC,),
    "DeleteSubnet": (SUBNET,),
    "DeleteVpc": (VPC,),
    "DescribeVpcAttribute": (VPC,),
    "ModifyVpcAttribute": (VPC,),
}
"""The kinds of networks that operations are about, with the new one first; the others are about none."""

_CONDITIONS: Mapping[str, Mapping[str, str]] = {
    SUBNET: {"AvailabilityZone": "AvailabilityZone", "SubnetID": "SubnetId"},
    VPC: {"Tenancy": "InstanceTenancy", "VpcID": "VpcId"},
}
"""Condition keys of networks, and the members of their records."""

_VPC_SIZES = range(16, 29)
"""Bits of a VPC's block that are the same in all its addresses."""

_USUAL_ATTRIBUTES = {"enableDnsSupport": True, "enableDnsHostnames": False, "enableNetworkAddressUsageMetrics": False}


class Ec2(Service):
    """The networks, and what describes them."""

    source = "ec2.amazonaws.com"
    denied = "UnauthorizedOperation"

    def __init__(self, records: Records) -> None:
        self._records = records
        self._subnets = Subnets(records)

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`.

        The resources and their condition keys are those of the service authorization reference. That a new network
        with tags takes CreateTags too is from the EC2 user guide, "supported-iam-actions-tagging".
        """
        given, action, region = call.params, f"ec2:{call.operation}", {"ec2:Region": call.place.region}
        kinds, tagged, new = _OPERATIONS.get(call.operation, ()), given.get("Resources") or (), _tags_of_new(given)
        for kind in kinds:
            if identifier := given.get(f"{kind.capitalize()}Id"):
                yield action, self._network(call, kind, identifier)
            else:
                made = Resource(call.place.arn("ec2", f"{kind}/*"), new_tags=new, context=region)
                yield action, made
                if new:
                    yield "ec2:CreateTags", made._replace(context=region | {"ec2:CreateAction": call.operation})
        for identifier in tagged:
            changed = {tag["Key"]: tag.get("Value") or "" for tag in given.get("Tags") or ()}
            yield action, self._network(call, identifier.partition("-")[0], identifier)._replace(new_tags=changed)
        if not kinds and not tagged:
            yield action, Resource(context=region)
        # The caller may do it, or this would not go on.
        if given.get("DryRun"):
            raise AwsError("DryRunOperation", "Request would have succeeded, but DryRun flag is set.", 412)

    def _network(self, call: Call, kind: str, identifier: str) -> Resource:
        """Return a network as policies see it, also if it is not there."""
        place, conditions = call.place, _CONDITIONS.get(kind, {})
        known = (conditions and self._records.get(kind, place, identifier)) or {}
        tags = {tag["Key"]: tag["Value"] for tag in known.get("Tags", ())}
        context = {"ec2:Region": place.region, **{f"ec2:ResourceTag/{key}": value for key, value in tags.items()}}
        context |= {f"ec2:{name}": known[member] for name, member in conditions.items() if known}
        if kind == SUBNET and known:
            context["ec2:AvailabilityZoneId"] = zone_id(known["AvailabilityZone"])
            context["ec2:Vpc"] = place.arn("ec2", f"{VPC}/{known['VpcId']}")
        for name, value in call.params.items():
            if name.startswith("Enable"):
                context |= {"ec2:Attribute": name, f"ec2:Attribute/{name}": str(value.get("Value")).lower()}
        return Resource(place.arn("ec2", f"{kind}/{identifier}"), tags, context=context)

    def describe_vpcs(self, call: Call) -> Record:
        return {"Vpcs": _chosen(call, self._subnets.vpcs(call.place), "VpcId")}

    def describe_subnets(self, call: Call) -> Record:
        """See DescribeSubnets; one that is named is there."""
        named = call.params.get("SubnetIds") or ()
        for identifier in named:
            if not _SUBNET.fullmatch(identifier):
                raise no_subnet(identifier)
        found = self._subnets.find(call.place, named) if named else self._subnets.all(call.place)
        return {"Subnets": _chosen(call, found)}

    def describe_availability_zones(self, call: Call) -> Record:
        """See DescribeAvailabilityZones; those that have subnets are there."""
        region = call.place.region
        names = sorted({subnet["AvailabilityZone"] for subnet in self._subnets.all(call.place)})
        zones = [
            {
                "ZoneName": name,
                "ZoneId": zone_id(name),
                "ZoneType": "availability-zone",
                "RegionName": region,
                "GroupName": f"{region}-zg-1",
                "NetworkBorderGroup": region,
                "OptInStatus": "opt-in-not-required",
                "State": "available",
            }
            for name in names
        ]
        return {"AvailabilityZones": _chosen(call, zones, "ZoneName", "ZoneId")}

    def describe_regions(self, call: Call) -> Record:
        """See DescribeRegions; those that have CloudHSM are there."""
        found = [
            {"RegionName": name, "Endpoint": f"ec2.{name}.amazonaws.com", "OptInStatus": "opt-in-not-required"}
            for name in regions()
        ]
        return {"Regions": _chosen(call, found, "RegionName")}

    def describe_security_groups(self, call: Call) -> Record:
        """See DescribeSecurityGroups; each cluster has one, in which its HSMs are reached."""
        groups = [
            {
                "GroupId": cluster["SecurityGroup"],
                "GroupName": f"cloudhsm-{cluster['ClusterId']}-sg",
                "Description": f"CloudHSM managed security group for {cluster['ClusterId']}",
                "VpcId": cluster["VpcId"],
                "OwnerId": call.place.account,
                "IpPermissions": [
                    {
                        "IpProtocol": "tcp",
                        "FromPort": 2223,
                        "ToPort": 2225,
                        "UserIdGroupPairs": [{"GroupId": cluster["SecurityGroup"], "UserId": call.place.account}],
                    }
                ],
                "IpPermissionsEgress": [{"IpProtocol": "-1", "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}],
            }
            for cluster in self._records.all(CLUSTER, call.place).values()
            if cluster["State"] != "DELETED"
        ]
        return {"SecurityGroups": _chosen(call, groups, "GroupId")}

    def describe_network_interfaces(self, call: Call) -> Record:
        """See DescribeNetworkInterfaces; each HSM has one."""
        interfaces = [
            {
                "NetworkInterfaceId": hsm["EniId"],
                "Description": f"CloudHSM managed network interface for {hsm['ClusterId']}",
                "InterfaceType": "interface",
                "Status": "in-use",
                "SubnetId": hsm["SubnetId"],
                "AvailabilityZone": hsm["AvailabilityZone"],
                "PrivateIpAddress": hsm["EniIp"],
                "OwnerId": call.place.account,
            }
            for hsm in self._records.all(HSM, call.place).values()
            if "EniId" in hsm
        ]
        return {"NetworkInterfaces": _chosen(call, interfaces, "NetworkInterfaceId")}

    def create_vpc(self, call: Call) -> Record:
        _require_known(call, "CidrBlock", "InstanceTenancy", "TagSpecifications")
        block = _block(call)
        if block.prefixlen not in _VPC_SIZES:
            raise AwsError("InvalidVpc.Range", f"The CIDR '{block}' is invalid: it has /16 to /28.")
        tenancy = call.params.get("InstanceTenancy") or "default"
        vpc = self._subnets.add_vpc(call.place, CidrBlock=str(block), InstanceTenancy=tenancy, Tags=_new_tags(call))
        return {"Vpc": public_fields(vpc)}

    def create_subnet(self, call: Call) -> Record:
        _require_known(call, "VpcId", "CidrBlock", "AvailabilityZone", "TagSpecifications")
        place, block = call.place, _block(call)
        zones = [f"{place.region}{letter}" for letter in ZONES]
        wanted = call.params.get("AvailabilityZone")
        if wanted and wanted not in zones:
            raise AwsError("InvalidParameterValue", f"Value ({wanted}) for parameter availabilityZone is invalid.")
        with self._records.transaction():
            vpc = self._vpc(call)
            if not block.subnet_of(IPv4Network(vpc["CidrBlock"])):
                raise AwsError(
                    "InvalidSubnet.Range", f"The CIDR '{block}' is invalid: it is not in {vpc['CidrBlock']}."
                )
            others = [each for each in self._subnets.all(place) if each["VpcId"] == vpc["VpcId"]]
            for other in others:
                if block.overlaps(IPv4Network(other["CidrBlock"])):
                    raise AwsError(
                        "InvalidSubnet.Conflict", f"The CIDR '{block}' conflicts with that of {other['SubnetId']}."
                    )
            taken = {other["AvailabilityZone"] for other in others}
            zone = wanted or next((zone for zone in zones if zone not in taken), zones[0])
            made = self._subnets.add(place, vpc, zone[-1], CidrBlock=str(block), Tags=_new_tags(call))
        return {"Subnet": public_fields(made)}

    def delete_subnet(self, call: Call) -> None:
        identifier = call.params["SubnetId"]
        with self._records.transaction():
            if self._records.get(SUBNET, call.place, identifier) is None:
                raise no_subnet(identifier)
            for cluster in self._records.all(CLUSTER, call.place).values():
                if cluster["State"] != "DELETED" and identifier in cluster["SubnetMapping"].values():
                    raise _needed(f"subnet '{identifier}'", cluster["ClusterId"])
            self._subnets.delete(call.place, identifier)

    def delete_vpc(self, call: Call) -> None:
        with self._records.transaction():
            identifier = self._vpc(call)["VpcId"]
            for subnet in self._subnets.all(call.place):
                if subnet["VpcId"] == identifier:
                    raise _needed(f"vpc '{identifier}'", subnet["SubnetId"])
            self._records.delete(VPC, call.place, identifier)

    def create_tags(self, call: Call) -> None:
        new = {tag["Key"]: tag.get("Value", "") for tag in call.params["Tags"]}
        self._tag(call, lambda tags: tags | new)

    def delete_tags(self, call: Call) -> None:
        """See DeleteTags; without any, all go, and one that has a value goes only if it is the resource's."""
        gone = call.params.get("Tags")

        def goes(key: str, value: str) -> bool:
            return not gone or any(key == tag["Key"] and value == tag.get("Value", value) for tag in gone)

        self._tag(call, lambda tags: {key: value for key, value in tags.items() if not goes(key, value)})

    def _tag(self, call: Call, change: Callable[[dict[str, str]], dict[str, str]]) -> None:
        with self._records.transaction():
            for identifier in call.params["Resources"]:
                kind = identifier.partition("-")[0]
                found = self._records.get(kind, call.place, identifier) if kind in (VPC, SUBNET) else None
                if found is None:
                    raise AwsError("InvalidID", f"The ID '{identifier}' is not valid")
                tags = change({tag["Key"]: tag["Value"] for tag in found.get("Tags", ())})
                found["Tags"] = [{"Key": key, "Value": value} for key, value in tags.items()]
                self._records.put(kind, call.place, identifier, found)

    def describe_vpc_attribute(self, call: Call) -> Record:
        name, vpc = call.params["Attribute"], self._vpc(call)
        value = vpc.get("_attributes", {}).get(name, _USUAL_ATTRIBUTES[name])
        return {"VpcId": vpc["VpcId"], name[:1].upper() + name[1:]: {"Value": value}}

    def modify_vpc_attribute(self, call: Call) -> None:
        with self._records.transaction():
            vpc = self._vpc(call)
            given = {name: call.params.get(name[:1].upper() + name[1:]) for name in _USUAL_ATTRIBUTES}
            changed = {name: wanted["Value"] for name, wanted in given.items() if wanted}
            vpc["_attributes"] = vpc.get("_attributes", {}) | changed
            self._records.put(VPC, call.place, vpc["VpcId"], vpc)

    def _vpc(self, call: Call) -> Record:
        """Return the VPC that a call names."""
        identifier = call.params["VpcId"]
        for vpc in self._subnets.vpcs(call.place):
            if vpc["VpcId"] == identifier:
                return vpc
        raise AwsError("InvalidVpcID.NotFound", f"The vpc ID '{identifier}' does not exist")


def _chosen(call: Call, items: Sequence[Record], *members: str) -> Sequence[Record]:
    """Return the items that a call names by these members, and that its filters leave.

    Raises AwsError for an unknown name, and ``InvalidParameterValue`` for a filter that looks at nothing.
    """
    for member in members:
        wanted = call.params.get(f"{member}s") or ()
        if unknown := set(wanted) - {item[member] for item in items}:
            raise AwsError(_MISSING[member], f"There is no {member} '{min(unknown)}'")
        items = [item for item in items if not wanted or item[member] in wanted]
    for each in call.params.get("Filters") or ():
        name, wanted = each.get("Name", ""), each.get("Values") or ()
        items = [item for item in items if _fits(item, name, wanted)]
    return [public_fields(item) for item in items]


def _fits(item: Mapping[str, Any], name: str, wanted: Sequence[str]) -> bool:
    tags = {tag["Key"]: tag["Value"] for tag in item.get("Tags", ())}
    if name == "tag-key":
        texts = list(tags)
    elif name.startswith("tag:"):
        texts = [value for key, value in tags.items() if key == name[4:]]
    else:
        plain = name.replace("-", "").lower()
        members = {member.lower(): value for member, value in item.items()}
        value = members.get(_OTHER_NAMES.get(plain, plain))
        if value is None:
            raise AwsError("InvalidParameterValue", f"The filter '{name}' is invalid")
        texts = [str(value).lower() if isinstance(value, bool) else str(value)]
    return any(fnmatchcase(text, pattern.replace("[", "[[]")) for text in texts for pattern in wanted)


def _require_known(call: Call, *members: str) -> None:
    """Refuse what a network here cannot have."""
    if unknown := {name for name, value in call.params.items() if value and name not in members}:
        raise AwsError("UnsupportedOperation", f"hsmbridge's networks have no {min(unknown)}.")


def _block(call: Call) -> IPv4Network:
    text = call.params.get("CidrBlock")
    if not text:
        raise AwsError("MissingParameter", "The request must contain the parameter CidrBlock")
    try:
        return IPv4Network(text)
    except ValueError:
        raise AwsError("InvalidParameterValue", f"Value ({text}) for parameter cidrBlock is invalid.") from None


def _new_tags(call: Call) -> list[Record]:
    return [{"Key": key, "Value": value} for key, value in _tags_of_new(call.params).items()]


def _needed(what: str, by: str) -> AwsError:
    return AwsError("DependencyViolation", f"The {what} has dependencies and cannot be deleted: {by} is in it.")


def _tags_of_new(given: Mapping[str, Any]) -> dict[str, str]:
    """Return the tags that an input has for a new network."""
    listed = (tag for each in given.get("TagSpecifications") or () for tag in each.get("Tags") or ())
    return {tag["Key"]: tag.get("Value") or "" for tag in listed}
