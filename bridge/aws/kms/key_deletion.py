"""Schedule and cancel the deletion of a key, and delete it after the waiting period."""

from __future__ import annotations

import json

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, invalid_state
from bridge.aws.kms.key_records import DAY, backing_key, is_replica, replicas, with_event
from bridge.aws.kms.key_state_checks import PENDING_DELETION, check_replica_ready
from bridge.aws.kms.model import ALIAS, DISCARDED, GRANT, KEY, Discarded, KmsKey
from bridge.engine import HsmError

_DELETION_DAYS = range(7, 31)  # the waiting period
DEFAULT_DELETION_DAYS = 30


class KeyDeletion(KmsBase):
    """The operations that delete keys."""

    def schedule_key_deletion(self, call: Call) -> Record:
        days = call.params.get("PendingWindowInDays") or DEFAULT_DELETION_DAYS
        if days not in _DELETION_DAYS:
            raise invalid_input(f"PendingWindowInDays must be between {_DELETION_DAYS[0]} and {_DELETION_DAYS[-1]}")

        with self.modify_key(call) as key:
            check_replica_ready(call, key)
            if replicas(key):
                key["KeyState"] = "PendingReplicaDeletion"
                key["PendingDeletionWindowInDays"] = days
            else:
                key["KeyState"] = "PendingDeletion"
                key["DeletionDate"] = call.now + days * DAY

        response = {"KeyId": key["Arn"], "PendingWindowInDays": days, "KeyState": key["KeyState"]}
        if key["KeyState"] == "PendingDeletion":
            response["DeletionDate"] = key["DeletionDate"]
        return response

    def cancel_key_deletion(self, call: Call) -> Record:
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            if key["KeyState"] not in PENDING_DELETION:
                raise invalid_state(f"{key['Arn']} is not pending deletion.")

            key.pop("DeletionDate", None)
            key.pop("PendingDeletionWindowInDays", None)
            key["KeyState"] = "Disabled"
            self.save(key)
        return {"KeyId": key["Arn"]}

    def delete_key(self, place: Place, key: KmsKey) -> None:
        """Delete a key after its waiting period, and its materials if their HSM can be reached."""
        materials = _own_materials(key)
        outcomes = []
        for material in materials:
            status = self._destroy_material(key, material)
            outcomes.append({"backingKeyId": material, "deletionStatus": status})

        with self.records.transaction():
            for alias in key["_aliases"]:
                self.records.delete(ALIAS, place, alias)
            for grant in list(self.records.by_key_id(GRANT, place, key["Arn"])):
                self.records.delete(GRANT, place, grant["GrantId"])
            self.records.delete(KEY, place, key["KeyId"])
            if is_replica(key):
                primary = self.load(key["MultiRegionConfiguration"]["PrimaryKey"]["Arn"])
                self._remove_replica(primary, key)

        event = with_event(key, {})[EVENT]
        if "CloudHsmClusterId" in key:
            keys = json.dumps([{"backingKeyId": each} for each in materials])
            event["additionalEventData"] |= {"backingKeys": keys, "backingKeysDeletionStatus": json.dumps(outcomes)}
        event["responseElements"] = {"keyId": key["Arn"]}
        self.trail.record_service_event(self.source, place, "DeleteKey", event)

    def clean_up(self, place: Place, discarded: Discarded, _now: float) -> None:
        """Destroy the materials of a key that a reset has removed, or end the login of such a key store."""
        if "KeyId" in discarded:
            name = discarded["KeyId"]
            for material in _own_materials(discarded):
                self._destroy_material(discarded, material)
        else:
            name = discarded["CustomKeyStoreId"]
            self.hsms.log_out(name)
        self.records.delete(DISCARDED, place, name)

    def _remove_replica(self, primary: KmsKey, replica: KmsKey) -> None:
        """After its last replica is gone, the waiting period of a primary key starts."""
        related = primary["MultiRegionConfiguration"]
        related["ReplicaKeys"] = [each for each in related["ReplicaKeys"] if each["Arn"] != replica["Arn"]]

        if not related["ReplicaKeys"] and "PendingDeletionWindowInDays" in primary:
            days = primary.pop("PendingDeletionWindowInDays")
            primary["KeyState"] = "PendingDeletion"
            primary["DeletionDate"] = replica["DeletionDate"] + days * DAY
        self.save(primary)

    def _destroy_material(self, key: KmsKey, material: str) -> str:
        """Try to destroy a material in its HSM, and return the status for the CloudTrail event."""
        try:
            self.hsm_of(key).destroy(backing_key(key, material))
        except AwsError, HsmError:
            return "FAILURE"
        return "SUCCESS"


def _own_materials(key: KmsKey) -> list[str]:
    """Return the materials that are deleted with a key. Those that multi-Region keys share go with the primary key."""
    materials = []
    is_shared = is_replica(key) and "_origin" in key
    if not is_shared:
        materials = [material["id"] for material in key["_materials"]]
    if "_next" in key:  # imported for a rotation that never came
        materials.append(key["_next"])
    return materials
