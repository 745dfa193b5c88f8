"""Multi-Region keys: a primary key, and replicas in other regions."""

import json
import os
from datetime import timedelta
from typing import Any

import pytest

from aws.kms.calls import decrypt, encrypt, metadata, new_key, policy, refused, state
from aws.kms.key_material import import_material, import_parameters
from aws.strict import recording, refused_if
from bridge.engine.findings.strict_mode import Strictness
from support.aws.account import DAY
from support.aws.customer import Customer

HERE = "eu-central-1"
THERE = "us-west-2"


@pytest.fixture(scope="module")
def west(region: Customer) -> Any:
    return region.client("kms", THERE)


def new_replicated_key(kms: Any, **given: Any) -> str:
    key = new_key(kms, MultiRegion=True, **given)
    kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    return key


def regions_of(client: Any, key: str) -> tuple[str, str, list[str]]:
    """Return the key's role, and the regions of the primary key and of the replicas."""
    shown = metadata(client, key)["MultiRegionConfiguration"]
    return shown["MultiRegionKeyType"], shown["PrimaryKey"]["Region"], [each["Region"] for each in shown["ReplicaKeys"]]


def test_a_replica_is_described_with_its_related_keys(kms, west):
    tags = [{"TagKey": "team", "TagValue": "blue"}]
    made = kms.create_key(MultiRegion=True, Description="here", Tags=tags)["KeyMetadata"]
    key = made["KeyId"]
    assert len(key) == 36
    assert made["MultiRegion"] is True
    answer = kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    replica = answer["ReplicaKeyMetadata"]
    assert replica["KeyState"] == "Creating"
    assert replica["Enabled"] is False
    assert replica["Description"] == ""
    assert json.loads(answer["ReplicaPolicy"])["Id"] == "key-default-1"
    assert "ReplicaTags" not in answer
    assert replica["Arn"] == made["Arn"].replace(HERE, THERE)
    assert regions_of(kms, key) == ("PRIMARY", HERE, [THERE])
    assert regions_of(west, key) == ("REPLICA", HERE, [THERE])
    assert state(west, key) == "Enabled"
    assert west.list_resource_tags(KeyId=key)["Tags"] == []
    with refused("AlreadyExistsException", "only one replica of each primary key in each AWS Region."):
        kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    with refused("ValidationException", f"{HERE} cannot have a replica because it contains the primary."):
        kms.replicate_key(KeyId=key, ReplicaRegion=HERE)
    with refused("UnsupportedOperationException", "cannot be replicated to xx-west-1"):
        kms.replicate_key(KeyId=key, ReplicaRegion="xx-west-1")
    with refused("UnsupportedOperationException", "is not a multi-region primary key."):
        west.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
    with refused("UnsupportedOperationException", "is not a multi-region key."):
        kms.replicate_key(KeyId=new_key(kms), ReplicaRegion="eu-west-1")


def test_each_region_decrypts_for_the_other_also_after_a_rotation(region, kms, west):
    key = new_replicated_key(kms)
    blobs = [encrypt(client, key) for client in (kms, west)]
    kms.enable_key_rotation(KeyId=key)
    assert west.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"] is True
    region.clock.move(365 * DAY)
    kms.rotate_key_on_demand(KeyId=key)
    assert [len(client.list_key_rotations(KeyId=key)["Rotations"]) for client in (kms, west)] == [2, 2]
    blobs += [encrypt(client, key) for client in (kms, west)]
    for client, place in ((kms, HERE), (west, THERE)):
        for blob in blobs:
            opened = client.decrypt(CiphertextBlob=blob)
            assert opened["Plaintext"] == b"x"
            assert opened["KeyId"].split(":")[3] == place
    for rotate in (west.rotate_key_on_demand, west.enable_key_rotation, west.disable_key_rotation):
        with refused("UnsupportedOperationException", "is a multi-region replica key which is not valid for"):
            rotate(KeyId=key)


