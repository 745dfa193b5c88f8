"""IAM policies: whether a user may do something to a resource.

IAM user guide, "reference_policies_evaluation-logic" and "reference_policies_grammar".
"""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple

from bridge.aws.condition_keys import is_known
from bridge.aws.condition_operators import Context, completed, holds, is_readable, keys_in, like, operator_of, value_of
from bridge.aws.errors import AwsError

_log = logging.getLogger(__name__)

_WITH_VARIABLES = "2012-10-17"
_VERSIONS = (_WITH_VARIABLES, "2008-10-17", None)
_MATCHED = {"Action", "NotAction", "Resource", "NotResource"}
_ELEMENTS = {"Sid", "Effect", "Condition"} | _MATCHED
_ACTION = re.compile(r"\*|(?:\*|[\w-]+):[\w*?-]+", re.ASCII)

_PRINCIPAL = re.compile(
    r"[0-9]{12}|arn:aws[a-z-]*:(?:iam|sts)::[0-9]{12}:(?:root|(?:user|role|assumed-role|federated-user)/[\w+=,.@/-]+)",
    re.ASCII,
)
_SID = re.compile("[0-9A-Za-z]*")
"""The name of a statement in IAM's policies; those in other policies may have spaces."""

_PAIR = "kms:encryptioncontext:"
"""A condition on one pair; KMS refuses a set operator that such a condition meets without the pair."""

_PRINCIPALS = {
    "AWS": re.compile(rf"\*|{_PRINCIPAL.pattern}", re.ASCII),
    "Service": re.compile(r"[\w-]+(?:\.[\w-]+)+", re.ASCII),
    **dict.fromkeys(("CanonicalUser", "Federated"), re.compile(".+")),
}

_BLANKS = re.compile(r"""("(?:\\.|[^"\\])*"?)|\s+""")
"""White space in JSON, or a string, in which it counts."""

_LONGEST_OF_SESSION = 2048
_MISSING = "Missing required field {}"

POLICY_FORMAT = 3
"""How new policies are read; records have it beside their policies, but for the first form."""


class Kind(NamedTuple):
    """A kind of policy: the elements that each statement needs, and AWS's texts for a wrong principal and resource.

    The statements of a kind without the first text have no principal.
    """

    needed: Sequence[str] = ("Action", "Resource")
    wrong_principal: str = ""
    wrong_resource: str = "The following resources are invalid : {}"


IDENTITY = Kind(wrong_resource='Resource {} must be in ARN format or "*"')
SESSION = Kind()
TRUST = BACKUP_POLICY = Kind(("Action",), 'Invalid principal in policy: "{}":"{}"')
KEY_POLICY = Kind((), "Policy contains a statement with one or more invalid principals")


def upgrade_policy(policy: Mapping[str, Any], form: int) -> Mapping[str, Any]:
    """Return a policy that decides as it did when it was stored: until the third form, ARNs were compared as texts."""
    return policy if form >= POLICY_FORMAT else {**policy, "_arns_as_texts": True}


def decide(
    policies: Iterable[Mapping[str, Any]], action: str, resource: str, context: Context, legacy_arn: str = ""
) -> bool | None:
    """Return what policies say of an action on a resource: False if one denies it, None if none allows it."""
    arns = (resource, legacy_arn) if legacy_arn else (resource,)
    effects = {
        statement["Effect"]
        for policy in policies
        for statement in as_list(policy["Statement"])
        if _applies(statement, action.lower(), arns, context, policy)
    }
    return False if "Deny" in effects else True if "Allow" in effects else None


def _applies(
    statement: Mapping[str, Any], action: str, arns: Sequence[str], context: Context, policy: Mapping[str, Any]
) -> bool:
    variables = context if policy.get("Version") == _WITH_VARIABLES else None
    as_texts = "_arns_as_texts" in policy
    # Unlike in conditions, a star in a Resource reaches over colons.
    for element, values, read in (("Action", (action,), str.lower), ("Resource", arns, str if as_texts else completed)):
        for name, wanted in ((element, True), (f"Not{element}", False)):
            patterns = map(read, as_list(statement[name])) if name in statement else None
            if patterns and any(like(value, each, variables) for each in patterns for value in values) is not wanted:
                return False
    for written, tests in statement.get("Condition", {}).items():
        name = re.sub("Arn(Not)?(?:Equals|Like)", r"String\1Like", written) if as_texts else written
        for key, wanted in tests.items():
            given = value_of(key, context)
            if given is None and not is_known(key, _services(statement)):
                _warn_of(key)
                if statement["Effect"] != "Deny":
                    return False
            elif not holds(name, as_list(wanted), given, variables):
                return False
    return True


