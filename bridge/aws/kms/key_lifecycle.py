"""The life cycle of keys: create, describe, list, tag, enable, disable and delete."""

from __future__ import annotations

import json
import secrets
import uuid
from collections.abc import Mapping
from datetime import datetime
from functools import partialmethod
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.kms.custom_key_stores import KeyStores
from bridge.aws.kms.errors import invalid_input, invalid_state, unsupported
from bridge.aws.kms.key_policies import requested_policy
from bridge.aws.kms.key_records import (
    ALIAS,
    DAY,
    EXTERNAL,
    GRANT,
    IMPORTED,
    INNER,
    KEY,
    backing_key,
    event_resources,
    is_replica,
    replicas,
    with_event,
)
from bridge.aws.kms.key_specs import ALGORITHM_FIELDS, parse_key_type, validate_spec
from bridge.aws.kms.key_state_checks import PENDING_DELETION, check_replica_ready, require_material
from bridge.aws.kms.limits import DEFAULT_DELETION_DAYS, DELETION_DAYS, MAX_TAGS
from bridge.aws.pagination import kms_marker, kms_page, kms_page_bounds
from bridge.aws.policies import POLICY_FORMAT
from bridge.aws.resource_database import Place, Record
from bridge.aws.service_interface import EVENT, Call
from bridge.aws.service_models import service_model
from bridge.engine import HsmError

_OWN, _SHARED = "SELF", "OTHER_ACCOUNTS_VIA_RAM"


def requested_tags(params: Mapping[str, Any]) -> dict[str, str]:
    """Return the tags in a request."""
    return {tag["TagKey"]: tag["TagValue"] for tag in params.get("Tags") or ()}


def merge_tags(known: dict[str, str], params: Mapping[str, Any]) -> dict[str, str]:
    """Add a request's tags to existing ones. Reject duplicates, reserved names, and too many tags."""
    tags = requested_tags(params)
    if any(name.lower().startswith("aws:") for name in tags):
        raise AwsError("TagException", "Tags beginning with aws: are reserved")
    if len(tags) < len(params.get("Tags") or ()):
        raise AwsError("TagException", "Duplicate tag keys")
    if len(together := known | tags) > MAX_TAGS:
        raise AwsError("TagException", "Too many tags")
    return together


