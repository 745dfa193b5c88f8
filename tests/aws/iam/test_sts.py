"""Temporary credentials and their permissions."""

import json
from contextlib import closing
from typing import Any
from unittest.mock import patch

import pytest

from aws.kms.calls import NOTHING, OTHERS, OWNERS, new_arn, new_key, policy, refused
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place
from support.aws.account import ACCOUNT
from support.aws.customer import Customer

ROLE = f"arn:aws:iam::{ACCOUNT}:role/app"
DENIED = "AccessDenied"


def trust(principal: Any, **more: Any) -> dict[str, Any]:
    """Return the trust policy of a role."""
    actions = ["sts:AssumeRole", "sts:TagSession"]
    return {"Statement": {"Effect": "Allow", "Principal": {"AWS": principal}, "Action": actions, **more}}


ENCRYPT = policy({"Action": "kms:Encrypt"})


@pytest.fixture
def role(region: Customer) -> str:
    """A role that may encrypt, and that the account's users may assume."""
    region.identities.put_role("app", ACCOUNT, ENCRYPT, None, 3600)
    return ROLE


def assume(client: Any, role: str = ROLE, **params: Any) -> Any:
    """Return the credentials of a role's session."""
    return client.assume_role(RoleArn=role, RoleSessionName="test", **params)["Credentials"]


def test_role_has_its_own_permissions(region, kms, role):
    key = new_key(kms)
    sts = region.client("sts")
    answer = sts.assume_role(RoleArn=role, RoleSessionName="test", DurationSeconds=900)
    assert answer["AssumedRoleUser"]["Arn"] == f"arn:aws:sts::{ACCOUNT}:assumed-role/app/test"
    assert answer["Credentials"]["Expiration"].timestamp() == region.clock() + 900
    session = region.client_with(answer["Credentials"], "kms")
    session.encrypt(KeyId=key, Plaintext=b"x")
    with refused("AccessDeniedException", f"User: arn:aws:sts::{ACCOUNT}:assumed-role/app/test is not authorized"):
        session.list_keys()
    who = region.client_with(answer["Credentials"], "sts").get_caller_identity()
    assert who["Arn"] == answer["AssumedRoleUser"]["Arn"]
    assert who["UserId"] == answer["AssumedRoleUser"]["AssumedRoleId"]
    assert who["UserId"].startswith("AROA")


def test_credentials_end_with_their_time_role_or_original_key(region, kms, role):
    key = new_key(kms)
    sts = region.client("sts", user="short")
    params = assume(sts)
    with refused("UnrecognizedClientException"):
        region.client_with(params | {"SessionToken": "other"}, "kms").encrypt(KeyId=key, Plaintext=b"x")
    region.clock.move(3600)
    with refused("ExpiredTokenException"):
        region.client_with(params, "kms").encrypt(KeyId=key, Plaintext=b"x")
    with refused("ExpiredToken"):
        region.client_with(params, "sts").get_caller_identity()
    region.clock.move(25 * 3600)
    session = region.client_with(assume(sts), "kms")
    assert region.users.get("session-key", Place("", ""), params["AccessKeyId"]) is None
    session.encrypt(KeyId=key, Plaintext=b"x")
    for access_key in next(user["access-keys"] for user in region.identities.users() if user["user"] == "short"):
        region.identities.revoke_key(access_key)
    with refused("UnrecognizedClientException"):
        session.encrypt(KeyId=key, Plaintext=b"x")
    other = region.client_with(assume(region.client("sts")), "kms")
    region.identities.delete("role", ACCOUNT, "app")
    with refused("UnrecognizedClientException"):
        other.encrypt(KeyId=key, Plaintext=b"x")


def test_new_role_does_not_revive_the_sessions_of_an_old_one(region):
    region.identities.put_role("again", ACCOUNT, policy({"Action": "kms:*"}), None, 3600)
    session = region.client_with(assume(region.client("sts"), ROLE.replace("app", "again")), "kms")
    session.list_keys()
    region.identities.delete("role", ACCOUNT, "again")
    region.clock.move(1)
    region.identities.put_role("again", ACCOUNT, policy({"Action": "kms:*"}), None, 3600)
    with refused("UnrecognizedClientException"):
        session.list_keys()


