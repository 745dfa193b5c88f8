"""The records of clusters, HSMs and backups, and helpers that all operations share."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any, Final, Unpack

from bridge.aws.cloudhsm import quotas
from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.daemons import Daemons
from bridge.aws.cloudhsm.delays import AT_ONCE, Delays
from bridge.aws.cloudhsm.model import (
    BackupBasics,
    BackupRecord,
    ClusterBasics,
    ClusterRecord,
    HsmBasics,
    HsmRecord,
    ResourceRecord,
    RetentionPolicy,
    SubnetRecord,
)
from bridge.aws.cloudhsm.subnets import Subnets
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, RecordKind, Records, tag_dict
from bridge.aws.core.service import Call, Resource
from bridge.aws.iam.authorization import is_permitted
from bridge.aws.iam.policies import upgrade_policy
from bridge.engine import HsmError
from bridge.engine.state.membership import Membership
from bridge.server.listeners import Address

CLUSTER = RecordKind[ClusterRecord]("cluster")
HSM = RecordKind[HsmRecord]("hsm")
BACKUP = RecordKind[BackupRecord]("backup")

PORT: Final = "_port"  # member of a cluster's record: the port at which other machines reach it


invalid = partial(AwsError, "CloudHsmInvalidRequestException")


def missing(what: str, identifier: str) -> AwsError:
    """Return the error for a resource that does not exist."""
    return AwsError("CloudHsmResourceNotFoundException", f"The {what} '{identifier}' does not exist.")


def named_backup(call: Call, name: str) -> tuple[Place, str]:
    """Return the place and ID of a backup that a call names by ID or ARN."""
    place = call.place
    if name.startswith("arn:"):
        place = place._replace(account=name.split(":")[4])
    return place, name.rpartition("/")[2]


def kind_of(identifier: str) -> RecordKind[ClusterRecord | BackupRecord]:
    """Return the kind of record that the ID of a cluster or backup begins with."""
    return RecordKind(identifier.partition("-")[0])


def is_changing(state: str) -> bool:
    """Return whether a state ends by itself."""
    return state.endswith(("_IN_PROGRESS", "PENDING_ROLLBACK"))


def require_ready(backup: BackupRecord) -> BackupRecord:
    """Return a backup after checking its state.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` if it is not READY.
    """
    if backup["BackupState"] != "READY":
        raise invalid(f"The backup '{backup['BackupId']}' is not READY.")
    return backup


def state_of(record: ResourceRecord) -> str:
    """Return the state of a resource."""
    if "BackupState" in record:
        return record["BackupState"]
    return record["State"]


def _identifier_of(record: ResourceRecord) -> str:
    if "BackupId" in record:
        return record["BackupId"]
    if "HsmId" in record:
        return record["HsmId"]
    return record["ClusterId"]


def _drop_empty_due(record: ResourceRecord) -> None:
    if record.get("_due") is None:
        record.pop("_due", None)


@dataclass(eq=False)
class Resources:
    """The base class of all parts of the service.

    Clusters that were not created through AWS's API belong to ``home_place``. ``daemons`` serves the clusters, unless
    it is None. Other machines reach the first cluster at ``outside``, if set, and each further one at the next port.
    """

    records: Records
    homes: Homes
    home_place: Place
    delays: Delays = AT_ONCE
    daemons: Daemons | None = None
    outside: Address | None = None

    max_clusters = quotas.MAX_CLUSTERS
    max_hsms = quotas.MAX_ACCOUNT_HSMS

    def __post_init__(self) -> None:
        self.subnets = Subnets(self.records)
        self._working = threading.RLock()

    def save[R: ResourceRecord](self, kind: RecordKind[R], place: Place, record: R) -> None:
        """Write a resource."""
        self.records.put(kind, place, _identifier_of(record), record)

    @contextmanager
    def editing[R: ResourceRecord](self, kind: RecordKind[R], place: Place, record: R) -> Iterator[R]:
        """Read a resource again, let the block change it, and write it, all in one transaction.

        ``record`` itself stays as it is. If the resource no longer exists, the block's changes are dropped.
        """
        with self.records.transaction():
            current = self.records.get(kind, place, _identifier_of(record))
            if current is None:
                yield copy(record)
                return

            yield current
            _drop_empty_due(current)
            self.save(kind, place, current)

    def new_backup(
        self, place: Place, identifier: str, source: ClusterRecord | BackupRecord, now: float, origin: BackupBasics
    ) -> BackupRecord:
        """Return the record of a new backup of a cluster, or of a copy of a backup. The caller stores it."""
        return {
            "BackupId": identifier,
            "BackupArn": place.arn("cloudhsm", f"{BACKUP}/{identifier}"),
            "BackupState": "CREATE_IN_PROGRESS",
            "NeverExpires": False,
            "HsmType": source["HsmType"],
            "Mode": source["Mode"],
            "TagList": [],
            "_due": now + self.delays.back_up,
            **origin,
        }

    def cluster(self, call: Call) -> ClusterRecord:
        """Return the cluster that a call names, as :meth:`require` does."""
        return self.require(CLUSTER, call.place, call.params["ClusterId"])

    def backup(self, call: Call) -> BackupRecord:
        """Return the backup that a call names, as :meth:`require` does."""
        return self.require(BACKUP, call.place, call.params["BackupId"])

    def require[R: ResourceRecord](self, kind: RecordKind[R], place: Place, identifier: str) -> R:
        """Return a resource.

        Raises:
            AwsError: ``CloudHsmResourceNotFoundException`` if it does not exist or is DELETED.
        """
        found = self.records.get(kind, place, identifier)
        if found is None or state_of(found) == "DELETED":
            raise missing(kind, identifier)
        return found

    def is_shared(self, call: Call, backup: BackupRecord, action: str) -> bool:
        """Return whether a backup's policy and the caller's allow an action from another account."""
        text = backup.get("_policy") or '{"Statement": []}'
        policy = upgrade_policy(json.loads(text), backup.get("_policy_form", 1))
        return is_permitted(call, action, Resource(backup["BackupArn"], tags(backup), policy=policy))

    def last_backup(self, place: Place, cluster: ClusterRecord) -> str | None:
        """Return the backup from which a cluster without HSMs restores its next one; None if it has none."""
        identifier = cluster["ClusterId"]
        if self.homes.has_backup(identifier):
            return identifier

        backups = [
            each
            for each in self.records.all(BACKUP, place).values()
            if each.get("ClusterId") == identifier and self.homes.has_backup(each["BackupId"])
        ]
        if not backups:
            return None
        newest = max(backups, key=lambda each: each["CreateTimestamp"])
        return newest["BackupId"]

    def served_homes(self) -> Mapping[Path, Address | None]:
        """Return the homes of initialized clusters, each with its address for other machines.

        Each cluster needs its own port, because the server sends its certificate before a client names a cluster.
        """
        homes = {home.name: home for home in self.homes.initialized_homes()}
        if self.outside is None:
            return dict.fromkeys(homes.values())

        clusters = sorted(self.records.scan(CLUSTER), key=lambda each: float(each[2]["CreateTimestamp"]))
        # A cluster without HSMs keeps its port.
        taken = {record.get(PORT) for _, _, record in clusters if record["State"] != "DELETED"}

        found = {}
        for place, name, record in clusters:
            if name not in homes:
                continue
            if PORT not in record:
                record[PORT] = next(port for port in count(self.outside.port) if port not in taken)
                taken.add(record[PORT])
                with self.editing(CLUSTER, place, record) as current:
                    current[PORT] = record[PORT]
            found[homes[name]] = self.outside._replace(port=record[PORT])
        return found

    def hsms(self, place: Place, cluster: ClusterRecord) -> Sequence[HsmRecord]:
        """Return a cluster's HSMs in a stable order. All are DEGRADED if its files cannot be read.

        This also adds and deletes the records of HSMs that were added or removed outside of AWS's API.
        """
        identifier = cluster["ClusterId"]
        records = [each for each in self.records.all(HSM, place).values() if each["ClusterId"] == identifier]
        hsms = {each["HsmId"]: each for each in records}

        try:
            on_disk = {each.membership.identifier: each.membership for each in self.homes.devices(identifier)}
        except HsmError as error:
            message = error.message[: quotas.MAX_STATE_MESSAGE_LENGTH]
            return [each | {"State": "DEGRADED", "StateMessage": message} for each in records]

        for name, membership in on_disk.items():
            if name not in hsms:
                stored = self.records.get(HSM, place, name)
                hsms[name] = stored or self._adopt_hsm(place, cluster, len(hsms), membership)
            if hsms[name]["State"] in ("ACTIVE", "DEGRADED"):
                hsms[name]["State"] = "ACTIVE" if membership.reachable else "DEGRADED"

        for name, record in list(hsms.items()):
            if name not in on_disk and record["State"] in ("ACTIVE", "DEGRADED"):
                self.records.delete(HSM, place, name)
                del hsms[name]

        return sorted(hsms.values(), key=lambda each: each["HsmId"])

    def _adopt_hsm(self, place: Place, cluster: ClusterRecord, number: int, membership: Membership) -> HsmRecord:
        """Create the record of an HSM that was not created through AWS's API."""
        zones = sorted(cluster["SubnetMapping"])
        zone = zones[number % len(zones)]
        hsm: HsmRecord = {
            **hsm_basics(membership.identifier, cluster, zone, membership.address),
            "EniId": f"eni-{membership.number:017x}",
            "EniIp": membership.address,
            "State": "ACTIVE",
        }

        self.save(HSM, place, hsm)
        return hsm


def new_cluster(
    identifier: str,
    now: float,
    subnets: Sequence[SubnetRecord],
    retention: RetentionPolicy,
    **basics: Unpack[ClusterBasics],
) -> ClusterRecord:
    """Return the record of a new cluster. The caller stores it."""
    return {
        "ClusterId": identifier,
        "BackupPolicy": "DEFAULT",
        "BackupRetentionPolicy": retention,
        "CreateTimestamp": now,
        "NetworkType": "IPV4",
        "SecurityGroup": f"sg-{identifier.encode().hex()[-17:]}",
        "SubnetMapping": {subnet["AvailabilityZone"]: subnet["SubnetId"] for subnet in subnets},
        "VpcId": subnets[0]["VpcId"],
        "Certificates": {},
        "TagList": [],
        **basics,
    }


def hsm_basics(identifier: str, cluster: ClusterRecord, zone: str, address: str) -> HsmBasics:
    """Return an HSM's record without state and network interface. ``address`` is its real one on this machine."""
    return {
        "HsmId": identifier,
        "ClusterId": cluster["ClusterId"],
        "AvailabilityZone": zone,
        "SubnetId": cluster["SubnetMapping"][zone],
        "HsmType": cluster["HsmType"],
        "_address": address,
    }


def tags(record: Mapping[str, Any] | None) -> dict[str, str]:
    """Return the tags of a resource or an input."""
    return tag_dict((record or {}).get("TagList"))
