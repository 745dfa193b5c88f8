"""Checks of a key's state before an operation (developer guide, "key-state")."""

from __future__ import annotations

from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Call
from bridge.aws.kms.errors import invalid_state
from bridge.aws.kms.model import IMPORTED, KmsKey

PENDING_DELETION = {"PendingDeletion": "pending deletion", "PendingReplicaDeletion": "pending replica deletion"}
_REFUSED_WHILE_UPDATING = {
    "DeleteImportedKeyMaterial",
    "DisableKey",
    "EnableKey",
    "GetParametersForImport",
    "ReplicateKey",
    "ScheduleKeyDeletion",
}


def require_not_deleted(key: KmsKey) -> None:
    """Check that a key is not about to be deleted.

    Raises:
        AwsError: ``KMSInvalidStateException`` if it is pending deletion, or waits for that of its replicas.
    """
    if state := PENDING_DELETION.get(key["KeyState"]):
        raise invalid_state(f"{key['Arn']} is {state}.")


def has_material(key: KmsKey) -> bool:
    """Return whether a key has its material; only imported material can be missing."""
    return key["Origin"] != IMPORTED or "ExpirationModel" in key


def require_material(key: KmsKey) -> None:
    """Check that a key has its material, and is not about to be deleted.

    Raises:
        AwsError: ``KMSInvalidStateException`` if it is pending deletion or import.
    """
    require_not_deleted(key)
    if not has_material(key):
        raise invalid_state(f"{key['Arn']} is pending import.")


def require_enabled(key: KmsKey) -> None:
    """Check that a key is enabled and has its material.

    Raises:
        AwsError: ``KMSInvalidStateException`` if it is pending deletion or import, ``DisabledException`` if it is
            disabled.
    """
    require_material(key)
    if key["KeyState"] == "Disabled":
        raise AwsError("DisabledException", f"{key['Arn']} is disabled.")


def check_replica_ready(call: Call, key: KmsKey) -> None:
    """Record a call that AWS refuses while a multi-Region key is Creating or Updating.

    Raises:
        AwsError: ``KMSInvalidStateException`` for such a call, if the strict mode refuses it.
    """
    if not key["MultiRegion"]:
        return

    if call.operation != "ScheduleKeyDeletion":
        _check_finished(call, replica_creation(key["Arn"]))
    if call.operation in _REFUSED_WHILE_UPDATING:
        _check_finished(call, primary_update(key["Arn"]))


def _check_finished(call: Call, change: str) -> None:
    if call.findings.is_early(change):
        call.findings.use("replica-at-once", call.operation, "KMSInvalidStateException", change)


def replica_creation(arn: str) -> str:
    """Return the name under which the end of the state Creating is expected. It is also the text of the refusal."""
    return f"{arn} is creating"


def primary_update(arn: str) -> str:
    """Return the name under which the end of the state Updating is expected. It is also the text of the refusal."""
    return f"{arn} is updating"


def rotation_on_demand(arn: str) -> str:
    """Return the name under which the end of a rotation on demand is expected."""
    return f"{arn} is rotating"
