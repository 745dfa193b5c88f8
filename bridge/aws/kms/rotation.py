"""Rotation of symmetric keys: a new key in the HSM encrypts from then on, and the old ones still decrypt."""

from __future__ import annotations

import secrets

from bridge.aws.errors import AwsError
from bridge.aws.kms.key_records import DAY, IMPORTED, PENDING_DELETION, imports, is_replica, replicas
from bridge.aws.kms.key_lookup import Resources, backing_key, require_enabled, wrong_origin, wrong_state
from bridge.aws.kms.key_specs import ENCRYPT, SPECS, SYMMETRIC
from bridge.aws.pagination import kms_page
from bridge.aws.records import Record, public_fields
from bridge.aws.service_interface import Call

_USUAL_PERIOD = 365
_MOST_ON_DEMAND = 25


def new_rotation(now: float, days: int = _USUAL_PERIOD) -> Record:
    """Return the rotation of a key that rotates by itself from now on."""
    return {"days": days, "next": now + days * DAY}


class Rotation(Resources):
    """The operations on rotation."""

    def _rotating(self, call: Call, *origins: str) -> Record:
        """Return a key with one of these origins that can be rotated, and is enabled."""
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] not in origins:
            raise wrong_origin(key)
        require_enabled(key)
        _require_symmetric(key)
        if is_replica(key):
            message = f"{key['Arn']} is a multi-region replica key which is not valid for {call.operation}."
            raise AwsError("UnsupportedOperationException", message)
        return key

    def enable_key_rotation(self, call: Call) -> None:
        with self.records.transaction():
            key = self._rotating(call, "AWS_KMS")
            days = call.params.get("RotationPeriodInDays") or _USUAL_PERIOD
            self.save(key | {"_rotation": new_rotation(call.now, days)})

    def disable_key_rotation(self, call: Call) -> None:
        with self.records.transaction():
            key = self._rotating(call, "AWS_KMS")
            key.pop("_rotation", None)
            self.save(key)

    def get_key_rotation_status(self, call: Call) -> Record:
        """See GetKeyRotationStatus; Terraform asks it for key pairs too."""
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] != "AWS_KMS":
            raise wrong_origin(key)
        rotation = key.get("_rotation") if key["KeyState"] not in PENDING_DELETION else None
        shown = {"RotationPeriodInDays": rotation["days"], "NextRotationDate": rotation["next"]} if rotation else {}
        return {"KeyId": key["Arn"], "KeyRotationEnabled": bool(rotation), **shown}

    def rotate_key_on_demand(self, call: Call) -> Record:
        key = self._rotating(call, "AWS_KMS", IMPORTED)
        if sum(each.get("type") == "ON_DEMAND" for each in key["_materials"]) >= _MOST_ON_DEMAND:
            raise AwsError(
                "LimitExceededException",
                "The on-demand rotations limit has been reached for the given keyId. No more on-demand rotations can "
                f"be performed for this key: {key['Arn']}",
            )
        self.rotate(key, call.now, "ON_DEMAND")
        return {"KeyId": key["Arn"]}

    def rotate(self, key: Record, now: float, kind: str = "AUTOMATIC") -> None:
        """Rotate a key to a new one in the HSM, or to the one that was imported for that."""
        new = secrets.token_hex(32)
        if key["Origin"] != IMPORTED:
            self.backing(key).generate(SPECS[SYMMETRIC], ENCRYPT, backing_key(key, new))
        with self.records.transaction():
            key = self.current(key)
            if key["Origin"] == IMPORTED and self._state_of_next(key) != "PENDING_ROTATION":
                raise wrong_state(f"No available key material pending rotation for the key: {key['Arn']}.")
            if kind == "AUTOMATIC" and (rotation := key.get("_rotation")):
                key["_rotation"] = new_rotation(now, rotation["days"])
            key["_materials"].append({"id": key.pop("_next", new), "date": now, "type": kind})
            self.save(key)

    def _state_of_next(self, key: Record) -> str:
        """Return the state of the material that waits for a rotation: each replica must have it too."""
        noted = [imports(each).get(key.get("_next", ""), {}) for each in (key, *map(self.current, replicas(key)))]
        here = all("ExpirationModel" in each for each in noted)
        return "PENDING_ROTATION" if here else "PENDING_MULTI_REGION_IMPORT_AND_ROTATION"

    def list_key_rotations(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        _require_symmetric(key)
        whole, needed = call.params.get("IncludeKeyMaterial") == "ALL_KEY_MATERIAL", key["_materials"]
        states = [*["NON_CURRENT"] * (len(needed) - 1), "CURRENT", self._state_of_next(key)]
        listed = [
            {
                "KeyId": key["KeyId"],
                "KeyMaterialId": each["id"],
                "KeyMaterialState": state,
                **({"RotationDate": each["date"], "RotationType": each["type"]} if "type" in each else {}),
                **_import(key, each["id"]),
                "_number": f"{number:06}",
            }
            for number, (each, state) in enumerate(zip([*needed, {"id": key.get("_next")}], states, strict=True))
            if each["id"] and (whole or "type" in each)
        ]
        return dict(public_fields(kms_page("Rotations", listed, call.params, "_number")))


def _import(key: Record, material: str) -> Record:
    """Return what a list has of a material that its owner imports."""
    noted = imports(key).get(material, {})
    state = "IMPORTED" if "ExpirationModel" in noted else "PENDING_IMPORT"
    return {"ImportState": state, **noted} if key["Origin"] == IMPORTED else {}


def _require_symmetric(key: Record) -> None:
    if key["KeySpec"] != SYMMETRIC or "CustomKeyStoreId" in key:
        raise AwsError("UnsupportedOperationException", "")
