"""IAM's descriptions of users and roles."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from aws.account import Account, Clock
from aws.kms import refused
from bridge.aws.credentials_file import Profiles
from bridge.aws.identities import ADMINISTRATOR, Identities
from bridge.aws.records import Place, Records

ACCOUNT = "111122223333"
READER = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "iam:Get*", "Resource": "*"}]}


@pytest.fixture(scope="module")
def account(tmp_path_factory: pytest.TempPathFactory) -> Account:
    """An account with two roles."""
    folder = tmp_path_factory.mktemp("iam")
    account = Account(folder, {}, Records(folder / "aws.db"), Clock())
    account.identities.put_role("app", ACCOUNT, READER, None, 3600)
    account.identities.put_role("team/build", ACCOUNT, READER, None, 7200)
    return account


@pytest.fixture(scope="module")
def iam(account: Account) -> Any:
    """The administrator's client."""
    return account.client("iam", user="admin")


def test_users(account: Account, iam: Any) -> None:
    user = iam.get_user()["User"]
    assert (user["UserName"], user["Arn"], user["Path"]) == ("admin", f"arn:aws:iam::{ACCOUNT}:user/admin", "/")
    assert user["CreateDate"].timestamp() == account.clock()
    assert user["UserId"] == account.client("sts", user="admin").get_caller_identity()["UserId"]
    assert user in iam.list_users()["Users"]
    assert iam.list_user_policies(UserName="admin")["PolicyNames"] == ["policy"]
    assert iam.get_user_policy(UserName="admin", PolicyName="policy")["PolicyDocument"] == ADMINISTRATOR
    keys = iam.list_access_keys(UserName="admin")["AccessKeyMetadata"]
    assert {(key["UserName"], key["Status"]) for key in keys} == {("admin", "Active")}


def test_roles(iam: Any) -> None:
    role = iam.get_role(RoleName="build")["Role"]
    assert (role["Path"], role["Arn"]) == ("/team/", f"arn:aws:iam::{ACCOUNT}:role/team/build")
    assert role["AssumeRolePolicyDocument"]["Statement"][0]["Principal"] == {"AWS": f"arn:aws:iam::{ACCOUNT}:root"}
    assert [each["RoleName"] for each in iam.list_roles()["Roles"]] == ["app", "build"]
    assert iam.list_roles(PathPrefix="/team/")["Roles"] == [role]
    assert iam.list_role_policies(RoleName="build")["PolicyNames"] == ["policy"]
    assert iam.get_role_policy(RoleName="build", PolicyName="policy")["PolicyDocument"] == READER


def test_lists_have_pages(iam: Any) -> None:
    pages = list(iam.get_paginator("list_roles").paginate(PaginationConfig={"PageSize": 1}))
    assert [[role["RoleName"] for role in page["Roles"]] for page in pages] == [["app"], ["build"]]
    with refused("ValidationError", "Marker"):
        iam.list_roles(Marker="x")


@pytest.mark.parametrize(
    ("operation", "given", "member"),
    [
        ("list_attached_role_policies", {"RoleName": "app"}, "AttachedPolicies"),
        ("list_attached_user_policies", {"UserName": "admin"}, "AttachedPolicies"),
        ("list_groups_for_user", {"UserName": "admin"}, "Groups"),
        ("list_mfa_devices", {}, "MFADevices"),
        ("list_instance_profiles_for_role", {"RoleName": "app"}, "InstanceProfiles"),
        ("list_account_aliases", {}, "AccountAliases"),
    ],
)
def test_what_nobody_has(iam: Any, operation: str, given: dict[str, str], member: str) -> None:
    assert getattr(iam, operation)(**given)[member] == []


@pytest.mark.parametrize(
    ("operation", "given"),
    [
        ("get_user", {"UserName": "nobody"}),
        ("list_attached_role_policies", {"RoleName": "nobody"}),
        ("get_role_policy", {"RoleName": "app", "PolicyName": "other"}),
    ],
)
def test_what_is_not_there(iam: Any, operation: str, given: dict[str, str]) -> None:
    with refused("NoSuchEntity", "cannot be found"):
        getattr(iam, operation)(**given)


def test_policies_say_who_may_ask(account: Account) -> None:
    reader = account.client("iam", user="reader", policy=READER)
    assert reader.get_role(RoleName="app")["Role"]["RoleName"] == "app"
    with refused("AccessDenied", "iam:ListRoles on resource"):
        reader.list_roles()
    with refused("AccessDenied", "iam:ListRolePolicies on resource: role app"):
        reader.list_role_policies(RoleName="app")
    given = account.client("sts").assume_role(RoleArn=f"arn:aws:iam::{ACCOUNT}:role/app", RoleSessionName="test")
    with refused("ValidationError", "non-User credentials"):
        account.client_with(given["Credentials"], "iam").get_user()


def test_a_user_of_an_earlier_version_gets_a_date(tmp_path: Path) -> None:
    place = Place(ACCOUNT, "")
    with closing(Records(tmp_path / "aws.db")) as records:
        records.put("user", place, "old", {"policies": {"policy": READER}})
        Profiles(records, tmp_path / "credentials").begin()
        first = records.get("user", place, "old")
        assert first is not None
        assert first.keys() == {"policies", "created"}
        Identities(records).migrate()
        assert records.get("user", place, "old") == first
