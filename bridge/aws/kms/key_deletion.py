"""Schedule and cancel the deletion of a key, and delete it after the waiting period."""

from __future__ import annotations

import json

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, invalid_state
from bridge.aws.kms.key_records import (
    ALIAS,
    DAY,
    DISCARDED,
    GRANT,
    KEY,
    backing_key,
    is_replica,
    replicas,
    with_event,
)
from bridge.aws.kms.key_state_checks import PENDING_DELETION, check_replica_ready
from bridge.engine import HsmError

_DELETION_DAYS = range(7, 31)  # the waiting period
DEFAULT_DELETION_DAYS = 30


class KeyDeletion(KmsBase):
    """The operations that delete keys."""

    def schedule_key_deletion(self, call: Call) -> Record:
        days = call.params.get("PendingWindowInDays") or DEFAULT_DELETION_DAYS
        if days not in _DELETION_DAYS:
            raise invalid_input(f"PendingWindowInDays must be between {_DELETION_DAYS[0]} and {_DELETION_DAYS[-1]}")
        schedule: Record = {"KeyState": "PendingDeletion", "DeletionDate": call.now + days * DAY}
        with self.modify_key(call) as key:
            check_replica_ready(call, key)
            if replicas(key):
                schedule = {"KeyState": "PendingReplicaDeletion"}
                key["PendingDeletionWindowInDays"] = days
            key |= schedule
        return {"KeyId": key["Arn"], "PendingWindowInDays": days, **schedule}

    def cancel_key_deletion(self, call: Call) -> Record:
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            if key["KeyState"] not in PENDING_DELETION:
                raise invalid_state(f"{key['Arn']} is not pending deletion.")
            for member in ("DeletionDate", "PendingDeletionWindowInDays"):
                key.pop(member, None)
            key["KeyState"] = "Disabled"
            self.save(key)
        return {"KeyId": key["Arn"]}

    def delete_key(self, place: Place, key: Record) -> None:
        """Delete a key after its waiting period, and its materials if their HSM can be reached."""
        event = with_event(key, {})[EVENT]
        materials = _own_materials(key)
        outcomes = [{"backingKeyId": each, "deletionStatus": self._destroy_material(key, each)} for each in materials]
        with self.records.transaction():
            for alias in key["_aliases"]:
                self.records.delete(ALIAS, place, alias)
            for grant in list(self.records.by_key_id(GRANT, place, key["Arn"])):
                self.records.delete(GRANT, place, grant["GrantId"])
            self.records.delete(KEY, place, key["KeyId"])
            if is_replica(key):
                self._remove_replica(self.reload(key | key["MultiRegionConfiguration"]["PrimaryKey"]), key)
        if "CloudHsmClusterId" in key:
            keys = json.dumps([{"backingKeyId": each} for each in materials])
            event["additionalEventData"] |= {"backingKeys": keys, "backingKeysDeletionStatus": json.dumps(outcomes)}
        event["responseElements"] = {"keyId": key["Arn"]}
        self.trail.record_service_event(self.source, place, "DeleteKey", event)

    def clean_up(self, place: Place, discarded: Record, _now: float) -> None:
        """Destroy the materials of a key that a reset has removed, or end the login of such a key store."""
        if "KeyId" in discarded:
            name = discarded["KeyId"]
            for material in _own_materials(discarded):
                self._destroy_material(discarded, material)
        else:
            name = discarded["CustomKeyStoreId"]
            self.hsms.log_out(name)
        self.records.delete(DISCARDED, place, name)

    def _remove_replica(self, primary: Record, replica: Record) -> None:
        """After its last replica is gone, the waiting period of a primary key starts."""
        related = primary["MultiRegionConfiguration"]
        related["ReplicaKeys"] = [each for each in related["ReplicaKeys"] if each["Arn"] != replica["Arn"]]
        if not related["ReplicaKeys"] and (days := primary.pop("PendingDeletionWindowInDays", None)):
            primary |= {"KeyState": "PendingDeletion", "DeletionDate": replica["DeletionDate"] + days * DAY}
        self.save(primary)

    def _destroy_material(self, key: Record, material: str) -> str:
        try:
            self.hsm_of(key).destroy(backing_key(key, material))
        except (AwsError, HsmError):
            return "FAILURE"
        return "SUCCESS"


def _own_materials(key: Record) -> list[str]:
    """Return the materials that are deleted with a key. Those that multi-Region keys share go with the primary key."""
    is_shared = is_replica(key) and "_origin" in key
    materials = [] if is_shared else [each["id"] for each in key["_materials"]]
    if "_next" in key:  # imported for a rotation that never came
        materials.append(key["_next"])
    return materials
