"""Condition keys of policies: each has AWS's value, or is refused."""

import json
from contextlib import closing
from typing import Any

import pytest
from starlette.requests import Request

from aws.kms.calls import refused
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Records
from bridge.aws.core.service import Call, Caller, Client, Resource
from bridge.aws.http.app import client_of
from bridge.aws.iam.authorization import is_permitted
from bridge.aws.iam.credentials_file import Profiles
from bridge.aws.iam.identities import Identities
from bridge.aws.iam.policies import require_policy

EVERYTHING = {"Effect": "Allow", "Action": "*", "Resource": "*"}


def policy(**denied: Any) -> dict[str, Any]:
    """Return a policy that allows everything except one thing."""
    return {"Version": "2012-10-17", "Statement": [EVERYTHING, {**EVERYTHING, "Effect": "Deny", **denied}]}


@pytest.mark.parametrize(
    ("name", "key", "value", "other"),
    [
        ("StringEquals", "aws:PrincipalType", "User", "AssumedRole"),
        ("StringEquals", "aws:principalaccount", "111122223333", "444455556666"),
        ("StringEquals", "aws:ResourceAccount", "111122223333", "444455556666"),
        ("StringEquals", "aws:RequestedRegion", "eu-central-1", "us-east-1"),
        ("ArnLike", "aws:PrincipalArn", "arn:aws:iam::*:user/k*", "arn:aws:iam::*:role/*"),
        ("StringLike", "aws:userid", "AIDA*", "AROA*"),
        ("StringLike", "aws:UserAgent", "Boto3/*", "aws-cli/*"),
        ("NumericGreaterThan", "aws:EpochTime", 1_799_999_999, 1_800_000_000),
        ("DateLessThan", "aws:EpochTime", "2027-01-16", "2027-01-15T08:00:00Z"),
        ("StringEquals", "aws:CurrentTime", "2027-01-15T08:00:00Z", "2027-01-15T08:00:00"),
        ("Bool", "aws:SecureTransport", "true", "false"),
        ("Bool", "aws:ViaAWSService", False, True),
        ("Bool", "aws:ViaAWSMCPService", False, True),
        ("Bool", "aws:PrincipalIsAWSService", "false", "true"),
        ("BoolIfExists", "aws:MultiFactorAuthPresent", "false", None),
        ("StringNotEquals", "aws:PrincipalOrgID", "o-a1b2c3d4e5", None),
        *(("Null", f"aws:{name}", "true", "false") for name in ("Referer", "SourceVpc", "TokenIssueTime", "CalledVia")),
        ("Null", "ec2:SourceInstanceARN", "true", "false"),
    ],
)
def test_request_has_the_same_keys_as_with_aws(region, name, key, value, other):
    client = region.client("kms", user="keys", policy=policy(Action="kms:*", Condition={name: {key: value}}))
    with refused("AccessDeniedException", "explicit deny"):
        client.list_keys()
    if other is not None:
        region.identities.set_policy("keys", "111122223333", policy(Condition={name: {key: other}}))
        client.list_keys()


def test_referer_is_a_condition_key():
    headers = [(b"user-agent", b"browser"), (b"referer", b"https://example.com/a")]
    client = client_of(Request({"type": "http", "client": ("127.0.0.1", 80), "headers": headers}))
    condition = {"StringLike": {"aws:Referer": "https://example.com/*", "aws:UserAgent": "browser"}}
    assert may_list_keys(client, condition) is False
    assert may_list_keys(client._replace(referer=""), condition) is True


def test_ipv4_client_of_an_ipv6_server_has_its_own_address():
    client = client_of(Request({"type": "http", "client": ("::ffff:127.0.0.1", 80), "headers": []}))
    assert may_list_keys(client, {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}) is False


def may_list_keys(client: Client, denied: dict[str, Any]) -> bool:
    """Return whether a user may list keys whose policy denies everything under a condition."""
    caller = Caller("111122223333", "a", "", (policy(Condition=denied),))
    call = Call("ListKeys", {}, caller, Place("111122223333", "eu-central-1"), 0, "", client)
    return is_permitted(call, "kms:ListKeys", Resource())


