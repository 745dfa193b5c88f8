"""The service's resources as records, and how it refuses."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any, NamedTuple

from bridge.aws.authorization import is_permitted
from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.daemons import Daemons
from bridge.aws.errors import AwsError
from bridge.aws.policies import upgrade_policy
from bridge.aws.records import Place, Record, Records
from bridge.aws.service_interface import Call, Resource
from bridge.aws.subnets import Subnets
from bridge.engine import HsmError
from bridge.engine.membership import Membership
from bridge.server.listeners import Address

CLUSTER, HSM, BACKUP = "cluster", "hsm", "backup"
_NAMES = {CLUSTER: "ClusterId", HSM: "HsmId", BACKUP: "BackupId"}
_STATES = {CLUSTER: "State", HSM: "State", BACKUP: "BackupState"}

LONGEST_MESSAGE = 300
"""Characters of a state's message."""

DAY = 24 * 60 * 60.0

PORT = "_port"
"""The member of a cluster's record with the port at which other machines reach it."""


class Delays(NamedTuple):
    """How many seconds states of progress last: what was measured at AWS; for key stores, what it says at most."""

    create_cluster: float = 60
    create_hsm: float = 342
    initialize: float = 180
    activate: float = 80
    delete_hsm: float = 120
    delete_cluster: float = 60
    back_up: float = 60
    modify_hsm: float = 1800
    connect_key_store: float = 1200


REALISTIC = Delays()
AT_ONCE = Delays(*(0 for _ in REALISTIC))
"""Each state of progress is seen once."""

invalid = partial(AwsError, "CloudHsmInvalidRequestException")
"""The refusal of what cannot be done."""


def missing(what: str, identifier: str) -> AwsError:
    """Return the refusal of something that is not there."""
    return AwsError("CloudHsmResourceNotFoundException", f"The {what} '{identifier}' does not exist.")


def named_backup(call: Call, name: str) -> tuple[Place, str]:
    """Return where a backup is that a call names by its identifier or its ARN, and the identifier."""
    account = name.split(":")[4] if name.startswith("arn:") else call.place.account
    return call.place._replace(account=account), name.rpartition("/")[2]


def is_changing(state: str) -> bool:
    """Tell whether a state ends by itself."""
    return state.endswith(("_IN_PROGRESS", "PENDING_ROLLBACK"))


def state_of(kind: str, record: Record) -> str:
    """Return the state of a resource."""
    return str(record[_STATES[kind]])


