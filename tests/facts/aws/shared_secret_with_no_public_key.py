# DeriveSharedSecret refuses a malformed public key, without a message.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2024
# Prints: ValidationException
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="KEY_AGREEMENT")["KeyMetadata"]["KeyId"]
kms.derive_shared_secret(KeyId=key, KeyAgreementAlgorithm="ECDH", PublicKey=b"none")
