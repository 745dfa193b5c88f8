# A key without its imported material does not encrypt.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: PendingImport, KMSInvalidStateException: arn:aws:kms:… is pending import.
import boto3

kms = boto3.client("kms")
key = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]
print(key["KeyState"])
kms.encrypt(KeyId=key["KeyId"], Plaintext=b"text")
