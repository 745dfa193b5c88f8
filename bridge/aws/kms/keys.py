"""Create, describe, list, enable and disable keys."""

from __future__ import annotations

import secrets
import uuid
from collections.abc import Iterable

from bridge.aws.cloudtrail import time_of
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import service_model
from bridge.aws.core.pagination import kms_marker, kms_page, kms_page_bounds
from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import EVENT, Call
from bridge.aws.iam.policies import POLICY_FORMAT
from bridge.aws.kms.custom_key_stores import KeyStores
from bridge.aws.kms.errors import invalid_input
from bridge.aws.kms.key_policies import requested_policy
from bridge.aws.kms.key_records import backing_key, event_resources, with_event
from bridge.aws.kms.key_specs import parse_key_type, validate_spec
from bridge.aws.kms.key_state_checks import (
    check_replica_ready,
    primary_update,
    replica_creation,
    require_material,
    rotation_on_demand,
)
from bridge.aws.kms.model import EXTERNAL, IMPORTED, KEY, KeyState, KmsKey, Lifecycle, Material, Replication
from bridge.aws.kms.multi_region import primary_fields
from bridge.aws.kms.tags import merge_tags

_OWN = "SELF"
_SHARED = "OTHER_ACCOUNTS_VIA_RAM"
_ARN_PREFIX = "arn:"


