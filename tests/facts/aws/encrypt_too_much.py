# Encrypt accepts at most 4096 bytes; larger data needs a data key.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: ValidationException: 1 validation error detected: Value at 'plaintext' failed to satisfy constraint: …
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.encrypt(KeyId=key, Plaintext=bytes(4096))
kms.encrypt(KeyId=key, Plaintext=bytes(4097))