def test_trust_policy_decides_who_may_assume_a_role(region, role):
    nobody = region.client("sts", user="nobody", policy=NOTHING)
    sts = region.client("sts")
    for client, name in ((nobody, role), (sts, f"{role}s"), (region.client("sts", account=OTHERS), role)):
        with refused(DENIED, f"sts:AssumeRole on resource: {name}"):
            assume(client, name)
    region.identities.put_role("named", ACCOUNT, ENCRYPT, trust(f"arn:aws:iam::{ACCOUNT}:user/nobody"), 3600)
    assert assume(nobody, ROLE.replace("app", "named"))
    condition = {"Condition": {"StringEquals": {"sts:ExternalId": "77", "sts:RoleSessionName": "test"}}}
    region.identities.put_role("team/shared", ACCOUNT, ENCRYPT, trust(OTHERS, **condition), 3600)
    shared = ROLE.replace("app", "team/shared")
    with refused(DENIED):
        assume(region.client("sts", account=OTHERS), shared)
    assert assume(region.client("sts", account=OTHERS), shared, ExternalId="77")
    for wrong in (role.replace("role", "user"), role.replace("aws", "aws-cn")):  # a Deny would not know that name
        with refused("ValidationError", "is invalid"):
            assume(sts, wrong)


def test_key_policy_that_names_a_session_bypasses_its_session_policy(region, kms, role):
    named = {"Principal": {"AWS": f"arn:aws:sts::{ACCOUNT}:assumed-role/app/test"}, "Action": "kms:*"}
    limited = region.client_with(assume(region.client("sts"), Policy=json.dumps(ENCRYPT)), "kms")
    assert limited.describe_key(KeyId=new_arn(kms, OWNERS, named))


@pytest.mark.parametrize(
    ("params", "code", "message"),
    [
        ({"Policy": "{}"}, "MalformedPolicyDocument", ""),
        ({"DurationSeconds": 3601}, "ValidationError", "MaxSessionDuration"),
        (
            {"PolicyArns": [{"arn": ROLE}] * 11},
            "ValidationError",
            "10 ARNs can be requested at most in an API request.",
        ),
        ({"PolicyArns": [{"arn": ROLE}]}, "ValidationError", "hsmbridge has no"),
        ({"SerialNumber": "arn:aws:iam::1:mfa/a", "TokenCode": "123456"}, "ValidationError", "hsmbridge has no"),
    ],
)
def test_invalid_or_unsupported_parameter_is_refused(region, role, params, code, message):
    with refused(code, message):
        assume(region.client("sts"), **params)


@pytest.mark.parametrize(
    ("name", "key", "value"),
    [
        ("StringEquals", "aws:PrincipalType", "AssumedRole"),
        ("ArnEquals", "aws:PrincipalArn", ROLE),
        ("StringLike", "aws:userid", "AROA*:test"),
        ("Null", "aws:username", "true"),
        ("Bool", "aws:MultiFactorAuthPresent", "false"),
        ("DateGreaterThan", "aws:TokenIssueTime", "2027-01-01"),
        ("StringEquals", "aws:PrincipalTag/team", "blue"),
        ("StringEquals", "aws:SourceIdentity", "alice"),
    ],
)
def test_conditions_see_the_session(region, name, key, value):
    allowed = policy({"Action": "kms:ListKeys", "Condition": {name: {key: value}}})
    region.identities.put_role("app", ACCOUNT, allowed, None, 3600)
    tags = {"Tags": [{"Key": "team", "Value": "blue"}], "TransitiveTagKeys": ["team"]}
    region.client_with(assume(region.client("sts"), SourceIdentity="alice", **tags), "kms").list_keys()


def test_chained_role_inherits_identity_and_tags_for_an_hour(region, chained):
    condition = {"StringEquals": {"aws:PrincipalTag/team": "blue", "aws:SourceIdentity": "alice"}}
    region.identities.put_role("app", ACCOUNT, policy({"Action": "kms:ListKeys", "Condition": condition}), None, 43200)
    region.client_with(assume(chained), "kms").list_keys()
    with refused("ValidationError", "role chaining"):
        assume(chained, DurationSeconds=3601)
    with refused(DENIED, "session credentials"):
        chained.get_session_token()


