"""The part of EC2 that a cluster's clients use: regions, zones, VPCs, subnets and security groups."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from ipaddress import IPv4Network
from typing import Any

from bridge.aws.cloudhsm.model import ClusterRecord, NetworkRecord, VpcRecord
from bridge.aws.cloudhsm.resource_records import CLUSTER, HSM
from bridge.aws.cloudhsm.subnets import SUBNET, VPC, ZONES, Subnets, no_subnet, zone_id
from bridge.aws.cloudhsm.waiting import check_cluster, check_hsms_gone
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import regions
from bridge.aws.core.records import Record, RecordKind, Records, Tag, public_fields, tag_dict, tag_list
from bridge.aws.core.service import Call, Resource, Service
from bridge.aws.kms.model import CONNECTED, STORE

_FILTER_ALIASES = {"cidr": "cidrblock"}  # filters whose name differs from their member's

_NOT_FOUND_CODES = {
    "VpcId": "InvalidVpcID.NotFound",
    "GroupId": "InvalidGroup.NotFound",
    "NetworkInterfaceId": "InvalidNetworkInterfaceID.NotFound",
    "ZoneName": "InvalidParameterValue",
    "ZoneId": "InvalidParameterValue",
    "RegionName": "InvalidParameterValue",
}
_SUBNET = re.compile("subnet-[0-9a-f]{8,17}")

_RESOURCE_KINDS: Mapping[str, Sequence[str]] = {
    "CreateSubnet": (SUBNET, VPC),
    "CreateVpc": (VPC,),
    "DeleteSubnet": (SUBNET,),
    "DeleteVpc": (VPC,),
    "DescribeVpcAttribute": (VPC,),
    "ModifyVpcAttribute": (VPC,),
}
"""The kinds of networks that each operation acts on, the new one first."""

_VPC_PREFIX_LENGTHS = range(16, 29)
_DEFAULT_ATTRIBUTES = {"enableDnsSupport": True, "enableDnsHostnames": False, "enableNetworkAddressUsageMetrics": False}


class Ec2(Service):
    """The service ``ec2``."""

    source = "ec2.amazonaws.com"
    denied = "UnauthorizedOperation"

    def __init__(self, records: Records) -> None:
        self._records = records
        self._subnets = Subnets(records)

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the permissions, as the service authorization reference lists them.

        Creating a network with tags also requires CreateTags (EC2 user guide, "supported-iam-actions-tagging").

        Raises:
            AwsError: ``DryRunOperation`` after the last permission, if the call is a dry run.
        """
        params = call.params
        action = f"ec2:{call.operation}"
        region = {"ec2:Region": call.place.region}

        kinds = _RESOURCE_KINDS.get(call.operation, ())
        new = _requested_tags(params)
        for kind in kinds:
            if identifier := params.get(f"{kind.capitalize()}Id"):
                yield action, self._network_resource(call, kind, identifier)
            else:
                created = Resource(call.place.arn("ec2", f"{kind}/*"), new_tags=new, context=region)
                yield action, created
                if new:
                    yield "ec2:CreateTags", created._replace(context=region | {"ec2:CreateAction": call.operation})

        tagged = params.get("Resources") or ()
        for identifier in tagged:
            changed = tag_dict(params.get("Tags"))
            resource = self._network_resource(call, _kind_of(identifier), identifier)
            yield action, resource._replace(new_tags=changed)

        if not kinds and not tagged:
            yield action, Resource(context=region)

        # This line is reached only if all permissions above were granted.
        if params.get("DryRun"):
            raise AwsError("DryRunOperation", "Request would have succeeded, but DryRun flag is set.", 412)

    def _network_resource(self, call: Call, kind: str, identifier: str) -> Resource:
        """Return a network as a resource for policies, even if it does not exist."""
        place = call.place
        tags: dict[str, str] = {}
        context = {"ec2:Region": place.region}
        if kind == SUBNET and (subnet := self._records.get(SUBNET, place, identifier)):
            tags = tag_dict(subnet.get("Tags"))
            context["ec2:AvailabilityZone"] = subnet["AvailabilityZone"]
            context["ec2:SubnetID"] = subnet["SubnetId"]
            context["ec2:AvailabilityZoneId"] = zone_id(subnet["AvailabilityZone"])
            context["ec2:Vpc"] = place.arn("ec2", f"{VPC}/{subnet['VpcId']}")
        elif kind == VPC and (vpc := self._records.get(VPC, place, identifier)):
            tags = tag_dict(vpc.get("Tags"))
            context["ec2:Tenancy"] = vpc.get("InstanceTenancy", "default")
            context["ec2:VpcID"] = vpc["VpcId"]

        for key, value in tags.items():
            context[f"ec2:ResourceTag/{key}"] = value
        for name, attribute in call.params.items():
            if name.startswith("Enable"):
                context["ec2:Attribute"] = name
                context[f"ec2:Attribute/{name}"] = str(attribute.get("Value")).lower()

        return Resource(place.arn("ec2", f"{kind}/{identifier}"), tags, context=context)

    def describe_vpcs(self, call: Call) -> Record:
        return {"Vpcs": _select(call, self._subnets.vpcs(call.place), "VpcId")}

    def describe_subnets(self, call: Call) -> Record:
        """Describe subnets. Naming an unknown subnet creates it."""
        named = call.params.get("SubnetIds") or ()
        for identifier in named:
            if not _SUBNET.fullmatch(identifier):
                raise no_subnet(identifier)

        if named:
            found = self._subnets.find(call.place, named)
        else:
            found = self._subnets.all(call.place)
        return {"Subnets": _select(call, found)}

    def describe_availability_zones(self, call: Call) -> Record:
        """Describe the zones that have subnets."""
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

        return {"AvailabilityZones": _select(call, zones, "ZoneName", "ZoneId")}

    def describe_regions(self, call: Call) -> Record:
        """Describe the regions that have CloudHSM."""
        found = [
            {"RegionName": name, "Endpoint": f"ec2.{name}.amazonaws.com", "OptInStatus": "opt-in-not-required"}
            for name in regions()
        ]
        return {"Regions": _select(call, found, "RegionName")}

    def describe_security_groups(self, call: Call) -> Record:
        """Describe the security group of each cluster."""
        groups = [
            {
                "GroupId": cluster["SecurityGroup"],
                "GroupName": f"cloudhsm-{cluster['ClusterId']}-sg",
                "Description": f"Security group for CloudHSM cluster {cluster['ClusterId']}",
                "VpcId": cluster["VpcId"],
                "OwnerId": call.place.account,
                "IpPermissions": [_within(cluster["SecurityGroup"], call.place.account)],
                "IpPermissionsEgress": [_within(cluster["SecurityGroup"], call.place.account)],
            }
            for cluster in self._records.all(CLUSTER, call.place).values()
            if cluster["State"] != "DELETED"
        ]

        return {"SecurityGroups": _select(call, groups, "GroupId")}

    def describe_network_interfaces(self, call: Call) -> Record:
        """Describe the network interface of each HSM."""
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

        return {"NetworkInterfaces": _select(call, interfaces, "NetworkInterfaceId")}

    def create_vpc(self, call: Call) -> Record:
        _require_supported(call, "CidrBlock", "InstanceTenancy", "TagSpecifications")
        block = _cidr_block(call)
        if block.prefixlen not in _VPC_PREFIX_LENGTHS:
            raise AwsError("InvalidVpc.Range", f"The CIDR '{block}' is invalid: the prefix must be /16 to /28.")

        tenancy = call.params.get("InstanceTenancy") or "default"
        vpc = self._subnets.add_vpc(call.place, cidr=str(block), tenancy=tenancy, tags=_new_tags(call))
        return {"Vpc": public_fields(vpc)}

    def create_subnet(self, call: Call) -> Record:
        _require_supported(call, "VpcId", "CidrBlock", "AvailabilityZone", "TagSpecifications")
        place = call.place
        block = _cidr_block(call)
        zones = [f"{place.region}{letter}" for letter in ZONES]
        wanted = call.params.get("AvailabilityZone")
        if wanted and wanted not in zones:
            raise AwsError("InvalidParameterValue", f"Value ({wanted}) for parameter availabilityZone is invalid.")

        with self._records.transaction():
            vpc = self._vpc(call)
            outer = IPv4Network(vpc["CidrBlock"])
            if not block.subnet_of(outer):
                raise AwsError("InvalidSubnet.Range", f"The CIDR '{block}' is invalid: it is not in {outer}.")

            others = [each for each in self._subnets.all(place) if each["VpcId"] == vpc["VpcId"]]
            for other in others:
                if block.overlaps(IPv4Network(other["CidrBlock"])):
                    raise AwsError(
                        "InvalidSubnet.Conflict", f"The CIDR '{block}' conflicts with that of {other['SubnetId']}."
                    )

            taken = {other["AvailabilityZone"] for other in others}
            zone = wanted or next((zone for zone in zones if zone not in taken), zones[0])
            created = self._subnets.add(place, vpc, zone[-1], cidr=str(block), tags=_new_tags(call))
        return {"Subnet": public_fields(created)}

    def delete_subnet(self, call: Call) -> None:
        identifier = call.params["SubnetId"]
        with self._records.transaction():
            if self._records.get(SUBNET, call.place, identifier) is None:
                raise no_subnet(identifier)
            for hsm in self._records.all(HSM, call.place).values():
                if hsm["SubnetId"] == identifier:
                    raise _dependency_error(f"subnet '{identifier}'", hsm["HsmId"])
            for cluster in self._records.all(CLUSTER, call.place).values():
                if identifier in cluster["SubnetMapping"].values():
                    self._require_no_key_store(call, cluster)
                    check_hsms_gone(call, cluster, [identifier])

            self._subnets.delete(call.place, identifier)

    def _require_no_key_store(self, call: Call, cluster: ClusterRecord) -> None:
        """Refuse to delete a subnet of a connected key store's cluster: KMS has a network interface in each."""
        for name, store in self._records.all(STORE, call.place).items():
            if store.get("CloudHsmClusterId") == cluster["ClusterId"] and store["ConnectionState"] == CONNECTED:
                raise _dependency_error(f"subnet '{call.params['SubnetId']}'", name)

    def delete_vpc(self, call: Call) -> None:
        with self._records.transaction():
            identifier = self._vpc(call)["VpcId"]
            for subnet in self._subnets.all(call.place):
                if subnet["VpcId"] == identifier:
                    raise _dependency_error(f"vpc '{identifier}'", subnet["SubnetId"])

            for cluster in self._records.all(CLUSTER, call.place).values():
                if cluster["VpcId"] != identifier:
                    continue
                # A cluster's security group is in the VPC.
                if cluster["State"] != "DELETED":
                    raise _dependency_error(f"vpc '{identifier}'", cluster["ClusterId"])
                check_cluster(call, cluster)

            self._records.delete(VPC, call.place, identifier)

    def create_tags(self, call: Call) -> None:
        self._update_tags(call, lambda tags: tags | tag_dict(call.params["Tags"]))

    def delete_tags(self, call: Call) -> None:
        """Delete the named tags, or all if none is named. A tag with a value is deleted only if the value matches."""
        deleted = call.params.get("Tags")

        def is_deleted(key: str, value: str) -> bool:
            return not deleted or any(key == tag["Key"] and value == tag.get("Value", value) for tag in deleted)

        self._update_tags(call, lambda tags: {key: value for key, value in tags.items() if not is_deleted(key, value)})

    def _update_tags(self, call: Call, change: Callable[[dict[str, str]], dict[str, str]]) -> None:
        with self._records.transaction():
            for identifier in call.params["Resources"]:
                kind = _kind_of(identifier)
                found = None
                if kind in (VPC, SUBNET):
                    found = self._records.get(kind, call.place, identifier)
                if found is None:
                    raise AwsError("InvalidID", f"The ID '{identifier}' is not valid")

                tags = tag_dict(found.get("Tags"))
                found["Tags"] = tag_list(change(tags))
                self._records.put(kind, call.place, identifier, found)

    def describe_vpc_attribute(self, call: Call) -> Record:
        name = call.params["Attribute"]
        vpc = self._vpc(call)
        value = vpc.get("_attributes", {}).get(name, _DEFAULT_ATTRIBUTES[name])
        return {"VpcId": vpc["VpcId"], _member_name(name): {"Value": value}}

    def modify_vpc_attribute(self, call: Call) -> None:
        with self._records.transaction():
            vpc = self._vpc(call)
            attributes = vpc.setdefault("_attributes", {})
            for name in _DEFAULT_ATTRIBUTES:
                if wanted := call.params.get(_member_name(name)):
                    attributes[name] = wanted["Value"]
            self._records.put(VPC, call.place, vpc["VpcId"], vpc)

    def _vpc(self, call: Call) -> VpcRecord:
        identifier = call.params["VpcId"]
        for vpc in self._subnets.vpcs(call.place):
            if vpc["VpcId"] == identifier:
                return vpc
        raise AwsError("InvalidVpcID.NotFound", f"The vpc ID '{identifier}' does not exist")