@pytest.mark.parametrize(("address", "secure"), [("127.0.0.1", True), ("::1", True), ("192.0.2.7", False), ("", False)])
def test_only_loopback_requests_are_secure(address, secure):
    assert may_list_keys(Client(address), {"Bool": {"aws:SecureTransport": "false"}}) is secure


@pytest.mark.parametrize(
    ("action", "key"),
    [
        ("*", "aws:PrincipalTag/team"),
        ("*", "lambda:SourceFunctionArn"),
        ("*", "cognito-identity.amazonaws.com:sub"),
        ("kms:*", "KMS:encryptioncontext:Team"),
        ("kms:*", "kms:RecipientAttestation:PCR0"),
        ("*", "aws:OriginIdentity/Subject"),
        ("sts:*", "sts:RoleAuthorizedByIdp"),
        ("ec2:*", "ec2:InstanceType"),
        ("logs:*", "logs:LogGeneratingResourceArns"),
        ("s3:*", "s3:ExistingObjectTag/team"),
        (["s3:GetObject", "kms:Decrypt"], "s3:prefix"),
        ("sts:AssumeRole", "iam:ResourceTag/team"),
    ],
)
def test_aws_key_is_accepted(action, key):
    require_policy(policy(Action=action, Condition={"StringEquals": {key: "x"}}))


@pytest.mark.parametrize(
    ("action", "key"),
    [
        *(("*", key) for key in ("aws:PrincipalTyp", "PrincipalType", "awz:PrincipalType")),
        *(("*", key) for key in ("aws:ResourceTag", "aws:ResourceTag/", "aws:ResourceTag:team")),
        *(("s3:*", key) for key in ("aws:PrincipalTyp", "kms:KeySpecs")),
        *(("kms:*", key) for key in ("s3:prefix", "kms:KeySpecs")),
        ("cloudhsm:*", "cloudhsm:ClusterId"),
        ("ec2:*", "ec2:Vcp"),
    ],
)
def test_unknown_key_is_refused(action, key):
    with pytest.raises(AwsError, match=f"cannot check the condition key {key}: correct its name"):
        require_policy(policy(Action=action, Condition={"StringEquals": {key: "x"}}))


def test_unknown_key_is_refused_wherever_a_policy_is_set(customer, served, tmp_path):
    wrong = policy(Condition={"StringEquals": {"aws:PrincipalTyp": "User"}})
    file = tmp_path / "policy.json"
    file.write_text(json.dumps(wrong))
    for command, *option in (("add-user", "--policy"), ("set-policy",)):
        assert "condition key aws:PrincipalTyp" in served.refused(command, "nobody", *option, file)
    for statement in wrong["Statement"]:
        statement["Principal"] = {"AWS": "111122223333"}
    kms = customer.client("kms")
    cloudhsm = customer.cloudhsm
    key = kms.create_key()["KeyMetadata"]["KeyId"]
    with refused("MalformedPolicyDocumentException", "aws:PrincipalTyp"):
        kms.create_key(Policy=json.dumps(wrong))
    with refused("MalformedPolicyDocumentException", "aws:PrincipalTyp"):
        kms.put_key_policy(KeyId=key, Policy=json.dumps(wrong))
    customer.active_cluster()
    (backup,) = customer.backups()
    with refused("CloudHsmInvalidRequestException", "aws:PrincipalTyp"):
        cloudhsm.put_resource_policy(ResourceArn=backup["BackupArn"], Policy=json.dumps(wrong))


def test_user_with_an_outdated_policy_can_get_a_new_key(tmp_path):
    old = {"policy": policy(Condition={"StringEquals": {"aws:PrincipalTyp": "User"}})}
    with closing(Records(tmp_path / "aws.db")) as records:
        records.put("user", Place("111122223333", ""), "old", {"policies": old})
        Profiles(records, tmp_path / "credentials").add("old")
        (user,) = Identities(records).users()
        known = Identities(records).users_of("111122223333")["old"]
    assert known["policies"] == old
    assert len(user["access-keys"]) == 1
