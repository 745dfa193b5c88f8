"""Clusters and their HSMs: created, initialised, described, modified and deleted."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from datetime import UTC, datetime
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from bridge.aws.cloudhsm.certificates import require_signed
from bridge.aws.cloudhsm.resource_records import (
    BACKUP,
    CLUSTER,
    DAY,
    HSM,
    PORT,
    REALISTIC,
    Resources,
    chosen,
    invalid,
    is_changing,
    missing,
    named_backup,
    new_tags,
)
from bridge.aws.errors import AwsError
from bridge.aws.pagination import page
from bridge.aws.published_address import published
from bridge.aws.records import Place, Record, public_fields
from bridge.aws.service_interface import HEADERS, Call
from bridge.aws.subnets import block_of
from bridge.cluster.identifiers import new_identifier
from bridge.cluster.members import MAX_HSMS
from bridge.engine.settings import HsmType
from bridge.store.certificate_files import CUSTOMER_CA

CREATABLE = HsmType.HSM2M_MEDIUM.value
_RETENTION = range(7, 380)
_PAGE = 25
_ROLLBACK = DAY

_RESERVED = 4
"""Addresses at the beginning of a subnet that nobody gets."""

PORTS = "x-hsmbridge-ports"
"""The header with the ports of the clusters that other machines reach, for which DescribeClusters has no member."""


class Clusters(Resources):
    """The operations on clusters and their HSMs."""

    def create_cluster(self, call: Call) -> Record:
        """See CreateCluster; a cluster from a backup is ready when it has an HSM."""
        given, place = call.params, call.place
        if given["HsmType"] != CREATABLE:
            raise invalid("Provided HsmType is not supported.")
        retention = _retention(given.get("BackupRetentionPolicy") or {"Type": "DAYS", "Value": "90"})
        listed = new_tags(given.get("TagList"))
        with self.records.transaction():
            there = [each for each in self.records.all(CLUSTER, place).values() if each["State"] != "DELETED"]
            if len(there) >= self.most_clusters:
                raise invalid(f"The account has {len(there)} clusters in this region, as many as it can have.")
            source = self._source(call)
            identifier = new_identifier("cluster")
            subnets, mode, more = self._chosen_subnets(place, given["SubnetIds"]), _mode(given.get("Mode"), source), {}
            if source:
                # The backup may be deleted before the cluster has an HSM.
                self.homes.copy_backup(source["BackupId"], identifier)
                certificates = self.homes.certificates(source["BackupId"])
                more = {"SourceBackupId": source["BackupId"], "Certificates": certificates}
            cluster = self.add_cluster(
                place,
                identifier,
                call.now,
                subnets,
                BackupRetentionPolicy=retention,
                HsmType=given["HsmType"],
                Mode=mode,
                NetworkType=given.get("NetworkType") or "IPV4",
                State="CREATE_IN_PROGRESS",
                TagList=listed,
                _due=call.now + self.delays.create_cluster,
                **more,
            )
        for subnet in subnets:
            if subnet.get("_only_named"):
                call.additions.use("any-subnet", subnet["SubnetId"])
        return {"Cluster": self._shown(call, cluster)}

    def _source(self, call: Call) -> Record | None:
        """Return the backup that a new cluster begins with, of this account or shared by another."""
        if not (name := call.params.get("SourceBackupId")):
            return None
        place, identifier = named_backup(call, name)
        found = self.records.get(BACKUP, place, identifier)
        own = place == call.place
        if found is None or not (own or self.is_shared(call, found, "cloudhsm:CreateCluster")):
            raise missing(BACKUP, name)
        if found["BackupState"] != "READY":
            raise invalid(f"The backup '{identifier}' is not READY.")
        return found

    def _chosen_subnets(self, place: Place, identifiers: list[str]) -> Sequence[Record]:
        try:
            subnets = self.subnets.find(place, identifiers)
        except AwsError as error:
            raise invalid(error.message) from None
        if len({subnet["AvailabilityZone"] for subnet in subnets}) < len(identifiers):
            raise invalid("Only one subnet can be specified for each Availability Zone.")
        if len({subnet["VpcId"] for subnet in subnets}) > 1:
            raise invalid("The subnets of a cluster must be in one VPC.")
        return subnets

    def describe_clusters(self, call: Call) -> Record:
        """See DescribeClusters; deleted clusters are there for a day, for those who ask for them."""
        filters = {
            "clusterIds": lambda each: each["ClusterId"],
            "vpcIds": lambda each: each["VpcId"],
            "states": lambda each: self._shown(call, each)["State"],
        }
        found = chosen(self.records.all(CLUSTER, call.place).values(), call.params, filters)
        if not {"clusterIds", "states"} & (call.params.get("Filters") or {}).keys():
            found = [each for each in found if each["State"] != "DELETED"]
        listed, more = page(found, call.params, _PAGE, "CreateTimestamp", "ClusterId")
        ports = ",".join(str(cluster[PORT]) for cluster in listed if PORT in cluster)
        headers = {HEADERS: {PORTS: ports}} if ports else {}
        shown = [self._shown(call, cluster) for cluster in listed]
        for hsm in (hsm for cluster in shown for hsm in cluster["Hsms"]):
            call.additions.ready_times.pop(hsm["HsmId"], None)
        return {"Clusters": shown, **more, **headers}

    def modify_cluster(self, call: Call) -> Record:
        """See ModifyCluster: how long backups are kept, and the move to newer HSMs, with the way back for a day."""
        given, place = call.params, call.place
        if not (given.get("HsmType") or given.get("BackupRetentionPolicy")):
            raise invalid("Specify an HsmType or a BackupRetentionPolicy.")
        with self.records.transaction():
            cluster = self.cluster(call)
            if policy := given.get("BackupRetentionPolicy"):
                cluster["BackupRetentionPolicy"] = _retention(policy)
            if (wanted := given.get("HsmType")) and wanted != cluster["HsmType"]:
                self._change_type(call, cluster, wanted)
            self.save(CLUSTER, place, cluster)
            for backup in self.records.all(BACKUP, place).values():
                if backup.get("ClusterId") == cluster["ClusterId"] and backup["BackupState"] == "READY":
                    self.change(BACKUP, place, backup, _due=self.expiry(place, backup))
        return {"Cluster": self._shown(call, cluster)}

    def _change_type(self, call: Call, cluster: Record, wanted: str) -> None:
        back = cluster.get("_before") == wanted and cluster.get("HsmTypeRollbackExpiration", 0) > call.now
        if not (back or (wanted == CREATABLE and cluster["HsmType"] == HsmType.HSM1_MEDIUM)):
            raise invalid("Provided HsmType is not supported.")
        if back and cluster["State"] == "MODIFY_IN_PROGRESS":
            # Inferred: AWS's model has this state, and no page says when a cluster is in it.
            cluster["State"] = "PENDING_ROLLBACK"
        elif cluster["State"] == "ACTIVE":
            cluster |= {"State": "ROLLBACK_IN_PROGRESS" if back else "MODIFY_IN_PROGRESS", "_due": call.now}
        else:
            raise _not_in(cluster, "ACTIVE")
        cluster["_before"], cluster["HsmType"] = cluster["HsmType"], wanted
        if cluster["State"] == "ROLLBACK_IN_PROGRESS":
            call.additions.use("rollback")
        if back:
            del cluster["HsmTypeRollbackExpiration"]
        else:
            cluster["HsmTypeRollbackExpiration"] = call.now + _ROLLBACK

    def delete_cluster(self, call: Call) -> Record:
        with self.records.transaction():
            cluster = self.cluster(call)
            if self.hsms(call.place, cluster):
                raise invalid(f"Cluster '{cluster['ClusterId']}' still contains HSMs: delete them first.")
            if is_changing(cluster["State"]):
                raise _not_in(cluster, "UNINITIALIZED, INITIALIZED, ACTIVE")
            cluster |= {
                "State": "DELETE_IN_PROGRESS",
                "StateMessage": "The cluster is being deleted.",
                "_due": call.now + self.delays.delete_cluster,
            }
            self.save(CLUSTER, call.place, cluster)
        return {"Cluster": self._shown(call, cluster)}

    def initialize_cluster(self, call: Call) -> Record:
        given = call.params
        with self.records.transaction():
            cluster = self.cluster(call)
            if cluster["State"] != "UNINITIALIZED":
                raise _not_in(cluster, "UNINITIALIZED")
            request = cluster["Certificates"].get("ClusterCsr")
            if not request:
                raise invalid(f"Cluster '{cluster['ClusterId']}' has no HSM, and so no CSR: create an HSM first.")
            require_signed(request, given["SignedCert"], given["TrustAnchor"], datetime.fromtimestamp(call.now, UTC))
            cluster |= {
                "State": "INITIALIZE_IN_PROGRESS",
                "StateMessage": "Cluster is initializing. State will change to INITIALIZED upon completion.",
                "_signed": [given["SignedCert"], given["TrustAnchor"]],
                "_due": call.now + self.delays.initialize,
            }
            # From now on it can be activated, whoever looks at it meanwhile.
            self.homes.identify(cluster["ClusterId"], {CUSTOMER_CA: given["TrustAnchor"].encode()})
            self.save(CLUSTER, call.place, cluster)
        return {"State": cluster["State"], "StateMessage": cluster["StateMessage"]}

    def create_hsm(self, call: Call) -> Record:
        """See CreateHsm; the HSM has its address when it is there."""
        given, place = call.params, call.place
        with self.records.transaction():
            cluster = self.cluster(call)
            identifier, state = cluster["ClusterId"], cluster["State"]
            there = self.hsms(place, cluster)
            if there and state != "ACTIVE":
                raise not_activated(identifier)
            if state not in ("UNINITIALIZED", "INITIALIZED", "ACTIVE"):
                raise invalid(f"Cluster '{identifier}' is {state}: wait until it is UNINITIALIZED or ACTIVE.")
            if state != "UNINITIALIZED" and not there and self.last_backup(place, cluster) is None:
                raise invalid(f"Cluster '{identifier}' has neither an HSM nor a backup that an HSM could begin with.")
            if given["AvailabilityZone"] not in cluster["SubnetMapping"]:
                zones = ", ".join(sorted(cluster["SubnetMapping"]))
                raise invalid(f"Cluster '{identifier}' has no subnet in {given['AvailabilityZone']}, only in {zones}.")
            if len(there) >= MAX_HSMS or len(self.records.all(HSM, place)) >= self.most_hsms:
                raise invalid("The cluster, or the account in this region, has as many HSMs as it can have.")
            hsm = self.new_hsm(place, cluster, given["AvailabilityZone"], given.get("IpAddress"))
            hsm |= {"State": "CREATE_IN_PROGRESS", "_due": call.now + self.delays.create_hsm}
            self.save(HSM, place, hsm)
        call.additions.ready_times[hsm["HsmId"]] = call.now + REALISTIC.create_hsm
        return {"Hsm": public_fields(hsm)}

    def new_hsm(self, place: Place, cluster: Record, zone: str, wanted: str | None) -> Record:
        """Return the record of a new HSM, which has no state yet."""
        subnet = cluster["SubnetMapping"][zone]
        address, real = self._address(place, subnet, wanted)
        return {
            "HsmId": new_identifier(),
            "ClusterId": cluster["ClusterId"],
            "AvailabilityZone": zone,
            "SubnetId": subnet,
            "HsmType": cluster["HsmType"],
            "_shown": {"EniId": f"eni-{secrets.token_hex(9)[:17]}", "EniIp": address},
            "_address": real,
        }

    def _address(self, place: Place, subnet: str, wanted: str | None) -> tuple[str, str]:
        """Return the address that an HSM is said to have, and the one that it has on this machine.

        They differ if the caller asks for one outside 127.0.0.0/8; the last number then is the same, if it is free.
        """
        (found,) = self.subnets.find(place, [subnet])
        network = IPv4Network(block_of(found))
        hsms = self.records.all(HSM, place).values()
        taken = {each["_address"] for each in hsms}
        free = [str(address) for address in list(network)[_RESERVED:-1] if str(address) not in taken]
        if not free:
            raise invalid(f"The subnet '{subnet}' has no free address.")
        if wanted is None:
            chosen = secrets.choice(free)
            return chosen, chosen
        try:
            address = IPv4Address(wanted)
        except ValueError:
            raise invalid(f"'{wanted}' is no IP address.") from None
        if wanted in taken | {each.get("EniIp") or each["_shown"]["EniIp"] for each in hsms}:
            raise invalid(f"The address {wanted} is in use.")
        if not address.is_loopback:
            block = IPv4Network(found["CidrBlock"])
            if not block.is_loopback and address not in block:
                raise invalid(f"The address {wanted} is not in the subnet '{subnet}', {block}.")
            same = str(network[int(address) % network.num_addresses])
            return wanted, same if same in free else secrets.choice(free)
        if address not in network:
            raise invalid(f"The address {wanted} is not in the subnet '{subnet}', {network}.")
        return wanted, wanted

    def delete_hsm(self, call: Call) -> Record:
        given = call.params
        named = {name: given[name] for name in ("HsmId", "EniId", "EniIp") if given.get(name)}
        if len(named) != 1:
            raise invalid("Specify exactly one of HsmId, EniId and EniIp.")
        ((name, value),) = named.items()
        with self.records.transaction():
            cluster = self.cluster(call)
            there = self._published_hsms(call, cluster)
            hsm = next((each for each in there if each.get(name) == value), None)
            if hsm is None:
                raise missing("HSM", value)
            if is_changing(hsm["State"]) or is_changing(cluster["State"]):
                raise invalid(f"HSM '{hsm['HsmId']}' or its cluster is changing: wait until that ends.")
            staying = [each for each in there if each["State"] != "DELETE_IN_PROGRESS"]
            if len(staying) == 1 and self.homes.folder(cluster["ClusterId"]) == self.homes.home:
                raise invalid(
                    f"HSM '{hsm['HsmId']}' is the last one of the cluster that `hsmbridge init` made: remove its "
                    "folder yourself."
                )
            self.change(HSM, call.place, hsm, State="DELETE_IN_PROGRESS", _due=call.now + self.delays.delete_hsm)
        if call.additions.is_early(hsm["HsmId"]):
            call.additions.use("hsm-at-once", call.operation)
        return {"HsmId": hsm["HsmId"]}

    def _published_hsms(self, call: Call, cluster: Record) -> Sequence[Record]:
        """Return the HSMs of a cluster, with the address at which the caller reaches them."""
        hsms, host = self.hsms(call.place, cluster), published(call.client.host).host
        if self.outside is None or not host:
            return hsms
        address = {"EniIp": "127.0.0.1" if host == "localhost" else host}
        return [hsm | address if "EniIp" in hsm else hsm for hsm in hsms]

    def _shown(self, call: Call, cluster: Record) -> Any:
        """Return a cluster as answers have it."""
        hsms = [] if cluster["State"] == "DELETED" else self._published_hsms(call, cluster)
        failed = cluster["State"] == "ACTIVE" and any(hsm["State"] == "DEGRADED" for hsm in hsms)
        return public_fields(cluster | {"Hsms": hsms} | ({"State": "DEGRADED"} if failed else {}))


def _not_in(cluster: Record, states: str) -> AwsError:
    return invalid(f"Cluster '{cluster['ClusterId']}' is {cluster['State']}; this needs one that is {states}.")


def _mode(wanted: str | None, source: Record | None) -> str:
    if source is None:
        if wanted is None:
            raise invalid("Mode is a required argument for this hsm type.")
        return wanted
    if wanted not in (None, source["Mode"]):
        raise invalid(f"The backup '{source['BackupId']}' is of a cluster in {source['Mode']} mode, not {wanted}.")
    return str(source["Mode"])


def _retention(policy: Record) -> Record:
    value = str(policy.get("Value") or "")
    if policy.get("Type") != "DAYS" or not value.isdecimal() or int(value) not in _RETENTION:
        raise invalid(f"Backups are kept for {_RETENTION[0]} to {_RETENTION[-1]} DAYS.")
    return {"Type": "DAYS", "Value": value}


def not_activated(identifier: str) -> AwsError:
    """Return the refusal of a second HSM."""
    return invalid(f"Cluster '{identifier}' already contains an HSM but has not yet been fully activated")