class KmsKeys(KeyStores):
    """The operations on keys."""

    def create_key(self, call: Call) -> Record:
        params = call.params
        kind = parse_key_type(params)
        spec = validate_spec(kind["KeySpec"], kind["KeyUsage"], kind["Origin"], pairs_in_clusters=self.asymmetric)
        _require_fitting_origin(call, kind["Origin"])
        policy = requested_policy(call)
        tags = merge_tags({}, params)
        store_link = self.store_fields_for_key(call, kind["KeySpec"])

        if params.get("MultiRegion"):
            identifier = f"mrk-{uuid.uuid4().hex}"
        else:
            identifier = str(uuid.uuid4())
        arn = call.place.arn("kms", f"key/{identifier}")

        key: KmsKey = {
            "AWSAccountId": call.place.account,
            "KeyId": identifier,
            "Arn": arn,
            "CreationDate": call.now,
            "Description": params.get("Description") or "",
            "KeyState": "Enabled",
            "KeyManager": "CUSTOMER",
            **kind,
            "CustomerMasterKeySpec": kind["KeySpec"],
            **spec.algorithms_for(kind["KeyUsage"]),
            **_replication(call, arn, kind["Origin"]),
            **store_link,
            "_materials": [_first_material(kind["Origin"], call.now)],
            "_policy": policy,
            "_policy_form": POLICY_FORMAT,
            "_tags": tags,
            "_aliases": [],
            **Lifecycle(),  # empty: mypy needs a source for each optional field
        }

        if key["Origin"] != IMPORTED:
            self.run_in_hsm(key, lambda backing: backing.generate(spec, key["KeyUsage"], backing_key(key)))
        self.save(key)

        saved = self.reload(key)  # with its derived fields
        return with_event(key, {"KeyMetadata": self.key_metadata(saved)})

    def describe_key(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"], alias=True)
        metadata = self.key_metadata(key)

        call.findings.forget(replica_creation(key["Arn"]), primary_update(key["Arn"]), rotation_on_demand(key["Arn"]))
        if "CustomKeyStoreId" in key and metadata["KeyState"] == "Enabled":
            # Until its store is connected, a key is Unavailable.
            call.findings.forget(key["CustomKeyStoreId"])

        return {"KeyMetadata": metadata, EVENT: {"resources": event_resources(key)}}

    def get_key_last_usage(self, call: Call) -> Record:
        """The result comes from the CloudTrail log, as far as that goes back."""
        key = self.find(call, call.params["KeyId"])
        uses = service_model("kms").shape_for("KeyLastUsageTrackingOperation").metadata["enum"]
        created = key["CreationDate"]

        last_usage: Record = {}
        date = created  # in the end, that of the oldest event
        for event in self.trail.events(key["Arn"]):
            date = max(created, time_of(event))
            names_key = any(resource["ARN"] == key["Arn"] for resource in event.get("resources", ()))
            if names_key and event["eventName"] in uses and not last_usage:
                last_usage = {
                    "Operation": event["eventName"],
                    "Timestamp": date,
                    "CloudTrailEventId": event["eventID"],
                    "KmsRequestId": event["requestID"],
                }

        return {
            "KeyId": key["KeyId"],
            "KeyLastUsage": last_usage,
            "TrackingStartDate": date,
            "KeyCreationDate": created,
        }

    def list_keys(self, call: Call) -> Record:
        """The account's own keys come first, paged by ID. Shared keys follow, paged by ARN."""
        owners = call.params.get("ResourceOwners", [_OWN])
        last, fetch_count = kms_page_bounds(call.params)
        owner_of_last = _SHARED if last.startswith(_ARN_PREFIX) else _OWN
        if last and owner_of_last not in owners:
            raise AwsError("InvalidMarkerException", "")

        shared = []
        if _SHARED in owners:
            shared = self._keys_shared_with(call.place)
        if _OWN not in owners or owner_of_last == _SHARED:
            return _key_page(call, shared, by="KeyArn")

        own = self.records.page(KEY, call.place, last, fetch_count)
        page = _key_page(call, own, by="KeyId")
        if shared:
            # The last page of own keys has no marker: it gets the one at which the shared keys start.
            return {"NextMarker": kms_marker(_ARN_PREFIX), **page, "Truncated": True}
        return page

    def _keys_shared_with(self, here: Place) -> list[KmsKey]:
        in_region = (key for place, _, key in self.records.scan(KEY) if place.region == here.region)
        return [key for key in in_region if here.account in key.get("_shared_with", ())]

    def update_key_description(self, call: Call) -> None:
        with self.modify_key(call) as key:
            key["Description"] = call.params["Description"]

    def enable_key(self, call: Call) -> None:
        self._set_state(call, "Enabled")

    def disable_key(self, call: Call) -> None:
        self._set_state(call, "Disabled")

    def _set_state(self, call: Call, state: KeyState) -> None:
        with self.modify_key(call) as key:
            require_material(key)
            check_replica_ready(call, key)
            key["KeyState"] = state


def _require_fitting_origin(call: Call, origin: str) -> None:
    """Check that the origin of a new key agrees with the request's parameters for key stores."""
    params = call.params
    has_store = "CustomKeyStoreId" in params
    needs_store = origin not in ("AWS_KMS", IMPORTED)

    if "XksKeyId" in params and origin != EXTERNAL:
        raise invalid_input(f"If you specify an XksKeyId, the value of Origin must be {EXTERNAL}")
    if "XksKeyId" not in params and origin == EXTERNAL:
        raise invalid_input("An XksKeyId is required to create a KMS key in an external key store.")
    if needs_store and not has_store:
        raise invalid_input("Please specify Custom Key Store ID")
    if has_store and not needs_store:
        raise invalid_input(
            f"If you specify a CustomKeyStoreId, the value of Origin must be AWS_CLOUDHSM or {EXTERNAL}"
        )
    if has_store and params.get("MultiRegion"):
        raise invalid_input(f"Multi-Region keys are not supported in custom key stores. ORIGIN is {origin}")


def _replication(call: Call, arn: str, origin: str) -> Replication:
    if not call.params.get("MultiRegion"):
        return {"MultiRegion": False}
    return primary_fields({"Arn": arn, "Region": call.place.region}, [], origin)


def _first_material(origin: str, now: float) -> Material:
    if origin == IMPORTED:
        return {"id": "", "date": now}

    material: Material = {"id": secrets.token_hex(32), "date": now}
    if origin == EXTERNAL:
        material["inner"] = True
    return material


def _key_page(call: Call, keys: Iterable[KmsKey], by: str) -> Record:
    names = [{"KeyId": key["KeyId"], "KeyArn": key["Arn"]} for key in keys]
    return kms_page("Keys", names, call.params, by)
