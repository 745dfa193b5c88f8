"""The life of KMS keys, with their aliases, tags and rotations."""

from __future__ import annotations

from datetime import timedelta
from functools import partial
from typing import Any

import pytest

from aws.account import DAY
from aws.customer import Customer
from aws.kms import new_key, refused, state


def test_a_new_key_is_described_as_asked(kms: Any) -> None:
    made = kms.create_key(Description="for tests", Tags=[{"TagKey": "team", "TagValue": "blue"}])["KeyMetadata"]
    assert made["Arn"] == f"arn:aws:kms:eu-central-1:111122223333:key/{made['KeyId']}"
    assert (made["KeyState"], made["Enabled"], made["Origin"]) == ("Enabled", True, "AWS_KMS")
    assert (made["Description"], made["EncryptionAlgorithms"]) == ("for tests", ["SYMMETRIC_DEFAULT"])
    assert kms.describe_key(KeyId=made["Arn"])["KeyMetadata"] == made
    kms.update_key_description(KeyId=made["KeyId"], Description="other")
    assert kms.describe_key(KeyId=made["KeyId"])["KeyMetadata"]["Description"] == "other"


@pytest.mark.parametrize(
    ("name", "code"),
    [
        ("00000000-0000-4000-8000-000000000000", "NotFoundException"),
        ("arn:aws:kms:eu-central-1:111122223333:key/00000000-0000-4000-8000-000000000000", "NotFoundException"),
        ("arn:aws:kms:us-east-1:111122223333:key/00000000-0000-4000-8000-000000000000", "NotFoundException"),
        ("arn:aws:s3:::bucket", "InvalidArnException"),
        ("../../etc", "NotFoundException"),
        ("alias/none", "NotFoundException"),
        ("arn:aws:kms:eu-central-1:111122223333:alias/none", "NotFoundException"),
        ("alias/aws/none", "NotFoundException"),
    ],
)
def test_unknown_keys(kms: Any, name: str, code: str) -> None:
    with refused(code):
        kms.describe_key(KeyId=name)


def test_a_disabled_key_does_nothing(kms: Any) -> None:
    key = new_key(kms)
    blob = kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"]
    kms.disable_key(KeyId=key)
    assert state(kms, key) == "Disabled"
    with refused("DisabledException", "is disabled."):
        kms.decrypt(CiphertextBlob=blob)
    kms.enable_key(KeyId=key)
    assert kms.decrypt(CiphertextBlob=blob)["Plaintext"] == b"x"


def test_a_key_is_deleted_after_its_waiting_period(region: Customer, kms: Any) -> None:
    key = new_key(kms)
    blob = kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"]
    kms.create_alias(AliasName="alias/doomed", TargetKeyId=key)
    planned = kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    shown = kms.describe_key(KeyId=key)["KeyMetadata"]
    assert planned["DeletionDate"] - shown["CreationDate"] == timedelta(days=7)
    assert (planned["KeyState"], shown["DeletionDate"]) == ("PendingDeletion", planned["DeletionDate"])
    for use in (kms.enable_key, kms.disable_key, kms.schedule_key_deletion):
        with refused("KMSInvalidStateException", "is pending deletion."):
            use(KeyId=key)
    with refused("KMSInvalidStateException", "is pending deletion."):
        kms.decrypt(CiphertextBlob=blob)
    kms.put_key_policy(KeyId=key, Policy=kms.get_key_policy(KeyId=key)["Policy"])
    kms.cancel_key_deletion(KeyId=key)
    assert state(kms, key) == "Disabled"
    with refused("KMSInvalidStateException", "is not pending deletion."):
        kms.cancel_key_deletion(KeyId=key)
    kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    region.clock.move(7 * DAY - 1)
    assert state(kms, key) == "PendingDeletion"
    region.clock.move(1)
    with refused("NotFoundException"):
        kms.describe_key(KeyId=key)
    with refused("NotFoundException"):
        kms.describe_key(KeyId="alias/doomed")
    with refused("AccessDeniedException", "with this ciphertext because the resource does not exist"):
        kms.decrypt(CiphertextBlob=blob)
    name, facts = region.events[-1]
    assert (name, facts["responseElements"]["keyId"]) == ("DeleteKey", shown["Arn"])


