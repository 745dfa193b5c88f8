"""KMS's own condition keys, for policies and grants (developer guide, "conditions-kms")."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from bridge.aws.kms.key_specs import DATA_KEYS, SYMMETRIC
from bridge.aws.records import Record
from bridge.aws.service_interface import Call

Conditions = dict[str, str | list[str]]

_SAME = """
    BypassPolicyLockoutSafetyCheck EncryptionAlgorithm ExpirationModel GranteePrincipal KeyAgreementAlgorithm
    MacAlgorithm MessageType PrimaryRegion ReplicaRegion RetiringPrincipal RotationPeriodInDays SigningAlgorithm ValidTo
    WrappingAlgorithm WrappingKeySpec EncapsulationAlgorithm GranteeServicePrincipal PolicyName RetiringServicePrincipal
    """
_GIVEN = {
    **{name: name for name in _SAME.split()},
    "KeyPairSpec": "DataKeyPairSpec",
    "Operations": "GrantOperations",
    "PendingWindowInDays": "ScheduleKeyDeletionPendingWindowInDays",
}
"""Members of inputs, and the names of their conditions."""

_USUAL = (
    ({"Encrypt", "Decrypt", *DATA_KEYS}, "EncryptionAlgorithm", SYMMETRIC),
    ({"Sign", "Verify"}, "MessageType", "RAW"),
    ({"CreateGrant", "ListGrants", "RevokeGrant"}, "GrantIsForAWSResource", "false"),
    ({"GetKeyPolicy", "PutKeyPolicy"}, "PolicyName", "default"),
    ({"EnableKeyRotation"}, "RotationPeriodInDays", "365"),
    ({"ScheduleKeyDeletion"}, "ScheduleKeyDeletionPendingWindowInDays", "30"),
)
"""What operations do if the call does not say it, which conditions see too."""


def of_call(call: Call, context: Mapping[str, str] | None) -> Conditions:
    """Return the conditions that follow from what is asked."""
    given = call.params
    found = Conditions({"kms:CallerAccount": call.caller.account})
    found |= {f"kms:{name}": value for operations, name, value in _USUAL if call.operation in operations}
    for member, name in _GIVEN.items():
        if given.get(member) is not None:
            found[f"kms:{name}"] = _text(given[member])
    if call.operation == "CreateGrant":
        found |= of_constraints(constraints_of(given))
    return {**found, **of_context(context), **of_name(given.get("KeyId"))}


def of_name(name: str | None) -> Conditions:
    """Return the condition that follows from the name by which a call finds a key."""
    _, alias, rest = (name or "").partition("alias/")
    return {"kms:RequestAlias": alias + rest} if alias else {}


def of_context(context: Mapping[str, str] | None) -> Conditions:
    """Return the conditions that follow from an encryption context."""
    pairs = {f"kms:EncryptionContext:{name}": value for name, value in (context or {}).items()}
    return {"kms:EncryptionContextKeys": list(context), **pairs} if context else {}


def of_constraints(constraints: Mapping[str, Any]) -> Conditions:
    """Return the conditions that follow from the constraints of a grant."""
    found = Conditions()
    for name, wanted in constraints.items():
        if name == "SourceArn":
            found["kms:GrantConstraintSourceArn"] = wanted
        else:
            found |= {"kms:GrantConstraintType": name, **of_context(wanted)}
    return found


def constraints_of(given: Mapping[str, Any]) -> Mapping[str, Mapping[str, str]]:
    """Return the constraints that a new grant is to have; Terraform gives both, one of them empty."""
    both = given.get("Constraints") or {}
    return {name: wanted for name, wanted in both.items() if wanted or len(both) == 1}


def of_key(key: Record) -> Conditions:
    """Return the conditions that follow from a key, or from what is asked of a new one."""
    found = Conditions({"kms:KeySpec": key["KeySpec"], "kms:KeyUsage": key["KeyUsage"], "kms:KeyOrigin": key["Origin"]})
    found |= {"kms:CustomerMasterKeySpec": key["KeySpec"], "kms:CustomerMasterKeyUsage": key["KeyUsage"]}
    related = key.get("MultiRegionConfiguration")
    found["kms:MultiRegion"] = str(related is not None).lower()
    if related is not None:
        found["kms:MultiRegionKeyType"] = related["MultiRegionKeyType"]
    if aliases := key.get("_aliases"):
        found["kms:ResourceAliases"] = aliases
    return found


def _text(value: object) -> str | list[str]:
    if isinstance(value, list):
        return [str(each) for each in value]
    if isinstance(value, datetime):
        return str(value.timestamp())
    return str(value).lower() if isinstance(value, bool) else str(value)
