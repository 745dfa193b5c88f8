"""The messages with which services deny calls, in the words that AWS was seen to use."""

import json
from collections.abc import Callable
from typing import Any

import pytest

from aws.kms.calls import NOTHING, OTHERS, OWNERS, new_arn, new_key, policy, refused, user
from support.aws.account import IAM, REGION, error_of

GROUP = f"arn:aws:logs:{REGION}:111122223333:log-group:"
ALLOW = {"Action": "kms:*"}
DENY = {"Effect": "Deny", "Action": "kms:DescribeKey"}
OTHER = {"Action": "kms:ListKeys"}
ROLE = {"Principal": {"AWS": f"{IAM}:role/app"}}


def denial(call: Callable[..., object], **params: Any) -> str:
    return str(error_of(call, **params)["Message"])


@pytest.mark.parametrize(
    ("of_key", "of_role", "of_session", "reason"),
    [
        ([OWNERS, ROLE | DENY], DENY, DENY, "with an explicit deny in a resource-based policy"),
        ([OWNERS], DENY, DENY, "with an explicit deny in an identity-based policy"),
        ([OWNERS], OTHER, DENY, "with an explicit deny in a session policy"),
        ([ROLE | OTHER], OTHER, OTHER, "because no resource-based policy allows the kms:DescribeKey action"),
        ([OWNERS], OTHER, OTHER, "because no identity-based policy allows the kms:DescribeKey action"),
        ([OWNERS], OTHER, ALLOW, "because no identity-based policy allows the kms:DescribeKey action"),
        ([OWNERS], ALLOW, OTHER, "because no session policy allows the kms:DescribeKey action"),
        ([ROLE | ALLOW], OTHER, OTHER, "because no session policy allows the kms:DescribeKey action"),
    ],
)
def test_denial_names_one_kind_of_policy(region, kms, of_key, of_role, of_session, reason):
    region.identities.put_role("app", "111122223333", policy(of_role), None, 3600)
    key = new_arn(kms, *of_key, BypassPolicyLockoutSafetyCheck=True)
    session = region.client("sts").assume_role(
        RoleArn=f"{IAM}:role/app", RoleSessionName="one", Policy=json.dumps(policy(of_session))
    )
    assert denial(region.client_with(session["Credentials"], "kms").describe_key, KeyId=key) == (
        f"User: {session['AssumedRoleUser']['Arn']} is not authorized to perform: kms:DescribeKey on resource: {key} "
        + reason
    )


def test_user_of_another_account_needs_its_own_policy(region, kms):
    guest = region.client("kms", account=OTHERS, user="guest", policy=NOTHING)
    arn = new_arn(kms, OWNERS, {"Principal": user("guest", OTHERS), **ALLOW})
    with refused("AccessDeniedException", "because no identity-based policy allows"):
        guest.describe_key(KeyId=arn)


def test_kms_hides_from_other_accounts_whether_a_key_exists(region, kms):
    guest = region.client("kms", account=OTHERS, user="guest", policy=policy(ALLOW))
    closed = new_arn(kms)
    denying = new_arn(kms, OWNERS, {"Principal": "*", **ALLOW}, {"Principal": "*", **DENY})
    start = f"User: arn:aws:iam::{OTHERS}:user/guest is not authorized to perform:"
    reason = (
        "because the resource does not exist in this Region, no resource-based policies allow access, or a "
        "resource-based policy explicitly denies access"
    )
    for arn in (closed, denying, closed[:-12] + "0" * 12):
        assert denial(guest.describe_key, KeyId=arn) == f"{start} kms:DescribeKey on this resource {reason}"
    blob = kms.encrypt(KeyId=closed, Plaintext=b"x")["CiphertextBlob"]
    assert denial(guest.decrypt, CiphertextBlob=blob) == (
        f"{start} kms:Decrypt on the resource associated with this ciphertext {reason}"
    )
    own = new_key(guest)
    params = {"CiphertextBlob": b"x", "SourceEncryptionAlgorithm": "RSAES_OAEP_SHA_256"}
    for arn in (closed, closed[:-12] + "0" * 12):
        for end, source, target in (("From", arn, own), ("To", own, arn)):
            text = denial(guest.re_encrypt, SourceKeyId=source, DestinationKeyId=target, **params)
            assert text == f"{start} kms:ReEncrypt{end} on this resource {reason}"


@pytest.mark.parametrize(
    ("service", "action", "params", "where"),
    [
        ("kms", "kms:ListKeys", {}, "*"),
        ("cloudhsmv2", "cloudhsm:DescribeClusters", {}, ""),
        ("cloudwatch", "cloudwatch:ListMetrics", {}, ""),
        ("ec2", "ec2:DescribeVpcs", {}, ""),
        ("iam", "iam:GetRole", {"RoleName": "missing"}, "role missing"),
        ("iam", "iam:ListRoles", {}, f"{IAM}:role/"),
        ("logs", "logs:DescribeLogGroups", {}, f"{GROUP}:log-stream:"),
        ("logs", "logs:DescribeLogStreams", {"logGroupName": "/a"}, f"{GROUP}/a"),
        ("logs", "logs:GetLogEvents", {"logGroupName": "/a", "logStreamName": "b"}, f"{GROUP}/a:log-stream:b"),
    ],
)
def test_each_service_names_the_resource_in_its_own_way(region, service, action, params, where):
    client = region.client(service, user="none", policy=NOTHING)
    (method,) = (name for name, each in client.meta.method_to_api_mapping.items() if action.endswith(f":{each}"))
    assert denial(getattr(client, method), **params) == (
        ("You are not authorized to perform this operation. " if service == "ec2" else "")
        + f"User: {IAM}:user/none is not authorized to perform: {action}{where and f' on resource: {where}'} "
        + f"because no identity-based policy allows the {action} action"
    )


@pytest.mark.parametrize("effect", ["Allow", "Deny"])
def test_sts_gives_no_reason(region, effect):
    sts = region.client("sts", user="guest", policy=policy({"Effect": effect, "Action": "sts:*"}))
    assert denial(sts.assume_role, RoleArn=f"{IAM}:role/missing", RoleSessionName="one") == (
        f"User: {IAM}:user/guest is not authorized to perform: sts:AssumeRole on resource: {IAM}:role/missing"
    )


@pytest.mark.parametrize(("end", "of_stream"), [("", "AccessDeniedException"), (":*", "ResourceNotFoundException")])
def test_policies_match_a_log_group_by_two_arns(region, end, of_stream):
    about = {"Action": "logs:*", "Resource": f"{GROUP}/a{end}"}
    logs = region.client("logs", user="reader", policy=policy(about))
    with refused("ResourceNotFoundException"):
        logs.filter_log_events(logGroupName="/a")
    with refused(of_stream):
        logs.get_log_events(logGroupName="/a", logStreamName="b")
    logs = region.client("logs", user="reader", policy=policy({"Action": "*"}, about | {"Effect": "Deny"}))
    with refused("AccessDeniedException", "explicit deny"):
        logs.filter_log_events(logGroupName="/a")