def test_a_deleted_key_stays_deleted_if_nobody_can_note_it(
    region: Customer, kms: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_: object) -> None:
        raise OSError("the disk is full")

    monkeypatch.setattr(region.service.trail, "record_service_event", full)
    key, other = new_key(kms), new_key(kms)
    for name in (key, other):
        kms.schedule_key_deletion(KeyId=name, PendingWindowInDays=7)
    region.clock.move(7 * DAY)
    for name in (key, other):
        with refused("NotFoundException"):
            kms.describe_key(KeyId=name)


def test_rotation_adds_a_key_that_encrypts_from_then_on(region: Customer, kms: Any) -> None:
    key = new_key(kms)
    blob = kms.encrypt(KeyId=key, Plaintext=b"old")["CiphertextBlob"]
    assert kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"] is False
    kms.enable_key_rotation(KeyId=key, RotationPeriodInDays=90)
    status = kms.get_key_rotation_status(KeyId=key)
    assert (status["KeyRotationEnabled"], status["RotationPeriodInDays"]) == (True, 90)
    region.clock.move(90 * DAY)
    opened = kms.decrypt(CiphertextBlob=blob)
    current = kms.describe_key(KeyId=key)["KeyMetadata"]["CurrentKeyMaterialId"]
    assert (opened["Plaintext"], opened["KeyMaterialId"] != current) == (b"old", True)
    kms.rotate_key_on_demand(KeyId=key)
    newest = kms.decrypt(CiphertextBlob=kms.encrypt(KeyId=key, Plaintext=b"new")["CiphertextBlob"])
    rotations = kms.list_key_rotations(KeyId=key)["Rotations"]
    assert [each["RotationType"] for each in rotations] == ["AUTOMATIC", "ON_DEMAND"]
    assert [each["KeyMaterialId"] for each in rotations] == [current, newest["KeyMaterialId"]]
    whole = kms.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL", Limit=1)
    assert (whole["Rotations"][0]["KeyMaterialId"], whole["Truncated"]) == (opened["KeyMaterialId"], True)
    kms.disable_key_rotation(KeyId=key)
    region.clock.move(90 * DAY)
    assert len(kms.list_key_rotations(KeyId=key)["Rotations"]) == 2


def test_a_disabled_key_is_rotated_when_it_is_enabled_again(region: Customer, kms: Any) -> None:
    key = new_key(kms)
    kms.enable_key_rotation(KeyId=key)
    kms.disable_key(KeyId=key)
    region.clock.move(400 * DAY)
    assert kms.list_key_rotations(KeyId=key)["Rotations"] == []
    kms.enable_key(KeyId=key)
    (rotation,) = kms.list_key_rotations(KeyId=key)["Rotations"]
    status = kms.get_key_rotation_status(KeyId=key)
    assert status["NextRotationDate"] - rotation["RotationDate"] == timedelta(days=365)


def test_what_cannot_be_rotated(kms: Any) -> None:
    pair = new_key(kms, "RSA_2048", "SIGN_VERIFY")
    for rotate in (kms.rotate_key_on_demand, kms.enable_key_rotation, kms.disable_key_rotation):
        with refused("UnsupportedOperationException", None):
            rotate(KeyId=pair)
    key = new_key(kms)
    for _ in range(25):
        kms.rotate_key_on_demand(KeyId=key)
    with refused("LimitExceededException", "No more on-demand rotations can be performed for this key: arn:aws:kms"):
        kms.rotate_key_on_demand(KeyId=key)


