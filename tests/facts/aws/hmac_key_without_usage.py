# Only symmetric encryption keys are created without a usage.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: You must specify a KeyUsage value for all KMS keys except for symmetric encryption keys.
import boto3

kms = boto3.client("kms")
kms.create_key(KeySpec="HMAC_256")
