# RSA-2048 with OAEP and SHA-1 encrypts 214 bytes at most.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: Algorithm RSAES_OAEP_SHA_1 and key spec RSA_2048 cannot … than 214 bytes.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="RSA_2048", KeyUsage="ENCRYPT_DECRYPT")["KeyMetadata"]["KeyId"]
kms.encrypt(KeyId=key, Plaintext=bytes(214), EncryptionAlgorithm="RSAES_OAEP_SHA_1")
kms.encrypt(KeyId=key, Plaintext=bytes(215), EncryptionAlgorithm="RSAES_OAEP_SHA_1")
