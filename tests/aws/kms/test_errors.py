"""Invalid KMS requests, beyond those in the facts."""

import json

import pytest
from botocore.exceptions import ClientError

from aws.kms.calls import OWNERS, policy, refused
from support.aws.account import IAM

INVALID = "ValidationException"
UNSUPPORTED = "UnsupportedOperationException"
MISSING = "NotFoundException"
ARN = "arn:aws:kms:eu-central-1:111122223333"
KEY = {"KeyId": "KEY"}
ENCRYPT = {"KeyId": "KEY", "Plaintext": b"x"}
DECAPSULATE = {"KeyId": "KEM", "EncapsulationAlgorithm": "ML_KEM", "SharedSecretCiphertextBlob": bytes(1088)}
GRANT = {"KeyId": "KEY", "GranteePrincipal": f"{IAM}:root", "Operations": ["Decrypt"]}
SUBSET = "EncryptionContextSubset"
TWO_CONSTRAINTS = {"EncryptionContextEquals": {"a": "b"}, SUBSET: {"a": "b"}}
EMPTY_VALUE = {"EncryptionContext": {"purpose": ""}}
SM2 = {"KeySpec": "SM2", "KeyUsage": "SIGN_VERIFY"}
ML_KEM_512 = {"KeySpec": "ML_KEM_512", "KeyUsage": "ENCAPSULATE_DECAPSULATE"}


@pytest.mark.parametrize(
    ("operation", "params", "code", "message"),
    [
        ("create_key", {"Policy": "{"}, "MalformedPolicyDocumentException", "JSON"),
        ("create_key", SM2, UNSUPPORTED, "AWS has SM2 keys, but hsmbridge does not."),
        ("create_key", ML_KEM_512, UNSUPPORTED, "hsmbridge does not: use ML_KEM_768 or ML_KEM_1024."),
        ("create_key", {"KeySpec": "RSA_2048", "CustomerMasterKeySpec": "RSA_2048"}, INVALID, "in the same request"),
        ("create_key", {"KeySpec": "ECC_SECG_P256K1", "KeyUsage": "KEY_AGREEMENT"}, INVALID, "not compatible"),
        ("describe_key", {"KeyId": f"{ARN}:key/00000000-0000-4000-8000-000000000000"}, MISSING, ""),
        ("describe_key", {"KeyId": f"{ARN}:alias/none"}, MISSING, ""),
        ("describe_key", {"KeyId": "alias/aws/none"}, MISSING, ""),
        ("enable_key_rotation", {"KeyId": "PAIR"}, UNSUPPORTED, None),
        ("disable_key_rotation", {"KeyId": "PAIR"}, UNSUPPORTED, None),
        ("create_alias", {"AliasName": "alias/", "TargetKeyId": "KEY"}, "InvalidAliasNameException", ""),
        ("encrypt", ENCRYPT | {"EncryptionContext": {"purpose": "x" * 65536}}, INVALID, "at most 65535 bytes"),
        ("encrypt", ENCRYPT | EMPTY_VALUE, INVALID, "Invalid EncryptionContext"),
        ("decrypt", {"CiphertextBlob": "BLOB"} | EMPTY_VALUE, INVALID, "Invalid EncryptionContext"),
        ("decrypt", KEY | {"DryRun": True}, INVALID, "CiphertextBlob is required"),
        ("generate_data_key", KEY, INVALID, "either number of bytes or key spec"),
        ("decapsulate", DECAPSULATE | {"DryRun": True}, "DryRunOperationException", ""),
        ("decapsulate", DECAPSULATE | KEY, "InvalidKeyUsageException", "key usage is ENCRYPT_DECRYPT"),
        ("create_grant", GRANT | {"GranteePrincipal": "guest"}, "InvalidArnException", "valid principal: guest"),
        ("create_grant", GRANT | {"Constraints": TWO_CONSTRAINTS}, INVALID, "More than one constraint"),
        ("create_grant", GRANT | {"Constraints": {SUBSET: dict.fromkeys("123456789", "x")}}, INVALID, "most 8 pairs"),
        ("create_grant", GRANT | {"Constraints": {SUBSET: {"a": "x" * 385}}}, INVALID, "at most 8 pairs"),
        ("retire_grant", {"GrantToken": "x"}, "InvalidGrantTokenException", ""),
    ],
)
def test_invalid_request_has_kms_error(account, kms, operation, params, code, message):
    with refused(code, message):
        getattr(kms, operation)(**account.with_ids(params))


STORE = {"CustomKeyStoreId": "cks-1234567890abcdef0"}
IN_CLUSTER = STORE | {"Origin": "AWS_CLOUDHSM"}
EXTERNAL = {"Origin": "EXTERNAL_KEY_STORE"}
NO_KEY = "key/00000000-0000-4000-8000-000000000000"
NO_GRANT = "are not supported when creating a grant for"
BREAKS = "failed to satisfy constraint: Member must"
TRIAL = {"DryRun": True}


