"""What follows from the record of a KMS key: its materials, its replicas, and its derived fields."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import EVENT
from bridge.aws.kms.key_specs import SYMMETRIC, BackingKey
from bridge.aws.kms.model import EXTERNAL, Expiration, KmsKey, MaterialImport, MultiRegionRole, RelatedKey

DAY = 24 * 60 * 60.0


def import_info(key: KmsKey) -> dict[str, MaterialImport]:
    """Return a new dict of a key's imports, by material ID. The imports in it are not copied."""
    if "_imports" in key:
        return dict(key["_imports"])

    # Before version 0.2.0, a key had one material, and its expiration was stored only in the key itself.
    if expiration := _expiration_of(key):
        return {key["_materials"][0]["id"]: expiration}
    return {}


def is_present(imports: Mapping[str, MaterialImport], material: str) -> bool:
    """Return whether a material was imported, and has not been deleted since."""
    return material in imports and "ExpirationModel" in imports[material]


def _expiration_of(record: Expiration) -> MaterialImport:
    expiration: MaterialImport = {}
    if "ExpirationModel" in record:
        expiration["ExpirationModel"] = record["ExpirationModel"]
    if "ValidTo" in record:
        expiration["ValidTo"] = record["ValidTo"]
    return expiration


def clear_expiration(record: Expiration) -> None:
    """Remove the expiration from a key or an import, which marks its material as missing."""
    record.pop("ExpirationModel", None)
    record.pop("ValidTo", None)


def without(record: Mapping[str, object], *names: str) -> Record:
    """Return a copy without the named fields."""
    return {name: value for name, value in record.items() if name not in names}


def multi_region_role(key: KmsKey) -> MultiRegionRole | None:
    """Return whether a key is a primary key or a replica; None for a single-Region key."""
    if "MultiRegionConfiguration" not in key:
        return None
    return key["MultiRegionConfiguration"]["MultiRegionKeyType"]


def is_replica(key: KmsKey) -> bool:
    """Return whether a key is a multi-Region replica."""
    return multi_region_role(key) == "REPLICA"


def replicas(key: KmsKey) -> list[RelatedKey]:
    """Return the replicas of a primary key. Other keys have none."""
    if multi_region_role(key) != "PRIMARY":
        return []
    return list(key["MultiRegionConfiguration"]["ReplicaKeys"])


def sync_replica(replica: KmsKey, primary: KmsKey) -> KmsKey:
    """Return a replica with the shared fields of its primary key."""
    synced = replica.copy()
    synced.pop("_next", None)
    synced.pop("_rotation", None)
    synced.pop("MultiRegionConfiguration", None)

    synced["_materials"] = primary["_materials"]
    if "_next" in primary:
        synced["_next"] = primary["_next"]
    if "_rotation" in primary:
        synced["_rotation"] = primary["_rotation"]
    synced["MultiRegionConfiguration"] = primary["MultiRegionConfiguration"] | {"MultiRegionKeyType": "REPLICA"}

    # The description of imported material is shared, but the material is not.
    imports = import_info(replica)
    for material, original in import_info(primary).items():
        if "KeyMaterialDescription" in original:
            own = imports.get(material, MaterialImport())
            imports[material] = own | {"KeyMaterialDescription": original["KeyMaterialDescription"]}
    synced["_imports"] = imports
    return synced


def derive_fields(key: KmsKey) -> KmsKey:
    """Return a key with the fields that follow from its materials, and the time of its next scheduled change."""
    imports = import_info(key)
    derived = key | {"_imports": imports, "_due": _due_time(key, imports)}

    current = key["_materials"][-1]["id"]
    if current and key["KeySpec"] == SYMMETRIC and "CustomKeyStoreId" not in key:
        derived["CurrentKeyMaterialId"] = current

    clear_expiration(derived)
    if not all(is_present(imports, material["id"]) for material in key["_materials"]):
        return derived

    needed = [imports[material["id"]] for material in key["_materials"]]
    first_to_expire = min(needed, key=lambda each: each.get("ValidTo", math.inf))
    expiration: Expiration = _expiration_of(first_to_expire)
    return {**derived, **expiration}


def _due_time(key: KmsKey, imports: Mapping[str, MaterialImport]) -> float | None:
    if key["KeyState"] == "PendingDeletion":
        return key["DeletionDate"]

    if "_rotation" in key:  # a disabled key is rotated when it is enabled again
        if key["KeyState"] == "Enabled" and not is_replica(key):
            return key["_rotation"]["next"]
        return None

    return min((each["ValidTo"] for each in imports.values() if "ValidTo" in each), default=None)


def place_of(key: KmsKey) -> Place:
    """Return the account and region of a key."""
    return place_of_arn(key["Arn"])


def place_of_arn(arn: str) -> Place:
    """Return the account and region in a valid ARN."""
    _, _, _, region, account, _ = arn.split(":", 5)
    return Place(account, region)


def backing_key(key: KmsKey, material: str = "") -> BackingKey:
    """Return the HSM key for a material of a KMS key, by default the newest."""
    return BackingKey(origin_arn(key), material or key["_materials"][-1]["id"])


def origin_arn(key: KmsKey) -> str:
    """Return the ARN for which the HSM keys were generated. Related multi-Region keys share it."""
    return key.get("_origin", key["Arn"])


def with_event(key: KmsKey, result: Mapping[str, Any], material: str = "") -> Record:
    """Add a key's fields for the CloudTrail event to a response. The material is by default the newest."""
    identifier = material or key["_materials"][-1]["id"]
    details = {}
    if "CustomKeyStoreId" in key:
        details["customKeyStoreId"] = key["CustomKeyStoreId"]
        if key["Origin"] == EXTERNAL:
            details["xksKeyId"] = key["XksKeyConfiguration"]["Id"]
        else:
            details["clusterId"] = key["CloudHsmClusterId"]
            details["backingKeys"] = f'[{{"backingKeyId":"{identifier}"}}]'
    elif identifier:
        details["keyMaterialId"] = identifier

    return {**result, EVENT: {"additionalEventData": details, "resources": event_resources(key)}}


def event_resources(key: KmsKey) -> list[Record]:
    """Return a key as a resource of a CloudTrail event."""
    return [{"accountId": key["AWSAccountId"], "type": "AWS::KMS::Key", "ARN": key["Arn"]}]