@pytest.fixture
def chained(region: Customer) -> Any:
    """A client of STS in a role's session that passes on a source identity and a tag."""
    region.identities.put_role("first", ACCOUNT, policy({"Action": "sts:*"}), None, 3600)
    tags = {"Tags": [{"Key": "team", "Value": "blue"}], "TransitiveTagKeys": ["team"]}
    params = assume(region.client("sts"), ROLE.replace("app", "first"), SourceIdentity="alice", **tags)
    return region.client_with(params, "sts")


def test_source_identity_cannot_be_changed(chained, role):
    assert assume(chained, SourceIdentity="alice")
    with refused(DENIED, "source identity"):
        assume(chained, SourceIdentity="bob")


def test_source_identity_needs_the_roles_trust(region, chained):
    region.identities.put_role("app", ACCOUNT, ENCRYPT, trust(ACCOUNT), 3600)
    with refused(DENIED, "sts:SetSourceIdentity"):
        assume(chained)


@pytest.mark.parametrize(
    ("keys", "transitive", "message"),
    [
        (["Team"], [], "conflicts with a transitive tag key from the calling session"),
        (["Cost", "cost"], [], "Duplicate tag keys found"),
        (["cost", "cost"], [], "Duplicate tag keys found"),
        (["cost"], ["other"], "must be included in the requested tags"),
        (["AWS:cost"], [], "reserved"),
    ],
)
def test_invalid_session_tags_are_refused(chained, role, keys, transitive, message):
    with refused("InvalidParameterValue", message):
        assume(chained, Tags=[{"Key": key, "Value": "red"} for key in keys], TransitiveTagKeys=transitive)


def test_only_transitive_tags_pass_through_a_chain_in_any_case(region):
    condition = {"StringEquals": {"aws:PrincipalTag/TEAM": "blue"}, "Null": {"aws:PrincipalTag/cost": "true"}}
    allowed = policy({"Action": "sts:*"}, {"Action": "kms:ListKeys", "Condition": condition})
    region.identities.put_role("app", ACCOUNT, allowed, None, 3600)
    tags = [{"Key": "Team", "Value": "blue"}, {"Key": "Cost", "Value": "7"}]
    params = assume(region.client("sts"), Tags=tags, TransitiveTagKeys=["team"])
    with refused("AccessDeniedException"):
        region.client_with(params, "kms").list_keys()
    for _ in range(2):
        params = assume(region.client_with(params, "sts"))
        region.client_with(params, "kms").list_keys()
    region.identities.put_role("untagged", ACCOUNT, ENCRYPT, trust(ACCOUNT, Action="sts:AssumeRole"), 3600)
    with refused(DENIED, "sts:TagSession"):
        assume(region.client_with(params, "sts"), ROLE.replace("app", "untagged"))


@pytest.mark.parametrize(("least", "size", "percent"), [(0, 888, 21), (4096, 4096, 100)])
def test_token_has_the_requested_size(region, role, least, size, percent):
    answer = region.client("sts").assume_role(RoleArn=role, RoleSessionName="test", MinimumSessionTokenSize=least)
    assert len(answer["Credentials"]["SessionToken"]) == answer["SessionTokenSize"] == size
    assert answer["SessionTokenUtilization"] == answer["PackedPolicySize"] == percent


def test_account_of_a_revoked_key_is_still_known(region):
    sts = region.client("sts")
    key = region.identities.add_user("gone", OTHERS)
    assert sts.get_access_key_info(AccessKeyId=key)["Account"] == OTHERS
    region.identities.revoke_key(key)
    assert sts.get_access_key_info(AccessKeyId=key)["Account"] == OTHERS
    with refused("ValidationError", "Access key ID is not valid."):
        sts.get_access_key_info(AccessKeyId="A" * 20)
    with refused(DENIED):
        region.client("sts", user="nobody", policy=NOTHING).get_access_key_info(AccessKeyId=key)


