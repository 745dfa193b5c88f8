"""Authorization of calls, by the policies of the caller and of the resources."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from bridge.aws.condition_keys import context_of
from bridge.aws.errors import AwsError
from bridge.aws.policies import as_list, decide
from bridge.aws.service_interface import Call, Caller, Resource, Service


def authorize(known: Service, call: Call) -> None:
    """Refuse what policies do not allow on each resource, with the service's own code."""
    for action, resource in known.required_permissions(call):
        require_permission(call, action, resource, known.denied)


def require_permission(call: Call, action: str, resource: Resource, code: str = "AccessDeniedException") -> None:
    """Refuse an action on a resource that policies do not allow, with a code."""
    if reason := _objection(call, action, resource):
        raise AwsError(code, _denial(call, action, resource, reason))


def is_permitted(call: Call, action: str, resource: Resource) -> bool:
    """Tell whether a caller may do something to a resource."""
    return not _objection(call, action, resource)


def concealed_denial(call: Call, action: str) -> str:
    """Return KMS's refusal of a key in another account or of an unknown ciphertext, which hides whether the key exists.

    Programs look for these words, such as the encryption provider of Kubernetes.
    """
    where = "the resource associated with this ciphertext" if action == "kms:Decrypt" else "this resource"
    return (
        f"User: {call.caller.arn} is not authorized to perform: {action} on {where} because the resource does not "
        "exist in this Region, no resource-based policies allow access, or a resource-based policy explicitly denies "
        "access"
    )


def _denial(call: Call, action: str, resource: Resource, reason: str) -> str:
    """Return the text of a refusal (IAM user guide, "troubleshoot_access-denied"), as each service varies it."""
    if call.caller.vouched_for:
        return f"Not authorized to perform {action}"
    service, name = action.partition(":")[0], resource.display_name or resource.arn
    if service == "kms" and "resource-based" in reason and name.split(":")[4] != call.caller.account:
        return concealed_denial(call, action)
    before = "You are not authorized to perform this operation. " if service == "ec2" else ""
    where = f" on resource: {name}" if name != "*" or service in ("iam", "kms") else ""
    why = "" if service == "sts" else f" {reason}"
    return f"{before}User: {call.caller.arn} is not authorized to perform: {action}{where}{why}"


def _objection(call: Call, action: str, resource: Resource) -> str:
    """Return which kind of policy refuses an action, in AWS's words; empty if the caller may do it.

    AWS names one kind only. It was seen to name a Deny of the resource before one of the caller; the rest of the order
    is inferred from that of its evaluation.
    """
    context, caller = context_of(resource, call), call.caller

    def decision(*policies: Mapping[str, Any]) -> bool | None:
        return decide(policies, action, resource.arn, context, resource.legacy_arn)

    def says_of(*names: str) -> bool | None:
        return None if resource.policy is None else decision(about(resource.policy, names))

    own = decision(*caller.policies)
    limit = decision(caller.session.policy) if caller.session and caller.session.policy else True
    # Whom the resource's policy names needs no other in its account. If it names the account, that one's policies say
    # who may. The session of a role that it names is not limited by a policy of the session's own.
    named = says_of(caller.principal) if caller.vouched_for else says_of("*", caller.principal)
    account = says_of(*account_names(caller))
    session = says_of(caller.arn) if caller.is_role else None
    everybody = says_of("*") if caller.vouched_for else None  # whom only a Deny includes
    if False in (named, account, session, everybody):
        return "with an explicit deny in a resource-based policy"
    if False in (own, limit):
        return f"with an explicit deny in {'an identity-based' if own is False else 'a session'} policy"
    admitted = resource.policy is None or named or account or session
    at_home = resource.policy is not None and resource.arn.split(":")[4] == caller.account
    needs_own = not (own or (named and at_home))
    if (session and at_home) or (admitted and limit and not needs_own):
        return ""
    lacking = "resource-based" if not admitted else "identity-based" if needs_own else "session"
    reason = f"because no {lacking} policy allows the {action} action"
    if not limit or not (at_home or own):
        return reason
    granted = resource.granted(action, bool(own))  # asked last, since there may be thousands
    if granted is None:
        call.additions.use("grant-at-once", action, "AccessDeniedException", _denial(call, action, resource, reason))
    return reason if granted is False else ""


def account_names(caller: Caller) -> Collection[str]:
    """Return how policies name the caller's account."""
    return caller.account, f"arn:aws:iam::{caller.account}:root"


def about(policy: Mapping[str, Any], names: Collection[str]) -> Mapping[str, Any]:
    """Return the statements of a resource's policy whose principal is one of these."""
    statements = [each for each in as_list(policy["Statement"]) if not _named(each.get("Principal")).isdisjoint(names)]
    return {**policy, "Statement": statements}


def _named(principal: Any) -> set[str]:
    if isinstance(principal, Mapping):
        return {name for kind in ("AWS", "Federated") for name in as_list(principal.get(kind) or [])}
    return {principal} if isinstance(principal, str) else set()
