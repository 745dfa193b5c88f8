"""KMS's own condition keys, for policies and grants (developer guide, "conditions-kms")."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, get_args

from bridge.aws.core.service import Call
from bridge.aws.kms.key_deletion import DEFAULT_DELETION_DAYS
from bridge.aws.kms.key_records import multi_region_role
from bridge.aws.kms.key_specs import DATA_KEY_OPERATIONS, SYMMETRIC
from bridge.aws.kms.model import ConstraintField, GrantConstraints, KeyKind, KmsKey, MultiRegionRole

Conditions = dict[str, str | list[str]]

_SAME_NAMES = """
    BypassPolicyLockoutSafetyCheck EncryptionAlgorithm ExpirationModel GranteePrincipal KeyAgreementAlgorithm
    MacAlgorithm MessageType PrimaryRegion ReplicaRegion RetiringPrincipal RotationPeriodInDays SigningAlgorithm ValidTo
    WrappingAlgorithm WrappingKeySpec EncapsulationAlgorithm GranteeServicePrincipal PolicyName RetiringServicePrincipal
    """
_CONDITION_NAMES = {
    **{name: name for name in _SAME_NAMES.split()},
    "KeyPairSpec": "DataKeyPairSpec",
    "Operations": "GrantOperations",
    "PendingWindowInDays": "ScheduleKeyDeletionPendingWindowInDays",
}
_CONSTRAINTS: tuple[ConstraintField, ...] = get_args(ConstraintField)

# Conditions also see the defaults of omitted parameters.
_DEFAULTS = (
    ({"Encrypt", "Decrypt", *DATA_KEY_OPERATIONS}, "EncryptionAlgorithm", SYMMETRIC),
    ({"Sign", "Verify"}, "MessageType", "RAW"),
    ({"CreateGrant", "ListGrants", "RevokeGrant"}, "GrantIsForAWSResource", "false"),
    ({"GetKeyPolicy", "PutKeyPolicy"}, "PolicyName", "default"),
    ({"EnableKeyRotation"}, "RotationPeriodInDays", "365"),
    ({"ScheduleKeyDeletion"}, "ScheduleKeyDeletionPendingWindowInDays", str(DEFAULT_DELETION_DAYS)),
)


def call_conditions(call: Call, context: Mapping[str, str] | None) -> Conditions:
    """Return the condition keys for the parameters of a call, and for an encryption context if it has one."""
    params = call.params
    conditions = Conditions({"kms:CallerAccount": call.caller.account})
    for operations, name, default in _DEFAULTS:
        if call.operation in operations:
            conditions[f"kms:{name}"] = default

    for member, name in _CONDITION_NAMES.items():
        if params.get(member) is not None:
            conditions[f"kms:{name}"] = _condition_value(params[member])

    if call.operation == "CreateGrant":
        conditions |= constraint_conditions(constraints_of(params))
    return {**conditions, **context_conditions(context), **alias_conditions(params.get("KeyId"))}


def alias_conditions(name: str | None) -> Conditions:
    """Return ``kms:RequestAlias`` if the key's name is an alias."""
    _, alias, rest = (name or "").partition("alias/")
    if not alias:
        return {}
    return {"kms:RequestAlias": alias + rest}


def context_conditions(context: Mapping[str, str] | None) -> Conditions:
    """Return the condition keys for an encryption context."""
    if not context:
        return {}

    pairs = {f"kms:EncryptionContext:{name}": value for name, value in context.items()}
    return {"kms:EncryptionContextKeys": list(context), **pairs}


def constraint_conditions(constraints: Mapping[str, Any]) -> Conditions:
    """Return the condition keys for the constraints of a grant."""
    conditions = Conditions()
    for name, wanted in constraints.items():
        if name == "SourceArn":
            conditions["kms:GrantConstraintSourceArn"] = wanted
        else:
            conditions |= {"kms:GrantConstraintType": name, **context_conditions(wanted)}
    return conditions


def constraints_of(params: Mapping[str, Any]) -> GrantConstraints:
    """Return the constraints of a CreateGrant request. Terraform sends both kinds, one of them empty."""
    requested: GrantConstraints = params.get("Constraints") or GrantConstraints()
    constraints = requested.copy()
    if len(requested) > 1:
        for name in _CONSTRAINTS:
            if name in requested and not requested[name]:
                del constraints[name]
    return constraints


def key_conditions(key: KmsKey) -> Conditions:
    """Return the condition keys for an existing key."""
    return kind_conditions(key, multi_region_role(key), key["_aliases"])


def kind_conditions(kind: KeyKind, role: MultiRegionRole | None = None, aliases: Sequence[str] = ()) -> Conditions:
    """Return the condition keys for a key that need not exist yet. ``role`` is None for a single-Region key."""
    conditions: Conditions = {
        "kms:KeySpec": kind["KeySpec"],
        "kms:KeyUsage": kind["KeyUsage"],
        "kms:KeyOrigin": kind["Origin"],
        "kms:CustomerMasterKeySpec": kind["KeySpec"],
        "kms:CustomerMasterKeyUsage": kind["KeyUsage"],
        "kms:MultiRegion": "false",
    }

    if role is not None:
        conditions["kms:MultiRegion"] = "true"
        conditions["kms:MultiRegionKeyType"] = role
    if aliases:
        conditions["kms:ResourceAliases"] = list(aliases)
    return conditions


def _condition_value(value: object) -> str | list[str]:
    if isinstance(value, list):
        return [str(each) for each in value]
    if isinstance(value, datetime):
        return str(value.timestamp())
    if isinstance(value, bool):
        return str(value).lower()
    return str(value)
