"""Rotation of symmetric keys: a new key in the HSM encrypts from then on, and the old ones still decrypt."""

from __future__ import annotations

import secrets

from bridge.aws.core.findings import PROPAGATION_SECONDS
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Record, public_fields
from bridge.aws.core.service import Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_state, limit_exceeded, unsupported, wrong_origin
from bridge.aws.kms.key_records import DAY, backing_key, import_info, is_present, is_replica, replicas
from bridge.aws.kms.key_specs import ENCRYPT, SPECS, SYMMETRIC
from bridge.aws.kms.key_state_checks import PENDING_DELETION, require_enabled, rotation_on_demand
from bridge.aws.kms.model import IMPORTED, KmsKey, Material, RotationSchedule, RotationType
from bridge.aws.kms.quotas import MAX_ROTATIONS_ON_DEMAND

_DEFAULT_PERIOD = 365


def new_rotation(now: float, days: int = _DEFAULT_PERIOD) -> RotationSchedule:
    """Return an automatic rotation schedule that starts now."""
    return {"days": days, "next": now + days * DAY}


class Rotation(KmsBase):
    """The operations on rotation."""

    def _find_rotatable(self, call: Call, *origins: str) -> KmsKey:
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
        if "CustomKeyStoreId" in key:
            raise wrong_origin(key)

        status: Record = {"KeyId": key["Arn"], "KeyRotationEnabled": False}
        rotation = key.get("_rotation")
        if rotation and key["KeyState"] not in PENDING_DELETION:
            status |= {
                "KeyRotationEnabled": True,
                "RotationPeriodInDays": rotation["days"],
                "NextRotationDate": rotation["next"],
            }

        # A rotation ends at once. It is shown as under way once, so that a program can wait for its start or its end.
        change = rotation_on_demand(key["Arn"])
        if call.findings.is_early(change):
            status["OnDemandRotationStartDate"] = key["_materials"][-1]["date"]
            call.findings.forget(change)
        return status

    def rotate_key_on_demand(self, call: Call) -> Record:
        key = self._find_rotatable(call, "AWS_KMS", IMPORTED)
        earlier = [material for material in key["_materials"] if material.get("type") == "ON_DEMAND"]
        if len(earlier) >= MAX_ROTATIONS_ON_DEMAND:
            raise limit_exceeded(
                "The on-demand rotations limit has been reached for the given keyId. "
                f"No more on-demand rotations can be performed for this key: {key['Arn']}"
            )

        self.rotate(key, call.now, "ON_DEMAND")
        call.findings.expect(rotation_on_demand(key["Arn"]), PROPAGATION_SECONDS)
        return {"KeyId": key["Arn"]}

    def rotate(self, key: KmsKey, now: float, kind: RotationType = "AUTOMATIC") -> None:
        """Rotate a key to newly generated material, or to the imported material that is pending.

        Raises:
            AwsError: ``KMSInvalidStateException`` if an imported key or one of its replicas lacks the new material.
        """
        new = secrets.token_hex(32)
        if key["Origin"] != IMPORTED:
            self.hsm_of(key).generate(SPECS[SYMMETRIC], ENCRYPT, backing_key(key, new))

        with self.records.transaction():
            key = self.reload(key)
            if key["Origin"] == IMPORTED and self._pending_state(key) != "PENDING_ROTATION":
                raise invalid_state(f"No available key material pending rotation for the key: {key['Arn']}.")

            if kind == "AUTOMATIC" and "_rotation" in key:
                key["_rotation"] = new_rotation(now, key["_rotation"]["days"])
            material = key.pop("_next", new)
            key["_materials"].append({"id": material, "date": now, "type": kind})
            self.save(key)

    def _pending_state(self, key: KmsKey) -> str:
        """Return the state of the material that is pending rotation. Every replica must have it too."""
        pending = key.get("_next", "")
        family = [key] + [self.load(replica["Arn"]) for replica in replicas(key)]
        if all(is_present(import_info(member), pending) for member in family):
            return "PENDING_ROTATION"
        return "PENDING_MULTI_REGION_IMPORT_AND_ROTATION"

    def list_key_rotations(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        if "CustomKeyStoreId" in key:
            raise unsupported("")
        call.findings.forget(rotation_on_demand(key["Arn"]))

        *older, current = key["_materials"]
        pending: Material = {"id": key.get("_next", "")}
        states = [(material, "NON_CURRENT") for material in older]
        states.append((current, "CURRENT"))
        states.append((pending, self._pending_state(key)))

        wants_all = call.params.get("IncludeKeyMaterial") == "ALL_KEY_MATERIAL"
        if wants_all:
            _require_symmetric(key)

        listed = []
        for number, (material, state) in enumerate(states):
            if material["id"] and (wants_all or "type" in material):
                entry = _describe_material(key, material, state)
                entry["_number"] = f"{number:06}"  # pages are sorted by text
                listed.append(entry)

        page = kms_page("Rotations", listed, call.params, "_number")
        return dict(public_fields(page))


def _describe_material(key: KmsKey, material: Material, state: str) -> Record:
    """Return an entry of ListKeyRotations."""
    entry: Record = {"KeyId": key["Arn"], "KeyMaterialId": material["id"], "KeyMaterialState": state}
    if "type" in material:
        entry["RotationDate"] = material["date"]
        entry["RotationType"] = material["type"]

    if key["Origin"] == IMPORTED:
        imports = import_info(key)
        entry["ImportState"] = "IMPORTED" if is_present(imports, material["id"]) else "PENDING_IMPORT"
        entry.update(imports.get(material["id"], {}))
    return entry


def _require_symmetric(key: KmsKey) -> None:
    if key["KeySpec"] != SYMMETRIC:
        raise unsupported("")