def test_aliases_name_keys(kms: Any) -> None:
    first, second = new_key(kms), new_key(kms)
    kms.create_alias(AliasName="alias/app", TargetKeyId=first)
    blob = kms.encrypt(KeyId="alias/app", Plaintext=b"x")["CiphertextBlob"]
    kms.update_alias(AliasName="alias/app", TargetKeyId=second)
    arn = "arn:aws:kms:eu-central-1:111122223333:alias/app"
    assert kms.describe_key(KeyId=arn)["KeyMetadata"]["KeyId"] == second
    assert kms.decrypt(CiphertextBlob=blob)["KeyId"].endswith(first)
    assert [alias["AliasArn"] for alias in kms.list_aliases(KeyId=second)["Aliases"]] == [arn]
    assert kms.list_aliases(KeyId=first)["Aliases"] == []
    for use in (kms.disable_key, kms.list_resource_tags, kms.get_key_policy, kms.get_key_last_usage):
        for name in ("alias/app", arn, "alias/none"):
            with refused("InvalidArnException", "Key Aliases are not supported for this operation."):
                use(KeyId=name)
    kms.delete_alias(AliasName="alias/app")
    with refused("NotFoundException", f"Alias {arn} is not found."):
        kms.encrypt(KeyId="alias/app", Plaintext=b"x")
    for name in ("alias/", "alias/a:b"):
        with refused("InvalidAliasNameException"):
            kms.create_alias(AliasName=name, TargetKeyId=first)


def test_aliases_that_are_not_the_users(kms: Any) -> None:
    key = new_key(kms)
    for change, given in (
        (kms.create_alias, {"TargetKeyId": key}),
        (kms.update_alias, {"TargetKeyId": key}),
        (kms.delete_alias, {}),
    ):
        with refused("ValidationException", 'Alias must start with the prefix "alias/". Please see https://docs.aws'):
            change(AliasName="app", **given)
        with refused("NotAuthorizedException", "for a customer managed CMK cannot begin with alias/aws/."):
            change(AliasName="alias/aws/app", **given)


def test_an_alias_moves_to_a_key_of_the_same_type(kms: Any) -> None:
    kms.create_alias(AliasName="alias/typed", TargetKeyId=new_key(kms))
    others = [("RSA_2048", "ENCRYPT_DECRYPT"), ("HMAC_256", "GENERATE_VERIFY_MAC"), ("ECC_NIST_P256", "SIGN_VERIFY")]
    for spec, usage in others:
        with refused("ValidationException", "symmetric, asymmetric or HMAC"):
            kms.update_alias(AliasName="alias/typed", TargetKeyId=new_key(kms, spec, usage))


def test_a_key_has_fifty_aliases(kms: Any) -> None:
    key, other = new_key(kms), new_key(kms)
    for number in range(50):
        kms.create_alias(AliasName=f"alias/many/{number}", TargetKeyId=key)
    kms.update_alias(AliasName="alias/many/1", TargetKeyId=key)
    kms.create_alias(AliasName="alias/one-more", TargetKeyId=other)
    for change in (
        partial(kms.create_alias, AliasName="alias/new"),
        partial(kms.update_alias, AliasName="alias/one-more"),
    ):
        with refused("LimitExceededException", "has 50 aliases"):
            change(TargetKeyId=key)
    assert kms.describe_key(KeyId="alias/one-more")["KeyMetadata"]["KeyId"] == other


def test_services_have_keys_that_only_they_use(region: Customer) -> None:
    there, name = region.client("kms", "eu-west-2"), "alias/aws/s3"
    before = {alias["AliasName"]: alias for alias in there.list_aliases()["Aliases"]}
    assert "TargetKeyId" not in before[name]
    with refused("NotFoundException", f"{name} is not found."):
        there.encrypt(KeyId=name, Plaintext=b"x")
    made = there.describe_key(KeyId=before[name]["AliasArn"])["KeyMetadata"]
    assert (made["KeyManager"], made["KeyState"]) == ("AWS", "Enabled")
    assert there.describe_key(KeyId=name)["KeyMetadata"] == made
    (alias,) = there.list_aliases(KeyId=made["KeyId"])["Aliases"]
    assert (alias["AliasName"], alias["TargetKeyId"]) == (name, made["KeyId"])
    assert there.get_key_rotation_status(KeyId=made["KeyId"])["KeyRotationEnabled"] is True
    use = partial(there.encrypt, Plaintext=b"x")
    for change in (use, there.schedule_key_deletion, there.disable_key, there.disable_key_rotation):
        with refused("AccessDeniedException"):
            change(KeyId=made["KeyId"])
    elsewhere = region.client("kms", "eu-west-2", "444455556666")
    with refused("NotFoundException"):
        elsewhere.describe_key(KeyId=before["alias/aws/rds"]["AliasArn"])
    assert elsewhere.describe_key(KeyId=name)["KeyMetadata"]["KeyId"] != made["KeyId"]


