# Only symmetric keys rotate, and the refusal has no message.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: UnsupportedOperationException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.rotate_key_on_demand(KeyId=key)
