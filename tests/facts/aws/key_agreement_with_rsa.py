# RSA keys do not support key agreement.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: KeyUsage KEY_AGREEMENT is not compatible with KeySpec RSA_2048
import boto3

kms = boto3.client("kms")
kms.create_key(KeySpec="RSA_2048", KeyUsage="KEY_AGREEMENT")