class KmsKeys(KeyStores):
    """The operations on keys."""

    def create_key(self, call: Call) -> Record:
        params, place = call.params, call.place
        kind = parse_key_type(params)
        name, usage, origin = kind["KeySpec"], kind["KeyUsage"], kind["Origin"]
        multi = bool(params.get("MultiRegion"))
        if multi and "CustomKeyStoreId" in params:
            raise unsupported("Custom key stores do not support multi-Region keys.")
        if (origin in ("AWS_KMS", IMPORTED)) is ("CustomKeyStoreId" in params):
            raise invalid_input("A key in a custom key store needs a CustomKeyStoreId and the matching Origin.")
        if "XksKeyId" in params and origin != EXTERNAL:
            raise invalid_input(f"XksKeyId requires the Origin {EXTERNAL}.")
        spec = validate_spec(name, usage, origin)
        policy, tags = requested_policy(call), merge_tags({}, params)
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
            "Description": params.get("Description") or "",
            "KeyState": "Enabled",
            "KeyManager": "CUSTOMER",
            **kind,
            "CustomerMasterKeySpec": name,
            ALGORITHM_FIELDS[usage]: list(spec.algorithms[usage]),
            "MultiRegion": multi,
            **({"MultiRegionConfiguration": related} if multi else {}),
            **({"_origin": arn} if multi and material else {}),
            **self.store_fields_for_key(call, name),
            "_materials": [{"id": material, "date": call.now, **({INNER: True} if origin == EXTERNAL else {})}],
            "_policy": policy,
            "_policy_form": POLICY_FORMAT,
            "_tags": tags,
            "_aliases": [],
        }
        if material:
            self.run_in_hsm(key, lambda backing: backing.generate(spec, usage, backing_key(key)))
        self.save(key)
        return with_event(key, {"KeyMetadata": self.key_metadata(self.reload(key))})

    def describe_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        for state in ("creating", "updating"):
            call.additions.ready_times.pop(f"{key['Arn']} is {state}", None)
        return {"KeyMetadata": self.key_metadata(key), EVENT: {"resources": event_resources(key)}}

    def get_key_last_usage(self, call: Call) -> Record:
        """The result comes from the CloudTrail log, as far as that goes back."""
        key = self.find(call, call.params["KeyId"])
        uses = service_model("kms").shape_for("KeyLastUsageTrackingOperation").metadata["enum"]
        last: Record = {}
        date = created = key["CreationDate"]
        for event in self.trail.events(key["Arn"]):
            date = max(created, datetime.fromisoformat(event["eventTime"]).timestamp())
            named = key["Arn"] in (each["ARN"] for each in event.get("resources", ()))
            if named and event["eventName"] in uses and not last:
                last = {"Operation": event["eventName"], "Timestamp": date}
                last |= {"CloudTrailEventId": event["eventID"], "KmsRequestId": event["requestID"]}
        return {"KeyId": key["KeyId"], "KeyLastUsage": last, "TrackingStartDate": date, "KeyCreationDate": created}

    def list_keys(self, call: Call) -> Record:
        """The account's own keys come first, paged by ID. Shared keys follow, paged by ARN."""
        params, (account, region), (last, enough) = call.params, call.place, kms_page_bounds(call.params)
        owners, by_arn = params.get("ResourceOwners", [_OWN]), last.startswith("arn:")
        if last and (_SHARED if by_arn else _OWN) not in owners:
            raise AwsError("InvalidMarkerException", "")
        others = self.records.scan(KEY) if _SHARED in owners else ()
        shared = [key for at, _, key in others if at.region == region and account in key.get("_shared_with", ())]
        own = _OWN in owners and not by_arn
        found = self.records.page(KEY, call.place, last, enough) if own else shared
        names = [{"KeyId": key["KeyId"], "KeyArn": key["Arn"]} for key in found]
        page = kms_page("Keys", names, params, "KeyId" if own else "KeyArn")
        return {"NextMarker": kms_marker("arn:")} | page | {"Truncated": True} if own and shared else page

    def update_key_description(self, call: Call) -> None:
        with self.modify_key(call) as key:
            key["Description"] = call.params["Description"]

    def tag_resource(self, call: Call) -> None:
        with self.modify_key(call) as key:
            key["_tags"] = merge_tags(key["_tags"], call.params)

    def untag_resource(self, call: Call) -> None:
        with self.modify_key(call) as key:
            for name in call.params["TagKeys"]:
                key["_tags"].pop(name, None)

    def list_resource_tags(self, call: Call) -> Record:
        tags = self.find(call, call.params["KeyId"])["_tags"]
        listed = [{"TagKey": name, "TagValue": value} for name, value in tags.items()]
        return kms_page("Tags", listed, call.params, "TagKey", 50)

    def _set_state(self, state: str, call: Call) -> None:
        with self.modify_key(call) as key:
            require_material(key)
            check_replica_ready(call, key)
            key["KeyState"] = state

    enable_key = partialmethod(_set_state, "Enabled")
    disable_key = partialmethod(_set_state, "Disabled")

    def schedule_key_deletion(self, call: Call) -> Record:
        days = call.params.get("PendingWindowInDays") or DEFAULT_DELETION_DAYS
        if days not in DELETION_DAYS:
            raise invalid_input(f"PendingWindowInDays must be between {DELETION_DAYS[0]} and {DELETION_DAYS[-1]}")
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
        # Material that multi-Region keys share is deleted with the last of them, the primary key.
        materials = [each["id"] for each in key["_materials"] if not (is_replica(key) and "_origin" in key)]
        if "_next" in key:  # imported for a rotation that never came
            materials.append(key["_next"])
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
