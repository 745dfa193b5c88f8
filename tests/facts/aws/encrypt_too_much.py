# Encrypt accepts at most 4096 bytes; larger data needs a data key.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: 1 validation error detected: Value at 'plaintext' failed to satisfy constraint: …
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.encrypt(KeyId=key, Plaintext=bytes(4096))
kms.encrypt(KeyId=key, Plaintext=bytes(4097))
