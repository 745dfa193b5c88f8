"""Create, describe, list, enable and disable keys."""

from __future__ import annotations

import secrets
import uuid
from datetime import datetime
from functools import partialmethod

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import service_model
from bridge.aws.core.pagination import kms_marker, kms_page, kms_page_bounds
from bridge.aws.core.records import Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.iam.policies import POLICY_FORMAT
from bridge.aws.kms.custom_key_stores import KeyStores
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.key_policies import requested_policy
from bridge.aws.kms.key_records import (
    EXTERNAL,
    IMPORTED,
    INNER,
    KEY,
    backing_key,
    event_resources,
    with_event,
)
from bridge.aws.kms.key_specs import ALGORITHM_FIELDS, parse_key_type, validate_spec
from bridge.aws.kms.key_state_checks import check_replica_ready, require_material
from bridge.aws.kms.tags import merge_tags

_OWN = "SELF"
_SHARED = "OTHER_ACCOUNTS_VIA_RAM"


class KmsKeys(KeyStores):
    """The operations on keys."""

    def create_key(self, call: Call) -> Record:
        params = call.params
        place = call.place
        kind = parse_key_type(params)
        name = kind["KeySpec"]
        usage = kind["KeyUsage"]
        origin = kind["Origin"]
        multi = bool(params.get("MultiRegion"))
        if multi and "CustomKeyStoreId" in params:
            raise unsupported("Custom key stores do not support multi-Region keys.")
        if (origin in ("AWS_KMS", IMPORTED)) is ("CustomKeyStoreId" in params):
            raise invalid_input("A key in a custom key store needs a CustomKeyStoreId and the matching Origin.")
        if "XksKeyId" in params and origin != EXTERNAL:
            raise invalid_input(f"XksKeyId requires the Origin {EXTERNAL}.")
        spec = validate_spec(name, usage, origin)
        policy = requested_policy(call)
        tags = merge_tags({}, params)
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
        metadata = self.key_metadata(key)
        call.additions.forget(f"{key['Arn']} is creating", f"{key['Arn']} is updating")
        if "CustomKeyStoreId" in key and metadata["KeyState"] == "Enabled":
            # Until its store is connected, a key is Unavailable.
            call.additions.forget(key["CustomKeyStoreId"])
        return {"KeyMetadata": metadata, EVENT: {"resources": event_resources(key)}}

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
        params = call.params
        account, region = call.place
        last, enough = kms_page_bounds(call.params)
        owners = params.get("ResourceOwners", [_OWN])
        by_arn = last.startswith("arn:")
        if last and (_SHARED if by_arn else _OWN) not in owners:
            raise AwsError("InvalidMarkerException", "")
        others = self.records.scan(KEY) if _SHARED in owners else ()
        shared = [key for at, _, key in others if at.region == region and account in key.get("_shared_with", ())]
        own = _OWN in owners and not by_arn
        found = self.records.page(KEY, call.place, last, enough) if own else shared
        names = [{"KeyId": key["KeyId"], "KeyArn": key["Arn"]} for key in found]
        page = kms_page("Keys", names, params, "KeyId" if own else "KeyArn")
        if own and shared:
            return {"NextMarker": kms_marker("arn:")} | page | {"Truncated": True}
        return page

    def update_key_description(self, call: Call) -> None:
        with self.modify_key(call) as key:
            key["Description"] = call.params["Description"]

    def _set_state(self, state: str, call: Call) -> None:
        with self.modify_key(call) as key:
            require_material(key)
            check_replica_ready(call, key)
            key["KeyState"] = state

    enable_key = partialmethod(_set_state, "Enabled")
    disable_key = partialmethod(_set_state, "Disabled")
