"""The key materials of a KMS key: which of them its owner has imported, and what keys in several regions share."""

from __future__ import annotations

import math

from bridge.aws.kms.key_specs import SYMMETRIC
from bridge.aws.records import Record

DAY = 24 * 60 * 60.0

IMPORTED = "EXTERNAL"
"""The origin of a key whose material its owner imports."""

INNER = "inner"
"""Marks a material with which KMS encrypts before an external key does. Commit 56060f1 left it all to the proxy."""

PENDING_DELETION = {"PendingDeletion": "pending deletion", "PendingReplicaDeletion": "pending replica deletion"}
"""States of keys that will be deleted, as refusals name them. A primary key waits until its replicas are deleted."""

_EXPIRATION = ("ExpirationModel", "ValidTo")
_SHARED = ("_materials", "_next", "_rotation", "MultiRegionConfiguration")


def imports(key: Record) -> dict[str, Record]:
    """Return what is noted of imported materials, by their identifiers.

    Each that is there has an ExpirationModel. Commit 062df20, with one material a key, noted that only with the key.
    """
    noted = {name: key[name] for name in _EXPIRATION if name in key}
    return dict(key.get("_imports", {key["_materials"][0]["id"]: noted} if noted else {}))


def without(record: Record, *names: str) -> Record:
    """Return a record without some members, usually those that an imported material has while it is there."""
    return {name: value for name, value in record.items() if name not in (names or _EXPIRATION)}


def is_replica(key: Record) -> bool:
    """Tell whether a key shares what its primary key decides."""
    return bool(key.get("MultiRegionConfiguration", {}).get("MultiRegionKeyType") == "REPLICA")


def replicas(key: Record) -> list[Record]:
    """Return the names of the replicas that a primary key has."""
    known = () if is_replica(key) else key.get("MultiRegionConfiguration", {}).get("ReplicaKeys", ())
    return [{"KeyId": key["KeyId"], **each} for each in known]


def synchronized(replica: Record, primary: Record) -> Record:
    """Return a replica with what it has in common with its primary key."""
    shared = {name: primary[name] for name in _SHARED if name in primary}
    related = primary["MultiRegionConfiguration"] | {"MultiRegionKeyType": "REPLICA"}
    noted = imports(replica)
    for name, each in imports(primary).items():  # a material's description is shared, but not the material
        if "KeyMaterialDescription" in each:
            noted[name] = noted.get(name, {}) | {"KeyMaterialDescription": each["KeyMaterialDescription"]}
    return without(replica, *_SHARED) | shared | {"MultiRegionConfiguration": related, "_imports": noted}


def written(key: Record) -> Record:
    """Return a key with what follows from its materials, and when it changes by itself."""
    noted, current = imports(key), key["_materials"][-1]["id"]
    key = without(key) | {"_imports": noted, "_due": _due(key, noted)}
    if current and key["KeySpec"] == SYMMETRIC and "CustomKeyStoreId" not in key:
        key["CurrentKeyMaterialId"] = current
    needed = [noted.get(each["id"], {}) for each in key["_materials"]]
    if all("ExpirationModel" in each for each in needed):
        first = min(needed, key=lambda each: float(each.get("ValidTo", math.inf)))
        key |= {name: first[name] for name in _EXPIRATION if name in first}
    return key


def _due(key: Record, noted: dict[str, Record]) -> float | None:
    if key["KeyState"] == "PendingDeletion":
        return float(key["DeletionDate"])
    if "_rotation" in key:  # a disabled key is rotated when it is enabled again
        return float(key["_rotation"]["next"]) if key["KeyState"] == "Enabled" and not is_replica(key) else None
    return min((each["ValidTo"] for each in noted.values() if "ValidTo" in each), default=None)
