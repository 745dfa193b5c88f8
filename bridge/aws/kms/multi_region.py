"""Multi-Region keys: a primary key and its replicas in other regions, which share their key material."""

from __future__ import annotations

from bridge.aws.core.additions import PROPAGATION_SECONDS
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import is_region
from bridge.aws.core.records import Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.iam.policies import POLICY_FORMAT
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, invalid_state, unsupported
from bridge.aws.kms.key_policies import requested_policy
from bridge.aws.kms.key_records import KEY, is_replica, replicas, with_event, without
from bridge.aws.kms.key_state_checks import check_replica_ready, require_enabled
from bridge.aws.kms.tags import merge_tags


class MultiRegion(KmsBase):
    """The operations on multi-Region keys."""

    def _find_primary(self, call: Call) -> Record:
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
        params = call.params
        target = call.place._replace(region=call.params["ReplicaRegion"])
        with self.records.transaction():
            key = self._find_primary(call)
            name = key["KeyId"]
            arn = target.arn("kms", f"key/{key['KeyId']}")
            if not is_region(target.region) or arn.split(":")[1] != key["Arn"].split(":")[1]:
                raise unsupported(f"{key['Arn']} cannot be replicated to {target.region}.")
            if self.records.get(KEY, target, name):
                message = "You can create only one replica of each primary key in each AWS Region."
                raise AwsError("AlreadyExistsException", message)
            policy = requested_policy(call._replace(place=target))
            tags = merge_tags({}, params)
            own = {"Arn": arn, "CreationDate": call.now, "Description": params.get("Description") or ""}
            own |= {"_policy": policy, "_policy_form": POLICY_FORMAT, "_tags": tags, "_aliases": [], "_imports": {}}
            self.records.put(KEY, target, name, without(key, "_shared_with") | own)
            key["MultiRegionConfiguration"]["ReplicaKeys"].append({"Arn": arn, "Region": target.region})
            self.save(key)
            replica = self.reload(key | own)
        call.additions.expect(f"{arn} is creating", PROPAGATION_SECONDS)
        self.trail.record_service_event(self.source, target, "CreateKey", with_event(replica, {})[EVENT])
        metadata = without(self.key_metadata(replica | {"KeyState": "Creating"}), "CurrentKeyMaterialId")
        response = {"ReplicaKeyMetadata": metadata, "ReplicaPolicy": replica["_policy"]}
        return response | ({"ReplicaTags": params["Tags"]} if tags else {})

    def update_primary_region(self, call: Call) -> None:
        with self.records.transaction():
            before = self._find_primary(call)["MultiRegionConfiguration"]
            new = self.find_new_primary(call)
            require_enabled(new)
            here = {"Arn": new["Arn"], "Region": call.params["PrimaryRegion"]}
            others = [before["PrimaryKey"] if each == here else each for each in before["ReplicaKeys"]]
            related = {"MultiRegionKeyType": "PRIMARY", "PrimaryKey": here, "ReplicaKeys": others}
            self.save(new | {"MultiRegionConfiguration": related})
        for each in (here, before["PrimaryKey"]):
            call.additions.expect(f"{each['Arn']} is updating", PROPAGATION_SECONDS)

    def find_new_primary(self, call: Call) -> Record:
        """Return the replica that UpdatePrimaryRegion promotes."""
        key = self._find_primary(call)
        region = call.params["PrimaryRegion"]
        for each in replicas(key):
            if each["Region"] == region:
                return self.reload(each)
        raise invalid_input(f"{key['KeyId']} does not have a replica key in the specified Region.")
