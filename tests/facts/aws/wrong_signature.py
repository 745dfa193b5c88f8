# Verify does not return false: it fails without a message.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: KMSInvalidSignatureException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
signed = kms.sign(KeyId=key, Message=b"one", SigningAlgorithm="ECDSA_SHA_256")["Signature"]
kms.verify(KeyId=key, Message=b"two", Signature=signed, SigningAlgorithm="ECDSA_SHA_256")
