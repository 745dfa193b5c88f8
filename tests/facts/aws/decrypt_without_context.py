# Decrypt requires the same encryption context, and the error has no message.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: InvalidCiphertextException
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
encrypted = kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext={"team": "payments"})["CiphertextBlob"]
kms.decrypt(CiphertextBlob=encrypted)
