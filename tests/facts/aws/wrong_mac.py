# VerifyMac does not return false: it fails without a message.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: KMSInvalidMacException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
mac = kms.generate_mac(KeyId=key, Message=b"one", MacAlgorithm="HMAC_SHA_256")["Mac"]
kms.verify_mac(KeyId=key, Message=b"two", Mac=mac, MacAlgorithm="HMAC_SHA_256")