@cache
def _warn_of(key: str) -> None:
    """Log once that a policy of an earlier version has a key that new ones cannot have."""
    _log.warning("a condition cannot be checked: a Deny applies without it, an Allow does not", extra={"key": key})


def _services(statement: Mapping[str, Any]) -> frozenset[str]:
    """Return the services that a statement is about, as :func:`is_known` takes them."""
    return frozenset(action.partition(":")[0].lower() for action in as_list(statement.get("Action", "*")))


def policy_size(text: str) -> int:
    """Return how many characters a policy has for AWS, which does not count the blanks between its parts."""
    return len(_BLANKS.sub(r"\1", text))


def read_policy(text: str | bytes, kind: Kind = IDENTITY) -> Any:
    """Return a policy in AWS's JSON; arguments and refusals are those of :func:`require_policy`."""
    if kind is SESSION and policy_size(str(text)) > _LONGEST_OF_SESSION:  # the code is inferred
        raise AwsError("PackedPolicyTooLarge", f"A session policy has at most {_LONGEST_OF_SESSION} characters.")
    try:
        policy = json.loads(text, object_pairs_hook=_object)
    except json.JSONDecodeError as error:
        raise _malformed(f"it is no JSON, from line {error.lineno}, column {error.colno} on") from None
    except UnicodeDecodeError:
        raise _malformed("it is no JSON, since it is not text in UTF-8") from None
    except (ValueError, RecursionError):
        raise _malformed("its JSON has too long a number, or too many lists and objects in each other") from None
    require_policy(policy, kind)
    return policy


