"""The condition keys of KMS calls, including those for omitted parameters."""

import json
from typing import Any

import pytest

from aws.customer import Customer
from aws.kms import NOTHING, encrypt, new_key, policy, refused

OWNER = {"AWS": "arn:aws:iam::111122223333:user/somebody"}
DENIED = "AccessDeniedException"


@pytest.fixture(scope="module")
def keys(kms: Any) -> dict[str, Any]:
    """The values of the placeholders below."""
    key = new_key(kms)
    kms.create_alias(AliasName="alias/conditions", TargetKeyId=key)
    blob = encrypt(kms, key)
    return {"KEY": key, "PAIR": new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY"), "BLOB": blob}


GRANT = {"KeyId": "KEY", "GranteePrincipal": OWNER["AWS"], "Operations": ["Encrypt"]}
SIGNING = {"KeyId": "PAIR", "Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
IMPORT = {"KeyId": "KEY", "ImportToken": b"x", "EncryptedKeyMaterial": b"x", "ValidTo": "2027-06-01T00:00:00Z"}
PUT_POLICY = {"KeyId": "KEY", "Policy": "{}", "PolicyName": "AWS_RAM"}


def denied_if(region: Customer, action: str, condition: dict[str, Any]) -> Any:
    deny = {"Effect": "Deny", "Action": action, "Condition": condition}
    return region.client("kms", user="k", policy=policy({"Action": "*"}, deny))


@pytest.mark.parametrize(
    ("operation", "given", "name", "key", "value"),
    [
        ("encrypt", {"KeyId": "KEY", "Plaintext": b"x"}, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("decrypt", {"CiphertextBlob": "BLOB"}, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("generate_data_key", {"KeyId": "KEY"}, "StringEquals", "EncryptionAlgorithm", "SYMMETRIC_DEFAULT"),
        ("sign", SIGNING, "StringEquals", "MessageType", "RAW"),
        ("enable_key_rotation", {"KeyId": "KEY"}, "NumericGreaterThan", "RotationPeriodInDays", 90),
        ("schedule_key_deletion", {"KeyId": "KEY"}, "NumericGreaterThan", "ScheduleKeyDeletionPendingWindowInDays", 7),
        ("import_key_material", IMPORT, "NumericGreaterThan", "ValidTo", "1800000000.0"),
        ("import_key_material", IMPORT, "DateLessThan", "ValidTo", "2027-06-02"),
        ("import_key_material", IMPORT, "Null", "ExpirationModel", True),
        ("describe_key", {"KeyId": "KEY"}, "Bool", "MultiRegion", False),
        ("get_key_policy", {"KeyId": "KEY"}, "StringEquals", "PolicyName", "default"),
        ("put_key_policy", PUT_POLICY, "StringLike", "PolicyName", "AWS*"),
        ("list_grants", {"KeyId": "KEY"}, "Bool", "GrantIsForAWSResource", False),
        ("delete_alias", {"AliasName": "alias/conditions"}, "StringEquals", "CallerAccount", "111122223333"),
        *(
            ("create_grant", {**GRANT, "Constraints": {kind: {"team": "a"}}}, *condition)
            for kind in ("EncryptionContextSubset", "EncryptionContextEquals")
            for condition in (
                ("StringEquals", "GrantConstraintType", kind),
                ("StringEquals", "EncryptionContext:Team", "a"),
                ("ForAnyValue:StringEquals", "EncryptionContextKeys", "team"),
            )
        ),
    ],
)
def test_a_deny_sees_the_condition_key(region, keys, operation, given, name, key, value):
    client = denied_if(region, "kms:*", {name: {f"kms:{key}": value}})
    params = {member: keys.get(one, one) if isinstance(one, str) else one for member, one in given.items()}
    with refused(DENIED, "explicit deny"):
        getattr(client, operation)(**params)


@pytest.mark.parametrize("key", ["EncryptionAlgorithm", "RequestAlias"])
@pytest.mark.parametrize("end", ["From", "To"])
def test_reencryption_has_conditions_for_each_end(region, keys, end, key):
    names = {"SourceKeyId": "alias/conditions", "DestinationKeyId": "alias/conditions"}
    value = {"EncryptionAlgorithm": "SYMMETRIC_DEFAULT", "RequestAlias": "alias/conditions"}[key]
    client = denied_if(region, f"kms:ReEncrypt{end}", {"StringEquals": {f"kms:{key}": value}})
    with refused(DENIED, f"kms:ReEncrypt{end}"):
        client.re_encrypt(CiphertextBlob=keys["BLOB"], **names)


def test_a_statement_without_a_resource_or_an_action_has_no_effect(region, kms):
    owner = {"Effect": "Allow", "Principal": OWNER, "Action": "kms:*", "Resource": "*"}
    guest = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::111122223333:user/guest"}}
    client = region.client("kms", user="guest", policy=NOTHING)
    for half in ({"Action": "kms:Encrypt"}, {"Resource": "*"}):
        key = new_key(kms, Policy=json.dumps({"Version": "2012-10-17", "Statement": [owner, guest | half]}))
        with refused(DENIED):
            encrypt(client, key)
    with refused("MalformedPolicyDocumentException", "in the future"):
        kms.create_key(Policy=json.dumps({"Statement": {"Effect": "Allow", "Principal": OWNER, "Action": "kms:*"}}))


def test_a_key_policy_may_name_its_key(kms):
    key = kms.create_key()["KeyMetadata"]
    owner = {"Effect": "Allow", "Principal": OWNER, "Action": "kms:*", "Resource": key["Arn"]}
    kms.put_key_policy(KeyId=key["KeyId"], Policy=json.dumps({"Statement": owner}))
    kms.encrypt(KeyId=key["KeyId"], Plaintext=b"x")


def test_a_grant_with_a_source_arn_allows_no_user(region, kms):
    guest = region.client("kms", user="guest", policy=NOTHING)
    key, principal = new_key(kms), "arn:aws:iam::111122223333:user/guest"
    constraint = {"SourceArn": "arn:aws:rds:eu-central-1:111122223333:db:x"}
    kms.create_grant(KeyId=key, GranteePrincipal=principal, Operations=["Encrypt"], Constraints=constraint)
    with refused(DENIED):
        encrypt(guest, key)
