"""Evaluate policies (IAM user guide, "reference_policies_evaluation-logic")."""

from __future__ import annotations

import logging
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import Enum, auto
from functools import cache
from typing import Any

from bridge.aws.iam.condition_keys import is_known_key
from bridge.aws.iam.condition_operators import (
    Context,
    Variables,
    complete_arn,
    condition_holds,
    matches_pattern,
    value_of,
)
from bridge.aws.iam.model import Statement
from bridge.aws.iam.policies import VERSION_WITH_VARIABLES, LegacyPolicy, as_list, services_of, statements_of

_log = logging.getLogger(__name__)


class Decision(Enum):
    """What policies say about a request. Every member is true, so compare with ``is``."""

    ALLOW = auto()
    DENY = auto()
    SILENT = auto()  # no statement applies


def decide(
    policies: Iterable[Mapping[str, Any]],
    action: str,
    resource: str,
    context: Context,
    legacy_arn: str = "",
    principals: Collection[str] | None = None,
) -> Decision:
    """Return what valid policies say about an action on a resource. A Deny overrides every Allow.

    Args:
        legacy_arn: a second ARN of the resource, which statements can match too.
        principals: only statements that name one of them count. With None, all statements count.
    """
    arns = [resource]
    if legacy_arn:
        arns.append(legacy_arn)

    effects = set()
    for policy in policies:
        for statement in statements_of(policy):
            if principals is not None and _principal_names(statement).isdisjoint(principals):
                continue
            if _applies(statement, action.lower(), arns, context, policy):
                effects.add(statement["Effect"])

    if "Deny" in effects:
        return Decision.DENY
    if "Allow" in effects:
        return Decision.ALLOW
    return Decision.SILENT


def _principal_names(statement: Statement) -> set[str]:
    principal = statement.get("Principal")
    if isinstance(principal, Mapping):
        return {name for kind in ("AWS", "Federated") for name in as_list(principal.get(kind) or [])}
    if isinstance(principal, str):
        return {principal}
    return set()


def _applies(
    statement: Statement, action: str, arns: Sequence[str], context: Context, policy: Mapping[str, Any]
) -> bool:
    is_legacy = isinstance(policy, LegacyPolicy)
    variables = None
    if policy.get("Version") == VERSION_WITH_VARIABLES:
        variables = context

    if "Action" in statement and not _matches_action(action, statement["Action"], variables):
        return False
    if "NotAction" in statement and _matches_action(action, statement["NotAction"], variables):
        return False

    if "Resource" in statement and not _matches_resource(arns, statement["Resource"], variables, is_legacy):
        return False
    if "NotResource" in statement and _matches_resource(arns, statement["NotResource"], variables, is_legacy):
        return False

    return _conditions_hold(statement, context, variables, is_legacy)


def _matches_action(action: str, element: str | list[str], variables: Variables) -> bool:
    return any(matches_pattern(action, pattern.lower(), variables) for pattern in as_list(element))


def _matches_resource(arns: Sequence[str], element: str | list[str], variables: Variables, is_legacy: bool) -> bool:
    """Return whether a pattern matches one of the ARNs. Unlike in conditions, a star also matches colons."""
    patterns: Iterable[str] = as_list(element)
    if not is_legacy:
        patterns = map(complete_arn, patterns)
    return any(matches_pattern(arn, pattern, variables) for pattern in patterns for arn in arns)


def _conditions_hold(statement: Statement, context: Context, variables: Variables, is_legacy: bool) -> bool:
    for operator, tests in statement.get("Condition", {}).items():
        if is_legacy:
            operator = re.sub("Arn(Not)?(?:Equals|Like)", r"String\1Like", operator)

        for key, wanted in tests.items():
            actual = value_of(key, context)
            if actual is None and not is_known_key(key, services_of(statement)):
                _warn_once(key)
                if statement["Effect"] != "Deny":
                    return False
            elif not condition_holds(operator, as_list(wanted), actual, variables):
                return False
    return True


@cache
def _warn_once(key: str) -> None:
    """Log once that a policy stored by an earlier version has a condition key that is now refused."""
    _log.warning("a condition cannot be checked: a Deny ignores it, an Allow never applies", extra={"key": key})
