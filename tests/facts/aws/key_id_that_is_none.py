# A malformed key ID is reported as not found.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: NotFoundException: Invalid keyId 'payments'
import boto3

kms = boto3.client("kms")
kms.describe_key(KeyId="payments")
