"""Multi-Region keys: a primary key and its replicas in other regions, which share their key material."""

from __future__ import annotations

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import PROPAGATION_SECONDS
from bridge.aws.core.models import is_region
from bridge.aws.core.records import Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.iam.policies import POLICY_FORMAT
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, invalid_state, unsupported
from bridge.aws.kms.key_policies import requested_policy
from bridge.aws.kms.key_records import is_replica, replicas, with_event, without
from bridge.aws.kms.key_state_checks import check_replica_ready, primary_update, replica_creation, require_enabled
from bridge.aws.kms.model import IMPORTED, KEY, KeyFamily, KmsKey, RelatedKey, Replication
from bridge.aws.kms.tags import merge_tags


class MultiRegion(KmsBase):
    """The operations on multi-Region keys."""

    def _find_primary(self, call: Call) -> KmsKey:
        key = self.find(call, call.params["KeyId"])
        if not key["MultiRegion"]:
            raise unsupported(f"{key['Arn']} is not a multi-region key.")
        if is_replica(key) and call.operation == "UpdatePrimaryRegion":
            raise invalid_state(f"{key['Arn']} is not a multi-Region primary key.")
        if is_replica(key):
            raise unsupported(f"{key['Arn']} is not a multi-region primary key.")

        require_enabled(key)
        check_replica_ready(call, key)
        return key

    def replicate_key(self, call: Call) -> Record:
        """The replica is usable at once, although the response has the state ``Creating``."""
        target = call.place._replace(region=call.params["ReplicaRegion"])
        with self.records.transaction():
            key = self._find_primary(call)
            name = key["KeyId"]
            arn = target.arn("kms", f"key/{name}")
            if not is_region(target.region) or _partition(arn) != _partition(key["Arn"]):
                raise unsupported(f"{key['Arn']} cannot be replicated to {target.region}.")
            if target == call.place:
                raise invalid_input(f"{target.region} cannot have a replica because it contains the primary.")
            if self.records.get(KEY, target, name):
                message = "You can create only one replica of each primary key in each AWS Region."
                raise AwsError("AlreadyExistsException", message)

            replica = _new_replica(call._replace(place=target), key, arn)
            self.records.put(KEY, target, name, replica)
            key["MultiRegionConfiguration"]["ReplicaKeys"].append({"Arn": arn, "Region": target.region})
            self.save(key)  # this also gives the replica its role and its derived fields
            replica = self.load(arn)

        call.findings.expect(replica_creation(arn), PROPAGATION_SECONDS)
        self.trail.record_service_event(self.source, target, "CreateKey", with_event(replica, {})[EVENT])

        metadata = without(self.key_metadata(replica | {"KeyState": "Creating"}), "CurrentKeyMaterialId")
        response = {"ReplicaKeyMetadata": metadata, "ReplicaPolicy": replica["_policy"]}
        if replica["_tags"]:
            response["ReplicaTags"] = call.params["Tags"]
        return response

    def update_primary_region(self, call: Call) -> None:
        with self.records.transaction():
            family = self._find_primary(call)["MultiRegionConfiguration"]
            key = self.find_new_primary(call)
            require_enabled(key)

            # The two keys change places.
            demoted = family["PrimaryKey"]
            promoted: RelatedKey = {"Arn": key["Arn"], "Region": call.params["PrimaryRegion"]}
            position = family["ReplicaKeys"].index(promoted)
            family["ReplicaKeys"][position] = demoted
            family["PrimaryKey"] = promoted
            self.save(key | {"MultiRegionConfiguration": family})

        for related in (promoted, demoted):
            call.findings.expect(primary_update(related["Arn"]), PROPAGATION_SECONDS)

    def find_new_primary(self, call: Call) -> KmsKey:
        """Return the replica that UpdatePrimaryRegion promotes.

        Raises:
            AwsError: ``ValidationException`` if the region has no replica; others unless the call's key is an enabled
                primary key.
        """
        key = self._find_primary(call)
        for replica in replicas(key):
            if replica["Region"] == call.params["PrimaryRegion"]:
                return self.load(replica["Arn"])
        raise invalid_input(f"{key['KeyId']} does not have a replica key in the specified Region.")


def primary_fields(primary: RelatedKey, replica_keys: list[RelatedKey], origin: str) -> Replication:
    """Return the fields that make a new key of this origin a multi-Region primary key."""
    family: KeyFamily = {"MultiRegionKeyType": "PRIMARY", "PrimaryKey": primary, "ReplicaKeys": replica_keys}
    fields: Replication = {"MultiRegion": True, "MultiRegionConfiguration": family}
    if origin != IMPORTED:
        fields["_origin"] = primary["Arn"]
    return fields


def _new_replica(call: Call, primary: KmsKey, arn: str) -> KmsKey:
    """Return a copy of a primary key, with new values in the fields that replicas do not share."""
    policy = requested_policy(call)
    tags = merge_tags({}, call.params)

    replica: KmsKey = {
        **primary,
        "Arn": arn,
        "CreationDate": call.now,
        "Description": call.params.get("Description") or "",
        "_policy": policy,
        "_policy_form": POLICY_FORMAT,
        "_tags": tags,
        "_aliases": [],
        "_imports": {},
    }
    replica.pop("_shared_with", None)
    return replica


def _partition(arn: str) -> str:
    return arn.split(":")[1]
