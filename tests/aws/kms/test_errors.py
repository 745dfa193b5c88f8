"""Invalid KMS requests, beyond those in the facts."""

import pytest

from aws.kms.calls import refused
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
        ("create_key", {"Origin": "AWS_CLOUDHSM"}, INVALID, ""),
        ("describe_key", {"KeyId": f"{ARN}:key/00000000-0000-4000-8000-000000000000"}, MISSING, ""),
        ("describe_key", {"KeyId": f"{ARN}:alias/none"}, MISSING, ""),
        ("describe_key", {"KeyId": "alias/aws/none"}, MISSING, ""),
        ("describe_key", {"KeyId": "arn:aws:s3:::bucket"}, "InvalidArnException", ""),
        ("enable_key_rotation", {"KeyId": "PAIR"}, UNSUPPORTED, None),
        ("disable_key_rotation", {"KeyId": "PAIR"}, UNSUPPORTED, None),
        ("create_alias", {"AliasName": "alias/", "TargetKeyId": "KEY"}, "InvalidAliasNameException", ""),
        ("create_alias", {"AliasName": "alias/a:b", "TargetKeyId": "KEY"}, "InvalidAliasNameException", ""),
        ("encrypt", ENCRYPT | {"EncryptionContext": {"purpose": "x" * 65536}}, INVALID, "at most 65535 bytes"),
        ("encrypt", ENCRYPT | EMPTY_VALUE, INVALID, "Invalid EncryptionContext"),
        ("decrypt", {"CiphertextBlob": "BLOB"} | EMPTY_VALUE, INVALID, "Invalid EncryptionContext"),
        ("decrypt", KEY | {"DryRun": True}, INVALID, "CiphertextBlob is required"),
        ("generate_data_key", KEY, INVALID, "either number of bytes or key spec"),
        ("decapsulate", DECAPSULATE | {"DryRun": True}, "DryRunOperationException", ""),
        ("decapsulate", DECAPSULATE | KEY, "InvalidKeyUsageException", "key usage is ENCRYPT_DECRYPT"),
        ("create_grant", GRANT | {"Operations": ["Sign"]}, INVALID, "Sign"),
        ("create_grant", GRANT | {"KeyId": "KEM"}, INVALID, "Decrypt"),
        ("create_grant", GRANT | {"GranteePrincipal": "guest"}, "InvalidArnException", "valid principal: guest"),
        ("create_grant", GRANT | {"Constraints": TWO_CONSTRAINTS}, INVALID, "More than one constraint"),
        ("create_grant", GRANT | {"Constraints": {SUBSET: dict.fromkeys("123456789", "x")}}, INVALID, "most 8 pairs"),
        ("create_grant", GRANT | {"Constraints": {SUBSET: {"a": "x" * 385}}}, INVALID, "at most 8 pairs"),
        ("retire_grant", {"GrantToken": "x"}, "InvalidGrantTokenException", ""),
        ("encrypt", ENCRYPT | {"GrantTokens": ["x"]}, "InvalidGrantTokenException", ""),
    ],
)
def test_invalid_request_has_kms_error(account, kms, operation, params, code, message):
    with refused(code, message):
        getattr(kms, operation)(**account.with_ids(params))
