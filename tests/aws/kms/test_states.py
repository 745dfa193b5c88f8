"""The result of each operation in each key state (developer guide, "key-state").

The state Unavailable is in the tests of key stores. Creating and Updating are in the tests of replicas.
"""

from datetime import UTC, datetime
from typing import Any

import pytest
from botocore.exceptions import ClientError

from aws.kms.calls import encrypt, metadata, new_key, state
from aws.kms.key_material import import_random
from support.aws.account import DAY

USES = """
    create_grant decrypt encrypt generate_data_key generate_data_key_pair generate_data_key_pair_without_plaintext
    generate_data_key_without_plaintext re_encrypt replicate_key rotate_key_on_demand update_primary_region
    """.split()  # noqa: SIM905
SWITCHES = ["disable_key", "enable_key"]
CHANGES = """
    create_alias get_parameters_for_import schedule_key_deletion tag_resource untag_resource update_alias
    update_key_description
    """.split()  # noqa: SIM905
ALWAYS = """
    describe_key get_key_last_usage get_key_policy list_aliases list_grants list_key_policies list_key_rotations
    list_resource_tags put_key_policy
    """.split()  # noqa: SIM905


def outcomes(kms: Any, key: str, blob: bytes, operations: list[str]) -> dict[str, str]:
    """Return the error of each operation on a key, or an empty string if it succeeds."""
    other = new_key(kms)
    arn = metadata(kms, key)["Arn"]
    kms.create_alias(AliasName=f"alias/{other}", TargetKeyId=other)
    grantee = f"arn:aws:iam::{arn.split(':')[4]}:root"
    inputs: dict[str, dict[str, Any]] = {
        "AliasName": {"create_alias": f"alias/new-{other}", "update_alias": f"alias/{other}"},
        "Policy": {"put_key_policy": kms.get_key_policy(KeyId=key)["Policy"]},
        "KeySpec": dict.fromkeys(("generate_data_key", "generate_data_key_without_plaintext"), "AES_256"),
        "GranteePrincipal": {"create_grant": grantee},
        "CiphertextBlob": dict.fromkeys(("decrypt", "re_encrypt"), blob),
        "KeyId": {"list_aliases": key},
    }
    needed = {"KeyId": key, "TargetKeyId": key, "DestinationKeyId": other, "Plaintext": b"x", "Description": ""}
    more = {"Operations": ["Decrypt"], "Tags": [], "TagKeys": [], "KeyPairSpec": "ECC_NIST_P256"}
    regions = {"ReplicaRegion": "eu-west-1", "PrimaryRegion": "us-west-2"}
    wrapping = {"WrappingAlgorithm": "RSAES_OAEP_SHA_256", "WrappingKeySpec": "RSA_2048"}
    values = {**needed, **more, **regions, **wrapping}
    found = {}
    for name in operations:
        shape = kms.meta.service_model.operation_model(kms.meta.method_to_api_mapping[name]).input_shape
        given = {member: values[member] for member in shape.required_members if member in values}
        try:
            getattr(kms, name)(**given, **{member: each[name] for member, each in inputs.items() if name in each})
            found[name] = ""
        except ClientError as refusal:
            found[name] = "{Code}:{Message}".format(**refusal.response["Error"]).replace(arn, "")
    return found


@pytest.mark.parametrize(
    ("how", "refusing", "refusal"),
    [
        ("disabled", USES, "DisabledException: is disabled."),
        ("deleted material", USES + SWITCHES, "KMSInvalidStateException: is pending import."),
        ("expired material", USES + SWITCHES, "KMSInvalidStateException: is pending import."),
        ("deleted", USES + SWITCHES + CHANGES, "KMSInvalidStateException: is pending replica deletion."),
    ],
)
def test_each_state_refuses_its_operations(region, kms, how, refusing, refusal):
    key = new_key(kms, Origin="EXTERNAL", MultiRegion=True)
    until = datetime.fromtimestamp(region.clock.now + DAY, UTC)
    import_random(kms, key, ExpirationModel="KEY_MATERIAL_EXPIRES", ValidTo=until)
    blob = encrypt(kms, key)
    kms.replicate_key(KeyId=key, ReplicaRegion="us-west-2")
    if how == "expired material":
        region.clock.move(DAY)
    else:
        change = {"disabled": kms.disable_key, "deleted": kms.schedule_key_deletion}
        change.get(how, kms.delete_imported_key_material)(KeyId=key)
    operations = sorted([*USES, *ALWAYS, *SWITCHES, *CHANGES], key=lambda name: (name not in refusing, "sched" in name))
    assert outcomes(kms, key, blob, operations) == {name: refusal if name in refusing else "" for name in operations}


def test_a_key_before_its_first_import_refuses_use_and_rotation(kms):
    key = new_key(kms, Origin="EXTERNAL", MultiRegion=True)
    refusing = [name for name in USES + SWITCHES if name not in ("decrypt", "re_encrypt")]
    rotation = ["disable_key_rotation", "enable_key_rotation"]
    assert kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"] is False
    assert outcomes(kms, key, b"", [*refusing, *rotation, *ALWAYS, "cancel_key_deletion"]) == {
        **dict.fromkeys(refusing, "KMSInvalidStateException: is pending import."),
        **dict.fromkeys(
            rotation, "UnsupportedOperationException: origin is EXTERNAL which is not valid for this operation."
        ),
        **dict.fromkeys(ALWAYS, ""),
        "cancel_key_deletion": "KMSInvalidStateException: is not pending deletion.",
    }
    assert state(kms, key) == "PendingImport"
