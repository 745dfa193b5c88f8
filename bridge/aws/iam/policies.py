"""Validate and evaluate IAM policies.

IAM user guide, "reference_policies_evaluation-logic" and "reference_policies_grammar".
"""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.iam import condition_operators as conditions
from bridge.aws.iam.condition_keys import is_known_key
from bridge.aws.iam.condition_operators import Context, complete_arn, matches_pattern
from bridge.text import require_shallow

_log = logging.getLogger(__name__)

_VERSION_WITH_VARIABLES = "2012-10-17"
_VERSIONS = (_VERSION_WITH_VARIABLES, "2008-10-17", None)
_PATTERN_ELEMENTS = {"Action", "NotAction", "Resource", "NotResource"}
_ELEMENTS = {"Sid", "Effect", "Condition"} | _PATTERN_ELEMENTS
_ACTION = re.compile(r"\*|(?:\*|[\w-]+):[\w*?-]+", re.ASCII)

_PRINCIPAL = re.compile(
    r"[0-9]{12}|arn:aws[a-z-]*:(?:iam|sts)::[0-9]{12}:(?:root|(?:user|role|assumed-role|federated-user)/[\w+=,.@/-]+)",
    re.ASCII,
)
_SID = re.compile("[0-9A-Za-z]*")  # in IAM's policies; other policies allow spaces
_CONTEXT_KEY_PREFIX = "kms:encryptioncontext:"  # KMS refuses ForAllValues with it, which is true if the pair is missing

_PRINCIPALS = {
    "AWS": re.compile(rf"\*|{_PRINCIPAL.pattern}", re.ASCII),
    "Service": re.compile(r"[\w-]+(?:\.[\w-]+)+", re.ASCII),
    **dict.fromkeys(("CanonicalUser", "Federated"), re.compile(".+")),
}

_BLANKS = re.compile(r"""("(?:\\.|[^"\\])*"?)|\s+""")
"""Matches a JSON string, or white space outside of strings."""

_MAX_SESSION_POLICY_SIZE = 2048
_MISSING = "Missing required field {}"

POLICY_FORMAT = 3
"""The version of our rules for reading a policy. Records store it beside the policy; format 1 did not."""


class Kind(NamedTuple):
    """A kind of policy: required elements and AWS's error texts. Without ``wrong_principal`` it has no principals."""

    required: Sequence[str] = ("Action", "Resource")
    wrong_principal: str = ""
    wrong_resource: str = "The following resources are invalid : {}"


IDENTITY = Kind(wrong_resource='Resource {} must be in ARN format or "*"')
SESSION = Kind()
TRUST = BACKUP_POLICY = Kind(("Action",), 'Invalid principal in policy: "{}":"{}"')
KEY_POLICY = Kind((), "Policy contains a statement with one or more invalid principals")


class LegacyPolicy(dict[str, Any]):
    """A policy stored before format 3. Its ARNs are compared as plain text, not part by part. A copy loses this."""


def upgrade_policy(policy: Mapping[str, Any], stored_format: int) -> Mapping[str, Any]:
    """Return a policy that decides as it did when it was stored."""
    if stored_format >= POLICY_FORMAT:
        return policy
    return LegacyPolicy(policy)


def decide(
    policies: Iterable[Mapping[str, Any]],
    action: str,
    resource: str,
    context: Context,
    legacy_arn: str = "",
    principals: Collection[str] | None = None,
) -> bool | None:
    """Return False if a policy denies an action on a resource, True if one allows it, and otherwise None.

    With ``principals``, only statements that name one of them count.
    """
    arns = (resource, legacy_arn) if legacy_arn else (resource,)
    effects = {
        statement["Effect"]
        for policy in policies
        for statement in as_list(policy["Statement"])
        if principals is None or not _principal_names(statement.get("Principal")).isdisjoint(principals)
        if _applies(statement, action.lower(), arns, context, policy)
    }
    if "Deny" in effects:
        return False
    return True if "Allow" in effects else None


def _principal_names(principal: Any) -> set[str]:
    if isinstance(principal, Mapping):
        return {name for kind in ("AWS", "Federated") for name in as_list(principal.get(kind) or [])}
    if isinstance(principal, str):
        return {principal}
    return set()