def test_a_second_plan_of_terraform_finds_no_change(kms: Any) -> None:
    """The calls of aws_kms_key and aws_kms_alias, in their order."""
    policy = kms.get_key_policy(KeyId=new_key(kms))["Policy"]
    tags = [{"TagKey": "Name", "TagValue": "payments"}]
    made = kms.create_key(
        BypassPolicyLockoutSafetyCheck=False,
        CustomerMasterKeySpec="RSA_2048",
        KeyUsage="SIGN_VERIFY",
        Policy=policy,
        Tags=tags,
    )["KeyMetadata"]
    key = made["KeyId"]
    kms.create_alias(AliasName="alias/terraform", TargetKeyId=key)
    for _ in range(2):
        assert kms.describe_key(KeyId=key)["KeyMetadata"] == made
        assert kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"] == policy
        status = kms.get_key_rotation_status(KeyId=key)
        assert (status["KeyRotationEnabled"], "RotationPeriodInDays" in status) == (False, False)
        assert kms.list_resource_tags(KeyId=key)["Tags"] == tags
    kms.delete_alias(AliasName="alias/terraform")
    kms.schedule_key_deletion(KeyId=key)


def test_tags(kms: Any) -> None:
    key = new_key(kms, Tags=[{"TagKey": "a", "TagValue": "1"}, {"TagKey": "b", "TagValue": "2"}])
    kms.tag_resource(KeyId=key, Tags=[{"TagKey": "b", "TagValue": "3"}, {"TagKey": "c", "TagValue": "4"}])
    kms.untag_resource(KeyId=key, TagKeys=["a", "none"])
    assert {tag["TagKey"]: tag["TagValue"] for tag in kms.list_resource_tags(KeyId=key)["Tags"]} == {"b": "3", "c": "4"}
    for wrong, why in (
        (["aws:x"], "Tags beginning with aws: are reserved"),
        (["x", "x"], "Duplicate tag keys"),
        (map(str, range(49)), "Too many tags"),
    ):
        with refused("TagException", why):
            kms.tag_resource(KeyId=key, Tags=[{"TagKey": name, "TagValue": ""} for name in wrong])


def test_lists_have_pages(region: Customer) -> None:
    there = region.client("kms", "us-east-1")
    keys = {new_key(there) for _ in range(5)}
    pages = list(there.get_paginator("list_keys").paginate(PaginationConfig={"PageSize": 2}))
    assert [len(page["Keys"]) for page in pages] == [2, 2, 1]
    assert {key["KeyId"] for page in pages for key in page["Keys"]} == keys
    for key in keys:
        for number in range(18):
            there.create_alias(AliasName=f"alias/{key}-{number}", TargetKeyId=key)
    assert [len(there.list_aliases(**given)["Aliases"]) for given in ({}, {"Limit": 1000})] == [50, 100]


def test_what_there_is_not_is_refused(kms: Any) -> None:
    with refused("UnsupportedOperationException", "hsmbridge has no SM2 keys"):
        new_key(kms, "SM2", "SIGN_VERIFY")
    with refused("UnsupportedOperationException", "though AWS has: take ML_KEM_768 or ML_KEM_1024."):
        new_key(kms, "ML_KEM_512", "ENCAPSULATE_DECAPSULATE")


def test_a_key_has_one_spec(kms: Any) -> None:
    with refused("ValidationException", "in the same request"):
        kms.create_key(KeySpec="RSA_2048", CustomerMasterKeySpec="RSA_2048")
