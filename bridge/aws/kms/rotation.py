"""Rotation of symmetric keys: a new key in the HSM encrypts from then on, and the old ones still decrypt."""

from __future__ import annotations

import secrets

from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Record, public_fields
from bridge.aws.core.service import Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_state, limit_exceeded, unsupported, wrong_origin
from bridge.aws.kms.key_records import DAY, IMPORTED, backing_key, import_info, is_replica, replicas
from bridge.aws.kms.key_specs import ENCRYPT, SPECS, SYMMETRIC
from bridge.aws.kms.key_state_checks import PENDING_DELETION, require_enabled
from bridge.aws.kms.quotas import MAX_ROTATIONS_ON_DEMAND

_DEFAULT_PERIOD = 365


def new_rotation(now: float, days: int = _DEFAULT_PERIOD) -> Record:
    """Return an automatic rotation schedule that starts now."""
    return {"days": days, "next": now + days * DAY}


class Rotation(KmsBase):
    """The operations on rotation."""

    def _find_rotatable(self, call: Call, *origins: str) -> Record:
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] not in origins:
            raise wrong_origin(key)
        require_enabled(key)
        _require_symmetric(key)
        if is_replica(key):
            message = f"{key['Arn']} is a multi-region replica key which is not valid for {call.operation}."
            raise unsupported(message)
        return key

    def enable_key_rotation(self, call: Call) -> None:
        with self.records.transaction():
            key = self._find_rotatable(call, "AWS_KMS")
            days = call.params.get("RotationPeriodInDays") or _DEFAULT_PERIOD
            self.save(key | {"_rotation": new_rotation(call.now, days)})

    def disable_key_rotation(self, call: Call) -> None:
        with self.records.transaction():
            key = self._find_rotatable(call, "AWS_KMS")
            key.pop("_rotation", None)
            self.save(key)

    def get_key_rotation_status(self, call: Call) -> Record:
        """Terraform also calls this for key pairs."""
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] != "AWS_KMS":
            raise wrong_origin(key)
        rotation = key.get("_rotation") if key["KeyState"] not in PENDING_DELETION else None
        shown = {"RotationPeriodInDays": rotation["days"], "NextRotationDate": rotation["next"]} if rotation else {}
        return {"KeyId": key["Arn"], "KeyRotationEnabled": bool(rotation), **shown}

    def rotate_key_on_demand(self, call: Call) -> Record:
        key = self._find_rotatable(call, "AWS_KMS", IMPORTED)
        if sum(each.get("type") == "ON_DEMAND" for each in key["_materials"]) >= MAX_ROTATIONS_ON_DEMAND:
            raise limit_exceeded(
                "The on-demand rotations limit has been reached for the given keyId. No more on-demand rotations can "
                f"be performed for this key: {key['Arn']}"
            )
        self.rotate(key, call.now, "ON_DEMAND")
        return {"KeyId": key["Arn"]}

    def rotate(self, key: Record, now: float, kind: str = "AUTOMATIC") -> None:
        """Rotate a key to newly generated material, or to the imported material that is pending."""
        new = secrets.token_hex(32)
        if key["Origin"] != IMPORTED:
            self.hsm_of(key).generate(SPECS[SYMMETRIC], ENCRYPT, backing_key(key, new))
        with self.records.transaction():
            key = self.reload(key)
            if key["Origin"] == IMPORTED and self._pending_state(key) != "PENDING_ROTATION":
                raise invalid_state(f"No available key material pending rotation for the key: {key['Arn']}.")
            if kind == "AUTOMATIC" and (rotation := key.get("_rotation")):
                key["_rotation"] = new_rotation(now, rotation["days"])
            key["_materials"].append({"id": key.pop("_next", new), "date": now, "type": kind})
            self.save(key)

    def _pending_state(self, key: Record) -> str:
        """Return the state of the material that is pending rotation. Every replica must have it too."""
        info = [import_info(each).get(key.get("_next", ""), {}) for each in (key, *map(self.reload, replicas(key)))]
        here = all("ExpirationModel" in each for each in info)
        if here:
            return "PENDING_ROTATION"
        return "PENDING_MULTI_REGION_IMPORT_AND_ROTATION"

    def list_key_rotations(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        _require_symmetric(key)
        whole = call.params.get("IncludeKeyMaterial") == "ALL_KEY_MATERIAL"
        needed = key["_materials"]
        states = [*["NON_CURRENT"] * (len(needed) - 1), "CURRENT", self._pending_state(key)]
        listed = [
            {
                "KeyId": key["KeyId"],
                "KeyMaterialId": each["id"],
                "KeyMaterialState": state,
                **({"RotationDate": each["date"], "RotationType": each["type"]} if "type" in each else {}),
                **_import_fields(key, each["id"]),
                "_number": f"{number:06}",
            }
            for number, (each, state) in enumerate(zip([*needed, {"id": key.get("_next")}], states, strict=True))
            if each["id"] and (whole or "type" in each)
        ]
        return dict(public_fields(kms_page("Rotations", listed, call.params, "_number")))


def _import_fields(key: Record, material: str) -> Record:
    info = import_info(key).get(material, {})
    state = "IMPORTED" if "ExpirationModel" in info else "PENDING_IMPORT"
    if key["Origin"] != IMPORTED:
        return {}
    return {"ImportState": state, **info}


def _require_symmetric(key: Record) -> None:
    if key["KeySpec"] != SYMMETRIC or "CustomKeyStoreId" in key:
        raise unsupported("")