def _applies(
    statement: Mapping[str, Any], action: str, arns: Sequence[str], context: Context, policy: Mapping[str, Any]
) -> bool:
    variables = context if policy.get("Version") == _VERSION_WITH_VARIABLES else None
    legacy = isinstance(policy, LegacyPolicy)
    # Unlike in conditions, a star in a Resource also matches colons.
    for element, values, read in (
        ("Action", (action,), str.lower),
        ("Resource", arns, str if legacy else complete_arn),
    ):
        for name, wanted in ((element, True), (f"Not{element}", False)):
            patterns = map(read, as_list(statement[name])) if name in statement else None
            if (
                patterns
                and any(matches_pattern(value, each, variables) for each in patterns for value in values) is not wanted
            ):
                return False
    for operator, tests in statement.get("Condition", {}).items():
        name = re.sub("Arn(Not)?(?:Equals|Like)", r"String\1Like", operator) if legacy else operator
        for key, wanted in tests.items():
            actual = conditions.value_of(key, context)
            if actual is None and not is_known_key(key, _services_of(statement)):
                _warn_once(key)
                if statement["Effect"] != "Deny":
                    return False
            elif not conditions.condition_holds(name, as_list(wanted), actual, variables):
                return False
    return True


@cache
def _warn_once(key: str) -> None:
    """Log once that a policy stored by an earlier version has a condition key that is now refused."""
    _log.warning("a condition cannot be checked: a Deny ignores it, an Allow never applies", extra={"key": key})


def _services_of(statement: Mapping[str, Any]) -> frozenset[str]:
    return frozenset(action.partition(":")[0].lower() for action in as_list(statement.get("Action", "*")))


def policy_size(text: str) -> int:
    """Return a policy's size as AWS counts it: characters, without white space between tokens."""
    return len(_BLANKS.sub(r"\1", text))


def read_policy(text: str | bytes, kind: Kind = IDENTITY) -> Any:
    """Parse a policy's JSON, and validate it with :func:`require_policy`."""
    if kind is SESSION and policy_size(str(text)) > _MAX_SESSION_POLICY_SIZE:  # the code is inferred
        raise AwsError("PackedPolicyTooLarge", f"A session policy has at most {_MAX_SESSION_POLICY_SIZE} characters.")
    try:
        if isinstance(text, bytes):
            text = text.decode(json.detect_encoding(text))
        require_shallow(text)
        policy = json.loads(text, object_pairs_hook=_unique_object)
    except json.JSONDecodeError as error:
        raise _malformed(f"invalid JSON at line {error.lineno}, column {error.colno}") from None
    except UnicodeDecodeError:
        raise _malformed("it is not UTF-8 text") from None
    except ValueError:
        raise _malformed("its JSON has a number that is too long, or is nested too deeply") from None
    require_policy(policy, kind)
    return policy


