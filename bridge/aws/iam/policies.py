"""Read and validate policies (IAM user guide, "reference_policies_grammar")."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.iam.condition_keys import is_known_key
from bridge.aws.iam.condition_operators import (
    complete_arn,
    is_valid_value,
    parse_operator,
    variable_keys,
)
from bridge.aws.iam.model import Policy, Statement
from bridge.text import WrongEncoding, decode_text, require_shallow

VERSION_WITH_VARIABLES = "2012-10-17"
_VERSIONS = (VERSION_WITH_VARIABLES, "2008-10-17", None)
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
    "CanonicalUser": re.compile(".+"),
    "Federated": re.compile(".+"),
}

_BLANKS = re.compile(r"""("(?:\\.|[^"\\])*"?)|\s+""")
"""Matches a JSON string, or white space outside of strings."""

_MAX_SESSION_POLICY_SIZE = 2048

POLICY_FORMAT = 3
"""The version of our rules for reading a policy. Records store it beside the policy; format 1 did not."""


class Kind(NamedTuple):
    """A kind of policy: required elements and AWS's error texts."""

    required: Sequence[str] = ("Action", "Resource")
    wrong_principal: str = ""
    wrong_resource: str = "The following resources are invalid : {}"

    @property
    def has_principals(self) -> bool:
        """Whether it is a resource's policy, whose statements name principals."""
        return bool(self.wrong_principal)


IDENTITY = Kind(wrong_resource='Resource {} must be in ARN format or "*"')
SESSION = Kind()
TRUST = Kind(("Action",), 'Invalid principal in policy: "{}":"{}"')
BACKUP_POLICY = TRUST
KEY_POLICY = Kind((), "Policy contains a statement with one or more invalid principals")


class LegacyPolicy(dict[str, Any]):
    """A policy stored before format 3. Its ARNs are compared as plain text, not part by part. A copy loses this."""


def upgrade_policy(policy: Mapping[str, Any], stored_format: int) -> Mapping[str, Any]:
    """Return a policy that decides as it did when it was stored."""
    if stored_format >= POLICY_FORMAT:
        return policy
    return LegacyPolicy(policy)


def statements_of(policy: Mapping[str, Any]) -> list[Statement]:
    """Return the statements of a valid policy."""
    return as_list(policy["Statement"])


def services_of(statement: Mapping[str, Any]) -> frozenset[str]:
    """Return the lower-case prefixes of a statement's actions; ``*`` if it has no ``Action``."""
    return frozenset(action.partition(":")[0].lower() for action in as_list(statement.get("Action", "*")))


def names_operation(policy: Mapping[str, object], operation: str) -> bool:
    """Return whether an action of a valid policy spells out an operation. A match by wildcard does not count."""
    suffix = f":{operation.lower()}"
    for statement in statements_of(policy):
        actions = as_list(statement.get("Action", [])) + as_list(statement.get("NotAction", []))
        if any(action.lower().endswith(suffix) for action in actions):
            return True
    return False


def policy_size(text: str) -> int:
    """Return a policy's size as AWS counts it: characters, without white space between tokens."""
    return len(_BLANKS.sub(r"\1", text))


def read_policy(text: str | bytes, kind: Kind = IDENTITY) -> Policy:
    """Parse and validate a policy.

    Raises:
        AwsError: ``MalformedPolicyDocument`` if its JSON is invalid or :func:`require_policy` refuses it;
            ``PackedPolicyTooLarge`` if a session policy is too long.
    """
    if kind is SESSION and policy_size(str(text)) > _MAX_SESSION_POLICY_SIZE:  # the code is inferred
        raise AwsError("PackedPolicyTooLarge", f"A session policy has at most {_MAX_SESSION_POLICY_SIZE} characters.")

    try:
        if isinstance(text, bytes):
            text = decode_text(text)
        require_shallow(text)
        policy: Policy = json.loads(text, object_pairs_hook=_unique_object)
    except json.JSONDecodeError as error:
        raise _malformed(f"invalid JSON at line {error.lineno}, column {error.colno}") from None
    except WrongEncoding as error:
        raise _malformed(str(error)) from None
    except ValueError:
        raise _malformed("its JSON has a number that is too long, or is nested too deeply") from None

    require_policy(policy, kind)
    return policy


