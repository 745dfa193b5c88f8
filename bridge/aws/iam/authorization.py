"""Authorize calls by combining the policies of the caller, the session and the resource."""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum
from typing import NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Call, Caller, Granted, Resource, Service
from bridge.aws.iam.condition_keys import context_of
from bridge.aws.iam.evaluation import Decision, decide


class _Denial(Enum):
    """The reason for a denial, in AWS's words."""

    RESOURCE_DENIES = "with an explicit deny in a resource-based policy"
    IDENTITY_DENIES = "with an explicit deny in an identity-based policy"
    SESSION_DENIES = "with an explicit deny in a session policy"
    RESOURCE_IS_SILENT = "because no resource-based policy allows the {action} action"
    IDENTITY_IS_SILENT = "because no identity-based policy allows the {action} action"
    SESSION_IS_SILENT = "because no session policy allows the {action} action"


class _Decisions(NamedTuple):
    """What the policies say about an action. The last four come from the resource's policy, by whom it names."""

    own: Decision  # the policies of the user or role
    session_policy: Decision  # ALLOW if there is none
    for_principal: Decision
    for_account: Decision
    for_session: Decision  # only for a role's session
    for_everybody: Decision  # only for a web identity, for which "*" only counts in a Deny


def authorize(service: Service, call: Call) -> None:
    """Check that policies allow everything that a call requires.

    Raises:
        AwsError: with the code ``service.denied`` if they do not, and any error of ``service.required_permissions``.
    """
    for action, resource in service.required_permissions(call):
        require_permission(call, action, resource, service.denied)


def require_permission(call: Call, action: str, resource: Resource, code: str = "AccessDeniedException") -> None:
    """Check that policies or grants allow an action on a resource.

    Raises:
        AwsError: with ``code`` if they do not; see also :func:`is_permitted`.
    """
    denial = _find_denial(call, action, resource)
    if denial is not None:
        raise AwsError(code, _denial_message(call, action, resource, denial))


def is_permitted(call: Call, action: str, resource: Resource) -> bool:
    """Return whether policies or grants allow an action on a resource.

    Raises:
        AwsError: ``AccessDeniedException`` if the action needs a grant that strict mode refuses as too new.
    """
    return _find_denial(call, action, resource) is None


def concealed_denial(call: Call, action: str) -> str:
    """Return KMS's denial for another account's key or an unknown ciphertext; it hides whether the key exists.

    Programs such as Kubernetes' encryption provider match these words.
    """
    where = "this resource"
    if action == "kms:Decrypt":
        where = "the resource associated with this ciphertext"

    return (
        f"User: {call.caller.arn} is not authorized to perform: {action} on {where} "
        "because the resource does not exist in this Region, no resource-based policies allow access, "
        "or a resource-based policy explicitly denies access"
    )


def _denial_message(call: Call, action: str, resource: Resource, denial: _Denial) -> str:
    """Return the message of a denial in each service's wording (IAM user guide, "troubleshoot_access-denied")."""
    if call.caller.web_identity:
        return f"Not authorized to perform {action}"

    service = action.partition(":")[0]
    name = resource.display_name or resource.arn
    by_resource = denial in (_Denial.RESOURCE_DENIES, _Denial.RESOURCE_IS_SILENT)
    if service == "kms" and by_resource and _account_in(name) != call.caller.account:
        return concealed_denial(call, action)

    message = f"User: {call.caller.arn} is not authorized to perform: {action}"
    if name != "*" or service in ("iam", "kms"):
        message += f" on resource: {name}"
    if service != "sts":
        message += " " + denial.value.format(action=action)
    if service == "ec2":
        return f"You are not authorized to perform this operation. {message}"
    return message


def _find_denial(call: Call, action: str, resource: Resource) -> _Denial | None:
    """Return why an action is denied; None if it is allowed.

    AWS names only one kind of policy. It was seen to name the resource's Deny before the caller's; the rest of the
    order is inferred from its evaluation logic.
    """
    decisions = _ask_policies(call, action, resource)
    denial = _explicit_denial(decisions)
    if denial is not None:
        return denial

    same_account = resource.policy is not None and _account_in(resource.arn) == call.caller.account
    denial = _implicit_denial(decisions, resource, same_account)
    if denial is None:
        return None

    # A grant overrides no session policy, and a caller from another account also needs a policy of its own.
    own_allows = decisions.own is Decision.ALLOW
    if decisions.session_policy is not Decision.ALLOW or not (same_account or own_allows):
        return denial

    granted = resource.granted(action, own_allows)  # checked last: there may be thousands of grants
    if granted is Granted.YES:
        return None
    if granted is Granted.TOO_NEW:
        message = _denial_message(call, action, resource, denial)
        call.findings.use("grant-at-once", action, "AccessDeniedException", message)
        return None
    return denial


def _ask_policies(call: Call, action: str, resource: Resource) -> _Decisions:
    caller = call.caller
    context = context_of(resource, call)

    def ask_resource(*principals: str) -> Decision:
        if resource.policy is None:
            return Decision.SILENT
        return decide([resource.policy], action, resource.arn, context, resource.legacy_arn, principals)

    own = decide(caller.policies, action, resource.arn, context, resource.legacy_arn)
    session_policy = Decision.ALLOW
    if caller.session and caller.session.policy:
        session_policy = decide([caller.session.policy], action, resource.arn, context, resource.legacy_arn)

    if caller.web_identity:
        for_principal = ask_resource(caller.principal)
        for_everybody = ask_resource("*")
    else:
        for_principal = ask_resource("*", caller.principal)
        for_everybody = Decision.SILENT

    for_account = ask_resource(*account_names(caller))
    for_session = Decision.SILENT
    if caller.is_role:
        for_session = ask_resource(caller.arn)

    return _Decisions(own, session_policy, for_principal, for_account, for_session, for_everybody)


def _explicit_denial(decisions: _Decisions) -> _Denial | None:
    of_resource = (decisions.for_principal, decisions.for_account, decisions.for_session, decisions.for_everybody)
    if Decision.DENY in of_resource:
        return _Denial.RESOURCE_DENIES
    if decisions.own is Decision.DENY:
        return _Denial.IDENTITY_DENIES
    if decisions.session_policy is Decision.DENY:
        return _Denial.SESSION_DENIES
    return None


def _implicit_denial(decisions: _Decisions, resource: Resource, same_account: bool) -> _Denial | None:
    """Return which policy lacks an Allow that the action needs; None if none does."""
    # A session policy does not limit a role session that the resource's policy names.
    if same_account and decisions.for_session is Decision.ALLOW:
        return None

    of_resource = (decisions.for_principal, decisions.for_account, decisions.for_session)
    if resource.policy is not None and Decision.ALLOW not in of_resource:
        return _Denial.RESOURCE_IS_SILENT

    # A principal that the resource's policy names needs no policy of its own in that account. If the policy names the
    # account, that account's policies decide.
    is_named = same_account and decisions.for_principal is Decision.ALLOW
    if not is_named and decisions.own is not Decision.ALLOW:
        return _Denial.IDENTITY_IS_SILENT

    if decisions.session_policy is not Decision.ALLOW:
        return _Denial.SESSION_IS_SILENT
    return None


def _account_in(arn: str) -> str:
    return arn.split(":")[4]


def account_names(caller: Caller) -> Collection[str]:
    """Return the names that policies use for the caller's account."""
    return caller.account, f"arn:aws:iam::{caller.account}:root"