def _unique_object(members: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(members)
    if len(found) < len(members):
        duplicate = next(name for name in found if [each for each, _ in members].count(name) > 1)
        raise _malformed(f"{duplicate} appears twice in one object, and only the last would count: merge them")
    return found


def require_policy(policy: object, kind: Kind = IDENTITY) -> None:
    """Raise ``MalformedPolicyDocument`` if a policy is invalid, or has parts that hsmbridge would ignore."""
    principals = bool(kind.wrong_principal)
    if not isinstance(policy, dict) or "Statement" not in policy:
        raise _malformed('a policy must be an object with "Version" and "Statement"')
    if unknown := policy.keys() - {"Version", "Id", "Statement"}:
        raise _malformed(f'a policy has no "{min(unknown)}", only "Version", "Id" and "Statement"')
    if policy.get("Version") not in _VERSIONS:
        raise _malformed(f'the "Version" must be {_VERSION_WITH_VARIABLES}, not {policy["Version"]}')
    statements = as_list(policy["Statement"])
    names = [each["Sid"] for each in statements if isinstance(each, dict) and "Sid" in each]
    valid_names = len(names) == len(set(map(str, names))) and all(_SID.fullmatch(str(name)) for name in names)
    if not principals and not valid_names:
        raise _malformed('each "Sid" must be unique and have only letters and digits')
    for statement in statements:
        if not isinstance(statement, dict) or statement.get("Effect") not in ("Allow", "Deny"):
            raise _malformed('each statement needs the "Effect" Allow or Deny')
        if unknown := statement.keys() - _ELEMENTS - ({"Principal"} if principals else set()):
            raise _malformed(f"a statement in this kind of policy cannot have {min(unknown)}")
        if principals:
            _require_principals(statement, kind)
        for element in ("Action", "Resource"):
            count = len({element, f"Not{element}"} & statement.keys())
            if count > 1 or (element in kind.required and not count):
                missing = _MISSING.format(element) if kind is SESSION and not count else ""
                raise _malformed(f'each statement needs either "{element}" or "Not{element}"', missing)
        for name in _PATTERN_ELEMENTS & statement.keys():
            _require_patterns(name, as_list(statement[name]), kind)
        _require_conditions(statement, principals)
        if policy.get("Version") == _VERSION_WITH_VARIABLES:
            _require_variables(statement)


def _require_patterns(name: str, patterns: list[Any], kind: Kind) -> None:
    if not patterns or not all(isinstance(each, str) for each in patterns):
        raise _malformed(f"the {name} of a statement must be a string or a list of strings")
    for each in patterns:
        if name.endswith("Action"):
            if not _ACTION.fullmatch(each):
                raise _malformed(f"the {name} {each!r} matches nothing: use * or a name such as kms:Encrypt")
        # AWS completes an ARN only in the policies of users and roles.
        elif each != "*" and not (each.startswith("arn:") and (kind is IDENTITY or complete_arn(each) == each)):
            rule = f"a {name} must be * or an ARN with six parts such as arn:aws:kms:*:*:key/*"
            raise _malformed(rule, kind.wrong_resource.format(each))


def _require_conditions(statement: Mapping[str, Any], principals: bool) -> None:
    block = statement.get("Condition", {})
    if not isinstance(block, dict):
        raise _malformed("the Condition of a statement must be an object")
    for name, tests in block.items():
        if conditions.parse_operator(name) is None or not isinstance(tests, dict):
            raise _malformed(f"there is no condition operator {name}")
        for key, wanted in tests.items():
            if not all(isinstance(each, str | int | float) for each in as_list(wanted)):
                raise _malformed(f"the condition on {key} needs strings, numbers or booleans")
            for each in as_list(wanted):
                if not conditions.is_valid_value(name, str(each)):
                    raise _malformed(f"{name} does not accept {each!r}")
            _require_known(key, statement)
            if principals and name.startswith("ForAllValues:") and key.lower().startswith(_CONTEXT_KEY_PREFIX):
                raise _malformed(
                    f"OverlyPermissiveCondition:EncryptionContext: with ForAllValues, {key} allows requests without "
                    "such a context. Remove ForAllValues"
                )


def _require_variables(statement: Mapping[str, Any]) -> None:
    values = (wanted for tests in statement.get("Condition", {}).values() for wanted in tests.values())
    for texts in (statement.get("Resource", []), statement.get("NotResource", []), *values):
        for text in as_list(texts):
            for key in conditions.variable_keys(str(text)):
                _require_known(key, statement)


def _require_known(key: str, statement: Mapping[str, Any]) -> None:
    if not is_known_key(key, _services_of(statement)):
        raise _malformed(f"hsmbridge cannot check the condition key {key}: correct its name, or leave it out")


def _require_principals(statement: Mapping[str, Any], kind: Kind) -> None:
    if not statement.get("Principal"):
        text = "Policy contains a statement with no principal" if kind is KEY_POLICY else _MISSING.format("Principal")
        raise _malformed('each statement needs a "Principal"', text)
    for group, name in principals_of({"Statement": statement}):
        if not (group in _PRINCIPALS and isinstance(name, str) and _PRINCIPALS[group].fullmatch(name)):
            rule = f"{name!r} is not a principal: use * or the full name of an account, user, role or service"
            raise _malformed(rule, kind.wrong_principal.format(group, name))


def principals_of(policy: Mapping[str, Any]) -> Iterable[tuple[str, Any]]:
    """Yield the principals of a policy, each with its type, such as ``AWS`` or ``Service``."""
    for statement in as_list(policy["Statement"]):
        principal = statement.get("Principal", {})
        groups = principal if isinstance(principal, Mapping) else {"AWS" if principal == "*" else "": principal}
        yield from ((group, name) for group, names in groups.items() for name in as_list(names) or [""])


def is_principal(name: object) -> bool:
    """Return whether this is the name of an account, user or role."""
    return isinstance(name, str) and _PRINCIPAL.fullmatch(name) is not None


def as_list(value: Any) -> list[Any]:
    """Return an element's values; a policy may write a single value without a list."""
    if isinstance(value, list):
        return value
    return [value]


def _malformed(rule: str, aws_text: str = "") -> AwsError:
    message = f"The policy cannot be used: {rule}."
    return AwsError("MalformedPolicyDocument", f"{aws_text}. {message}" if aws_text else message)