def _unique_object(members: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(members)
    if len(found) < len(members):
        names = [name for name, _ in members]
        duplicate = next(name for name in found if names.count(name) > 1)
        raise _malformed(f"{duplicate} appears twice in one object, and only the last would count: merge them")
    return found


def require_policy(policy: object, kind: Kind = IDENTITY) -> None:
    """Validate a policy.

    Raises:
        AwsError: ``MalformedPolicyDocument`` if it is invalid, or has parts that hsmbridge would ignore.
    """
    if not isinstance(policy, dict) or "Statement" not in policy:
        raise _malformed('a policy must be an object with "Version" and "Statement"')
    if unknown := policy.keys() - {"Version", "Id", "Statement"}:
        raise _malformed(f'a policy has no "{min(unknown)}", only "Version", "Id" and "Statement"')
    if policy.get("Version") not in _VERSIONS:
        raise _malformed(f'the "Version" must be {VERSION_WITH_VARIABLES}, not {policy["Version"]}')

    statements = as_list(policy["Statement"])
    if not kind.has_principals:
        _require_statement_ids(statements)

    for statement in statements:
        _require_statement(statement, kind)
        if policy.get("Version") == VERSION_WITH_VARIABLES:
            _require_variables(statement)


def _require_statement_ids(statements: Sequence[object]) -> None:
    names = [str(each["Sid"]) for each in statements if isinstance(each, dict) and "Sid" in each]
    if len(set(names)) < len(names) or not all(_SID.fullmatch(name) for name in names):
        raise _malformed('each "Sid" must be unique and have only letters and digits')


def _require_statement(statement: object, kind: Kind) -> None:
    if not isinstance(statement, dict) or statement.get("Effect") not in ("Allow", "Deny"):
        raise _malformed('each statement needs the "Effect" Allow or Deny')

    unknown = statement.keys() - _ELEMENTS
    if kind.has_principals:
        unknown.discard("Principal")
    if unknown:
        raise _malformed(f"a statement in this kind of policy cannot have {min(unknown)}")

    if kind.has_principals:
        _require_principals(statement, kind)

    for element in ("Action", "Resource"):
        count = len({element, f"Not{element}"} & statement.keys())
        is_missing = count == 0 and element in kind.required
        rule = f'each statement needs either "{element}" or "Not{element}"'
        if is_missing and kind is SESSION:
            raise _malformed(rule, f"Missing required field {element}")
        if is_missing or count > 1:
            raise _malformed(rule)

    for name in _PATTERN_ELEMENTS & statement.keys():
        _require_patterns(name, as_list(statement[name]), kind)
    _require_conditions(statement, kind)


def _require_patterns(name: str, patterns: list[Any], kind: Kind) -> None:
    if not patterns or not all(isinstance(each, str) for each in patterns):
        raise _malformed(f"the {name} of a statement must be a string or a list of strings")

    for each in patterns:
        if name.endswith("Action"):
            if not _ACTION.fullmatch(each):
                raise _malformed(f"the {name} {each!r} matches nothing: use * or a name such as kms:Encrypt")
        elif not _is_resource_pattern(each, kind):
            rule = f"a {name} must be * or an ARN with six parts such as arn:aws:kms:*:*:key/*"
            raise _malformed(rule, kind.wrong_resource.format(each))


def _is_resource_pattern(pattern: str, kind: Kind) -> bool:
    if not pattern.startswith("arn:"):
        return pattern == "*"

    # AWS completes an ARN only in the policies of users and roles.
    return kind is IDENTITY or complete_arn(pattern) == pattern


def _require_conditions(statement: Mapping[str, Any], kind: Kind) -> None:
    block = statement.get("Condition", {})
    if not isinstance(block, dict):
        raise _malformed("the Condition of a statement must be an object")

    for name, tests in block.items():
        if parse_operator(name) is None or not isinstance(tests, dict):
            raise _malformed(f"there is no condition operator {name}")

        for key, wanted in tests.items():
            _require_values(name, key, as_list(wanted))
            _require_known(key, statement)
            if kind.has_principals and name.startswith("ForAllValues:") and key.lower().startswith(_CONTEXT_KEY_PREFIX):
                raise _malformed(
                    "OverlyPermissiveCondition:EncryptionContext: "
                    f"with ForAllValues, {key} allows requests without such a context. Remove ForAllValues"
                )


def _require_values(operator: str, key: str, values: Sequence[object]) -> None:
    if not all(isinstance(value, str | int | float) for value in values):
        raise _malformed(f"the condition on {key} needs strings, numbers or booleans")

    for value in values:
        if not is_valid_value(operator, str(value)):
            raise _malformed(f"{operator} does not accept {value!r}")


def _require_variables(statement: Statement) -> None:
    texts = as_list(statement.get("Resource", [])) + as_list(statement.get("NotResource", []))
    for tests in statement.get("Condition", {}).values():
        for wanted in tests.values():
            texts += as_list(wanted)

    for text in texts:
        for key in variable_keys(str(text)):
            _require_known(key, statement)


def _require_known(key: str, statement: Mapping[str, Any]) -> None:
    if not is_known_key(key, services_of(statement)):
        raise _malformed(f"hsmbridge cannot check the condition key {key}: correct its name, or leave it out")


def _require_principals(statement: Mapping[str, Any], kind: Kind) -> None:
    if not statement.get("Principal"):
        aws_text = "Missing required field Principal"
        if kind is KEY_POLICY:
            aws_text = "Policy contains a statement with no principal"
        raise _malformed('each statement needs a "Principal"', aws_text)

    for group, name in principals_of({"Statement": statement}):
        if not (group in _PRINCIPALS and isinstance(name, str) and _PRINCIPALS[group].fullmatch(name)):
            rule = f"{name!r} is not a principal: use * or the full name of an account, user, role or service"
            raise _malformed(rule, kind.wrong_principal.format(group, name))


def principals_of(policy: Mapping[str, Any]) -> Iterable[tuple[str, Any]]:
    """Yield the principals of a policy, each with its type, such as ``AWS`` or ``Service``.

    A missing type or name is yielded as an empty string, so that validation refuses it.
    """
    for statement in as_list(policy["Statement"]):
        principal = statement.get("Principal", {})
        if principal == "*":
            principal = {"AWS": "*"}
        elif not isinstance(principal, Mapping):
            principal = {"": principal}

        for group, names in principal.items():
            for name in as_list(names) or [""]:
                yield group, name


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
    if aws_text:
        message = f"{aws_text}. {message}"
    return AwsError("MalformedPolicyDocument", message)
