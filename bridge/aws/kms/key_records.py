"""The stored record of a KMS key: its materials, its replicas, and the fields derived from them."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import EVENT
from bridge.aws.kms.key_specs import SYMMETRIC, BackingKey

DAY = 24 * 60 * 60.0
KEY, ALIAS, GRANT, STORE = "kms-key", "kms-alias", "kms-grant", "kms-store"  # kinds of records
DISCARDED = "kms-discarded"  # the kind of a key or store that a reset has removed, until KMS has cleaned up
CONNECTED = "CONNECTED"
IMPORTED = "EXTERNAL"  # the origin of a key with imported material
EXTERNAL = "EXTERNAL_KEY_STORE"  # the type of an external key store, and the origin of its keys
INNER = "inner"  # Marks a material that encrypts before the external key does. Commit 56060f1 had no such layer.

_EXPIRATION = ("ExpirationModel", "ValidTo")
_SHARED = ("_materials", "_next", "_rotation", "MultiRegionConfiguration")


def import_info(key: Record) -> dict[str, Record]:
    """Return the expiration and description of imported materials by ID. Only present ones have an ExpirationModel.

    Commit 062df20 had one material per key, and stored these fields in the key itself.
    """
    info = {name: key[name] for name in _EXPIRATION if name in key}
    return dict(key.get("_imports", {key["_materials"][0]["id"]: info} if info else {}))


def without(record: Record, *names: str) -> Record:
    """Return a record without the named fields, by default without the expiration fields."""
    return {name: value for name, value in record.items() if name not in (names or _EXPIRATION)}


def is_replica(key: Record) -> bool:
    """Return whether a key is a multi-Region replica."""
    return bool(key.get("MultiRegionConfiguration", {}).get("MultiRegionKeyType") == "REPLICA")


def replicas(key: Record) -> list[Record]:
    """Return the ID, ARN and region of each replica of a primary key."""
    known = () if is_replica(key) else key.get("MultiRegionConfiguration", {}).get("ReplicaKeys", ())
    return [{"KeyId": key["KeyId"], **each} for each in known]


def sync_replica(replica: Record, primary: Record) -> Record:
    """Return a replica with the shared fields of its primary key."""
    shared = {name: primary[name] for name in _SHARED if name in primary}
    related = primary["MultiRegionConfiguration"] | {"MultiRegionKeyType": "REPLICA"}
    info = import_info(replica)
    for name, each in import_info(primary).items():  # a material's description is shared, but not the material
        if "KeyMaterialDescription" in each:
            info[name] = info.get(name, {}) | {"KeyMaterialDescription": each["KeyMaterialDescription"]}
    return without(replica, *_SHARED) | shared | {"MultiRegionConfiguration": related, "_imports": info}


def derive_fields(key: Record) -> Record:
    """Return a key with the fields that follow from its materials, and the time of its next scheduled change."""
    info = import_info(key)
    current = key["_materials"][-1]["id"]
    key = without(key) | {"_imports": info, "_due": _due_time(key, info)}
    if current and key["KeySpec"] == SYMMETRIC and "CustomKeyStoreId" not in key:
        key["CurrentKeyMaterialId"] = current
    needed = [info.get(each["id"], {}) for each in key["_materials"]]
    if all("ExpirationModel" in each for each in needed):
        first = min(needed, key=lambda each: float(each.get("ValidTo", math.inf)))
        key |= {name: first[name] for name in _EXPIRATION if name in first}
    return key


def _due_time(key: Record, info: dict[str, Record]) -> float | None:
    if key["KeyState"] == "PendingDeletion":
        return float(key["DeletionDate"])
    if "_rotation" in key:  # a disabled key is rotated when it is enabled again
        if key["KeyState"] == "Enabled" and not is_replica(key):
            return float(key["_rotation"]["next"])
        return None
    return min((each["ValidTo"] for each in info.values() if "ValidTo" in each), default=None)


def place_of(key: Record) -> Place:
    """Return the account and region of a key."""
    _, _, _, region, account, _ = key["Arn"].split(":", 5)
    return Place(account, region)


def backing_key(key: Record, material: str = "") -> BackingKey:
    """Return the HSM key for a material of a KMS key, by default the newest."""
    return BackingKey(origin_arn(key), material or key["_materials"][-1]["id"])


def origin_arn(key: Record) -> str:
    """Return the ARN for which the HSM keys were generated. Related multi-Region keys share it."""
    return str(key.get("_origin", key["Arn"]))


def with_event(key: Record, result: Mapping[str, Any], material: str = "") -> Record:
    """Add a key's fields for the CloudTrail event to a response."""
    identifier = material or key["_materials"][-1]["id"]
    more = {"customKeyStoreId": key["CustomKeyStoreId"]} if "CustomKeyStoreId" in key else {}
    if not more and identifier:
        more["keyMaterialId"] = identifier
    if key["Origin"] == EXTERNAL:
        more["xksKeyId"] = key["XksKeyConfiguration"]["Id"]
    elif "CustomKeyStoreId" in key:
        more |= {"clusterId": key["CloudHsmClusterId"], "backingKeys": f'[{{"backingKeyId":"{identifier}"}}]'}
    return {**result, EVENT: {"additionalEventData": more, "resources": event_resources(key)}}


def event_resources(key: Record) -> list[Record]:
    """Return a key as a resource of a CloudTrail event."""
    return [{"accountId": key["AWSAccountId"], "type": "AWS::KMS::Key", "ARN": key["Arn"]}]
