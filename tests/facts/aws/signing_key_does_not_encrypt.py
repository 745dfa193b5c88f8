# A signing key does not encrypt.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: InvalidKeyUsageException: … key usage is SIGN_VERIFY which is not valid for Encrypt.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionAlgorithm="RSAES_OAEP_SHA_256")
