"""The life cycle of KMS keys, with their aliases, tags and rotations."""

import re
import time
import uuid
from datetime import timedelta
from functools import partial
from pathlib import Path
from unittest.mock import Mock

from botocore import xform_name

from aws.kms.calls import encrypt, metadata, new_key, refused, state
from bridge.aws.cloudtrail import time_of
from bridge.aws.core.models import service_model
from bridge.aws.kms import Kms
from bridge.aws.kms.key_specs import SPECS
from support.aws.account import DAY


def test_a_new_key_is_described_as_requested(kms):
    made = kms.create_key(Description="for tests", Tags=[{"TagKey": "team", "TagValue": "blue"}])["KeyMetadata"]
    assert made["Arn"] == f"arn:aws:kms:eu-central-1:111122223333:key/{made['KeyId']}"
    assert made["KeyState"] == "Enabled"
    assert made["Enabled"] is True
    assert made["Origin"] == "AWS_KMS"
    assert made["Description"] == "for tests"
    assert made["EncryptionAlgorithms"] == ["SYMMETRIC_DEFAULT"]
    assert made["MultiRegion"] is False
    assert "MultiRegionConfiguration" not in made
    assert metadata(kms, made["Arn"]) == made
    kms.update_key_description(KeyId=made["KeyId"], Description="other")
    assert kms.describe_key(KeyId=made["KeyId"])["KeyMetadata"]["Description"] == "other"


def test_a_key_is_deleted_after_its_waiting_period(region, kms):
    key = new_key(kms)
    blob = encrypt(kms, key)
    kms.create_alias(AliasName="alias/doomed", TargetKeyId=key)
    planned = kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    shown = metadata(kms, key)
    assert planned["DeletionDate"] - shown["CreationDate"] == timedelta(days=7)
    assert planned["KeyState"] == "PendingDeletion"
    assert shown["DeletionDate"] == planned["DeletionDate"]
    kms.put_key_policy(KeyId=key, Policy=kms.get_key_policy(KeyId=key)["Policy"])
    kms.cancel_key_deletion(KeyId=key)
    assert state(kms, key) == "Disabled"
    kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    region.clock.move(7 * DAY - 1)
    assert state(kms, key) == "PendingDeletion"
    region.clock.move(1)
    for name in (key, "alias/doomed"):
        with refused("NotFoundException"):
            kms.describe_key(KeyId=name)
    with refused("AccessDeniedException", "with this ciphertext because the resource does not exist"):
        kms.decrypt(CiphertextBlob=blob)
    name, facts = region.service_events()[-1]
    assert name == "DeleteKey"
    assert facts["responseElements"]["keyId"] == shown["Arn"]


def test_keys_are_deleted_even_if_the_log_fails(region, kms, monkeypatch):
    monkeypatch.setattr(region.service.trail, "record_service_event", Mock(side_effect=OSError("the disk is full")))
    key = new_key(kms)
    other = new_key(kms)
    for name in (key, other):
        kms.schedule_key_deletion(KeyId=name, PendingWindowInDays=7)
    region.clock.move(7 * DAY)
    for name in (key, other):
        with refused("NotFoundException"):
            kms.describe_key(KeyId=name)


def test_rotation_adds_material_and_old_ciphertexts_still_decrypt(region, kms):
    key = new_key(kms)
    blob = kms.encrypt(KeyId=key, Plaintext=b"old")["CiphertextBlob"]
    assert kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"] is False
    kms.enable_key_rotation(KeyId=key, RotationPeriodInDays=90)
    status = kms.get_key_rotation_status(KeyId=key)
    assert status["KeyRotationEnabled"] is True
    assert status["RotationPeriodInDays"] == 90
    region.clock.move(90 * DAY)
    opened = kms.decrypt(CiphertextBlob=blob)
    current = metadata(kms, key)["CurrentKeyMaterialId"]
    assert opened["Plaintext"] == b"old"
    assert opened["KeyMaterialId"] != current
    kms.rotate_key_on_demand(KeyId=key)
    newest = kms.decrypt(CiphertextBlob=kms.encrypt(KeyId=key, Plaintext=b"new")["CiphertextBlob"])
    rotations = kms.list_key_rotations(KeyId=key)["Rotations"]
    assert [each["RotationType"] for each in rotations] == ["AUTOMATIC", "ON_DEMAND"]
    assert [each["KeyMaterialId"] for each in rotations] == [current, newest["KeyMaterialId"]]
    whole = kms.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL", Limit=1)
    assert whole["Rotations"][0]["KeyMaterialId"] == opened["KeyMaterialId"]
    assert whole["Truncated"] is True
    kms.disable_key_rotation(KeyId=key)
    region.clock.move(90 * DAY)
    assert len(kms.list_key_rotations(KeyId=key)["Rotations"]) == 2