def _object(members: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(members)
    if len(found) < len(members):
        twice = next(name for name in found if [each for each, _ in members].count(name) > 1)
        raise _malformed(f"{twice} is there twice in one object, of which only the last would count: join them")
    return found


def require_policy(policy: object, kind: Kind = IDENTITY) -> None:
    """Refuse what is no policy of a kind, or has something that would not be heeded: ``MalformedPolicyDocument``."""
    principals = bool(kind.wrong_principal)
    if not isinstance(policy, dict) or "Statement" not in policy:
        raise _malformed('a policy is an object with "Version" and "Statement"')
    if unknown := policy.keys() - {"Version", "Id", "Statement"}:
        raise _malformed(f'a policy has no "{min(unknown)}", only "Version", "Id" and "Statement"')
    if policy.get("Version") not in _VERSIONS:
        raise _malformed(f'the "Version" is {_WITH_VARIABLES}, not {policy["Version"]}')
    statements = as_list(policy["Statement"])
    names = [each["Sid"] for each in statements if isinstance(each, dict) and "Sid" in each]
    if not principals and (
        len(names) > len(set(map(str, names))) or not all(_SID.fullmatch(str(name)) for name in names)
    ):
        raise _malformed('each "Sid" has only letters and digits, and is there once')
    for statement in statements:
        if not isinstance(statement, dict) or statement.get("Effect") not in ("Allow", "Deny"):
            raise _malformed('each statement has the "Effect" Allow or Deny')
        if unknown := statement.keys() - _ELEMENTS - ({"Principal"} if principals else set()):
            raise _malformed(f"a statement has no {min(unknown)} in such a policy")
        if principals:
            _require_principals(statement, kind)
        for element in ("Action", "Resource"):
            count = len({element, f"Not{element}"} & statement.keys())
            if count > 1 or (element in kind.needed and not count):
                missing = _MISSING.format(element) if kind is SESSION and not count else ""
                raise _malformed(f'each statement has either "{element}" or "Not{element}"', missing)
        for name in _MATCHED & statement.keys():
            _require_patterns(name, as_list(statement[name]), kind)
        _require_conditions(statement, principals)
        if policy.get("Version") == _WITH_VARIABLES:
            _require_variables(statement)


def _require_patterns(name: str, patterns: list[Any], kind: Kind) -> None:
    if not patterns or not all(isinstance(each, str) for each in patterns):
        raise _malformed(f"the {name} of a statement is a text, or a list of them")
    for each in patterns:
        if name.endswith("Action"):
            if not _ACTION.fullmatch(each):
                raise _malformed(f"the {name} {each!r} matches nothing: it is * or such as kms:Encrypt")
        # AWS completes an ARN only in the policies of users and roles.
        elif each != "*" and not (each.startswith("arn:") and (kind is IDENTITY or completed(each) == each)):
            rule = f"a {name} is *, or an ARN with six parts such as arn:aws:kms:*:*:key/*"
            raise _malformed(rule, kind.wrong_resource.format(each))


def _require_conditions(statement: Mapping[str, Any], principals: bool) -> None:
    conditions = statement.get("Condition", {})
    if not isinstance(conditions, dict):
        raise _malformed("the Condition of a statement is an object")
    for name, tests in conditions.items():
        if operator_of(name) is None or not isinstance(tests, dict):
            raise _malformed(f"there is no condition operator {name}")
        for key, wanted in tests.items():
            if not all(isinstance(each, str | int | float) for each in as_list(wanted)):
                raise _malformed(f"the condition on {key} has texts, numbers or booleans")
            for each in as_list(wanted):
                if not is_readable(name, str(each)):
                    raise _malformed(f"{name} does not take {each!r}")
            _require_known(key, statement)
            if principals and name.startswith("ForAllValues:") and key.lower().startswith(_PAIR):
                raise _malformed(
                    f"OverlyPermissiveCondition:EncryptionContext: with ForAllValues, {key} allows requests without "
                    "such a context. Remove ForAllValues"
                )


def _require_variables(statement: Mapping[str, Any]) -> None:
    conditions = (wanted for tests in statement.get("Condition", {}).values() for wanted in tests.values())
    for texts in (statement.get("Resource", []), statement.get("NotResource", []), *conditions):
        for text in as_list(texts):
            for key in keys_in(str(text)):
                _require_known(key, statement)


def _require_known(key: str, statement: Mapping[str, Any]) -> None:
    if not is_known(key, _services(statement)):
        raise _malformed(f"hsmbridge cannot check the condition key {key}: correct its name, or leave it out")


def _require_principals(statement: Mapping[str, Any], kind: Kind) -> None:
    if not statement.get("Principal"):
        text = "Policy contains a statement with no principal" if kind is KEY_POLICY else _MISSING.format("Principal")
        raise _malformed('each statement has a "Principal"', text)
    for group, name in principals_of({"Statement": statement}):
        if not (group in _PRINCIPALS and isinstance(name, str) and _PRINCIPALS[group].fullmatch(name)):
            rule = f"{name!r} is no principal, which is * or the whole name of an account, user, role or service"
            raise _malformed(rule, kind.wrong_principal.format(group, name))


def principals_of(policy: Mapping[str, Any]) -> Iterable[tuple[str, Any]]:
    """Return the principals of a policy, each with its group, such as ``AWS`` or ``Service``."""
    for statement in as_list(policy["Statement"]):
        principal = statement.get("Principal", {})
        groups = principal if isinstance(principal, Mapping) else {"AWS" if principal == "*" else "": principal}
        yield from ((group, name) for group, names in groups.items() for name in as_list(names) or [""])


def is_principal(name: object) -> bool:
    """Tell whether this is the name of an account, a user or a role."""
    return isinstance(name, str) and _PRINCIPAL.fullmatch(name) is not None


def as_list(value: Any) -> list[Any]:
    """Return the values of an element, of which a policy may have one without a list."""
    return value if isinstance(value, list) else [value]


def _malformed(rule: str, of_aws: str = "") -> AwsError:
    return AwsError("MalformedPolicyDocument", f"{of_aws and f'{of_aws}. '}The policy cannot be used: {rule}.")
