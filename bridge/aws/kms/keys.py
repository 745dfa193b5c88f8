"""Keys: created, described, tagged, enabled, disabled and deleted.

Multi-Region keys are a primary key and its replicas in other regions, which open each other's ciphertexts.
"""

from __future__ import annotations

import json
import secrets
import uuid
from collections.abc import Mapping
from datetime import datetime
from functools import partialmethod
from typing import Any

from bridge.aws.additions import PROPAGATION_SECONDS
from bridge.aws.errors import AwsError
from bridge.aws.kms.custom_key_stores import Stores
from bridge.aws.kms.key_policies import new_policy
from bridge.aws.kms.key_records import DAY, IMPORTED, INNER, PENDING_DELETION, is_replica, replicas, without
from bridge.aws.kms.quotas import rely_on_replica
from bridge.aws.kms.key_lookup import (
    ALIAS,
    EXTERNAL,
    GRANT,
    KEY,
    backing_key,
    invalid,
    require_enabled,
    require_material,
    resources_of,
    used,
    wrong_state,
)
from bridge.aws.kms.key_specs import LISTS, asked, spec_of
from bridge.aws.pagination import kms_marker, kms_page, kms_page_bounds
from bridge.aws.policies import POLICY_FORMAT
from bridge.aws.records import Place, Record
from bridge.aws.service_interface import EVENT, Call
from bridge.aws.service_models import is_region, service_model
from bridge.engine import HsmError

_WINDOW = range(7, 31)
_USUAL_WINDOW = 30
_MOST_TAGS = 50
_OWN, _SHARED = "SELF", "OTHER_ACCOUNTS_VIA_RAM"


def asked_tags(given: Mapping[str, Any]) -> dict[str, str]:
    """Return the tags that a request gives."""
    return {tag["TagKey"]: tag["TagValue"] for tag in given.get("Tags") or ()}


def with_tags(known: dict[str, str], given: Mapping[str, Any]) -> dict[str, str]:
    """Return a key's tags with those of a request; raise ``TagException`` for doubles, AWS's own, or too many."""
    tags = asked_tags(given)
    if any(name.lower().startswith("aws:") for name in tags):
        raise AwsError("TagException", "Tags beginning with aws: are reserved")
    if len(tags) < len(given.get("Tags") or ()):
        raise AwsError("TagException", "Duplicate tag keys")
    if len(together := known | tags) > _MOST_TAGS:
        raise AwsError("TagException", "Too many tags")
    return together