def test_a_disabled_key_is_rotated_when_it_is_enabled_again(region, kms):
    key = new_key(kms)
    kms.enable_key_rotation(KeyId=key)
    kms.disable_key(KeyId=key)
    region.clock.move(400 * DAY)
    assert kms.list_key_rotations(KeyId=key)["Rotations"] == []
    kms.enable_key(KeyId=key)
    (rotation,) = kms.list_key_rotations(KeyId=key)["Rotations"]
    status = kms.get_key_rotation_status(KeyId=key)
    assert status["NextRotationDate"] - rotation["RotationDate"] == timedelta(days=365)


def test_a_key_pair_has_a_rotation_status(kms):
    pair = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY")
    status = kms.get_key_rotation_status(KeyId=pair)  # Terraform asks for it
    assert status["KeyRotationEnabled"] is False
    assert "RotationPeriodInDays" not in status


def test_on_demand_rotations_are_limited(kms):
    key = new_key(kms)
    for _ in range(25):
        kms.rotate_key_on_demand(KeyId=key)
    with refused("LimitExceededException", "No more on-demand rotations can be performed for this key: arn:aws:kms"):
        kms.rotate_key_on_demand(KeyId=key)


def test_aliases_name_keys(kms):
    first = new_key(kms)
    second = new_key(kms)
    kms.create_alias(AliasName="alias/app", TargetKeyId=first)
    blob = encrypt(kms, "alias/app")
    kms.update_alias(AliasName="alias/app", TargetKeyId=second)
    arn = "arn:aws:kms:eu-central-1:111122223333:alias/app"
    assert metadata(kms, arn)["KeyId"] == second
    assert kms.decrypt(CiphertextBlob=blob)["KeyId"].endswith(first)
    assert [alias["AliasArn"] for alias in kms.list_aliases(KeyId=second)["Aliases"]] == [arn]
    assert kms.list_aliases(KeyId=first)["Aliases"] == []
    for use in (kms.disable_key, kms.list_resource_tags, kms.get_key_policy, kms.get_key_last_usage):
        for name in ("alias/app", arn, "alias/none"):
            with refused("InvalidArnException", "Key Aliases are not supported for this operation."):
                use(KeyId=name)
    kms.delete_alias(AliasName="alias/app")
    with refused("NotFoundException", f"Alias {arn} is not found."):
        encrypt(kms, "alias/app")


def test_an_alias_needs_the_prefix_and_no_reserved_name(kms):
    create, update = (partial(each, TargetKeyId=new_key(kms)) for each in (kms.create_alias, kms.update_alias))
    for change in (create, update, kms.delete_alias):
        with refused("ValidationException", 'Alias must start with the prefix "alias/". Please see https://docs.aws'):
            change(AliasName="app")
        with refused("NotAuthorizedException", "for a customer managed CMK cannot begin with alias/aws/."):
            change(AliasName="alias/aws/app")


def test_an_alias_moves_to_a_key_of_the_same_type(kms):
    kms.create_alias(AliasName="alias/typed", TargetKeyId=new_key(kms))
    others = [("RSA_2048", "ENCRYPT_DECRYPT"), ("HMAC_256", "GENERATE_VERIFY_MAC"), ("ECC_NIST_P256", "SIGN_VERIFY")]
    for spec, usage in others:
        with refused("ValidationException", "symmetric, asymmetric or HMAC"):
            kms.update_alias(AliasName="alias/typed", TargetKeyId=new_key(kms, spec, usage))


def test_a_key_has_at_most_fifty_aliases(kms):
    key = new_key(kms)
    other = new_key(kms)
    for number in range(50):
        kms.create_alias(AliasName=f"alias/many/{number}", TargetKeyId=key)
    kms.update_alias(AliasName="alias/many/1", TargetKeyId=key)
    kms.create_alias(AliasName="alias/one-more", TargetKeyId=other)
    for change, name in ((kms.create_alias, "alias/new"), (kms.update_alias, "alias/one-more")):
        with refused("LimitExceededException", "has 50 aliases"):
            change(AliasName=name, TargetKeyId=key)
    assert metadata(kms, "alias/one-more")["KeyId"] == other


