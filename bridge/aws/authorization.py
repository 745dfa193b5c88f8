"""Authorization of calls, by the policies of the caller and of the resources."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from bridge.aws.calls import Call, Caller, Resource, Service
from bridge.aws.condition_keys import context_of
from bridge.aws.errors import AwsError
from bridge.aws.policies import decide, listed


def authorize(known: Service, call: Call) -> None:
    """Refuse what policies do not allow on each resource, with the service's own code."""
    for action, resource in known.needs(call):
        require(call, action, resource, known.denied)


def require(call: Call, action: str, resource: Resource, code: str = "AccessDeniedException") -> None:
    """Refuse an action on a resource that policies do not allow, with a code."""
    decision = decision_on(call, action, resource)
    if decision is not True:
        raise AwsError(code, _denial(call, action, resource, decision))


def _denial(call: Call, action: str, resource: Resource, decision: bool | None) -> str:
    why = (
        f"no {_lacking(call, action, resource)} policy allows the {action} action"
        if decision is None
        else f"{'an identity-based' if resource.policy is None else 'a'} policy has an explicit deny"
    )
    return f"User: {call.caller.arn} is not authorized to perform: {action} on resource: {resource.arn} because {why}"


def _lacking(call: Call, action: str, resource: Resource) -> str:
    """Return which kind of policy must allow what none does."""
    if resource.policy is not None:
        about_account = about(resource.policy, account_names(call.caller))
        if not decide([about_account], action, resource.arn, context_of(resource, call)):
            return "resource-based"
    return "identity-based"


def permits(call: Call, action: str, resource: Resource) -> bool:
    """Tell whether a caller may do something to a resource."""
    return decision_on(call, action, resource) is True


def decision_on(call: Call, action: str, resource: Resource) -> bool | None:
    """Return what policies say of an action: False if one denies it, None if none allows it."""
    context, caller = context_of(resource, call), call.caller
    own = decide(caller.policies, action, resource.arn, context)
    limited = caller.session and caller.session.policy
    limit = decide([limited], action, resource.arn, context) if limited else True
    if own is not False and limit is not True:
        own = limit
    if resource.policy is None:
        return own

    def says_of(*names: str) -> bool | None:
        return decide([about(resource.policy or {}, names)], action, resource.arn, context)

    # Whom the resource's policy names needs no other in its account. If it names the account, that one's policies say
    # who may. The session of a role that it names is not limited by a policy of the session's own.
    named = says_of(caller.principal) if caller.vouched_for else says_of("*", caller.principal)
    account = says_of(*account_names(caller))
    session = says_of(caller.arn) if caller.is_role else None
    everybody = says_of("*") if caller.vouched_for else None  # whom only a Deny includes
    if False in (own, named, account, session, everybody):
        return False
    named = session or (named and limit)
    at_home = resource.arn.split(":")[4] == caller.account
    if (named and at_home) or (own and (named or account)):
        return True
    if not limit or not (at_home or own):
        return None
    granted = resource.granted(action, bool(own))  # asked last, since there may be thousands
    if granted is None:
        call.additions.use("grant-at-once", action, "AccessDeniedException", _denial(call, action, resource, None))
    return None if granted is False else True


def account_names(caller: Caller) -> Collection[str]:
    """Return how policies name the caller's account."""
    return caller.account, f"arn:aws:iam::{caller.account}:root"


def about(policy: Mapping[str, Any], names: Collection[str]) -> Mapping[str, Any]:
    """Return the statements of a resource's policy whose principal is one of these."""
    statements = [each for each in listed(policy["Statement"]) if not _named(each.get("Principal")).isdisjoint(names)]
    return {**policy, "Statement": statements}


def _named(principal: Any) -> set[str]:
    if isinstance(principal, Mapping):
        return {name for kind in ("AWS", "Federated") for name in listed(principal.get(kind) or [])}
    return {principal} if isinstance(principal, str) else set()
