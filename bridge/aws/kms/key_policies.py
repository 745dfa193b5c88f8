"""Key policies: the default policy, validation, and the operations on them."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from functools import lru_cache, partial
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import Call, Resource
from bridge.aws.iam.authorization import is_permitted
from bridge.aws.iam.policies import (
    KEY_POLICY,
    POLICY_FORMAT,
    as_list,
    policy_size,
    principals_of,
    read_policy,
    upgrade_policy,
)
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.condition_keys import call_conditions
from bridge.aws.kms.errors import invalid_input, limit_exceeded, not_found
from bridge.aws.kms.key_sharing import share_statements
from bridge.aws.kms.model import KmsKey
from bridge.aws.kms.quotas import MAX_POLICY_SIZE

_DEFAULT = "default"
_RAM_POLICY = "AWS_RAM"
_ACCOUNT_ARN = re.compile(r"arn:aws[a-z-]*:iam::([0-9]{12}):root")
_ROLE_WITHOUT_SESSION = re.compile(r":assumed-role/[^/]+/?$")
_MALFORMED = "MalformedPolicyDocumentException"
_malformed = partial(AwsError, _MALFORMED)

FIRST_POLICY_FORMAT = 1  # before version 0.2.0


@lru_cache(maxsize=1024)
def parse_key_policy(policy: str, form: int = POLICY_FORMAT) -> Mapping[str, Any]:
    """Parse a stored key policy, and drop the statements that have no effect.

    In the first format, a statement without a resource had an effect. It still has, so that its key stays usable.
    """
    found = json.loads(policy)
    statements = list(as_list(found["Statement"]))
    if form != FIRST_POLICY_FORMAT:
        statements = [statement for statement in statements if _has_effect(statement)]
    return upgrade_policy({**found, "Statement": statements}, form)


def _has_effect(statement: Mapping[str, Any]) -> bool:
    """KMS ignores a statement without an action or a resource (guide, "key-policy-elements")."""
    return ("Action" in statement or "NotAction" in statement) and _has_resource(statement)


def _has_resource(statement: Mapping[str, Any]) -> bool:
    return "Resource" in statement or "NotResource" in statement


def default_policy(place: Place) -> str:
    """Return the policy of a key that was created without one. It delegates to IAM."""
    statement = {"Sid": "Enable IAM User Permissions", **_allow(place, "kms:*")}
    return json.dumps({"Version": "2012-10-17", "Id": "key-default-1", "Statement": [statement]}, indent=2)


def requested_policy(call: Call, key: str = "") -> str:
    """Validate and return the key policy of a call, or the default policy.

    Args:
        key: the ID of the key that gets the policy; empty for a new key.

    Raises:
        AwsError: ``LimitExceededException`` if it is too long. ``MalformedPolicyDocumentException`` if it is invalid,
            names an unknown principal, or would keep the caller from changing it again. ``InvalidArnException`` for a
            role's session without a name.
    """
    text = call.params.get("Policy")
    if text is None:
        return default_policy(call.place)

    size = policy_size(_ACCOUNT_ARN.sub(r"\1", text))  # KMS counts only the number of such a principal
    if size > MAX_POLICY_SIZE:
        raise limit_exceeded(
            f"Keys support only policies up to {MAX_POLICY_SIZE} characters long in this region. "
            f"The supplied policy was {size} characters long."
        )

    try:
        policy = read_policy(text, KEY_POLICY)
    except AwsError as error:
        raise _malformed(error.message) from None
    # AWS's suite has seen this refusal, although the guide says that such a statement is accepted.
    if not all(map(_has_resource, as_list(policy["Statement"]))):
        raise _malformed('Missing required field Resource. Add "Resource": "*" to each statement.')

    for _, name in principals_of(policy):
        if _ROLE_WITHOUT_SESSION.search(name):
            message = f"An ARN in the specified key policy is invalid. {name} needs the name of a session at its end."
            raise AwsError("InvalidArnException", message)
        if not call.principal_exists(name):
            call.findings.check_unknown_principal(name, _MALFORMED, KEY_POLICY.wrong_principal)

    context = call_conditions(call._replace(operation="PutKeyPolicy", params={}), None)
    resource = Resource(call.place.arn("kms", f"key/{key}"), policy=parse_key_policy(text), context=context)
    if not call.params.get("BypassPolicyLockoutSafetyCheck") and not is_permitted(call, "kms:PutKeyPolicy", resource):
        raise _malformed("The new key policy will not allow you to update the key policy in the future.")

    return _with_account_arns(text, policy)


def _with_account_arns(text: str, policy: Mapping[str, Any]) -> str:
    """Replace account numbers in principals by ARNs, as KMS does."""
    if not any(name.isdecimal() for _, name in principals_of(policy)):
        return text

    for statement in as_list(policy["Statement"]):
        principal = statement["Principal"]
        if "AWS" not in principal:
            continue
        if isinstance(principal["AWS"], list):
            principal["AWS"] = [_principal_arn(name) for name in principal["AWS"]]
        else:
            principal["AWS"] = _principal_arn(principal["AWS"])

    return json.dumps(policy, indent=2, ensure_ascii=False)


def _principal_arn(name: str) -> str:
    if name.isdecimal():
        return f"arn:aws:iam::{name}:root"
    return name


def _allow(place: Place, actions: str | list[str], principal: str = "") -> Record:
    account = f"arn:aws:iam::{place.account}:root"
    return {"Effect": "Allow", "Principal": {"AWS": principal or account}, "Action": actions, "Resource": "*"}


def service_policy(place: Place, service: str) -> str:
    """Return the policy of an AWS managed key: users can describe it, but use it only through the service."""
    use = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:CreateGrant", "kms:DescribeKey"]
    through = {"kms:CallerAccount": place.account, "kms:ViaService": f"{service}.{place.region}.amazonaws.com"}
    statements = [
        _allow(place, use, "*") | {"Condition": {"StringEquals": through}},
        _allow(place, ["kms:Describe*", "kms:Get*", "kms:List*", "kms:RevokeGrant"]),
    ]
    return json.dumps({"Version": "2012-10-17", "Id": f"auto-{service}-1", "Statement": statements}, indent=2)


class KeyPolicies(KmsBase):
    """The operations on key policies. Each key has the policy ``default``, and a shared key also ``AWS_RAM``."""

    def get_key_policy(self, call: Call) -> Record:
        name = call.params.get("PolicyName", _DEFAULT)
        if name not in (_DEFAULT, _RAM_POLICY):
            raise invalid_input("Invalid policy name")

        key = self.find(call, call.params["KeyId"])
        policy = _policies(key).get(name)
        if not policy:
            raise not_found("No such policy exists")
        return {"Policy": policy, "PolicyName": name}

    def put_key_policy(self, call: Call) -> None:
        name = call.params.get("PolicyName", _DEFAULT)
        if name == _RAM_POLICY:
            raise invalid_input("The AWS_RAM policy can only be managed by the RAM service.")
        if name != _DEFAULT:
            raise invalid_input("Invalid policy name")

        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            key["_policy"] = requested_policy(call, key["KeyId"])
            key["_policy_form"] = POLICY_FORMAT
            self.save(key)

    def list_key_policies(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        names = [{"Name": name} for name in _policies(key)]
        page = kms_page("PolicyNames", names, call.params, "Name")
        return page | {"PolicyNames": [each["Name"] for each in page["PolicyNames"]]}


def _policies(key: KmsKey) -> dict[str, str]:
    policies = {_DEFAULT: key["_policy"]}
    if key.get("_shared_with"):
        policies[_RAM_POLICY] = json.dumps({"Version": "2012-10-17", "Statement": share_statements(key)})
    return policies
