"""VPCs and subnets. Each region starts with a default VPC, and naming an unknown subnet creates it."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Record, Records

VPC, SUBNET = "vpc", "subnet"  # kinds of records, and prefixes of IDs
DELETED_SUBNET = "deleted-subnet"  # kind of record that stops a deleted subnet from being created again by name

ZONES = "abcdef"
_DEFAULT_SUBNETS = 3  # each in its own zone
_MAX_BLOCKS = 254  # VPCs in all, and subnets per VPC


def block_of(network: Record) -> str:
    """Return the part of 127.0.0.0/8 that HSMs in a network really use, whatever its CIDR block is."""
    return str(network.get("_block", network["CidrBlock"]))


class Subnets:
    """VPCs and subnets, stored as EC2 describes them."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def vpcs(self, place: Place) -> Sequence[Record]:
        """Return the VPCs of a place, the default one first."""
        first = self.vpc(place)
        return [first, *(each for each in self._records.all(VPC, place).values() if each != first)]

    def vpc(self, place: Place) -> Record:
        """Return the default VPC of a place, creating it if necessary."""
        with self._records.transaction():
            for found in self._records.all(VPC, place).values():
                if found["IsDefault"]:
                    return found
            vpc = self.add_vpc(place, IsDefault=True, _attributes={"enableDnsHostnames": True})
            self._add_default_subnets(place, vpc)
        return vpc

    def _add_default_subnets(self, place: Place, vpc: Record) -> Sequence[Record]:
        return [self.add(place, vpc, zone, DefaultForAz=True) for zone in ZONES[:_DEFAULT_SUBNETS]]

    def add_vpc(self, place: Place, **members: Any) -> Record:
        """Add a VPC; ``members`` override the defaults."""
        # 127.0.0.0/16 is for clusters that were not created through AWS's API. The block is random, so that several
        # installations on one machine rarely collide.
        taken = {block_of(each) for _, _, each in self._records.scan(VPC)}
        blocks = [block for number in range(1, _MAX_BLOCKS + 1) if (block := f"127.{number}.0.0/16") not in taken]
        if not blocks:
            raise AwsError("VpcLimitExceeded", "The maximum number of VPCs has been reached.")
        block = secrets.choice(blocks)
        vpc = {
            "VpcId": _new_id(VPC),
            "CidrBlock": block,
            "State": "available",
            "IsDefault": False,
            "InstanceTenancy": "default",
            "OwnerId": place.account,
            "Tags": [],
            "_block": block,
            "_attributes": {},
            **members,
        }
        self._records.put(VPC, place, vpc["VpcId"], vpc)
        return vpc

    def all(self, place: Place) -> Sequence[Record]:
        """Return the subnets of a place."""
        self.vpc(place)
        found = self._records.all(SUBNET, place).values()
        return sorted(found, key=lambda subnet: (subnet["AvailabilityZone"], subnet["SubnetId"]))

    def default_subnets(self, place: Place) -> Sequence[Record]:
        """Return the default subnets, recreating them if all were deleted."""
        with self._records.transaction():
            found = [subnet for subnet in self.all(place) if subnet["DefaultForAz"]]
            return found or self._add_default_subnets(place, self.vpc(place))

    def find(self, place: Place, identifiers: Sequence[str]) -> Sequence[Record]:
        """Return subnets by ID, creating unknown ones in unused zones if possible.

        Raises ``InvalidSubnetID.NotFound`` for a deleted subnet, or if the VPC is full.
        """
        with self._records.transaction():
            vpc = self.vpc(place)
            known = self._records.all(SUBNET, place)
            taken = {known[each]["AvailabilityZone"][-1] for each in identifiers if each in known}
            found = []
            for identifier in identifiers:
                subnet = self._records.get(SUBNET, place, identifier)
                if subnet is None:
                    if self._records.get(DELETED_SUBNET, place, identifier) is not None:
                        raise no_subnet(identifier)
                    zone = next((zone for zone in ZONES if zone not in taken), ZONES[0])
                    subnet = self.add(place, vpc, zone, SubnetId=identifier, _only_named=True)
                    taken.add(zone)
                found.append(subnet)
        return found

    def add(self, place: Place, vpc: Record, zone: str, **members: Any) -> Record:
        """Add a subnet to a VPC in the zone with this letter; ``members`` override the defaults."""
        taken = {block_of(each) for each in self._records.all(SUBNET, place).values()}
        blocks = (block_of(vpc).replace(".0.0/16", f".{number}.0/24") for number in range(_MAX_BLOCKS))
        identifier = members.get("SubnetId") or _new_id(SUBNET)
        block = next((block for block in blocks if block not in taken), None)
        if block is None:
            raise no_subnet(identifier)
        subnet = {
            "SubnetId": identifier,
            "SubnetArn": place.arn("ec2", f"subnet/{identifier}"),
            "VpcId": vpc["VpcId"],
            "AvailabilityZone": f"{place.region}{zone}",
            "CidrBlock": block,
            "AvailableIpAddressCount": 251,
            "State": "available",
            "DefaultForAz": False,
            "MapPublicIpOnLaunch": False,
            "OwnerId": place.account,
            "Tags": [],
            "_block": block,
            **members,
        }
        self._records.put(SUBNET, place, identifier, subnet)
        return subnet

    def delete(self, place: Place, identifier: str) -> None:
        """Delete a subnet."""
        with self._records.transaction():
            self._records.delete(SUBNET, place, identifier)
            self._records.put(DELETED_SUBNET, place, identifier, {})


def zone_id(name: str) -> str:
    """Return a zone's ID, such as ``apse2-az1`` for ``ap-southeast-2a``."""
    region = name[:-1]
    words = re.findall(r"gov|north|south|east|west|central", name)
    return f"{region[:2]}{''.join(word[0] for word in words)}{region[-1]}-az{ord(name[-1]) - ord('a') + 1}"


def no_subnet(identifier: str) -> AwsError:
    """Return the error for a subnet that does not exist."""
    return AwsError("InvalidSubnetID.NotFound", f"The subnet ID '{identifier}' does not exist")


def _new_id(kind: str) -> str:
    return f"{kind}-{secrets.token_hex(9)[:17]}"