class KmsKeys(Stores):
    """The operations on keys."""

    def create_key(self, call: Call) -> Record:
        given, place = call.params, call.place
        kind = asked(given)
        name, usage, origin = kind["KeySpec"], kind["KeyUsage"], kind["Origin"]
        multi = bool(given.get("MultiRegion"))
        if multi and "CustomKeyStoreId" in given:
            raise AwsError("UnsupportedOperationException", "Custom key stores have no multi-Region keys.")
        if (origin in ("AWS_KMS", IMPORTED)) is ("CustomKeyStoreId" in given):
            raise invalid("Keys in custom key stores have a CustomKeyStoreId, and the Origin of their store's type.")
        if "XksKeyId" in given and origin != EXTERNAL:
            raise invalid(f"XksKeyId goes with the Origin {EXTERNAL}, and with no other.")
        spec = spec_of(name, usage, origin)
        policy, tags = new_policy(call), with_tags({}, given)
        identifier = f"mrk-{uuid.uuid4().hex}" if multi else str(uuid.uuid4())
        arn = place.arn("kms", f"key/{identifier}")
        here = {"Arn": arn, "Region": place.region}
        related = {"MultiRegionKeyType": "PRIMARY", "PrimaryKey": here, "ReplicaKeys": []}
        material = "" if origin == IMPORTED else secrets.token_hex(32)
        key = {
            "AWSAccountId": place.account,
            "KeyId": identifier,
            "Arn": arn,
            "CreationDate": call.now,
            "Description": given.get("Description") or "",
            "KeyState": "Enabled",
            "KeyManager": "CUSTOMER",
            **kind,
            "CustomerMasterKeySpec": name,
            LISTS[usage]: list(spec.algorithms[usage]),
            "MultiRegion": multi,
            **({"MultiRegionConfiguration": related} if multi else {}),
            **({"_origin": arn} if multi and material else {}),
            **self.store_of_new_key(call, name),
            "_materials": [{"id": material, "date": call.now, **({INNER: True} if origin == EXTERNAL else {})}],
            "_policy": policy,
            "_policy_form": POLICY_FORMAT,
            "_tags": tags,
            "_aliases": [],
        }
        if material:
            self.in_hsm(key, lambda backing: backing.generate(spec, usage, backing_key(key)))
        self.save(key)
        return used(key, {"KeyMetadata": self.described(self.current(key))})

    def describe_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        for state in ("creating", "updating"):
            call.additions.ready_times.pop(f"{key['Arn']} is {state}", None)
        return {"KeyMetadata": self.described(key), EVENT: {"resources": resources_of(key)}}

    def get_key_last_usage(self, call: Call) -> Record:
        """See GetKeyLastUsage; the log of calls tells it, as far as that goes back."""
        key = self.find(call, call.params["KeyId"])
        uses = service_model("kms").shape_for("KeyLastUsageTrackingOperation").metadata["enum"]
        last: Record = {}
        date = begun = key["CreationDate"]
        for event in self.trail.events(key["Arn"]):
            date = max(begun, datetime.fromisoformat(event["eventTime"]).timestamp())
            named = key["Arn"] in (each["ARN"] for each in event.get("resources", ()))
            if named and event["eventName"] in uses and not last:
                last = {"Operation": event["eventName"], "Timestamp": date}
                last |= {"CloudTrailEventId": event["eventID"], "KmsRequestId": event["requestID"]}
        return {"KeyId": key["KeyId"], "KeyLastUsage": last, "TrackingStartDate": date, "KeyCreationDate": begun}

    def list_keys(self, call: Call) -> Record:
        """See ListKeys; the account's own keys have pages by their identifiers, then shared ones by their ARNs."""
        given, (account, region), (last, enough) = call.params, call.place, kms_page_bounds(call.params)
        owners, by_arn = given.get("ResourceOwners", [_OWN]), last.startswith("arn:")
        if last and (_SHARED if by_arn else _OWN) not in owners:
            raise AwsError("InvalidMarkerException", "")
        others = self.records.scan(KEY) if _SHARED in owners else ()
        shared = [key for at, _, key in others if at.region == region and account in key.get("_shared_with", ())]
        own = _OWN in owners and not by_arn
        found = self.records.page(KEY, call.place, last, enough) if own else shared
        names = [{"KeyId": key["KeyId"], "KeyArn": key["Arn"]} for key in found]
        page = kms_page("Keys", names, given, "KeyId" if own else "KeyArn")
        return {"NextMarker": kms_marker("arn:")} | page | {"Truncated": True} if own and shared else page

    def update_key_description(self, call: Call) -> None:
        with self.changing(call) as key:
            key["Description"] = call.params["Description"]

    def tag_resource(self, call: Call) -> None:
        with self.changing(call) as key:
            key["_tags"] = with_tags(key["_tags"], call.params)

    def untag_resource(self, call: Call) -> None:
        with self.changing(call) as key:
            for name in call.params["TagKeys"]:
                key["_tags"].pop(name, None)

    def list_resource_tags(self, call: Call) -> Record:
        tags = self.find(call, call.params["KeyId"])["_tags"]
        listed = [{"TagKey": name, "TagValue": value} for name, value in tags.items()]
        return kms_page("Tags", listed, call.params, "TagKey", 50)

    def _switch(self, state: str, call: Call) -> None:
        with self.changing(call) as key:
            require_material(key)
            rely_on_replica(call, key)
            key["KeyState"] = state

    enable_key = partialmethod(_switch, "Enabled")
    disable_key = partialmethod(_switch, "Disabled")

    def schedule_key_deletion(self, call: Call) -> Record:
        days = call.params.get("PendingWindowInDays") or _USUAL_WINDOW
        if days not in _WINDOW:
            raise invalid(f"PendingWindowInDays must be between {_WINDOW[0]} and {_WINDOW[-1]}")
        planned: Record = {"KeyState": "PendingDeletion", "DeletionDate": call.now + days * DAY}
        with self.changing(call) as key:
            rely_on_replica(call, key)
            if replicas(key):
                planned = {"KeyState": "PendingReplicaDeletion"}
                key["PendingDeletionWindowInDays"] = days
            key |= planned
        return {"KeyId": key["Arn"], "PendingWindowInDays": days, **planned}

    def cancel_key_deletion(self, call: Call) -> Record:
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            if key["KeyState"] not in PENDING_DELETION:
                raise AwsError("KMSInvalidStateException", f"{key['Arn']} is not pending deletion.")
            for member in ("DeletionDate", "PendingDeletionWindowInDays"):
                key.pop(member, None)
            key["KeyState"] = "Disabled"
            self.save(key)
        return {"KeyId": key["Arn"]}

    def _primary(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        if not key["MultiRegion"]:
            raise AwsError("UnsupportedOperationException", f"{key['Arn']} is not a multi-region key.")
        if is_replica(key) and call.operation == "UpdatePrimaryRegion":
            raise wrong_state(f"{key['Arn']} is not a multi-Region primary key.")
        if is_replica(key):
            raise AwsError("UnsupportedOperationException", f"{key['Arn']} is not a multi-region primary key.")
        require_enabled(key)
        rely_on_replica(call, key)
        return key

    def replicate_key(self, call: Call) -> Record:
        """See ReplicateKey; the new key is there at once, though the answer calls it ``Creating``."""
        given, there = call.params, call.place._replace(region=call.params["ReplicaRegion"])
        with self.records.transaction():
            key = self._primary(call)
            name, arn = key["KeyId"], there.arn("kms", f"key/{key['KeyId']}")
            if not is_region(there.region) or arn.split(":")[1] != key["Arn"].split(":")[1]:
                raise AwsError("UnsupportedOperationException", f"{key['Arn']} cannot be replicated to {there.region}.")
            if self.records.get(KEY, there, name):
                message = "You can create only one replica of each primary key in each AWS Region."
                raise AwsError("AlreadyExistsException", message)
            policy, tags = new_policy(call._replace(place=there)), with_tags({}, given)
            own = {"Arn": arn, "CreationDate": call.now, "Description": given.get("Description") or ""}
            own |= {"_policy": policy, "_policy_form": POLICY_FORMAT, "_tags": tags, "_aliases": [], "_imports": {}}
            self.records.put(KEY, there, name, without(key, "_shared_with") | own)
            key["MultiRegionConfiguration"]["ReplicaKeys"].append({"Arn": arn, "Region": there.region})
            self.save(key)
            replica = self.current(key | own)
        call.additions.ready_times[f"{arn} is creating"] = call.now + PROPAGATION_SECONDS
        self.trail.record_service_event(self.source, there, "CreateKey", used(replica, {})[EVENT])
        return {
            "ReplicaKeyMetadata": without(self.described(replica | {"KeyState": "Creating"}), "CurrentKeyMaterialId"),
            "ReplicaPolicy": replica["_policy"],
            **({"ReplicaTags": given["Tags"]} if tags else {}),
        }

    def update_primary_region(self, call: Call) -> None:
        with self.records.transaction():
            before, new = self._primary(call)["MultiRegionConfiguration"], self.new_primary(call)
            require_enabled(new)
            here = {"Arn": new["Arn"], "Region": call.params["PrimaryRegion"]}
            others = [before["PrimaryKey"] if each == here else each for each in before["ReplicaKeys"]]
            now = {"MultiRegionKeyType": "PRIMARY", "PrimaryKey": here, "ReplicaKeys": others}
            self.save(new | {"MultiRegionConfiguration": now})
        for each in (here, before["PrimaryKey"]):
            call.additions.ready_times[f"{each['Arn']} is updating"] = call.now + PROPAGATION_SECONDS

    def new_primary(self, call: Call) -> Record:
        """Return the replica that a call makes the primary key."""
        key, region = self._primary(call), call.params["PrimaryRegion"]
        for each in replicas(key):
            if each["Region"] == region:
                return self.current(each)
        raise invalid(f"{key['KeyId']} does not have a replica key in the specified Region.")

    def delete(self, place: Place, key: Record) -> None:
        """Delete a key whose waiting period is over, then the keys in the HSM, as far as that can be reached."""
        event = used(key, {})[EVENT]
        # What multi-Region keys have in common is deleted with the last of them, the primary key.
        materials = [each["id"] for each in key["_materials"] if not (is_replica(key) and "_origin" in key)]
        if "_next" in key:  # imported for a rotation that never came
            materials.append(key["_next"])
        outcomes = [{"backingKeyId": each, "deletionStatus": self._destroyed(key, each)} for each in materials]
        with self.records.transaction():
            for alias in key["_aliases"]:
                self.records.delete(ALIAS, place, alias)
            for name, grant in self.records.all(GRANT, place).items():
                if grant["KeyId"] == key["Arn"]:
                    self.records.delete(GRANT, place, name)
            self.records.delete(KEY, place, key["KeyId"])
            if is_replica(key):
                self._without(self.current(key | key["MultiRegionConfiguration"]["PrimaryKey"]), key)
        if "CloudHsmClusterId" in key:
            keys = json.dumps([{"backingKeyId": each} for each in materials])
            event["additionalEventData"] |= {"backingKeys": keys, "backingKeysDeletionStatus": json.dumps(outcomes)}
        self.trail.record_service_event(
            self.source, place, "DeleteKey", {"responseElements": {"keyId": key["Arn"]}, **event}
        )

    def _without(self, primary: Record, replica: Record) -> None:
        """Write a primary key that has lost a replica; after the last one, it can be deleted too."""
        related = primary["MultiRegionConfiguration"]
        related["ReplicaKeys"] = [each for each in related["ReplicaKeys"] if each["Arn"] != replica["Arn"]]
        if not related["ReplicaKeys"] and (days := primary.pop("PendingDeletionWindowInDays", None)):
            primary |= {"KeyState": "PendingDeletion", "DeletionDate": replica["DeletionDate"] + days * DAY}
        self.save(primary)

    def _destroyed(self, key: Record, material: str) -> str:
        try:
            self.backing(key).destroy(backing_key(key, material))
        except (AwsError, HsmError):
            return "FAILURE"
        return "SUCCESS"
