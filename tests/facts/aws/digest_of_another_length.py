# Sign refuses a digest of the wrong length.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: Digest is invalid length for algorithm ECDSA_SHA_256.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.sign(KeyId=key, Message=bytes(20), MessageType="DIGEST", SigningAlgorithm="ECDSA_SHA_256")
