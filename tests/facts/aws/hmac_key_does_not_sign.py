# An HMAC key does not sign.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: InvalidKeyUsageException: … key usage is GENERATE_VERIFY_MAC which is not valid for Sign.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
kms.sign(KeyId=key, Message=b"text", SigningAlgorithm="RSASSA_PSS_SHA_256")
