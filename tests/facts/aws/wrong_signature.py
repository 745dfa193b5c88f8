# Verify does not return false: it fails without a message.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: KMSInvalidSignatureException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
signed = kms.sign(KeyId=key, Message=b"one", SigningAlgorithm="ECDSA_SHA_256")["Signature"]
kms.verify(KeyId=key, Message=b"two", Signature=signed, SigningAlgorithm="ECDSA_SHA_256")
