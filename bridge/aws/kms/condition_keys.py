"""KMS's own condition keys, for policies and grants (developer guide, "conditions-kms")."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.key_deletion import DEFAULT_DELETION_DAYS
from bridge.aws.kms.key_specs import DATA_KEY_OPERATIONS, SYMMETRIC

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
    """Return the condition keys for the parameters of a call."""
    params = call.params
    conditions = Conditions({"kms:CallerAccount": call.caller.account})
    conditions |= {f"kms:{name}": value for operations, name, value in _DEFAULTS if call.operation in operations}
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
    pairs = {f"kms:EncryptionContext:{name}": value for name, value in (context or {}).items()}
    if not context:
        return {}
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


def constraints_of(params: Mapping[str, Any]) -> Mapping[str, Mapping[str, str]]:
    """Return the constraints of a CreateGrant request. Terraform sends both kinds, one of them empty."""
    both = params.get("Constraints") or {}
    return {name: wanted for name, wanted in both.items() if wanted or len(both) == 1}


def key_conditions(key: Record) -> Conditions:
    """Return the condition keys for an existing or requested key."""
    conditions = Conditions(
        {"kms:KeySpec": key["KeySpec"], "kms:KeyUsage": key["KeyUsage"], "kms:KeyOrigin": key["Origin"]}
    )
    conditions |= {"kms:CustomerMasterKeySpec": key["KeySpec"], "kms:CustomerMasterKeyUsage": key["KeyUsage"]}
    related = key.get("MultiRegionConfiguration")
    conditions["kms:MultiRegion"] = str(related is not None).lower()
    if related is not None:
        conditions["kms:MultiRegionKeyType"] = related["MultiRegionKeyType"]
    if aliases := key.get("_aliases"):
        conditions["kms:ResourceAliases"] = aliases
    return conditions


def _condition_value(value: object) -> str | list[str]:
    if isinstance(value, list):
        return [str(each) for each in value]
    if isinstance(value, datetime):
        return str(value.timestamp())
    if isinstance(value, bool):
        return str(value).lower()
    return str(value)
