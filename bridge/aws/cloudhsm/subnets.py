"""VPCs and subnets. Each region starts with a default VPC, and naming an unknown subnet creates it."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence

from bridge.aws.cloudhsm.model import DeletedSubnetRecord, NetworkRecord, SubnetRecord, VpcRecord
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, RecordKind, Records, Tag

# The first two are also the prefixes of IDs.
VPC = RecordKind[VpcRecord]("vpc")
SUBNET = RecordKind[SubnetRecord]("subnet")
DELETED_SUBNET = RecordKind[DeletedSubnetRecord]("deleted-subnet")

ZONES = "abcdef"
_DEFAULT_SUBNETS = 3  # each in its own zone
_MAX_BLOCKS = 254  # VPCs in all, and subnets per VPC


def block_of(network: NetworkRecord) -> str:
    """Return the part of 127.0.0.0/8 that HSMs in a network really use, whatever its CIDR block is."""
    return network.get("_block", network["CidrBlock"])


class Subnets:
    """VPCs and subnets, stored as EC2 describes them."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def vpcs(self, place: Place) -> Sequence[VpcRecord]:
        """Return the VPCs of a place, the default one first."""
        first = self.vpc(place)
        others = [each for each in self._records.all(VPC, place).values() if each != first]
        return [first, *others]

    def vpc(self, place: Place) -> VpcRecord:
        """Return the default VPC of a place, creating it if necessary."""
        with self._records.transaction():
            for found in self._records.all(VPC, place).values():
                if found["IsDefault"]:
                    return found

            vpc = self.add_vpc(place, is_default=True)
            self._add_default_subnets(place, vpc)
        return vpc

    def _add_default_subnets(self, place: Place, vpc: VpcRecord) -> Sequence[SubnetRecord]:
        return [self.add(place, vpc, zone, is_default=True) for zone in ZONES[:_DEFAULT_SUBNETS]]

    def add_vpc(
        self,
        place: Place,
        *,
        cidr: str | None = None,
        tenancy: str = "default",
        tags: Sequence[Tag] = (),
        is_default: bool = False,
    ) -> VpcRecord:
        """Add a VPC.

        Args:
            cidr: the block that clients see; by default the one that its HSMs really use.

        Raises:
            AwsError: ``VpcLimitExceeded`` if no block of 127.0.0.0/8 is left.
        """
        # 127.0.0.0/16 is for clusters that were not created through AWS's API. The block is random, so that several
        # installations on one machine rarely collide.
        taken = {block_of(each) for _, _, each in self._records.scan(VPC)}
        blocks = [f"127.{number}.0.0/16" for number in range(1, _MAX_BLOCKS + 1)]
        free = [block for block in blocks if block not in taken]
        if not free:
            raise AwsError("VpcLimitExceeded", "The maximum number of VPCs has been reached.")

        block = secrets.choice(free)
        vpc: VpcRecord = {
            "VpcId": _new_id(VPC),
            "CidrBlock": cidr or block,
            "State": "available",
            "IsDefault": is_default,
            "InstanceTenancy": tenancy,
            "OwnerId": place.account,
            "Tags": list(tags),
            "_block": block,
            "_attributes": {},
        }
        if is_default:
            vpc["_attributes"]["enableDnsHostnames"] = True

        self._records.put(VPC, place, vpc["VpcId"], vpc)
        return vpc

    def all(self, place: Place) -> Sequence[SubnetRecord]:
        """Return the subnets of a place, creating its default VPC if necessary."""
        self.vpc(place)
        found = self._records.all(SUBNET, place).values()
        return sorted(found, key=lambda subnet: (subnet["AvailabilityZone"], subnet["SubnetId"]))

    def default_subnets(self, place: Place) -> Sequence[SubnetRecord]:
        """Return the default subnets, recreating them if all were deleted."""
        with self._records.transaction():
            found = [subnet for subnet in self.all(place) if subnet["DefaultForAz"]]
            if found:
                return found

            vpc = self.vpc(place)
            return self._add_default_subnets(place, vpc)

    def find(self, place: Place, identifiers: Sequence[str]) -> Sequence[SubnetRecord]:
        """Return subnets by ID, creating unknown ones in unused zones if possible.

        Raises:
            AwsError: ``InvalidSubnetID.NotFound`` for a deleted subnet, or if the VPC is full.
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
                    subnet = self.add(place, vpc, zone, named=identifier)
                    taken.add(zone)
                found.append(subnet)
        return found

    def add(
        self,
        place: Place,
        vpc: VpcRecord,
        zone: str,
        *,
        cidr: str | None = None,
        tags: Sequence[Tag] = (),
        is_default: bool = False,
        named: str | None = None,
    ) -> SubnetRecord:
        """Add a subnet to a VPC.

        Args:
            zone: the last letter of the zone's name.
            cidr: the block that clients see; by default the one that its HSMs really use.
            named: the ID of a subnet that is created only because a call named it.

        Raises:
            AwsError: ``InvalidSubnetID.NotFound`` if the VPC is full.
        """
        identifier = named or _new_id(SUBNET)
        taken = {block_of(each) for each in self._records.all(SUBNET, place).values()}
        blocks = (block_of(vpc).replace(".0.0/16", f".{number}.0/24") for number in range(_MAX_BLOCKS))
        block = next((block for block in blocks if block not in taken), None)
        if block is None:
            raise no_subnet(identifier)

        subnet: SubnetRecord = {
            "SubnetId": identifier,
            "SubnetArn": place.arn("ec2", f"subnet/{identifier}"),
            "VpcId": vpc["VpcId"],
            "AvailabilityZone": f"{place.region}{zone}",
            "CidrBlock": cidr or block,
            "AvailableIpAddressCount": 251,
            "State": "available",
            "DefaultForAz": is_default,
            "MapPublicIpOnLaunch": False,
            "OwnerId": place.account,
            "Tags": list(tags),
            "_block": block,
        }
        if named:
            subnet["_only_named"] = True

        self._records.put(SUBNET, place, identifier, subnet)
        return subnet

    def delete(self, place: Place, identifier: str) -> None:
        """Delete a subnet."""
        with self._records.transaction():
            self._records.delete(SUBNET, place, identifier)
            self._records.put(DELETED_SUBNET, place, identifier, DeletedSubnetRecord())


def zone_id(name: str) -> str:
    """Return a zone's ID, such as ``apse2-az1`` for ``ap-southeast-2a``."""
    region = name[:-1]
    words = re.findall(r"gov|north|south|east|west|central", name)
    initials = "".join(word[0] for word in words)
    number = ord(name[-1]) - ord("a") + 1
    return f"{region[:2]}{initials}{region[-1]}-az{number}"


def no_subnet(identifier: str) -> AwsError:
    """Return the error for a subnet that does not exist."""
    return AwsError("InvalidSubnetID.NotFound", f"The subnet ID '{identifier}' does not exist")


def _new_id(kind: str) -> str:
    return f"{kind}-{secrets.token_hex(9)[:17]}"
