# Decrypt requires the same encryption context, and the error has no message.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: InvalidCiphertextException
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
encrypted = kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext={"team": "payments"})["CiphertextBlob"]
kms.decrypt(CiphertextBlob=encrypted)
