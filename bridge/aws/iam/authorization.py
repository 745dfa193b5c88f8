"""Authorize calls by combining the policies of the caller, the session and the resource."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Call, Caller, Resource, Service
from bridge.aws.iam.condition_keys import context_of
from bridge.aws.iam.policies import decide


def authorize(service: Service, call: Call) -> None:
    """Raise the service's own error unless policies allow everything that a call requires."""
    for action, resource in service.required_permissions(call):
        require_permission(call, action, resource, service.denied)


def require_permission(call: Call, action: str, resource: Resource, code: str = "AccessDeniedException") -> None:
    """Raise an error with ``code`` unless policies allow an action on a resource."""
    if reason := _denial_reason(call, action, resource):
        raise AwsError(code, _denial_message(call, action, resource, reason))


def is_permitted(call: Call, action: str, resource: Resource) -> bool:
    """Return whether policies allow an action on a resource."""
    return not _denial_reason(call, action, resource)


def concealed_denial(call: Call, action: str) -> str:
    """Return KMS's denial for another account's key or an unknown ciphertext; it hides whether the key exists.

    Programs such as Kubernetes' encryption provider match these words.
    """
    where = "the resource associated with this ciphertext" if action == "kms:Decrypt" else "this resource"
    return (
        f"User: {call.caller.arn} is not authorized to perform: {action} on {where} because the resource does not "
        "exist in this Region, no resource-based policies allow access, or a resource-based policy explicitly denies "
        "access"
    )


def _denial_message(call: Call, action: str, resource: Resource, reason: str) -> str:
    """Return the message of a denial in each service's wording (IAM user guide, "troubleshoot_access-denied")."""
    if call.caller.web_identity:
        return f"Not authorized to perform {action}"
    service = action.partition(":")[0]
    name = resource.display_name or resource.arn
    if service == "kms" and "resource-based" in reason and name.split(":")[4] != call.caller.account:
        return concealed_denial(call, action)
    prefix = "You are not authorized to perform this operation. " if service == "ec2" else ""
    where = f" on resource: {name}" if name != "*" or service in ("iam", "kms") else ""
    why = "" if service == "sts" else f" {reason}"
    return f"{prefix}User: {call.caller.arn} is not authorized to perform: {action}{where}{why}"


def _denial_reason(call: Call, action: str, resource: Resource) -> str:
    """Name the kind of policy that denies an action, in AWS's words; empty if the action is allowed.

    AWS names only one kind. It was seen to name the resource's Deny before the caller's; the rest of the order is
    inferred from its evaluation logic.
    """
    context = context_of(resource, call)
    caller = call.caller

    def decision(*policies: Mapping[str, Any], principals: Collection[str] | None = None) -> bool | None:
        return decide(policies, action, resource.arn, context, resource.legacy_arn, principals)

    def resource_decision(*principals: str) -> bool | None:
        if resource.policy is None:
            return None
        return decision(resource.policy, principals=principals)

    own = decision(*caller.policies)
    session_policy = decision(caller.session.policy) if caller.session and caller.session.policy else True
    # A principal that the resource's policy names needs no policy of its own in that account. If the policy names the
    # account, that account's policies decide. A session policy does not limit a role session that is named.
    named = resource_decision(caller.principal) if caller.web_identity else resource_decision("*", caller.principal)
    account = resource_decision(*account_names(caller))
    session = resource_decision(caller.arn) if caller.is_role else None
    everybody = resource_decision("*") if caller.web_identity else None  # for web identities, "*" only counts in a Deny
    if False in (named, account, session, everybody):
        return "with an explicit deny in a resource-based policy"
    if False in (own, session_policy):
        return f"with an explicit deny in {'an identity-based' if own is False else 'a session'} policy"
    admitted = resource.policy is None or named or account or session
    same_account = resource.policy is not None and resource.arn.split(":")[4] == caller.account
    needs_own = not (own or (named and same_account))
    if (session and same_account) or (admitted and session_policy and not needs_own):
        return ""
    missing = "resource-based" if not admitted else "identity-based" if needs_own else "session"
    reason = f"because no {missing} policy allows the {action} action"
    if not session_policy or not (same_account or own):
        return reason
    granted = resource.granted(action, bool(own))  # checked last: there may be thousands of grants
    if granted is None:
        message = _denial_message(call, action, resource, reason)
        call.additions.use("grant-at-once", action, "AccessDeniedException", message)
    return reason if granted is False else ""


def account_names(caller: Caller) -> Collection[str]:
    """Return the names that policies use for the caller's account."""
    return caller.account, f"arn:aws:iam::{caller.account}:root"