def test_user_session_has_the_users_identity(region, role):
    params = region.client("sts", user="alice").get_session_token()["Credentials"]
    sts = region.client_with(params, "sts")
    assert sts.get_caller_identity()["Arn"] == f"arn:aws:iam::{ACCOUNT}:user/alice"
    region.client_with(params, "kms").list_keys()
    assert assume(sts)
    with refused(DENIED, "Cannot call GetSessionToken with session credentials"):
        sts.get_session_token()
    with refused("InvalidClientTokenId"):
        region.client_with(params, "iam").get_user()


@pytest.mark.parametrize(
    ("name", "account", "trusted", "message"),
    [
        ("a b", ACCOUNT, None, "is not a valid role"),
        ("app", "1", None, "is not a valid role"),
        ("other/app", ACCOUNT, None, "already has that name"),
        ("b", ACCOUNT, trust(ACCOUNT, Resource="*"), "cannot have a Resource"),
        ("b", ACCOUNT, {"Statement": {"Effect": "Allow", "Action": "sts:*"}}, "Principal"),
    ],
)
def test_invalid_role_is_refused(region, role, name, account, trusted, message):
    with pytest.raises(AwsError, match=message):
        region.identities.put_role(name, account, ENCRYPT, trusted, 3600)


def test_log_names_the_role_and_has_no_secret(region, role, tmp_path):
    with closing(TrailFile(tmp_path / "trail")) as trail, patch.object(region.api, "trail", trail.record):
        params = assume(region.client("sts"))
        region.client_with(params, "sts").get_caller_identity()
    text = (tmp_path / "trail").read_text()
    first, second = map(json.loads, text.splitlines())
    assert first["responseElements"]["credentials"]["accessKeyId"] == params["AccessKeyId"]
    assert second["userIdentity"]["type"] == "AssumedRole"
    assert "userName" not in second["userIdentity"]
    assert second["userIdentity"]["sessionContext"]["sessionIssuer"]["arn"] == ROLE
    assert params["SecretAccessKey"] not in text
    assert params["SessionToken"] not in text


def test_console_accepts_no_temporary_key(region, role):
    params = assume(region.client("sts"))
    assert region.identities.secret(params["AccessKeyId"]) is None


@pytest.mark.parametrize("params", [{"RetiringPrincipal": ROLE}, {"Operations": ["DescribeKey", "RetireGrant"]}])
def test_role_uses_and_retires_its_grant(region, kms, role, params):
    key = new_key(kms)
    session = region.client_with(assume(region.client("sts")), "kms")
    grant = kms.create_grant(**{"KeyId": key, "GranteePrincipal": ROLE, "Operations": ["DescribeKey"], **params})
    session.describe_key(KeyId=key)
    session.retire_grant(GrantToken=grant["GrantToken"])
    with refused("AccessDeniedException"):
        session.describe_key(KeyId=key)


def test_session_policy_can_stop_a_role_from_retiring_its_grant(region, kms, role):
    grant = kms.create_grant(KeyId=new_key(kms), GranteePrincipal=ROLE, RetiringPrincipal=ROLE, Operations=["Encrypt"])
    limited = region.client_with(assume(region.client("sts"), Policy=json.dumps(ENCRYPT)), "kms")
    with refused("AccessDeniedException", "kms:RetireGrant"):
        limited.retire_grant(GrantToken=grant["GrantToken"])


def test_users_of_a_retiring_account_need_a_policy(region, kms):
    params = {"RetiringPrincipal": f"arn:aws:iam::{OTHERS}:root", "Operations": ["Encrypt"]}
    token = kms.create_grant(KeyId=new_key(kms), GranteePrincipal=ROLE, **params)["GrantToken"]
    with refused("AccessDeniedException"):
        region.client("kms", account=OTHERS, user="none", policy=NOTHING).retire_grant(GrantToken=token)
    with refused("AccessDeniedException"):
        region.client("kms", account="777788889999").retire_grant(GrantToken=token)
    region.client("kms", account=OTHERS).retire_grant(GrantToken=token)