def test_a_replica_verifies_signatures_of_its_primary_key(kms, west):
    key = new_replicated_key(kms, spec="ECC_NIST_P256", usage="SIGN_VERIFY")
    given = {"KeyId": key, "Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
    assert west.verify(Signature=kms.sign(**given)["Signature"], **given)["SignatureValid"] is True


def test_each_key_has_its_own_state_policy_and_aliases(kms, west):
    key = new_replicated_key(kms)
    west.disable_key(KeyId=key)
    west.create_alias(AliasName="alias/west", TargetKeyId=key)
    kms.update_key_description(KeyId=key, Description="east")
    assert state(kms, key) == "Enabled"
    assert state(west, key) == "Disabled"
    assert metadata(west, "alias/west")["Description"] == ""
    assert kms.list_aliases(KeyId=key)["Aliases"] == []


def test_another_region_becomes_the_primary_one(region, kms, west):
    key = new_replicated_key(kms)
    kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
    kms.enable_key_rotation(KeyId=key)
    with refused("ValidationException", f"{key} does not have a replica key in the specified Region."):
        kms.update_primary_region(KeyId=key, PrimaryRegion="ap-south-1")
    kms.update_primary_region(KeyId=key, PrimaryRegion=THERE)
    assert regions_of(kms, key) == ("REPLICA", THERE, [HERE, "eu-west-1"])
    assert regions_of(west, key) == ("PRIMARY", THERE, [HERE, "eu-west-1"])
    region.clock.move(365 * DAY)
    assert len(kms.list_key_rotations(KeyId=key)["Rotations"]) == 1
    with refused("KMSInvalidStateException", "is not a multi-Region primary key."):
        kms.update_primary_region(KeyId=key, PrimaryRegion=THERE)


def test_a_primary_key_outlives_its_replicas(region, kms, west):
    key = new_replicated_key(kms)
    blob = encrypt(west, key)
    planned = kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    assert planned["KeyState"] == "PendingReplicaDeletion"
    assert "DeletionDate" not in planned
    assert metadata(kms, key)["PendingDeletionWindowInDays"] == 7
    with refused("KMSInvalidStateException", "is pending replica deletion."):
        kms.decrypt(CiphertextBlob=blob)
    last = west.schedule_key_deletion(KeyId=key, PendingWindowInDays=10)["DeletionDate"]
    region.clock.move(10 * DAY)
    with refused("NotFoundException"):
        west.describe_key(KeyId=key)
    shown = metadata(kms, key)
    assert shown["KeyState"] == "PendingDeletion"
    assert shown["DeletionDate"] - last == timedelta(days=7)
    kms.cancel_key_deletion(KeyId=key)
    kms.enable_key(KeyId=key)
    assert decrypt(kms, blob) == b"x"
    kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    assert decrypt(west, blob) == b"x"


def test_imported_material_is_imported_in_each_region(region, kms, west):
    key = new_key(kms, MultiRegion=True, Origin="EXTERNAL")
    first = os.urandom(32)
    second = os.urandom(32)
    here = import_parameters(kms, key)
    old = import_material(kms, here, first)
    kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    there = import_parameters(west, key)
    with refused("KMSInvalidStateException", f"{there['KeyId']} is pending import."):
        kms.update_primary_region(KeyId=key, PrimaryRegion=THERE)
    assert state(kms, key) == "Enabled"
    assert state(west, key) == "PendingImport"
    with refused("IncorrectKeyMaterialException"):
        import_material(west, there, second)
    assert import_material(west, there, first) == old
    blob = encrypt(kms, key)
    assert decrypt(west, blob) == b"x"
    new = import_material(kms, here, second, ImportType="NEW_KEY_MATERIAL")
    import_material(west, there, second)
    kms.delete_imported_key_material(KeyId=key, KeyMaterialId=new)  # and with it the replica's
    with refused("IncorrectKeyMaterialException"):
        import_material(kms, here, second, KeyMaterialId=new)
    import_material(kms, here, second, ImportType="NEW_KEY_MATERIAL")
    (waiting,) = kms.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"][1:]
    assert waiting["KeyMaterialState"] == "PENDING_MULTI_REGION_IMPORT_AND_ROTATION"
    with refused("KMSInvalidStateException", "No available key material pending rotation"):
        kms.rotate_key_on_demand(KeyId=key)
    import_material(west, there, second)
    kms.rotate_key_on_demand(KeyId=key)
    made = west.encrypt(KeyId=key, Plaintext=b"y")["CiphertextBlob"]
    opened = kms.decrypt(CiphertextBlob=made)
    assert opened["Plaintext"] == b"y"
    assert opened["KeyMaterialId"] == new
    west.delete_imported_key_material(KeyId=key, KeyMaterialId=old)
    kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
    new_region = region.client("kms", "eu-west-1")
    assert [state(client, key) for client in (kms, west, new_region)] == ["Enabled", "PendingImport", "PendingImport"]


def test_a_replica_shows_the_descriptions_of_materials_before_their_import(kms, west):
    key = new_key(kms, MultiRegion=True, Origin="EXTERNAL")
    material = os.urandom(32)
    here = import_parameters(kms, key)
    import_material(kms, here, material, KeyMaterialDescription="first")
    kms.replicate_key(KeyId=key, ReplicaRegion=THERE)
    import_material(kms, here, os.urandom(32), ImportType="NEW_KEY_MATERIAL", KeyMaterialDescription="second")
    assert state(west, key) == "PendingImport"
    import_material(west, import_parameters(west, key), material)
    listed = west.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"]
    found = [(each["KeyMaterialDescription"], each["ImportState"]) for each in listed]
    assert found == [("first", "IMPORTED"), ("second", "PENDING_IMPORT")]


@pytest.mark.parametrize("strictness", [Strictness.ON, Strictness.LIMITS])
def test_use_right_after_replication_or_promotion_is_recorded(region, kms, west, strictness):
    strict = strictness is Strictness.LIMITS
    with recording(region, strictness) as rows:
        key = new_replicated_key(kms)
        blob = encrypt(kms, key)
        west.update_key_description(KeyId=key, Description="new")
        with refused_if(strict, "KMSInvalidStateException", "is creating."):
            west.decrypt(CiphertextBlob=blob)
        assert state(west, key) == "Enabled"
        kms.update_primary_region(KeyId=key, PrimaryRegion=THERE)
        west.decrypt(CiphertextBlob=blob)
        with refused_if(strict, "KMSInvalidStateException", "is updating."):
            kms.enable_key(KeyId=key)
        region.clock.move(5)
        west.enable_key(KeyId=key)
        assert rows() == {("replica-at-once", "Decrypt"): 1, ("replica-at-once", "EnableKey"): 1}


def test_replication_needs_permissions_in_both_regions(region, kms):
    key = new_key(kms, MultiRegion=True)

    def allowed(user: str, action: str, **condition: str) -> Any:
        conditions = {"Condition": {"StringEquals": condition}} if condition else {}
        own = policy({"Action": "kms:ReplicateKey"}, {"Action": action, **conditions})
        return region.client("kms", user=user, policy=own)

    for client in (allowed("a", "kms:DescribeKey"), allowed("b", "kms:CreateKey", **{"aws:RequestedRegion": HERE})):
        with refused("AccessDeniedException", "kms:CreateKey"):
            client.replicate_key(KeyId=key, ReplicaRegion=THERE)
    kind = {"aws:RequestedRegion": THERE, "kms:MultiRegion": "true", "kms:MultiRegionKeyType": "REPLICA"}
    allowed("c", "kms:CreateKey", **kind).replicate_key(KeyId=key, ReplicaRegion=THERE)
