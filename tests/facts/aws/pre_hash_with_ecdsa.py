# Only Ed25519ph accepts the message type PRE_HASH.
# Source: inferred; the API reference has the rule, but not the code
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P521", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.sign(KeyId=key, Message=bytes(64), MessageType="PRE_HASH", SigningAlgorithm="ECDSA_SHA_512")
