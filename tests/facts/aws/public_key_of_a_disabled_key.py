# A disabled key returns its public key, but does not sign.
# Source: documented, https://docs.aws.amazon.com/kms/latest/developerguide/key-state.html
# Prints: True, DisabledException: arn:aws:kms:… is disabled.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
before = kms.get_public_key(KeyId=key)["PublicKey"]
kms.disable_key(KeyId=key)
print(kms.get_public_key(KeyId=key)["PublicKey"] == before)
kms.sign(KeyId=key, Message=b"text", SigningAlgorithm="ECDSA_SHA_256")
