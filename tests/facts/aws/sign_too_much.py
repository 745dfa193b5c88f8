# Sign accepts messages of at most 4096 bytes; for longer ones, send the digest.
# Source: inferred, the code; https://docs.aws.amazon.com/kms/latest/APIReference/API_Sign.html
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.sign(KeyId=key, Message=bytes(4096), SigningAlgorithm="ECDSA_SHA_256")
kms.sign(KeyId=key, Message=bytes(4097), SigningAlgorithm="ECDSA_SHA_256")
