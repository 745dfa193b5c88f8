# An encryption key cannot generate a MAC.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: InvalidKeyUsageException: … key usage is ENCRYPT_DECRYPT which is not valid for GenerateMac.
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.generate_mac(KeyId=key, Message=b"text", MacAlgorithm="HMAC_SHA_256")