@pytest.mark.parametrize(
    ("operation", "params", "code", "message"),
    [
        ("create_key", {"Origin": "AWS_CLOUDHSM"}, INVALID, "Please specify Custom Key Store ID"),
        ("create_key", EXTERNAL, INVALID, "An XksKeyId is required to create a KMS key in an external key store."),
        ("create_key", EXTERNAL | {"XksKeyId": "a"}, INVALID, "Please specify Custom Key Store ID"),
        ("create_key", STORE, INVALID, "If you specify a CustomKeyStoreId, the value of Origin must be AWS_CLOUDHSM"),
        ("create_key", {"XksKeyId": "a"}, INVALID, "If you specify an XksKeyId, the value of Origin must be EXTERNAL_"),
        ("create_key", IN_CLUSTER | {"MultiRegion": True}, INVALID, "Multi-Region keys are not supported in custom"),
        (
            "create_key",
            {"Origin": "AWS_CLOUDHSM", "KeySpec": "HMAC_384", "KeyUsage": "GENERATE_VERIFY_MAC"},
            INVALID,
            "KeySpec HMAC_384 is not supported for Origin AWS_CLOUDHSM",
        ),
        (
            "create_key",
            {"KeyUsage": "SEAL"},
            INVALID,
            f"1 validation error detected: Value 'SEAL' at 'keyUsage' {BREAKS} satisfy enum value set: "
            "[SIGN_VERIFY, ENCRYPT_DECRYPT, GENERATE_VERIFY_MAC, KEY_AGREEMENT]",
        ),
        (
            "connect_custom_key_store",
            {"CustomKeyStoreId": "é" * 65},
            INVALID,
            f"2 validation errors detected: Value '{'é' * 65}' at 'customKeyStoreId' {BREAKS} satisfy regular "
            r"expression pattern: ^\p{ASCII}+$; Value",
        ),
        (
            "describe_key",
            KEY | {"GrantTokens": [*"abcdefghijk"]},
            INVALID,
            "1 validation error detected: Value '[a, b, c, d, e, f, g, h, i, j, k]' at 'grantTokens'",
        ),
        ("describe_key", {"KeyId": ARN}, MISSING, f"Invalid arn {ARN}"),
        ("describe_key", {"KeyId": f"{ARN}:grant/a"}, MISSING, f"Invalid arn {ARN}:grant/a"),
        ("describe_key", {"KeyId": f"{IAM}:role/app"}, MISSING, "Invalid arn iam"),
        ("describe_key", {"KeyId": f"{ARN.replace('aws', 'aws-cn')}:{NO_KEY}"}, MISSING, "Invalid arn aws-cn"),
        ("describe_key", {"KeyId": f"arn:aws:kms:eu-central-1:nobody:{NO_KEY}"}, "AccessDeniedException", "User: "),
        ("describe_key", {"KeyId": f"arn:aws:kms:eu-central-1::{NO_KEY}"}, MISSING, "Invalid arn arn:aws:kms:"),
        (
            "create_key",
            {"Policy": json.dumps(policy(OWNERS | {"Principal": {"AWS": "arn:aws:sts::111122223333:assumed-role/a"}}))},
            "InvalidArnException",
            "An ARN in the specified key policy is invalid.",
        ),
        ("encrypt", ENCRYPT | TRIAL | EMPTY_VALUE, INVALID, "Invalid EncryptionContext"),
        ("generate_data_key", KEY | TRIAL | EMPTY_VALUE | {"NumberOfBytes": 1}, INVALID, "Invalid EncryptionContext"),
        ("decrypt", {"CiphertextBlob": "BLOB", "KeyId": NO_KEY[4:]}, "IncorrectKeyException", "The key ID in the"),
        ("get_key_policy", KEY | {"PolicyName": "mine"}, INVALID, "Invalid policy name"),
        ("create_alias", {"AliasName": "alias/a:b", "TargetKeyId": "KEY"}, INVALID, "alias/a:b contains invalid"),
        ("create_alias", {"AliasName": "alias/AWS/a", "TargetKeyId": "KEY"}, "NotAuthorizedException", "The alias"),
        (
            "create_grant",
            GRANT | {"Operations": ["Encrypt", "Verify"]},
            INVALID,
            f"Operations [Verify] {NO_GRANT} a symmetric KMS key with key usage ENCRYPT_DECRYPT. Valid operations are "
            "[CreateGrant, RetireGrant, DescribeKey, Decrypt, Encrypt, ReEncryptFrom, ReEncryptTo, GenerateDataKey, ",
        ),
        ("create_grant", GRANT | {"KeyId": "KEM"}, INVALID, f"Operations [Decrypt] {NO_GRANT} an asymmetric KMS key"),
        ("list_retirable_grants", {"RetiringPrincipal": f"{IAM}:x"}, "InvalidArnException", "ARN is not valid: "),
        ("list_retirable_grants", {"RetiringPrincipal": f"{IAM}:role/x"}, "InvalidArnException", "ARN does not refer"),
        ("decrypt", KEY | {"DryRunModifiers": ["IGNORE_CIPHERTEXT"]}, INVALID, "DryRunModifiers can only be specified"),
        (
            "encrypt",
            ENCRYPT | TRIAL | {"EncryptionAlgorithm": "RSAES_OAEP_SHA_1"},
            "InvalidKeyUsageException",
            "Algorithm RSAES_OAEP_SHA_1 is incompatible with key spec SYMMETRIC_DEFAULT.",
        ),
    ],
)
def test_the_message_begins_as_that_of_aws(account, kms, operation, params, code, message):
    with pytest.raises(ClientError) as refusal:
        getattr(kms, operation)(**account.with_ids(params))

    error = refusal.value.response["Error"]
    assert (error["Code"], error["Message"][: len(message)]) == (code, message)