@dataclass(eq=False)
class Resources:
    """The resources, and what all parts of the service need to change them.

    Clusters that AWS's interfaces did not make are in ``home_place``. An account has ``most_clusters`` and
    ``most_hsms`` in a region (user guide, "limits"). Clients reach clusters through ``daemons``, unless somebody else
    sees to that. Those on other machines reach the first cluster at ``outside``, if at all, and each other one at the
    next port.
    """

    records: Records
    homes: Homes
    home_place: Place
    delays: Delays = AT_ONCE
    daemons: Daemons | None = None
    outside: Address | None = None

    most_clusters, most_hsms = 4, 6

    def __post_init__(self) -> None:
        self.subnets = Subnets(self.records)
        self._working = threading.RLock()

    def save(self, kind: str, place: Place, record: Record) -> None:
        """Write a resource."""
        self.records.put(kind, place, record[_NAMES[kind]], record)

    def add_cluster(
        self, place: Place, identifier: str, now: float, subnets: Sequence[Record], **members: object
    ) -> Record:
        """Write a new cluster, with what is not said as it usually is."""
        cluster = {
            "ClusterId": identifier,
            "BackupPolicy": "DEFAULT",
            "BackupRetentionPolicy": {"Type": "DAYS", "Value": "90"},
            "CreateTimestamp": now,
            "NetworkType": "IPV4",
            "SecurityGroup": f"sg-{identifier.encode().hex()[-17:]}",
            "SubnetMapping": {subnet["AvailabilityZone"]: subnet["SubnetId"] for subnet in subnets},
            "VpcId": subnets[0]["VpcId"],
            "Certificates": {},
            "TagList": [],
            **members,
        }
        self.save(CLUSTER, place, cluster)
        return cluster

    def add_backup(self, place: Place, identifier: str, source: Record, now: float, **members: object) -> None:
        """Write a new backup of a cluster, or of a copy of a backup."""
        backup = {
            "BackupId": identifier,
            "BackupArn": place.arn("cloudhsm", f"{BACKUP}/{identifier}"),
            "BackupState": "CREATE_IN_PROGRESS",
            "NeverExpires": False,
            "HsmType": source["HsmType"],
            "Mode": source["Mode"],
            "TagList": [],
            "_due": now + self.delays.back_up,
            **members,
        }
        self.save(BACKUP, place, backup)

    def change(self, kind: str, place: Place, record: Record, **members: object) -> None:
        """Change members of a resource that others may have changed meanwhile; None takes one away."""
        with self.records.transaction():
            current = self.records.get(kind, place, record[_NAMES[kind]])
            if current is not None:
                changed = {name: value for name, value in (current | members).items() if value is not None}
                self.save(kind, place, changed)

    def cluster(self, call: Call) -> Record:
        """Return the cluster that a call is about; raises ``CloudHsmResourceNotFoundException``."""
        return self.found(CLUSTER, call.place, call.params["ClusterId"])

    def backup(self, call: Call) -> Record:
        """Return the backup that a call is about; raises as :meth:`cluster`."""
        return self.found(BACKUP, call.place, call.params["BackupId"])

    def found(self, kind: str, place: Place, identifier: str) -> Record:
        """Return a resource; raises as :meth:`cluster`."""
        found = self.records.get(kind, place, identifier)
        if found is None or state_of(kind, found) == "DELETED":
            raise missing(kind, identifier)
        return found

    def is_shared(self, call: Call, backup: Record, action: str) -> bool:
        """Tell whether a caller of another account may do something with a backup, by its policy and the caller's."""
        policy = upgrade_policy(json.loads(backup.get("_policy") or '{"Statement": []}'), backup.get("_policy_form", 1))
        return is_permitted(call, action, Resource(backup["BackupArn"], tags(backup), policy=policy))

    def expiry(self, place: Place, backup: Record) -> float | None:
        """Return when a backup is deleted, if no other decides about it; None for never."""
        cluster = self.records.get(CLUSTER, place, backup.get("ClusterId", ""))
        if backup["NeverExpires"] or cluster is None:
            return None
        return float(backup["CreateTimestamp"] + int(cluster["BackupRetentionPolicy"]["Value"]) * DAY)

    def last_backup(self, place: Place, cluster: Record) -> str | None:
        """Return the backup that the next HSM of a cluster without HSMs begins with."""
        identifier = cluster["ClusterId"]
        if self.homes.has_backup(identifier):
            return str(identifier)
        made = [
            each
            for each in self.records.all(BACKUP, place).values()
            if each.get("ClusterId") == identifier and self.homes.has_backup(each["BackupId"])
        ]
        return max(made, key=lambda each: each["CreateTimestamp"])["BackupId"] if made else None

    def served(self) -> Mapping[Path, Address | None]:
        """Return the homes of the clusters that clients know by a certificate, each with its address for others.

        A certificate is chosen before a client says which cluster it wants, so that each cluster has a port of its own.
        """
        homes = {home.name: home for home in self.homes.reachable()}
        if self.outside is None:
            return dict.fromkeys(homes.values())
        clusters = sorted(self.records.scan(CLUSTER), key=lambda each: float(each[2]["CreateTimestamp"]))
        # One without HSMs keeps its port.
        taken, found = {record.get(PORT) for _, _, record in clusters if record["State"] != "DELETED"}, {}
        for place, name, record in clusters:
            if name not in homes:
                continue
            if PORT not in record:
                record[PORT] = next(port for port in count(self.outside.port) if port not in taken)
                taken.add(record[PORT])
                self.change(CLUSTER, place, record, **{PORT: record[PORT]})
            found[homes[name]] = self.outside._replace(port=record[PORT])
        return found

    def hsms(self, place: Place, cluster: Record) -> Sequence[Record]:
        """Return the HSMs of a cluster, always in the same order.

        Some may have come, gone or failed without AWS's interfaces.
        """
        identifier = cluster["ClusterId"]
        records = [each for each in self.records.all(HSM, place).values() if each["ClusterId"] == identifier]
        known = {each["HsmId"]: each for each in records}
        try:
            there = {each.membership.identifier: each.membership for each in self.homes.devices(identifier)}
        except HsmError as error:
            return [each | {"State": "DEGRADED", "StateMessage": error.message[:LONGEST_MESSAGE]} for each in records]
        for name, membership in there.items():
            if name not in known:
                known[name] = self.records.get(HSM, place, name) or self._adopted(
                    place, cluster, len(known), membership
                )
            if known[name]["State"] in ("ACTIVE", "DEGRADED"):
                known[name]["State"] = "ACTIVE" if membership.reachable else "DEGRADED"
        for name, record in list(known.items()):
            if name not in there and record["State"] in ("ACTIVE", "DEGRADED"):
                self.records.delete(HSM, place, name)
                del known[name]
        return sorted(known.values(), key=lambda each: str(each["HsmId"]))

    def _adopted(self, place: Place, cluster: Record, number: int, membership: Membership) -> Record:
        """Make a record of an HSM that AWS's interfaces did not make."""
        zone, subnet = sorted(cluster["SubnetMapping"].items())[number % len(cluster["SubnetMapping"])]
        hsm = {
            "HsmId": membership.identifier,
            "ClusterId": cluster["ClusterId"],
            "AvailabilityZone": zone,
            "SubnetId": subnet,
            "EniId": f"eni-{membership.number:017x}",
            "EniIp": membership.address,
            "HsmType": cluster["HsmType"],
            "State": "ACTIVE",
            "_address": membership.address,
        }
        self.save(HSM, place, hsm)
        return hsm


def tags(record: Mapping[str, object] | None) -> dict[str, str]:
    """Return the tags of a resource, or those that an input has."""
    listed = (record or {}).get("TagList") or ()
    return {tag["Key"]: tag["Value"] for tag in listed}  # type: ignore[attr-defined]


def chosen(
    records: Iterable[Record], given: Mapping[str, Any], filters: Mapping[str, Callable[[Record], Any]]
) -> list[Record]:
    """Return the records that pass all filters of a call, and refuse an unknown filter.

    Each of ``filters`` returns what a record has for it; of a filter's values in the call one is enough.
    """
    wanted = given.get("Filters") or {}
    for name in wanted:
        if name not in filters:
            raise invalid(f"There is no filter '{name}'; there are {', '.join(filters)}.")
    return [record for record in records if all(filters[name](record) in values for name, values in wanted.items())]


def new_tags(given: Sequence[Record] | None) -> list[Record]:
    """Return the tags of a request; raise ``CloudHsmTagException`` for a key that comes twice, or is AWS's own."""
    keys = [tag["Key"] for tag in given or ()]
    for key in keys:
        if key.lower().startswith("aws:"):
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' begins with aws:, which AWS keeps for itself.")
        if keys.count(key) > 1:
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' is there more than once.")
    return list(given or ())
