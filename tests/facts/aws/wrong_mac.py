# VerifyMac does not return false: it fails without a message.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: KMSInvalidMacException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
mac = kms.generate_mac(KeyId=key, Message=b"one", MacAlgorithm="HMAC_SHA_256")["Mac"]
kms.verify_mac(KeyId=key, Message=b"two", Mac=mac, MacAlgorithm="HMAC_SHA_256")
