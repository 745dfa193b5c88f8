"""IAM's descriptions of users and roles."""

from contextlib import closing
from typing import Any

import pytest

from aws.kms.calls import policy, refused
from bridge.aws.core.records import Place, Records
from bridge.aws.iam.credentials_file import Profiles
from bridge.aws.iam.identities import ADMINISTRATOR, Identities
from support.aws.account import ACCOUNT, Account

READER = policy({"Action": "iam:Get*"})


@pytest.fixture(scope="module")
def account(region: Account) -> Account:
    """An account with two roles."""
    region.identities.put_role("app", ACCOUNT, READER, None, 3600)
    region.identities.put_role("team/build", ACCOUNT, READER, None, 7200)
    return region


@pytest.fixture(scope="module")
def iam(account: Account) -> Any:
    return account.client("iam", user="admin")


def test_users_are_described(account, iam):
    user = iam.get_user()["User"]
    assert user["UserName"] == "admin"
    assert user["Arn"] == f"arn:aws:iam::{ACCOUNT}:user/admin"
    assert user["Path"] == "/"
    assert user["CreateDate"].timestamp() == account.clock()
    assert user["UserId"] == account.client("sts", user="admin").get_caller_identity()["UserId"]
    assert user in iam.list_users()["Users"]
    assert iam.list_user_policies(UserName="admin")["PolicyNames"] == ["policy"]
    assert iam.get_user_policy(UserName="admin", PolicyName="policy")["PolicyDocument"] == ADMINISTRATOR
    keys = iam.list_access_keys(UserName="admin")["AccessKeyMetadata"]
    assert {(key["UserName"], key["Status"]) for key in keys} == {("admin", "Active")}


def test_roles_are_described(iam):
    role = iam.get_role(RoleName="build")["Role"]
    assert role["Path"] == "/team/"
    assert role["Arn"] == f"arn:aws:iam::{ACCOUNT}:role/team/build"
    assert role["AssumeRolePolicyDocument"]["Statement"][0]["Principal"] == {"AWS": f"arn:aws:iam::{ACCOUNT}:root"}
    assert [each["RoleName"] for each in iam.list_roles()["Roles"]] == ["app", "build"]
    assert iam.list_roles(PathPrefix="/team/")["Roles"] == [role]
    assert iam.list_role_policies(RoleName="build")["PolicyNames"] == ["policy"]
    assert iam.get_role_policy(RoleName="build", PolicyName="policy")["PolicyDocument"] == READER


def test_lists_have_pages(iam):
    pages = list(iam.get_paginator("list_roles").paginate(PaginationConfig={"PageSize": 1}))
    assert [[role["RoleName"] for role in page["Roles"]] for page in pages] == [["app"], ["build"]]
    with refused("ValidationError", "Marker"):
        iam.list_roles(Marker="x")


@pytest.mark.parametrize(
    ("operation", "params", "member"),
    [
        ("list_attached_role_policies", {"RoleName": "app"}, "AttachedPolicies"),
        ("list_attached_user_policies", {"UserName": "admin"}, "AttachedPolicies"),
        ("list_groups_for_user", {"UserName": "admin"}, "Groups"),
        ("list_mfa_devices", {}, "MFADevices"),
        ("list_instance_profiles_for_role", {"RoleName": "app"}, "InstanceProfiles"),
        ("list_account_aliases", {}, "AccountAliases"),
    ],
)
def test_unsupported_resources_are_empty_lists(iam, operation, params, member):
    assert getattr(iam, operation)(**params)[member] == []


@pytest.mark.parametrize(
    ("operation", "params"),
    [
        ("get_user", {"UserName": "nobody"}),
        ("list_attached_role_policies", {"RoleName": "nobody"}),
        ("get_role_policy", {"RoleName": "app", "PolicyName": "other"}),
    ],
)
def test_missing_entity_is_refused(iam, operation, params):
    with refused("NoSuchEntity", "cannot be found"):
        getattr(iam, operation)(**params)


def test_policies_decide_who_may_read(account):
    reader = account.client("iam", user="reader", policy=READER)
    assert reader.get_role(RoleName="app")["Role"]["RoleName"] == "app"
    with refused("AccessDenied", "iam:ListRolePolicies on resource: role app"):
        reader.list_role_policies(RoleName="app")
    params = account.client("sts").assume_role(RoleArn=f"arn:aws:iam::{ACCOUNT}:role/app", RoleSessionName="test")
    with refused("ValidationError", "non-User credentials"):
        account.client_with(params["Credentials"], "iam").get_user()


def test_user_of_an_earlier_version_gets_a_creation_date(tmp_path):
    place = Place(ACCOUNT, "")
    with closing(Records(tmp_path / "aws.db")) as records:
        records.put("user", place, "old", {"policies": {"policy": READER}})
        Profiles(records, tmp_path / "credentials").begin()
        first = records.get("user", place, "old")
        assert first is not None
        assert first.keys() == {"policies", "created"}
        Identities(records).migrate()
        assert records.get("user", place, "old") == first
