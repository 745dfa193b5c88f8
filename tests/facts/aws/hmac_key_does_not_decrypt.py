# Decrypt with an HMAC key is refused like one with a wrong key.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: IncorrectKeyException: The key ID in the request does not identify a CMK that can perform this operation.
import boto3

kms = boto3.client("kms")
encrypting = kms.create_key()["KeyMetadata"]["KeyId"]
encrypted = kms.encrypt(KeyId=encrypting, Plaintext=b"text")["CiphertextBlob"]
key = kms.create_key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
kms.decrypt(KeyId=key, CiphertextBlob=encrypted)
