# An HMAC key has one algorithm.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: InvalidKeyUsageException: Algorithm HMAC_SHA_256 is incompatible with key spec HMAC_224.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="HMAC_224", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
kms.generate_mac(KeyId=key, Message=b"text", MacAlgorithm="HMAC_SHA_256")
