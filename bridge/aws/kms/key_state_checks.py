"""Checks of a key's state before an operation (developer guide, "key-state")."""

from __future__ import annotations

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.errors import invalid_state
from bridge.aws.kms.key_records import IMPORTED

PENDING_DELETION = {"PendingDeletion": "pending deletion", "PendingReplicaDeletion": "pending replica deletion"}
_REFUSED_WHILE_UPDATING = (
    "DeleteImportedKeyMaterial DisableKey EnableKey GetParametersForImport ReplicateKey ScheduleKeyDeletion"
)


def require_not_deleted(key: Record) -> None:
    """Reject a key that is pending deletion."""
    if state := PENDING_DELETION.get(key["KeyState"]):
        raise invalid_state(f"{key['Arn']} is {state}.")


def has_material(key: Record) -> bool:
    """Return whether a key has its material; only imported material can be missing."""
    return key["Origin"] != IMPORTED or "ExpirationModel" in key


def require_material(key: Record) -> None:
    """Reject a key that is pending deletion or import."""
    require_not_deleted(key)
    if not has_material(key):
        raise invalid_state(f"{key['Arn']} is pending import.")


def require_enabled(key: Record) -> None:
    """Reject a key that is pending deletion or import, or is disabled."""
    require_material(key)
    if key["KeyState"] == "Disabled":
        raise AwsError("DisabledException", f"{key['Arn']} is disabled.")


def check_replica_ready(call: Call, key: Record) -> None:
    """Record a call that AWS refuses while a multi-Region key is Creating or Updating."""
    if key["MultiRegion"]:
        for state, refuses in (
            (f"{key['Arn']} is creating", call.operation != "ScheduleKeyDeletion"),
            (f"{key['Arn']} is updating", call.operation in _REFUSED_WHILE_UPDATING.split()),
        ):
            if refuses and call.additions.is_early(state):
                call.additions.use("replica-at-once", call.operation, "KMSInvalidStateException", state)