def _kind_of(identifier: str) -> RecordKind[NetworkRecord]:
    """Return the kind of record that the ID of a VPC or subnet begins with."""
    return RecordKind(identifier.partition("-")[0])


def _member_name(attribute: str) -> str:
    """Return the member for a VPC's attribute in requests and responses, such as ``EnableDnsSupport``."""
    return attribute[:1].upper() + attribute[1:]


def _select(call: Call, items: Sequence[Mapping[str, Any]], *members: str) -> Sequence[Record]:
    """Return the items that a call selects by these members and by its filters.

    Raises:
        AwsError: the member's code in ``_NOT_FOUND_CODES`` for a value that no item has; ``InvalidParameterValue`` for
            an unknown filter.
    """
    for member in members:
        wanted = call.params.get(f"{member}s") or ()
        if unknown := set(wanted) - {item[member] for item in items}:
            raise AwsError(_NOT_FOUND_CODES[member], f"There is no {member} '{min(unknown)}'")
        items = [item for item in items if not wanted or item[member] in wanted]

    for each in call.params.get("Filters") or ():
        name = each.get("Name", "")
        wanted = each.get("Values") or ()
        items = [item for item in items if _matches_filter(item, name, wanted)]

    return [public_fields(item) for item in items]


def _filter_values(item: Mapping[str, Any], name: str) -> list[str]:
    """Return the texts of an item that the filter with this name compares."""
    tags = tag_dict(item.get("Tags"))
    if name == "tag-key":
        return list(tags)
    if name.startswith("tag:"):
        return [value for key, value in tags.items() if key == name.removeprefix("tag:")]

    plain = name.replace("-", "").lower()
    members = {member.lower(): value for member, value in item.items()}
    value = members.get(_FILTER_ALIASES.get(plain, plain))
    if value is None:
        raise AwsError("InvalidParameterValue", f"The filter '{name}' is invalid")
    if isinstance(value, bool):
        return [str(value).lower()]
    return [str(value)]