def test_only_its_service_can_use_an_aws_managed_key(region):
    there = region.client("kms", "eu-west-2")
    name = "alias/aws/s3"
    before = {alias["AliasName"]: alias for alias in there.list_aliases()["Aliases"]}
    assert "TargetKeyId" not in before[name]
    with refused("NotFoundException", f"{name} is not found."):
        encrypt(there, name)
    made = there.describe_key(KeyId=before[name]["AliasArn"])["KeyMetadata"]
    assert made["KeyManager"] == "AWS"
    assert made["KeyState"] == "Enabled"
    assert metadata(there, name) == made
    (alias,) = there.list_aliases(KeyId=made["KeyId"])["Aliases"]
    assert alias["AliasName"] == name
    assert alias["TargetKeyId"] == made["KeyId"]
    assert there.get_key_rotation_status(KeyId=made["KeyId"])["KeyRotationEnabled"] is True
    use = partial(there.encrypt, Plaintext=b"x")
    for change in (use, there.schedule_key_deletion, there.disable_key, there.disable_key_rotation):
        with refused("AccessDeniedException"):
            change(KeyId=made["KeyId"])
    elsewhere = region.client("kms", "eu-west-2", "444455556666")
    with refused("NotFoundException"):
        elsewhere.describe_key(KeyId=before["alias/aws/rds"]["AliasArn"])
    assert metadata(elsewhere, name)["KeyId"] != made["KeyId"]


def test_the_deprecated_spec_parameter_works_and_a_policy_is_returned_unchanged(kms):
    """Terraform sends this parameter, and compares the policy's text."""
    policy = kms.get_key_policy(KeyId=new_key(kms))["Policy"]
    key = kms.create_key(CustomerMasterKeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY", Policy=policy)["KeyMetadata"]
    assert key["KeySpec"] == "ECC_NIST_P256"
    assert kms.get_key_policy(KeyId=key["KeyId"])["Policy"] == policy


def test_tags_are_added_replaced_and_removed(kms):
    key = new_key(kms, Tags=[{"TagKey": "a", "TagValue": "1"}, {"TagKey": "b", "TagValue": "2"}])
    kms.tag_resource(KeyId=key, Tags=[{"TagKey": "b", "TagValue": "3"}, {"TagKey": "c", "TagValue": "4"}])
    kms.untag_resource(KeyId=key, TagKeys=["a", "none"])
    assert {tag["TagKey"]: tag["TagValue"] for tag in kms.list_resource_tags(KeyId=key)["Tags"]} == {"b": "3", "c": "4"}
    with refused("TagException", "Too many tags"):  # together with the two that it has
        kms.tag_resource(KeyId=key, Tags=[{"TagKey": str(number), "TagValue": ""} for number in range(49)])


def test_lists_have_pages(region):
    there = region.client("kms", "us-east-1")
    keys = {new_key(there) for _ in range(5)}
    pages = list(there.get_paginator("list_keys").paginate(PaginationConfig={"PageSize": 2}))
    assert [len(page["Keys"]) for page in pages] == [2, 2, 1]
    assert {key["KeyId"] for page in pages for key in page["Keys"]} == keys
    for key in keys:
        for number in range(18):
            there.create_alias(AliasName=f"alias/{key}-{number}", TargetKeyId=key)
    assert len(there.list_aliases()["Aliases"]) == 50
    assert len(there.list_aliases(Limit=1000)["Aliases"]) == 100


def test_every_operation_of_the_model_exists():
    assert [name for name in service_model("kms").operation_names if not hasattr(Kms, xform_name(name))] == []


def test_the_docs_list_the_unsupported_specs():
    (names,) = re.findall(
        r"all key specs but ([^.]+)\.", (Path(__file__).parents[3] / "docs/reference/aws.md").read_text()
    )
    assert set(re.findall(r"`([^`]+)`", names)) == set(service_model("kms").shape_for("KeySpec").enum) - SPECS.keys()


def test_a_rotation_on_demand_is_under_way_until_the_program_has_seen_it(kms):
    key = new_key(kms)
    for look in (kms.get_key_rotation_status, kms.describe_key, kms.list_key_rotations):
        kms.rotate_key_on_demand(KeyId=key)
        look(KeyId=key)
        assert "OnDemandRotationStartDate" not in kms.get_key_rotation_status(KeyId=key)

    kms.rotate_key_on_demand(KeyId=key)
    status = kms.get_key_rotation_status(KeyId=key)
    newest = kms.list_key_rotations(KeyId=key)["Rotations"][-1]
    assert (newest["RotationDate"], newest["KeyId"]) == (status["OnDemandRotationStartDate"], status["KeyId"])


def test_a_key_pair_has_no_rotations(kms):
    assert kms.list_key_rotations(KeyId=new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY"))["Rotations"] == []


def test_the_last_usage_advances_within_a_second(served):
    kms = served.client("kms")
    key = new_key(kms)
    times = set()
    for _ in range(4):
        time.sleep(0.002)  # the times have milliseconds
        kms.encrypt(KeyId=key, Plaintext=b"x")
        times.add(kms.get_key_last_usage(KeyId=key)["KeyLastUsage"]["Timestamp"])
    assert len(times) == 4


def test_an_event_with_a_random_id_has_the_time_of_its_field():
    assert time_of({"eventID": str(uuid.uuid4()), "eventTime": "1970-01-01T00:01:00Z"}) == 60
