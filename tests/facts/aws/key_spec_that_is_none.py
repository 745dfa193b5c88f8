# The error for an unknown key spec lists the valid ones.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: 1 validation error detected: Value 'AES_256' at 'keySpec' failed to satisfy …
import boto3

kms = boto3.client("kms")
kms.create_key(KeySpec="AES_256")