def _matches_filter(item: Mapping[str, Any], name: str, wanted: Sequence[str]) -> bool:
    texts = _filter_values(item, name)
    patterns = [pattern.replace("[", "[[]") for pattern in wanted]  # only * and ? are wildcards
    return any(fnmatchcase(text, pattern) for text in texts for pattern in patterns)


def _require_supported(call: Call, *members: str) -> None:
    if unknown := {name for name, value in call.params.items() if value and name not in members}:
        raise AwsError("UnsupportedOperation", f"hsmbridge's networks do not support {min(unknown)}.")


def _cidr_block(call: Call) -> IPv4Network:
    text = call.params.get("CidrBlock")
    if not text:
        raise AwsError("MissingParameter", "The request must contain the parameter CidrBlock")

    try:
        return IPv4Network(text)
    except ValueError:
        raise AwsError("InvalidParameterValue", f"Value ({text}) for parameter cidrBlock is invalid.") from None


def _new_tags(call: Call) -> list[Tag]:
    return tag_list(_requested_tags(call.params))


def _dependency_error(what: str, by: str) -> AwsError:
    return AwsError("DependencyViolation", f"The {what} has dependencies and cannot be deleted: {by} is in it.")


def _requested_tags(params: Mapping[str, Any]) -> dict[str, str]:
    tags: dict[str, str] = {}
    for specification in params.get("TagSpecifications") or ():
        tags |= tag_dict(specification.get("Tags"))
    return tags


def _within(group: str, account: str) -> Record:
    """Return the rule that opens the HSMs' ports to the members of a security group."""
    pairs = [{"GroupId": group, "UserId": account}]
    return {"IpProtocol": "tcp", "FromPort": 2223, "ToPort": 2225, "UserIdGroupPairs": pairs}
